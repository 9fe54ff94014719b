import Base
import JSON
import Objects

/// The CSI drivers of this node. It registers each one that has a socket in `plugins_registry`, and
/// publishes it in the CSINode and in the Node's labels.
struct CSIRegistry: Sendable {
    private struct Registration: Sendable {
        /// A socket with another one belongs to a new process.
        let identity: String
        var plugin: CSIPlugin?
        var ticket: Ticket?
        var retry: Retry = Retry()
        /// Why the last try failed.
        var failure: String?
        var labelWrite: WriteSlot = WriteSlot()

        var isUntried: Bool { plugin == nil && failure == nil }
    }

    static let nodeIDAnnotation: String = "csi.volume.kubernetes.io/nodeid"

    /// By the path of the socket.
    private var registrations: [String: Registration] = [:]
    /// Whether the shell has listed the sockets yet.
    private(set) var hasSockets: Bool = false
    private var write: WriteSlot = WriteSlot()
    /// The value for ``nodeIDAnnotation``, null for none; nil while it is not known.
    private(set) var nodeIDs: JSON?

    var deadlines: [Instant?] {
        [write.deadline] + registrations.values.flatMap { [$0.retry.at, $0.labelWrite.deadline] }
    }

    /// The registered drivers by name. Of two sockets for one driver, the first counts.
    var plugins: [String: CSIPlugin] {
        let all: [CSIPlugin] = registrations.keys.sorted().compactMap { registrations[$0]?.plugin }
        return Dictionary(all.map { ($0.name, $0) }) { first, _ in first }
    }

    mutating func onSockets(_ sockets: [String: String]) {
        hasSockets = true
        registrations = registrations.filter { sockets[$0.key] == $0.value.identity }
        for (path, identity) in sockets where registrations[path] == nil {
            registrations[path] = Registration(identity: identity)
        }
    }

    mutating func advance(_ node: Node?, _ csiNode: CSINode?, _ turn: inout CSITurn) {
        guard hasSockets else { return }
        for path in registrations.keys.sorted() {
            guard var registration = registrations[path] else { continue }
            if let plugin = registration.plugin {
                if let node { label(node, for: plugin, &registration.labelWrite, &turn) }
            } else if registration.ticket == nil, registration.retry.isDue(turn.now) {
                registration.ticket = turn.send(.inspect(socket: path))
            }
            registrations[path] = registration
        }
        if let node, let csiNode { publish(in: csiNode, labels: node.metadata.labels, &turn) }
    }

    /// True when the ticket was this registry's.
    mutating func onFinished(
        _ ticket: Ticket, _ result: Result<RuntimeResponse, RuntimeError>, _ node: Node?,
        _ turn: inout CSITurn
    ) -> Bool {
        guard let path = registrations.first(where: { $0.value.ticket == ticket })?.key else {
            return false
        }
        registrations[path]?.ticket = nil
        var failure: String?
        switch result {
        case .success(.plugin(let plugin)):
            failure = Self.fault(of: plugin, labels: node?.metadata.labels ?? [:])
            if failure == nil { registrations[path]?.plugin = plugin }
        case .success: failure = "unexpected response"
        case .failure(let error): failure = error.message
        }
        // Its result is ignored: the driver serves its volumes whether its registrar hears or not.
        _ = turn.send(.notify(socket: path, error: failure))
        guard let failure else { return true }
        registrations[path]?.retry.noteFailure(turn.configuration.limits, now: turn.now)
        if registrations[path]?.failure != failure {
            turn.warn("FailedPluginRegistration", "cannot register \(path): \(failure)")
        }
        registrations[path]?.failure = failure
        return true
    }

    mutating func onWritten(_ ticket: Ticket, _ result: WriteResult, _ turn: inout CSITurn) -> Bool
    {
        write.onWritten(ticket, result, &turn)
            || registrations.keys.sorted().contains {
                registrations[$0]?.labelWrite.onWritten(ticket, result, &turn) == true
            }
    }

    private static func fault(of plugin: CSIPlugin, labels: [String: String]) -> String? {
        guard !plugin.nodeID.isEmpty else { return "driver \(plugin.name) reported no node ID" }
        for (key, value) in plugin.topology.sorted(by: { $0.key < $1.key }) {
            guard let label = labels[key], label != value else { continue }
            return "driver \(plugin.name) reported the topology \(key)=\(value), but the Node has "
                + "\(key)=\(label); remove the label or reconfigure the driver"
        }
        return nil
    }

    /// Apart from the Node's other labels, so that one which the API rejects holds nothing else up.
    private func label(
        _ node: Node, for plugin: CSIPlugin, _ slot: inout WriteSlot, _ turn: inout CSITurn
    ) {
        let labels: [String: String] = node.metadata.labels
        let missing: [(String, JSON)] = plugin.topology.filter { labels[$0.key] == nil }
            .sorted { $0.key < $1.key }.map { ($0.key, .string($0.value)) }
        guard !missing.isEmpty, slot.isFree(turn.now) else { return }
        slot.send(.patch(node.key, ["metadata": ["labels": .object(JSONObject(missing))]]), &turn)
    }

    private mutating func publish(
        in csiNode: CSINode, labels: [String: String], _ turn: inout CSITurn
    ) {
        // Provisioners look the keys of a CSINode up in the Node's labels.
        var drivers: [CSINode.Driver] = plugins.values
            .filter { $0.topology.keys.allSatisfy { labels[$0] != nil } }
            .map { plugin in
                CSINode.Driver(
                    name: plugin.name, nodeID: plugin.nodeID,
                    topologyKeys: plugin.topology.keys.sorted(),
                    volumesMax: plugin.volumesMax > 0
                        ? min(plugin.volumesMax, Int64(Int32.max)) : nil)
            }
        // After a restart of the daemon, drivers stay listed until their sockets have been tried.
        if registrations.values.contains(where: \.isUntried) {
            let names: [String] = drivers.map(\.name)
            drivers += csiNode.drivers.filter { !names.contains($0.name) }
        }
        drivers.sort { $0.name < $1.name }
        let ids: JSON = .object(JSONObject(drivers.map { ($0.name, .string($0.nodeID)) }))
        nodeIDs = drivers.isEmpty ? .null : .string(String(decoding: ids.bytes, as: UTF8.self))
        let isPublished: Bool = drivers.elementsEqual(csiNode.drivers) {
            ($0.name, $0.nodeID, $0.volumesMax) == ($1.name, $1.nodeID, $1.volumesMax)
                && $0.topologyKeys == $1.topologyKeys
        }
        guard !isPublished, write.isFree(turn.now) else { return }
        var updated: CSINode = csiNode
        updated.drivers = drivers
        write.send(.update(.csiNodes, updated.json), &turn)
    }
}
