import Base
import GRPCCore
import HostSystem
import Kubelet

/// Gets a sandbox a certain address. CRI cannot ask for one, but the CNI plugin `host-local` takes
/// the first free address after the one that it has given out last.
actor PreferredAddress {
    /// `dataDir` of the CNI configuration, which no reboot outlasts.
    private static let directory: String = "/run/podmesh-cni"

    private var isBusy: Bool = false
    private var waiting: [CheckedContinuation<Void, Never>] = []

    /// Those with a preferred address start one at a time.
    func run(
        _ sandbox: SandboxConfiguration, _ options: CallOptions, on runtime: RuntimeClient
    ) async throws -> SandboxState {
        guard let address = sandbox.preferredAddress else {
            return try await runtime.runSandbox(sandbox, options)
        }
        if isBusy { await withCheckedContinuation { waiting.append($0) } }
        isBusy = true
        defer { if waiting.isEmpty { isBusy = false } else { waiting.removeFirst().resume() } }
        try await onBlockingThread {
            let network: String = "\(Self.directory)/podmesh"
            let previous: IPv4Address = IPv4Address(number: address.number &- 1)
            try PodFiles.makeDirectories(network, mode: 0o755)
            try Folder.replace("last_reserved_ip.0", in: network, with: [Array("\(previous)".utf8)])
        }
        return try await runtime.runSandbox(sandbox, options)
    }
}
