/// Finds the Services that may select a Pod, and the Pods that a Service may select, without
/// looking at the rest of their namespace.
struct SelectorIndex: Sendable {
    private struct Label: Hashable, Sendable {
        let namespace: String
        let key: String
        let value: String
    }

    private var pods: [Label: Set<String>] = [:]
    /// Each Service is under one label of its selector: that which fewest others were under.
    private var services: [Label: Set<String>] = [:]

    mutating func setPod(
        _ name: String, in namespace: String, from old: [String: String], to new: [String: String]
    ) {
        guard old != new else { return }
        for label in Self.labels(old, in: namespace) { Self.remove(name, at: label, from: &pods) }
        for label in Self.labels(new, in: namespace) { pods[label, default: []].insert(name) }
    }

    mutating func setService(
        _ name: String, in namespace: String, from old: [String: String], to new: [String: String]
    ) {
        guard old != new else { return }
        for label in Self.labels(old, in: namespace) {
            Self.remove(name, at: label, from: &services)
        }
        guard let label = Self.rarest(of: new, in: namespace, among: services) else { return }
        services[label, default: []].insert(name)
    }

    /// At least those that select these labels, in no order.
    func candidateServices(for labels: [String: String], in namespace: String) -> [String] {
        Self.labels(labels, in: namespace).flatMap { services[$0] ?? [] }
    }

    /// At least those that the selector takes. An empty selector takes none.
    func candidatePods(for selector: [String: String], in namespace: String) -> Set<String> {
        Self.rarest(of: selector, in: namespace, among: pods).flatMap { pods[$0] } ?? []
    }

    private static func labels(_ pairs: [String: String], in namespace: String) -> [Label] {
        pairs.map { Label(namespace: namespace, key: $0.key, value: $0.value) }
    }

    private static func rarest(
        of pairs: [String: String], in namespace: String, among index: [Label: Set<String>]
    ) -> Label? {
        labels(pairs, in: namespace).min { (index[$0]?.count ?? 0) < (index[$1]?.count ?? 0) }
    }

    private static func remove(
        _ name: String, at label: Label, from index: inout [Label: Set<String>]
    ) {
        index[label]?.remove(name)
        if index[label]?.isEmpty == true { index[label] = nil }
    }
}
