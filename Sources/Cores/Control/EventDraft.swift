package import Base
package import JSON
package import Objects

/// An Event to be recorded about an object.
package struct EventDraft: Sendable, Equatable {
    /// What the message ends with once the write that it tells of is done.
    package enum Ending: Sendable, Equatable {
        case none
        /// The name of the object written.
        case name
        /// The message of the refusal.
        case refusal
    }

    package var key: ObjectKey
    package var uid: String
    package var isWarning: Bool
    package var reason: String
    package var message: String
    package var ending: Ending
    /// The component that reports, such as `deployment-controller`.
    package var component: String
    /// What the component was about, and the other object that it concerns; the newer form of
    /// Events has them, which the scheduler's are in.
    var action: String?
    var related: JSON?

    /// One that tells of a refusal is a warning in any case.
    package init(
        about key: ObjectKey, uid: String, isWarning: Bool = false, reason: String,
        message: String, ending: Ending = .none, component: String
    ) {
        self.key = key
        self.uid = uid
        self.isWarning = isWarning || ending == .refusal
        self.reason = reason
        self.message = message
        self.ending = ending
        self.component = component
    }

    /// Events about objects without a namespace live in `default`.
    package var namespace: String { key.namespace.isEmpty ? "default" : key.namespace }

    static func reference(to key: ObjectKey, uid: String) -> JSON {
        var reference: JSON = [
            "apiVersion": .string(key.resource.apiVersion), "kind": .string(key.resource.kind),
            "name": .string(key.name), "uid": .string(uid),
        ]
        if !key.namespace.isEmpty { reference["namespace"] = .string(key.namespace) }
        return reference
    }

    /// The `v1.Event` document.
    package func json(name: String, wall: WallTime) -> JSON {
        var event: JSON = [
            "apiVersion": "v1", "kind": "Event",
            "metadata": ["name": .string(name), "namespace": .string(namespace)],
            "involvedObject": Self.reference(to: key, uid: uid),
            "reason": .string(reason), "message": .string(message),
            "source": ["component": .string(component)],
            "firstTimestamp": .string(wall.rfc3339), "lastTimestamp": .string(wall.rfc3339),
            "count": 1, "type": .string(isWarning ? "Warning" : "Normal"),
            "reportingComponent": .string(component), "reportingInstance": "",
        ]
        if let action {
            event["action"] = .string(action)
            event["related"] = related
            event["eventTime"] = .string(wall.rfc3339Micro)
            event["reportingInstance"] = .string(component)
            event["message"] = .string(Self.brief(message))
        }
        return event
    }

    /// The newer form has room for 1024 bytes.
    static func brief(_ message: String) -> String {
        guard message.utf8.count > 1_024 else { return message }
        return String(decoding: message.utf8.prefix(1_016), as: UTF8.self) + " ..."
    }
}
