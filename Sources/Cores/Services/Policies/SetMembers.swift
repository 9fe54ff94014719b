import Base

/// Keeps the elements of the sets that a node's chains refer to.
///
/// Pods with the same traits form a group, which is compared with a set once: when the later of the
/// two appears, and again when the labels of its namespace change.
struct SetMembers: Sendable {
    private struct Group: Sendable {
        var addresses: Set<IPv4Address> = []
        /// By the name of each set that its Pods are in: what each adds, apart from its address.
        var shares: [String: [PolicySet.Element]] = [:]
    }

    /// By name.
    private(set) var sets: [String: PolicySet] = [:]
    /// The labels of the namespaces.
    private(set) var namespaces: [String: [String: String]] = [:]
    private(set) var comparisonCount: Int = 0
    private var names: [AddressSet: String] = [:]
    /// By namespace.
    private var groups: [String: [PodTraits: Group]] = [:]
    /// By the name of a set: the groups that are in it.
    private var contributors: [String: Set<PodTraits>] = [:]

    mutating func insert(_ place: PodPlace) {
        let traits: PodTraits = place.traits
        if groups[traits.namespace]?[traits] == nil {
            groups[traits.namespace, default: [:]][traits] = Group()
            for (set, name) in names { compare(traits, with: set, named: name) }
        }
        groups[traits.namespace]?[traits]?.addresses.insert(place.address)
        for (name, share) in groups[traits.namespace]?[traits]?.shares ?? [:] {
            sets[name]?.elements.formUnion(Self.elements(share, of: [place.address]))
        }
    }

    mutating func remove(_ place: PodPlace) {
        let traits: PodTraits = place.traits
        groups[traits.namespace]?[traits]?.addresses.remove(place.address)
        guard let group = groups[traits.namespace]?[traits] else { return }
        for (name, share) in group.shares {
            sets[name]?.elements.subtract(Self.elements(share, of: [place.address]))
            if group.addresses.isEmpty { contributors[name]?.remove(traits) }
        }
        guard group.addresses.isEmpty else { return }
        groups[traits.namespace]?[traits] = nil
        if groups[traits.namespace]?.isEmpty == true { groups[traits.namespace] = nil }
    }

    mutating func setLabels(_ labels: [String: String]?, ofNamespace namespace: String) {
        let former: [String: String] = namespaces[namespace] ?? [:]
        namespaces[namespace] = labels
        for (set, name) in names where set.distinguishes(former, labels ?? [:]) {
            for traits in traits(in: namespace) { compare(traits, with: set, named: name) }
        }
    }

    /// Drops all sets but these, and fills the new ones.
    mutating func keep(_ used: Set<AddressSet>) {
        for (set, name) in names.filter({ !used.contains($0.key) }) {
            (names[set], sets[name]) = (nil, nil)
            for traits in contributors.removeValue(forKey: name) ?? [] {
                groups[traits.namespace]?[traits]?.shares[name] = nil
            }
        }
        for set in used where names[set] == nil {
            let name: String = set.name
            (names[set], sets[name]) = (name, PolicySet(content: set.content, elements: []))
            for namespace in Array(groups.keys)
            where set.reaches(namespace, labels: namespaces[namespace] ?? [:]) {
                for traits in traits(in: namespace) { compare(traits, with: set, named: name) }
            }
        }
    }

    /// An array, since a loop over the dictionary would copy it with the first change.
    private func traits(in namespace: String) -> [PodTraits] {
        groups[namespace].map { Array($0.keys) } ?? []
    }

    private mutating func compare(_ traits: PodTraits, with set: AddressSet, named name: String) {
        comparisonCount += 1
        let share: [PolicySet.Element] = set.elements(
            of: traits, IPv4Address(number: 0), namespaces: namespaces)
        let former: [PolicySet.Element] = groups[traits.namespace]?[traits]?.shares[name] ?? []
        guard share != former, let addresses = groups[traits.namespace]?[traits]?.addresses
        else { return }
        sets[name]?.elements.subtract(Self.elements(former, of: addresses))
        sets[name]?.elements.formUnion(Self.elements(share, of: addresses))
        groups[traits.namespace]?[traits]?.shares[name] = share.isEmpty ? nil : share
        if share.isEmpty {
            contributors[name]?.remove(traits)
        } else {
            contributors[name, default: []].insert(traits)
        }
    }

    private static func elements(_ share: [PolicySet.Element], of addresses: Set<IPv4Address>)
        -> [PolicySet.Element]
    {
        share.flatMap { element in
            addresses.map {
                PolicySet.Element(address: $0, port: element.port, protocol: element.protocol)
            }
        }
    }
}
