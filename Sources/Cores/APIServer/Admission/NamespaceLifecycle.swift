import APIResources
import Base
import JSON
import Objects
import Store

extension Evaluation {
    /// Few texts need to be read to know that they hold no such member.
    private static let deletionMark = ByteSearch(for: Array("\"deletionTimestamp\"".utf8))

    /// NamespaceLifecycle: objects are made in namespaces that exist and stay.
    func checkNamespace(
        for target: ResourceTarget, _ writes: inout Writes
    ) throws(StatusError) {
        guard target.resource.isNamespaced else { return }
        let key = Resource.namespaces.key(name: target.namespace)
        guard let namespace = snapshot[key] else {
            throw StatusError.notFound(.namespaces, target.namespace)
        }
        // The namespace controller looks again after it has emptied a namespace, so what slips
        // in before it is terminating goes with it; it must only never outlive it.
        writes.preconditions.append(.present(key))
        guard Self.deletionMark.isFound(in: namespace.bytes) else { return }
        guard namespace.parse()["metadata"]?["deletionTimestamp"]?.string != nil else { return }
        throw StatusError.forbidden(
            target.resource, target.name ?? "",
            "unable to create new content in namespace \(target.namespace) because it is being "
                + "terminated",
            causes: [
                StatusError.Cause(
                    reason: "NamespaceTerminating",
                    message: "namespace \(target.namespace) is being terminated",
                    field: "metadata.namespace")
            ])
    }
}
