import Base
import Kubelet
import Objects

/// A CSI driver, and the records that the shell keeps for it.
struct FakeDriver {
    static let socket = "/var/lib/kubelet/plugins_registry/disk.sock"

    var plugin = CSIPlugin(name: "disk.test", endpoint: "/csi.sock", nodeID: "id-1")
    /// Nil in worlds without CSI.
    var sockets: [String: String]?
    /// By path.
    var records: [String: CSIMountPoint] = [:]
    var mounted: Set<String> = []
    /// By the names in ``calls``.
    var failures: [String: RuntimeError] = [:]
    var hanging: Set<String> = []
    /// The calls about volumes that reached the driver, but for statistics.
    var calls: [String] = []
    var requests: [CSIRequest] = []
    var notices: [String?] = []
}

extension World {
    var volumesInUse: [String] {
        objects[ObjectKey(.nodes, name: "machine-1")].map(Node.init)?.volumesInUse ?? []
    }

    /// Nil for a call that hangs. Breaches of the protocol go to ``illegal``.
    func serve(_ request: CSIRequest) -> Result<RuntimeResponse, RuntimeError>? {
        driver.requests.append(request)
        switch request {
        case .inspect: return respond("inspect", with: .plugin(driver.plugin))
        case .notify(_, let error):
            driver.notices.append(error)
            return .success(.done)
        case .stage(let call): return mount("stage", call)
        case .publish(let call, _): return mount("publish", call)
        case .unpublish(let point, let endpoint, _): return unmount("unpublish", point, endpoint)
        case .unstage(let point, let endpoint): return unmount("unstage", point, endpoint)
        case .expand(_, let bytes):
            driver.calls.append("expand \(bytes)")
            return respond("expand")
        case .statistics:
            var figures = MachineStatistics.FileSystem()
            figures.capacityBytes = 1_000
            return respond("statistics", with: .fileSystem(figures))
        }
    }

    private func respond(
        _ name: String, with response: RuntimeResponse = .done
    ) -> Result<RuntimeResponse, RuntimeError>? {
        guard !driver.hanging.contains(name) else { return nil }
        return driver.failures[name].map { .failure($0) } ?? .success(response)
    }

    private func mount(_ name: String, _ call: CSICall) -> Result<RuntimeResponse, RuntimeError>? {
        driver.calls.append(name)
        driver.records[call.point.path()] = call.point
        checkInUse(call.point)
        if let staging = call.staging, !driver.mounted.contains(staging.path()) {
            illegal.append("published before it was staged")
        }
        let result = respond(name)
        if case .success = result { driver.mounted.insert(call.point.path()) }
        return result
    }

    private func unmount(
        _ name: String, _ point: CSIMountPoint, _ endpoint: String?
    ) -> Result<RuntimeResponse, RuntimeError>? {
        checkInUse(point)
        let isUsed = runtime.containers.values.contains {
            $0.podUID == point.podUID && $0.state.phase == .running
        }
        if isUsed || (point.podUID == nil && driver.records.count > 1) {
            illegal.append("\(name) while in use")
        }
        if endpoint != nil {
            driver.calls.append(name)
            guard case .success = respond(name) else { return respond(name) }
        }
        driver.records[point.path()] = nil
        driver.mounted.remove(point.path())
        return .success(.done)
    }

    private func checkInUse(_ point: CSIMountPoint) {
        let name = Node.volumeName(driver: point.driver, handle: point.handle)
        if point.attachmentUID != nil, !volumesInUse.contains(name) {
            illegal.append("\(name) is not in volumesInUse")
        }
    }
}
