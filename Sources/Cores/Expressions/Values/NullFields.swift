package import APISchema
import Base
package import JSON

/// The optional fields that Go writes as null when they are unset: lists and pointers without
/// `omitempty`, and times that are not pointers. podmesh does not store them, but policies and
/// webhooks are written for Go's JSON, as in `object.rules == null`.
enum NullFields {
    static func of(_ type: ObjectSchema) -> [String] {
        let names: [String] =
            type.name.hasByteSuffix("Condition") ? ofConditions : byType[type.name] ?? []
        // Types of the same name differ between API groups and versions.
        return names.filter { type.field($0) != nil }
    }

    private static let ofConditions: [String] = [
        "lastHeartbeatTime", "lastProbeTime", "lastTransitionTime", "lastUpdateTime",
    ]

    private static let byType: [String: [String]] = [
        "AllocatedDeviceStatus": ["conditions"],
        "AzureFilePersistentVolumeSource": ["secretNamespace"],
        "CSINodeDriver": ["topologyKeys"],
        "CSINodeSpec": ["drivers"],
        "CapacityRequestPolicy": ["default"],
        "ClusterRole": ["rules"],
        "ContainerImage": ["names"],
        "ContainerStateRunning": ["startedAt"],
        "ContainerStateTerminated": ["startedAt", "finishedAt"],
        "CustomResourceDefinitionStatus": ["conditions"],
        "DeviceClaim": ["requests"],
        "EndpointSlice": ["endpoints", "ports"],
        "Event": [
            "eventTime", "firstTimestamp", "lastTimestamp", "deprecatedFirstTimestamp",
            "deprecatedLastTimestamp",
        ],
        "EventSeries": ["lastObservedTime"],
        "HorizontalPodAutoscalerStatus": ["currentMetrics"],
        "LimitRangeSpec": ["limits"],
        "PodFailurePolicy": ["rules"],
        "ProjectedVolumeSource": ["sources"],
        "ResourcePolicyRule": ["namespaces"],
        "Role": ["rules"],
        "TokenRequestSpec": ["audiences", "boundObjectRef"],
        "TokenRequestStatus": ["expirationTimestamp"],
        "TypedLocalObjectReference": ["apiGroup"],
        "TypedObjectReference": ["apiGroup"],
        "VolumeError": ["time"],
    ]
}

extension ObjectSchema {
    /// The document with its ``NullFields``, as a webhook receives it and a JSON Patch finds it.
    package func withNulls(_ document: JSON) -> JSON { Schema.object(self).withNulls(document) }
}

extension Schema {
    fileprivate func withNulls(_ value: JSON) -> JSON {
        switch (self, value) {
        case (.list(let item, _), .array(let items)): return .array(items.map(item.withNulls))
        case (.object(let type), .object(let members)):
            var result: JSONObject = members
            for (name, member) in members {
                if let field = type.field(name) { result[name] = field.schema.withNulls(member) }
            }
            for name in NullFields.of(type) where result[name] == nil { result[name] = .null }
            return .object(result)
        default: return value
        }
    }
}
