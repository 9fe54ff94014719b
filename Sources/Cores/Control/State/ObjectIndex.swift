import Objects

/// The keys of objects by what controllers look for, so that no change makes them search a
/// namespace or a type. ``ObjectRecord/topics`` and ``PodRecord/topics`` say what is listed where.
struct ObjectIndex: Sendable {
    /// A type within a namespace.
    struct Scope: Hashable, Sendable {
        let resource: Resource
        let namespace: String

        init(_ resource: Resource, _ namespace: String = "") {
            self.resource = resource
            self.namespace = namespace
        }

        init(_ key: ObjectKey) { self.init(key.resource, key.namespace) }
    }

    enum Topic: Hashable, Sendable {
        /// Objects that name this UID among their owners.
        case owned(by: String)
        case labelled(Scope, LabelSelector.Label)
        /// Objects with a selector that requires this label, or under nil one that requires none.
        case selecting(Scope, LabelSelector.Label?)
        /// Objects of a type that refer to another object, which need not exist.
        case referring(Resource, to: ObjectKey)
        /// The APIServices of an API group.
        case serving(group: String)
        /// Pods and ReplicaSets without a controller.
        case unmanaged(Scope)
        case beingDeleted(Scope)
        /// Objects with finalizers, by namespace.
        case finalized(in: String)
        /// The Pods of a Job's UID, except those that have succeeded and are counted.
        case unsettled(ofJob: String)
        /// Pods with the finalizer of Jobs, by the Job that their label names.
        case tracked(by: ObjectKey)
        /// Unscheduled Pods with topology spread constraints, by namespace.
        case spreading(in: String)
        case withHostPorts
        case defaultClasses
    }

    private var lists: [Topic: SortedSet<ObjectKey>] = [:]

    subscript(topic: Topic) -> SortedSet<ObjectKey> { lists[topic] ?? SortedSet() }

    mutating func insert(_ key: ObjectKey, under topics: [Topic]) {
        for topic in topics { lists[topic, default: SortedSet()].insert(key) }
    }

    mutating func remove(_ key: ObjectKey, from topics: [Topic]) {
        for topic in topics {
            lists[topic]?.remove(key)
            if lists[topic]?.isEmpty == true { lists[topic] = nil }
        }
    }

    /// Lists the key under the requirement that the fewest other selectors are under, because all
    /// selectors of a namespace may share the others.
    mutating func insert(_ key: ObjectKey, selecting selector: LabelSelector, in scope: Scope) {
        let choices: [[Topic]] = selector.requiredLabels.map { $0.map { .selecting(scope, $0) } }
        insert(key, under: shortest(choices) ?? [.selecting(scope, nil)])
    }

    mutating func remove(_ key: ObjectKey, selecting selector: LabelSelector, in scope: Scope) {
        let labels: [LabelSelector.Label?] = selector.requiredLabels.flatMap { $0 } + [nil]
        remove(key, from: labels.map { .selecting(scope, $0) })
    }

    /// At least the objects with a selector that matches the labels, in order.
    func candidates(selecting labels: [String: String], in scope: Scope) -> [ObjectKey] {
        let own: [Topic] = labels.map { .selecting(scope, .init(name: $0.key, value: $0.value)) }
        return union(of: own + [.selecting(scope, nil)])
    }

    /// At least those of `all` that the selector matches, and perhaps others of the scope.
    func candidates(
        for selector: LabelSelector, in scope: Scope, among all: SortedSet<ObjectKey>
    ) -> [ObjectKey] {
        guard !all.isEmpty else { return [] }
        let choices: [[Topic]] = selector.requiredLabels.map { $0.map { .labelled(scope, $0) } }
        guard let topics = shortest(choices), count(topics) < all.count else { return Array(all) }
        return union(of: topics)
    }

    private func count(_ topics: [Topic]) -> Int { topics.reduce(0) { $0 + self[$1].count } }

    private func shortest(_ choices: [[Topic]]) -> [Topic]? {
        choices.count == 1 ? choices[0] : choices.map { ($0, count($0)) }.min { $0.1 < $1.1 }?.0
    }

    private func union(of topics: [Topic]) -> [ObjectKey] {
        let found: [SortedSet<ObjectKey>] = topics.compactMap { lists[$0] }
        return found.count > 1 ? Set(found.joined()).sorted() : Array(found.joined())
    }
}
