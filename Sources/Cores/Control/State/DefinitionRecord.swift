import JSON
import Objects

/// What controllers ask of a CustomResourceDefinition. The rest of its document are schemas, often
/// a megabyte of them.
struct DefinitionRecord: Sendable {
    let key: ObjectKey
    let group: String
    /// The names that it asks for.
    let names: JSON
    /// Those that it has.
    let acceptedNames: JSON
    let conditions: JSON?
    /// It has all names that it asks for, and its resource is served.
    let isSettled: Bool
    /// Where somebody agreed to a resource in one of the groups of Kubernetes.
    let approval: String?
    /// Those of the versions that have one, by `apiVersion`.
    private let scales: [(version: String, paths: CustomResource.ScalePaths)]
    /// Nil while nobody serves it.
    let resource: CustomResource?

    init(_ key: ObjectKey, _ document: JSON) {
        self.key = key
        group = CustomResource.names(ofDefinition: key.name).group
        names = document["spec"]?["names"] ?? [:]
        acceptedNames = document["status"]?["acceptedNames"] ?? [:]
        conditions = document["status"]?["conditions"]
        let held = Set(
            (conditions?.array ?? []).map(Condition.init).filter(\.isTrue).map(\.type))
        isSettled = names == acceptedNames && held.isSuperset(of: ["Established", "NamesAccepted"])
        let annotations = document["metadata"]?["annotations"]
        approval = annotations?[CustomResource.approvalAnnotation]?.string
        let group = group
        scales = (document["spec"]?["versions"]?.array ?? []).compactMap { version in
            let name = "\(group)/\(version["name"]?.string ?? "")"
            return CustomResource.ScalePaths(version: version).map { (name, $0) }
        }
        resource = CustomResource(definition: document)
    }

    /// Where an object holds what its Scale tells: versions may differ in that. The first one
    /// stands for those that say nothing.
    func scale(of document: JSON) -> CustomResource.ScalePaths? {
        let version = document["apiVersion"]?.string
        return (scales.first { $0.version == version } ?? scales.first)?.paths
    }
}
