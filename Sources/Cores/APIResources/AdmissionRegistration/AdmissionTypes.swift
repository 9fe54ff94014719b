import Expressions

/// The types with which Kubernetes compiles an admission expression when it is written
/// (`apiserver/pkg/admission/plugin/cel/compile.go`). The objects have none, since one policy may
/// apply to many kinds.
enum AdmissionTypes {
    static let always: [String: ExpressionType] = [
        "object": .any, "oldObject": .any, "request": request, "namespaceObject": namespace,
    ]

    private static let request: ExpressionType = {
        let kind: ExpressionType = object(
            "GroupVersionKind", strings: ["group", "version", "kind"])
        let resource: ExpressionType = object(
            "GroupVersionResource", strings: ["group", "version", "resource"])
        let user: ExpressionType = object(
            "UserInfo", strings: ["username", "uid"],
            ["groups": .list(.string), "extra": .map(.list(.string))])
        return object(
            "AdmissionRequest",
            strings: ["name", "namespace", "operation", "subResource", "requestSubResource"],
            [
                "kind": kind, "requestKind": kind, "resource": resource,
                "requestResource": resource, "userInfo": user, "dryRun": .bool, "options": .any,
            ])
    }()

    private static let namespace: ExpressionType = {
        // Kubernetes declares `UID`, and not `uid`.
        let metadata: ExpressionType = object(
            "NamespaceMetadata",
            strings: ["name", "generateName", "namespace", "UID", "resourceVersion"],
            [
                "labels": .map(.string), "annotations": .map(.string),
                "finalizers": .list(.string), "generation": .int,
                "creationTimestamp": .timestamp, "deletionTimestamp": .timestamp,
                "deletionGracePeriodSeconds": .int,
            ])
        let condition: ExpressionType = object(
            "NamespaceCondition", strings: ["type", "status", "reason", "message"],
            ["lastTransitionTime": .timestamp])
        let spec: ExpressionType = object("NamespaceSpec", ["finalizers": .list(.string)])
        let status: ExpressionType = object(
            "NamespaceStatus", strings: ["phase"], ["conditions": .list(condition)])
        return object("Namespace", ["metadata": metadata, "spec": spec, "status": status])
    }()

    private static func object(
        _ name: String, strings: [String] = [], _ others: [String: ExpressionType] = [:]
    ) -> ExpressionType {
        var fields: DeclaredFields = DeclaredFields(others)
        for field in strings { fields.declare(field, as: .string) }
        return .object(fields, named: "kubernetes.\(name)")
    }
}
