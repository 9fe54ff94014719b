/// Ceph's monitors: each has a map of its own, and a majority with the same map is a quorum.
struct ModelMonitors {
    struct Map: Equatable {
        var epoch: Int = 0
        var addresses: [String: String] = [:]
    }

    /// What is on the nodes' disks.
    var stores: [String: Map] = [:]
    /// The addresses to which the running ones are bound.
    var running: [String: String] = [:]
    /// With which each was last started.
    var keys: [String: String] = [:]
    /// Those that exit when they are not in the map, instead of asking to join.
    private var joined: Set<String> = []

    var quorums: [[String]] {
        var found: [[String]] = []
        for name in running.keys.sorted() where !found.contains(where: { $0.contains(name) }) {
            guard let map = stores[name] else { continue }
            let same: [String] = running.keys.sorted().filter {
                stores[$0] == map && map.addresses[$0] == running[$0] && keys[$0] == keys[name]
            }
            if same.contains(name), 2 * same.count > map.addresses.count { found.append(same) }
        }
        return found
    }

    var quorum: [String] { quorums.first ?? [] }
    var map: Map? { quorum.first.flatMap { stores[$0] } }

    mutating func start(_ name: String, at address: String) {
        guard let map = stores[name] else { return }
        let listed: String? = map.addresses[name]
        if listed == address || (listed == nil && !joined.contains(name)) {
            running[name] = address
        }
    }

    mutating func discard(_ name: String) {
        (stores[name], running[name], keys[name]) = (nil, nil, nil)
        joined.remove(name)
    }

    /// Commits a new map in the quorum.
    mutating func set(_ name: String, to address: String?) {
        guard var changed = map, changed.addresses[name] != address else { return }
        let voters: [String] = quorum
        changed.addresses[name] = address
        changed.epoch += 1
        for voter in voters { stores[voter] = changed }
        if address == nil, voters.contains(name) { running[name] = nil }
    }

    /// Each probes the peers that its map names, and takes over a newer map.
    mutating func advance() {
        joined.formUnion(quorums.joined())
        for (name, address) in running.sorted(by: <) {
            guard let own = stores[name] else { continue }
            let peers: [String] = running.keys.sorted().filter {
                $0 != name && own.addresses[$0] == running[$0] && keys[$0] == keys[name]
            }
            let newest: Map? = peers.compactMap { stores[$0] }.max { $0.epoch < $1.epoch }
            guard let newest, newest.epoch > own.epoch || !joined.contains(name) else { continue }
            if newest.addresses[name] == address {
                stores[name] = newest
            } else if joined.contains(name) || newest.addresses[name] != nil {
                running[name] = nil
            } else if peers.contains(where: quorum.contains) {
                set(name, to: address)
                stores[name] = peers.compactMap { stores[$0] }.max { $0.epoch < $1.epoch }
            }
        }
    }
}
