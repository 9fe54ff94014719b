package import Base
package import Gossip

/// The name of an object that has a namespace.
package struct ObjectName: Hashable, Comparable, Sendable {
    package var namespace: String
    package var name: String

    package init(_ namespace: String, _ name: String) {
        self.namespace = namespace
        self.name = name
    }

    package static func < (left: ObjectName, right: ObjectName) -> Bool {
        (left.namespace, left.name) < (right.namespace, right.name)
    }
}

/// What policies ask of a Pod. Those of one workload mostly share it.
package struct PodTraits: Hashable, Sendable {
    package var namespace: String
    package var labels: [String: String]
    /// Those that have names.
    package var ports: [AssignmentPort]

    package init(namespace: String, labels: [String: String], ports: [AssignmentPort] = []) {
        self.namespace = namespace
        self.labels = labels
        self.ports = ports
    }
}

/// A Pod with an address of its own.
package struct PodPlace: Hashable, Sendable {
    package var traits: PodTraits
    package var address: IPv4Address
    /// Whether it runs on this machine.
    package var isLocal: Bool

    package init(_ traits: PodTraits, address: IPv4Address, isLocal: Bool) {
        self.traits = traits
        self.address = address
        self.isLocal = isLocal
    }
}

/// All Pods of the cluster that have addresses, by what they share.
struct PodDirectory: Sendable {
    /// What became of a Pod's place; steps count in their order.
    struct Step {
        var place: PodPlace
        var isThere: Bool
    }

    private(set) var groups: [PodTraits: Set<IPv4Address>] = [:]
    /// The Pods of this machine.
    private(set) var local: [IPv4Address: PodTraits] = [:]
    private var places: [ObjectName: PodPlace] = [:]
    /// Whom an address belongs to.
    private var owners: [IPv4Address: ObjectName] = [:]
    /// Who else says to have an address, as it may be given again before its former Pod is
    /// forgotten or tells its new one. When the owner leaves, the last of them has it.
    private var rivals: [IPv4Address: [ObjectName]] = [:]

    /// Takes what is known of a Pod now.
    mutating func update(_ name: ObjectName, _ place: PodPlace?) -> [Step] {
        let old = places[name]
        guard old != place else { return [] }
        var steps: [Step] = []
        places[name] = nil
        if let old { withdraw(old, of: name, &steps) }
        if let place { claim(place, for: name, &steps) }
        return steps
    }

    private mutating func withdraw(
        _ place: PodPlace, of name: ObjectName, _ steps: inout [Step]
    ) {
        let address = place.address
        guard owners[address] == name else {
            rivals[address]?.removeAll { $0 == name }
            if rivals[address]?.isEmpty == true { rivals[address] = nil }
            return
        }
        remove(place)
        steps.append(Step(place: place, isThere: false))
        guard let heir = rivals[address]?.popLast(), let other = places[heir] else { return }
        if rivals[address]?.isEmpty == true { rivals[address] = nil }
        places[heir] = add(other, of: heir)
        steps.append(Step(place: other, isThere: true))
    }

    private mutating func claim(_ place: PodPlace, for name: ObjectName, _ steps: inout [Step]) {
        if let owner = owners[place.address], let former = places[owner] {
            remove(former)
            steps.append(Step(place: former, isThere: false))
            rivals[place.address, default: []].append(owner)
        }
        places[name] = add(place, of: name)
        steps.append(Step(place: place, isThere: true))
    }

    private mutating func remove(_ place: PodPlace) {
        owners[place.address] = nil
        local[place.address] = nil
        groups[place.traits]?.remove(place.address)
        if groups[place.traits]?.isEmpty == true { groups[place.traits] = nil }
    }

    /// The place with the traits that its group has, so that they take their room once.
    private mutating func add(_ place: PodPlace, of name: ObjectName) -> PodPlace {
        var place = place
        owners[place.address] = name
        groups[place.traits, default: []].insert(place.address)
        if let index = groups.index(forKey: place.traits) { place.traits = groups[index].key }
        if place.isLocal { local[place.address] = place.traits }
        return place
    }
}
