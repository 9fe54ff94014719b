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

/// All Pods of the cluster that have addresses, and whom each address belongs to.
struct PodDirectory: Sendable {
    private var places: [ObjectName: PodPlace] = [:]
    /// Who says to have an address, as it may be given again before its former Pod is forgotten or
    /// tells its new one. The last of them has it.
    private var claimants: [IPv4Address: [ObjectName]] = [:]
    /// How many Pods have these traits. They share the key, so that it takes its room once.
    private var counts: [PodTraits: Int] = [:]

    func owner(of address: IPv4Address) -> PodPlace? {
        claimants[address]?.last.flatMap { places[$0] }
    }

    /// Takes what is known of a Pod now, and returns the addresses whose owner may have changed.
    mutating func update(_ name: ObjectName, _ place: PodPlace?) -> [IPv4Address] {
        let old: PodPlace? = places[name]
        guard old != place else { return [] }
        places[name] = nil
        if let old {
            claimants[old.address]?.removeAll { $0 == name }
            if claimants[old.address]?.isEmpty == true { claimants[old.address] = nil }
            counts[old.traits] = counts[old.traits].flatMap { $0 > 1 ? $0 - 1 : nil }
        }
        if var place {
            claimants[place.address, default: []].append(name)
            counts[place.traits, default: 0] += 1
            if let index = counts.index(forKey: place.traits) { place.traits = counts[index].key }
            places[name] = place
        }
        return [old?.address, place?.address].compactMap { $0 }
    }
}
