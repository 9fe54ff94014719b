import APISchema
import APITypes
import JSON
import Objects

/// The documents that subresources take and the Store never holds: a Scale, a Binding, an Eviction,
/// a TokenRequest, and the options of a connection. Admission may change them all the same.
extension Subresource {
    /// Their type; nil where they are those of the resource.
    package var documents: ResourceDefinition? { Self.documents[kind] }

    private static let documents: [String: ResourceDefinition] = {
        let all =
            [
                .scales, .bindings, definition("Eviction", PolicyV1.eviction, group: "policy"),
                definition("TokenRequest", BodyTypes.tokenRequest, group: "authentication.k8s.io"),
                options("PodExecOptions", isStream: true) {
                    Field("command", .strings, "The command with its arguments.")
                },
                options("PodAttachOptions", isStream: true) {},
                options("PodPortForwardOptions") {
                    Field("ports", .list(of: .int32, .atomic), "The ports.")
                },
            ]
            + ["PodProxyOptions", "ServiceProxyOptions", "NodeProxyOptions"].map { kind in
                options(kind) { Field("path", .string, "The path behind the proxy.") }
            }
        return Dictionary(all.map { ($0.resource.kind, $0) }) { first, _ in first }
    }()

    private static func definition(
        _ kind: String, _ schema: ObjectSchema, group: String = ""
    ) -> ResourceDefinition {
        ResourceDefinition(
            Resource(
                group: group, version: "v1", plural: kind.lowercased(), kind: kind,
                isNamespaced: true),
            verbs: [], schema: schema, columns: [], strategy: ResourceStrategy())
    }

    /// - Parameter isStream: whether they are for a container's input and output.
    private static func options(
        _ kind: String, isStream: Bool = false, @FieldListBuilder _ fields: () -> [Field]
    ) -> ResourceDefinition {
        let streams = [
            Field("container", .string, "The container."),
            Field("stdin", .boolean, "Whether the client sends input."),
            Field("stdout", .boolean, "Whether the client wants the output."),
            Field("stderr", .boolean, "Whether the client wants what is said of errors."),
            Field("tty", .boolean, "Whether the container gets a terminal."),
        ]
        return definition(
            kind,
            ObjectSchema(.core, kind, "How a client wants to be connected.") {
                Field("apiVersion", .string, "Group and version of the type of this document.")
                Field("kind", .string, "The type of this document.")
                isStream ? streams : []
                fields()
            })
    }
}

/// The subresource `scale`: the number of replicas of a workload, whatever its kind.
extension ResourceDefinition {
    /// How a Scale is printed. It is no resource of its own, so no registry knows it.
    package static let scales = ResourceDefinition(
        .grouped("autoscaling", "scales", "Scale"), verbs: [], schema: AutoscalingV1.scale,
        columns: [
            .name, TableColumn("Desired", type: "integer", "How many copies are wanted."),
            TableColumn("Available", type: "integer", "How many there are."), .age,
        ],
        strategy: ResourceStrategy(cells: { document, now in
            [
                document.name, .integer(document["spec"]?.count("replicas") ?? 0),
                .integer(document["status"]?.count("replicas") ?? 0), document.age(at: now),
            ]
        }))
}
