import Base
import Daemon
import Kubelet

/// Disks that any machine can attach, and the node plugins of their CSI driver. It enforces no
/// exclusive access, so that every breach of it shows.
final class VirtualStorage {
    /// The node plugin of one machine, and what the shell has recorded there.
    struct Plugin {
        /// By path; they outlive power cuts.
        var records: [String: CSIMountPoint] = [:]
        var mounts: Set<String> = []
        /// Staged disks that another machine has written since, by handle.
        var outdated: Set<String> = []
        /// The newest call about each disk. One of an earlier daemon is cancelled by it.
        var calls: [String: (life: Int, ticket: Ticket)] = [:]
    }

    static let driver: String = "disk.simulated"

    /// The chance for each call to fail, and as much for it to hang.
    var trouble: Double
    /// By the machine's number.
    var plugins: [Int: Plugin] = [:]
    /// The node that each disk is attached to, by handle.
    var attachments: [String: String] = [:]

    init(trouble: Double) { self.trouble = trouble }
}

extension World {
    /// Tells a daemon what its shell finds on the disk, and a little later the driver's socket.
    func startDriver(on machine: VirtualMachine) {
        guard let storage, machine.isUp else { return }
        let records: [String: CSIMountPoint] = storage.plugins[machine.number]?.records ?? [:]
        let found: KubeletInput = .csiMountsFound(records.sorted { $0.key < $1.key }.map(\.value))
        if !records.isEmpty { give(.kubelet(found), to: machine) }
        let sockets: KubeletInput = .pluginSockets(["registration": "\(machine.boot)"])
        queue.add(
            .input(machine: machine.number, life: machine.life, .kubelet(sockets)),
            at: now + machine.random.span(from: .zero, to: .seconds(2)))
    }

    /// Returns for how long the call hangs.
    func beginCall(_ request: CSIRequest, _ ticket: Ticket, on machine: VirtualMachine) -> Span {
        guard let storage else { return .zero }
        if let point = request.mountPoint {
            var plugin: VirtualStorage.Plugin = storage.plugins[machine.number] ?? .init()
            if plugin.calls[point.handle]?.life == machine.life {
                fail("\(machine.name) has two calls about \(point.handle) under way")
            }
            plugin.calls[point.handle] = (machine.life, ticket)
            plugin.records[point.path()] = point
            storage.plugins[machine.number] = plugin
        }
        guard machine.random.chance(storage.trouble) else { return .zero }
        coverage.note(.driverHang)
        return machine.random.span(from: .seconds(1), to: .seconds(15))
    }

    /// The call may fail, or take effect and be reported as timed out.
    func finishCall(
        _ request: CSIRequest, _ ticket: Ticket, life: Int, on machine: VirtualMachine
    ) -> Result<RuntimeResponse, RuntimeError> {
        guard let storage else { return .failure(RuntimeError(.unavailable, "no driver")) }
        if let handle = request.mountPoint?.handle {
            guard let call = storage.plugins[machine.number]?.calls[handle], call == (life, ticket)
            else { return .failure(RuntimeError(.unavailable, "cancelled")) }
            storage.plugins[machine.number]?.calls[handle] = nil
        }
        guard machine.random.chance(storage.trouble) else {
            return carryOut(request, storage, on: machine)
        }
        coverage.note(.driverFailure)
        if machine.random.chance(0.5) { return .failure(RuntimeError(.other, "no luck")) }
        let records: [String: CSIMountPoint] = storage.plugins[machine.number]?.records ?? [:]
        _ = carryOut(request, storage, on: machine)
        // The shell removes a record only when it has heard of the success.
        storage.plugins[machine.number]?.records = records
        return .failure(RuntimeError(.deadline, "context deadline exceeded"))
    }

    private func carryOut(
        _ request: CSIRequest, _ storage: VirtualStorage, on machine: VirtualMachine
    ) -> Result<RuntimeResponse, RuntimeError> {
        var plugin: VirtualStorage.Plugin = storage.plugins[machine.number] ?? .init()
        defer { storage.plugins[machine.number] = plugin }
        switch request {
        case .inspect:
            var info: CSIPlugin = CSIPlugin(
                name: VirtualStorage.driver, endpoint: "driver", nodeID: machine.name.text)
            info.capabilities = [.staging]
            return .success(.plugin(info))
        case .stage(let call):
            guard storage.attachments[call.point.handle] == machine.name.text else {
                return .failure(RuntimeError(.notFound, "no such device"))
            }
            if plugin.mounts.insert(call.point.path()).inserted {
                plugin.outdated.remove(call.point.handle)
            }
        case .publish(let call, _):
            if !plugin.mounts.contains(call.staging?.path() ?? "") {
                fail("\(machine.name) publishes \(call.point.handle), which is not staged")
            }
            plugin.mounts.insert(call.point.path())
        case .unpublish(let point, _, _), .unstage(let point, _):
            let others: [String] = plugin.mounts.filter { $0 != point.path() }
                .compactMap { plugin.records[$0]?.handle }
            let isUsed: Bool =
                point.podUID == nil
                ? others.contains(point.handle)
                : machine.runtime.containers.values.contains {
                    $0.isLive && $0.csiPaths.contains(point.path())
                }
            if isUsed { fail("\(machine.name) unmounts \(point.path()), which is in use") }
            plugin.mounts.remove(point.path())
            plugin.records[point.path()] = nil
        case .notify, .expand, .statistics: break
        }
        return .success(.done)
    }
}

extension CSIRequest {
    /// Where the request mounts or unmounts.
    fileprivate var mountPoint: CSIMountPoint? {
        switch self {
        case .stage(let call), .publish(let call, _): call.point
        case .unpublish(let point, _, _), .unstage(let point, _): point
        case .inspect, .notify, .expand, .statistics: nil
        }
    }
}
