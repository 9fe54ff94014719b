import Base
package import JSON

/// The paths on nodes in which Pods kept data before the cluster was restored. No backup has that
/// data, so a Pod does not start where it finds such a path empty.
///
/// A restore records them in the ``ClusterSettings``, which outlast Pods and Nodes.
package struct ExpectedData: Sendable, Equatable {
    /// Stands for all paths, where they are too many to list.
    private static let everyPath: String = "*"
    private static let bytesMax: Int = 128 << 10

    /// Tells this restore from earlier ones.
    package private(set) var restoreID: String = ""
    /// For each path, the nodes on which only DaemonSets had it; empty if its Pods can move.
    private var nodes: [ExactText: Set<String>] = [:]

    package init() {}

    package init(_ settings: ClusterSettings) {
        guard let text = settings[.expectedData], let json = try? JSON(parsing: Array(text.utf8)),
            let id = json["uid"]?.string, DNSName.isSubdomain(id)
        else { return }
        restoreID = id
        for (path, names) in json["paths"]?.object ?? [:] {
            nodes[ExactText(path)] = Set(names.array?.compactMap(\.string) ?? [])
        }
    }

    /// - Parameters:
    ///   - workloads: Pods, and the objects whose templates may have none at present.
    ///   - volumes: PersistentVolumes.
    package init(restoreID: String, workloads: [JSON], volumes: [JSON]) {
        self.restoreID = restoreID
        var moving: [HostPathVolume] = volumes.compactMap { volume in
            // podmesh's own local volumes are recognized by their identity.
            let maker: JSON? = volume["metadata"]?["annotations"]?[LocalProvisioner.provisionedBy]
            guard volume["spec"]?["claimRef"] != nil, maker?.string != LocalProvisioner.name
            else { return nil }
            return HostPathVolume(in: volume["spec"] ?? [:])
        }.filter { $0.holdsState(isReadOnly: false) }
        for object in workloads {
            let owner: JSON = object["spec"]?["jobTemplate"] ?? object
            let pod: Pod = Pod(owner["spec"]?["template"] ?? owner)
            // A static Pod belongs to its Node.
            let isDaemon: Bool = ["DaemonSet", "Node"].contains(pod.metadata.controller?.kind)
            for volume in pod.volumes {
                guard let source = HostPathVolume(in: volume), let reads = pod.onlyReads(volume),
                    source.holdsState(isReadOnly: reads),
                    source.path.splitBytes(separator: "/").first != "dev"
                else { continue }
                if !isDaemon {
                    moving.append(source)
                } else if !reads, let node = pod.nodeName {
                    // What an agent only reads is its node's, and a new node never had its data.
                    nodes[Self.key(source.path), default: []].insert(node)
                }
            }
        }
        for source in moving { nodes[Self.key(source.path)] = [] }
        if (text?.utf8.count ?? 0) > Self.bytesMax { nodes = [Self.key(Self.everyPath): []] }
    }

    /// However its slashes are written.
    private static func key(_ path: String) -> ExactText {
        let parts: [Substring] = path.splitBytes(separator: "/").filter { $0 != "." }
        return ExactText(path == everyPath ? path : "/" + parts.joined(separator: "/"))
    }

    package var paths: [String] { nodes.keys.map(\.text).sorted() }

    /// For the ``ClusterSettings``; nil without a path.
    package var text: String? {
        guard !nodes.isEmpty else { return nil }
        let members: [(String, JSON)] = paths.map { path in
            (path, .array((nodes[ExactText(path)] ?? []).sorted().map(JSON.string)))
        }
        let json: JSON = ["uid": .string(restoreID), "paths": .object(JSONObject(members))]
        return json.text
    }

    /// The one of ``paths`` by which this volume must have data on the node.
    package func entry(for source: HostPathVolume, isReadOnly: Bool, on node: String) -> String? {
        guard !nodes.isEmpty, source.holdsState(isReadOnly: isReadOnly) else { return nil }
        return [Self.key(source.path), Self.key(Self.everyPath)].first { key in
            nodes[key].map { $0.isEmpty || $0.contains(node) } ?? false
        }?.text
    }

    /// Gives the data up. Returns whether any was expected there.
    package mutating func accept(_ path: String) -> Bool {
        nodes.removeValue(forKey: Self.key(path)) != nil
    }

    package static func acceptCommand(_ path: String) -> String {
        "podmesh backup accept --host-path \(shellWord(path))"
    }

    /// For the command that restores; nil without a path.
    package var notice: String? {
        guard !nodes.isEmpty else { return nil }
        return "No backup holds the data in these hostPath and local volumes. Pods that find one "
            + "empty wait until you copy its data there, or run \"\(Self.acceptCommand("PATH"))\":"
            + paths.map { "\n    \(shellWord($0))" }.joined()
    }
}
