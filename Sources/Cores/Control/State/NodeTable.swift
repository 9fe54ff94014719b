import Objects

/// The Nodes in the order of their names, with what the scheduler reads of each for every Pod kept
/// as plain numbers in arrays of the same order. Looking them up by name would cost more than all
/// filters and scores together.
struct NodeTable: Sendable {
    /// The resources that every Node has.
    struct Amounts: Sendable, Equatable {
        var milliCPU: Int64
        var memory: Int64
        var storage: Int64

        init(_ vector: ResourceVector) {
            (milliCPU, memory, storage) = (vector.milliCPU, vector.memory, vector.ephemeralStorage)
        }

        static func + (left: Amounts, right: Amounts) -> Amounts {
            var sum: Amounts = left
            sum.milliCPU += min(right.milliCPU, .max - left.milliCPU)
            sum.memory += min(right.memory, .max - left.memory)
            sum.storage += min(right.storage, .max - left.storage)
            return sum
        }
    }

    /// What a Node offers, and what its Pods take.
    struct Load: Sendable, Equatable {
        /// It is not cordoned, has no taint, and is not about to get one.
        let isOpen: Bool
        let offered: Amounts
        let podsMax: Int64
        let requested: Amounts
        let requestedForScore: Amounts
        let pods: Int

        init(_ node: NodeRecord, _ ledger: NodeLedger, isOpen: Bool) {
            self.isOpen = isOpen
            offered = Amounts(node.allocatable)
            podsMax = node.podsMax
            requested = Amounts(ledger.requested)
            requestedForScore = Amounts(ledger.requestedForScore)
            pods = ledger.runningCount
        }

        func hasRoom(for request: Amounts) -> Bool {
            Int64(pods) < podsMax
                && request.milliCPU <= max(0, offered.milliCPU - requested.milliCPU)
                && request.memory <= max(0, offered.memory - requested.memory)
                && request.storage <= max(0, offered.storage - requested.storage)
        }
    }

    /// The values of one label, numbered.
    struct Domains: Sendable {
        /// Nil for a Node without the label.
        private(set) var ofNode: [Int?] = []
        private(set) var count: Int = 0

        init() {}

        init(_ label: String, _ nodes: [NodeRecord]) {
            var numbers: [String: Int] = [:]
            ofNode = nodes.map { node in
                guard let value = node.labels[label] else { return nil }
                if numbers[value] == nil { numbers[value] = numbers.count }
                return numbers[value]
            }
            count = numbers.count
        }
    }

    private(set) var nodes: [NodeRecord] = []
    private(set) var loads: [Load] = []
    private(set) var positions: [String: Int] = [:]
    private(set) var hosts: Domains = Domains()
    private(set) var zones: Domains = Domains()
    /// On how many Nodes each name of an image is.
    private(set) var imageCounts: [String: Int] = [:]

    mutating func set(_ node: NodeRecord, _ load: Load) {
        count(imagesOf: node, 1)
        guard let position = positions[node.name] else {
            let place: Int = nodes.lastIndex { $0.name < node.name }.map { $0 + 1 } ?? 0
            nodes.insert(node, at: place)
            loads.insert(load, at: place)
            return renumber(from: place)
        }
        let old: NodeRecord = nodes[position]
        count(imagesOf: old, -1)
        (nodes[position], loads[position]) = (node, load)
        if old.labels != node.labels { renumber(from: nodes.count) }
    }

    /// Has no effect for a Node that does not exist.
    mutating func setUsage(of name: String, _ ledger: NodeLedger) {
        guard let position = positions[name] else { return }
        loads[position] = Load(nodes[position], ledger, isOpen: loads[position].isOpen)
    }

    mutating func remove(_ name: String) {
        guard let position = positions.removeValue(forKey: name) else { return }
        count(imagesOf: nodes.remove(at: position), -1)
        loads.remove(at: position)
        renumber(from: position)
    }

    private mutating func renumber(from first: Int) {
        for position in first..<nodes.count { positions[nodes[position].name] = position }
        hosts = Domains("kubernetes.io/hostname", nodes)
        zones = Domains("topology.kubernetes.io/zone", nodes)
    }

    private mutating func count(imagesOf node: NodeRecord, _ change: Int) {
        for name in node.images.keys {
            let count: Int = (imageCounts[name] ?? 0) + change
            imageCounts[name] = count > 0 ? count : nil
        }
    }
}

extension ClusterState {
    /// What the table should say of a Node.
    func load(of node: NodeRecord) -> NodeTable.Load {
        let isOpen: Bool = node.taints.isEmpty && wantedTaints(of: node).isEmpty
        return NodeTable.Load(node, ledger(node.name), isOpen: isOpen)
    }
}
