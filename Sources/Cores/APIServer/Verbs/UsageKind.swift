import APIResources
import APISchema
import APITypes
import Base
import JSON
import Objects

/// A resource of `metrics.k8s.io/v1beta1`: documents that are made of what the machines measure,
/// and stored nowhere.
struct UsageKind: Sendable, Equatable {
    static let group = "metrics.k8s.io"
    static let version = "v1beta1"

    let plural: String
    let kind: String
    let isNamespaced: Bool
    /// Whose usage it is.
    let subject: Resource
    /// What OpenAPI and tables must know of it.
    let definition: ResourceDefinition

    static let nodes = UsageKind(.nodes, nodeMetrics)
    static let pods = UsageKind(.pods, podMetrics)
    static let all = [nodes, pods]

    static func kinds(_ group: String, _ version: String) -> [UsageKind] {
        group == Self.group && version == Self.version ? all : []
    }

    private init(_ subject: Resource, _ schema: ObjectSchema) {
        plural = subject.plural
        kind = schema.name
        isNamespaced = subject.isNamespaced
        self.subject = subject
        definition = ResourceDefinition(
            Resource(
                group: Self.group, version: Self.version, plural: subject.plural,
                kind: schema.name, isNamespaced: subject.isNamespaced),
            verbs: ["get", "list"], schema: schema, columns: Self.columns,
            strategy: .unstored(cells: { document, _ in Self.cells(document) }))
    }

    static func == (left: UsageKind, right: UsageKind) -> Bool {
        left.definition === right.definition
    }
}

extension UsageKind {
    private static let columns: [TableColumn] = [
        .name, TableColumn("cpu", format: "quantity", "CPU time used per second."),
        TableColumn("memory", format: "quantity", "Memory in use."),
        TableColumn("Window", format: "duration", "How long it was measured."),
    ]

    private static func cells(_ document: JSON) -> [JSON] {
        [
            document.name, total("cpu", "n", document), total("memory", "Ki", document),
            document["window"] ?? "",
        ]
    }

    /// What a machine, or the containers of a Pod together, use in a unit.
    private static func total(_ resource: String, _ unit: String, _ document: JSON) -> JSON {
        let usages =
            document["usage"].map { [$0] } ?? document.list("containers").compactMap { $0["usage"] }
        let amounts = usages.map { Int64($0.text(resource).dropLastBytes(unit.utf8.count)) ?? 0 }
        return .string("\(amounts.reduce(0, &+))\(unit)")
    }

    private static let metrics = APIPackage.custom(
        prefix: "io.k8s.metrics.pkg.apis.metrics.v1beta1.")

    private static let measured = [
        Field("timestamp", .time, "When the measurement ended.", required: true),
        Field("window", .string, "How long it was measured.", required: true),
    ]

    private static let nodeMetrics = ObjectSchema(
        metrics, "NodeMetrics", "Resource usage of a node."
    ) {
        MetaV1.header
        measured
        Field("usage", .quantities, "What is used of each resource.", required: true)
    }

    private static let podMetrics = ObjectSchema(metrics, "PodMetrics", "What a Pod uses.") {
        MetaV1.header
        measured
        Field("containers", .atomicList(containerMetrics), "Its containers.", required: true)
    }

    private static let containerMetrics = ObjectSchema(
        metrics, "ContainerMetrics", "What a container uses."
    ) {
        Field("name", .string, "Name of the container.", required: true)
        Field("usage", .quantities, "What is used of each resource.", required: true)
    }
}
