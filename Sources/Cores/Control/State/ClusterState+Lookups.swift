import Base
import JSON
package import Objects

/// Objects by their type, owner, labels, selectors and references, always in the order of their
/// keys. Only the lookups by type cost more in a larger cluster.
extension ClusterState {
    /// The types of which there are objects.
    package var resources: [Resource] { keysByType.keys.sorted() }

    package func keys(_ resource: Resource) -> [ObjectKey] {
        (keysByType[resource] ?? [:]).sorted { $0.key < $1.key }.flatMap(\.value)
    }

    func keys(_ resource: Resource, inNamespace namespace: String) -> SortedSet<ObjectKey> {
        keysByType[resource]?[namespace] ?? SortedSet()
    }

    package func records(_ resource: Resource) -> [ObjectRecord] { records(keys(resource)) }

    func records(_ keys: some Sequence<ObjectKey>) -> [ObjectRecord] {
        keys.compactMap { objects[$0] }
    }

    /// Objects that name this UID among their owners.
    func dependents(ofUID uid: String) -> SortedSet<ObjectKey> { index[.owned(by: uid)] }

    /// Objects that name owners which are not there.
    var bereft: [ObjectKey] { missingOwners.flatMap(dependents).sorted() }

    /// The objects of a type that this UID controls.
    func records(_ resource: Resource, controlledBy uid: String) -> [ObjectRecord] {
        records(dependents(ofUID: uid).filter { $0.resource == resource })
            .filter { $0.controller?.uid == uid }
    }

    package func pods(controlledBy uid: String) -> [PodRecord] {
        dependents(ofUID: uid).compactMap { pods[$0] }.filter { $0.controllerUID == uid }
    }

    func pods(under topic: ObjectIndex.Topic) -> [PodRecord] {
        index[topic].compactMap { pods[$0] }
    }

    /// The objects of a type that refer to another one.
    func keys(_ resource: Resource, referringTo key: ObjectKey) -> [ObjectKey] {
        Array(index[.referring(resource, to: key)])
    }

    /// Pods with a volume that is the claim's.
    func pods(using claim: ObjectKey) -> [PodRecord] { pods(under: .referring(.pods, to: claim)) }

    func records(
        _ resource: Resource, selectedBy selector: LabelSelector, inNamespace namespace: String = ""
    ) -> [ObjectRecord] {
        let all: SortedSet<ObjectKey> = keys(resource, inNamespace: namespace)
        return records(index.candidates(for: selector, in: .init(resource, namespace), among: all))
            .filter { selector.matches($0.labels) }
    }

    func pods(selectedBy selector: LabelSelector, inNamespace namespace: String) -> [PodRecord] {
        records(.pods, selectedBy: selector, inNamespace: namespace).compactMap { pods[$0.key] }
    }

    /// The Pods that a Service selects; none if it has no selector.
    func pods(behind service: ObjectKey) -> [PodRecord] {
        objects[service]?.selectors.first.map {
            pods(selectedBy: $0, inNamespace: service.namespace)
        } ?? []
    }

    /// The objects of a type that have no controller, and that the owner's selector matches.
    func orphans(_ resource: Resource, for owner: ObjectRecord) -> [ObjectRecord] {
        guard let selector = owner.selectors.first else { return [] }
        let scope: ObjectIndex.Scope = ObjectIndex.Scope(resource, owner.key.namespace)
        return records(index.candidates(for: selector, in: scope, among: index[.unmanaged(scope)]))
            .filter { $0.controller == nil && selector.matches($0.labels) }
    }

    /// The objects of a type with a selector that matches these labels.
    func keys(
        _ resource: Resource, selecting labels: [String: String], inNamespace namespace: String = ""
    ) -> [ObjectKey] {
        guard !keys(resource, inNamespace: namespace).isEmpty else { return [] }
        return index.candidates(selecting: labels, in: .init(resource, namespace)).filter { key in
            objects[key]?.selectors.contains { $0.matches(labels) } ?? false
        }
    }

    /// At least the unfinished Pods with an affinity term that means this one, in no order.
    func podsWithAffinity(for pod: PodRecord) -> [PodRecord] {
        let keys: [ObjectKey] = [pod.key.namespace, ""].flatMap {
            index.candidates(selecting: pod.labels, in: .init(.pods, $0))
        }
        return Set(keys).compactMap { pods[$0] }
    }
}
