import GRPCCore
import HostSystem
import Kubelet
import NIOConcurrencyHelpers
import SwiftProtobuf

/// The kubelet names cgroups as the cgroupfs driver does; these translate for the systemd driver.
extension RuntimeClient {
    /// Asks the runtime, and follows its cgroup driver from now on. Nil while it does not respond.
    package func readSettings() async -> RuntimeSettings? {
        let options: CallOptions = .within(.now + .seconds(5))
        guard let status = try? await runtime.status(.with { $0.verbose = true }, options: options)
        else { return nil }
        let settings: RuntimeSettings = RuntimeSettings(parsing: status.info["config"] ?? "")
        usesSystemd.withLockedValue { $0 = settings.usesSystemd }
        sandboxImage.withLockedValue { $0 = settings.sandboxImage ?? $0 }
        return settings
    }

    private func slice(of cgroup: String) -> SystemdSlice? {
        usesSystemd.withLockedValue { $0 } && !cgroup.isEmpty ? SystemdSlice(cgroup: cgroup) : nil
    }

    func request(for sandbox: SandboxConfiguration) -> Runtime_V1_PodSandboxConfig {
        var request: Runtime_V1_PodSandboxConfig = Runtime_V1_PodSandboxConfig(sandbox)
        if let slice = slice(of: sandbox.cgroupParent) { request.linux.cgroupParent = slice.path }
        return request
    }

    func makeCgroup(_ settings: CgroupSettings) throws {
        var settings: CgroupSettings = settings
        if let slice = slice(of: settings.path) {
            try slice.apply(settings)
            // systemd has no property for huge pages, and starts the slice a moment later.
            settings.path = slice.path
        }
        try CgroupFolders.make(settings)
    }

    /// Returns false, and leaves the cgroup, if something still runs in it.
    func removeCgroup(_ path: String) throws -> Bool {
        let slice: SystemdSlice? = slice(of: path).flatMap { CgroupFolders.exists(path) ? $0 : nil }
        guard try CgroupFolders.removeIfEmpty(path) else { return false }
        try slice?.stop()
        return true
    }
}
