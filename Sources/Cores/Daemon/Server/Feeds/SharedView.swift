import Base
import Gossip
import Identity
import JSON
import Objects
import PodRoutes
import Store
import StoreViews

/// What every worker gets of the Store, and whose business each Pod and local volume is. A server
/// keeps it while the cluster has workers, so that it can take over another's at once.
struct SharedView: Sendable {
    struct Entry: Sendable {
        let document: Document
        let digest: UInt64
    }

    /// What a change means for the feeds.
    struct Update {
        var isShared: Bool = false
        /// The nodes whose Pod or volume it is, or was.
        var nodes: [String] = []
        var exhausted: QuotaLedger.Account?
    }

    private(set) var entries: [Key: Entry] = [:]
    /// By node: its Pods and local PersistentVolumes.
    private(set) var owned: [String: Set<Key>] = [:]
    private var owners: [Key: String] = [:]
    private(set) var ledger: QuotaLedger = QuotaLedger()
    /// Only NetworkPolicies need the labels of all Pods and Namespaces.
    let hasPolicies: Bool
    private var unread: ArraySlice<KeyRange>
    private var cursor: Key?

    private static let settings: Key = Key(ClusterSettings.key)
    private static let ranges: [KeyRange] =
        [Resource.nodes, .services, .networkPolicies, .namespaces, .persistentVolumes, .pods]
        .map(KeyRange.init) + [MachineRecord.all, KeyRange(.events)]

    init(_ snapshot: Snapshot) {
        hasPolicies = Self.hasPolicies(snapshot)
        unread = Self.ranges[...]
        for key in [Keyring.key, Self.settings] { _ = update(key, snapshot[key]) }
    }

    static func hasPolicies(_ snapshot: Snapshot) -> Bool {
        snapshot.count(KeyRange(.networkPolicies)) > 0
    }

    var isLoaded: Bool { unread.isEmpty }

    /// Reads the next documents. Changes are told as they come, so this is the newest state.
    mutating func load(from snapshot: Snapshot, limit: Int) {
        var left: Int = limit
        while left > 0, let range = unread.first {
            let page: [(key: Key, document: Document)] = snapshot.list(
                range, after: cursor, limit: left)
            for (key, document) in page { _ = update(key, document) }
            left -= page.count
            cursor = left > 0 ? nil : page.last?.key
            if left > 0 { unread.removeFirst() }
        }
    }

    mutating func update(_ key: Key, _ document: Document?) -> Update {
        guard
            key == Keyring.key || key == Self.settings
                || Self.ranges.contains(where: {
                    $0.contains(key)
                })
        else { return Update() }
        let json: JSON? = document.flatMap { try? JSON(parsing: $0.bytes) }
        var result: Update = Update()
        result.exhausted = ledger.update(key, json, bytes: document?.bytes.count ?? 0)
        let owner: String? =
            switch key.resource {
            case "pods": json.flatMap { Pod($0).nodeName }
            case "persistentvolumes": json.flatMap(LocalProvisioner.node)
            default: nil
            }
        let former: String? = owners[key]
        result.nodes = [former, owner].compactMap { $0 }
        if owner != former {
            owners[key] = owner
            if let former { owned[former]?.remove(key) }
            if let former, owned[former]?.isEmpty == true { owned[former] = nil }
            if let owner { owned[owner, default: []].insert(key) }
        }
        // It is only read, so what changes nothing of it is no new version.
        let part: JSON? = json.flatMap { Self.trimmed(key, $0, hasPolicies: hasPolicies) }
        let shared: Document? = part.flatMap { part in
            document.map {
                Document(
                    bytes: part.bytes, createRevision: $0.createRevision,
                    modRevision: $0.createRevision)
            }
        }
        result.isShared = shared != entries[key]?.document
        if result.isShared { entries[key] = shared.map { Entry(document: $0, digest: $0.digest) } }
        return result
    }

    // MARK: What workers read

    static func trimmed(_ key: Key, _ json: JSON, hasPolicies: Bool) -> JSON? {
        let name: [[String]] = [["metadata", "name"], ["metadata", "namespace"]]
        switch key.resource {
        case "nodes": return Self.parts(name + Self.nodeFields, of: json)
        case "services":
            var service: JSON = Self.parts(name + [["spec"], ["status"]], of: json)
            service[path: ["metadata", "annotations"]] = json["metadata"]?["annotations"]
            return service
        case "networkpolicies": return Self.parts(name + [["spec"]], of: json)
        case "namespaces":
            let end: [String] = ["metadata", "deletionTimestamp"]
            if hasPolicies { return Self.parts(name + [["metadata", "labels"], end], of: json) }
            return json[path: end].map { _ in Self.parts(name + [end], of: json) }
        case "pods" where hasPolicies: return Self.place(of: Pod(json), name)
        case "configmaps":
            let fields: [ClusterSettings.Field] = [
                .loadBalancer, .pool, .allNodeAddresses, .enabledByDefault, .dnsHosts,
                .rehearsal, .rehearsalAllows, .expectedData,
            ]
            return Self.parts(name + fields.map { ["data", $0.rawValue] }, of: json)
        case Keyring.key.resource:
            guard var keyring = Keyring(json) else { return nil }
            for index in keyring.authorities.indices {
                keyring.authorities[index].vault = Vault(ciphertext: [], keys: [:])
            }
            return keyring.document
        default: return MachineRecord.all.contains(key) ? json : .none
        }
    }

    private static let nodeFields: [[String]] =
        [
            "topology.kubernetes.io/zone", Node.workerLabel, Node.loadBalancerLabel,
            "node.kubernetes.io/exclude-from-external-load-balancers",
        ].map { ["metadata", "labels", $0] }
        + [
            Node.versionAnnotation, Node.wireGuardAnnotation, TunnelPeers.annotation,
            ConnectionVerdict.annotation,
        ].map { ["metadata", "annotations", $0] }
        + [["spec", "podCIDR"], ["status", "addresses"], ["status", "nodeInfo", "architecture"]]

    /// What ``NetworkPolicies`` reads of a Pod.
    private static func place(of pod: Pod, _ name: [[String]]) -> JSON? {
        guard pod.podIP != nil, !pod.isFinished, !pod.usesHostNetwork else { return nil }
        var place: JSON = parts(
            name + [["metadata", "labels"], ["spec", "nodeName"], ["status", "podIP"]], of: pod.json
        )
        let ports: [JSON] = (pod.containers + pod.sidecars).flatMap(\.ports)
        place[path: ["spec", "containers"]] = [
            ["ports": .array(ports.filter { $0["name"] != nil })]
        ]
        return place
    }

    private static func parts(_ paths: [[String]], of json: JSON) -> JSON {
        var result: JSON = [:]
        for path in paths {
            if let value = json[path: path] { result[path: path] = value }
        }
        return result
    }
}
