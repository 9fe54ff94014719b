import GRPCCore
import HostSystem
import Kubelet
import NIOConcurrencyHelpers
import SwiftProtobuf

extension RuntimeClient {
    func runSandbox(
        _ sandbox: SandboxConfiguration, _ options: CallOptions
    ) async throws -> SandboxState {
        if let cgroup = sandbox.cgroup { watchGroup(cgroup.path, isGone: false) }
        try await onBlockingThread {
            if !sandbox.logDirectory.isEmpty {
                try PodFiles.makeDirectories(sandbox.logDirectory, mode: 0o755)
                self.keptLogs?.note(sandbox.logDirectory)
            }
            if let cgroup = sandbox.cgroup { try self.makeCgroup(cgroup) }
        }
        let created: Runtime_V1_RunPodSandboxResponse
        do {
            created = try await runtime.runPodSandbox(
                .with {
                    $0.config = request(for: sandbox)
                    $0.runtimeHandler = sandbox.runtimeHandler
                }, options: options)
        } catch let error as RPCError {
            sandboxImage.withLockedValue { $0 = SandboxImage.name(inFailure: error.message) ?? $0 }
            throw error
        }
        let state = try await sandboxState(created.podSandboxID, options)
        known.withLockedValue { $0.noteMade(state) }
        return state
    }

    func sandboxState(_ id: String, _ options: CallOptions) async throws -> SandboxState {
        let answer = try await runtime.podSandboxStatus(
            .with { $0.podSandboxID = id }, options: options)
        return SandboxState(answer.status)
    }

    func stopSandbox(_ id: String, _ options: CallOptions) async throws {
        do {
            try await ignoringNotFound {
                _ = try await runtime.stopPodSandbox(
                    .with { $0.podSandboxID = id }, options: options)
            }
        } catch let error as RPCError where error.message.contains("cached result") {
            guard try await onBlockingThread({ Self.removeCachedResults(of: id) }) else {
                throw error
            }
            try await stopSandbox(id, options)
        }
    }

    /// A power cut may truncate the CNI library's record of a sandbox, which then can never be
    /// stopped. The plugins manage without one. Returns whether there was any.
    private static func removeCachedResults(of id: String) -> Bool {
        let directory: String = "/var/lib/cni/results"
        let names: [String] = ((try? Folder.list(directory)) ?? []).filter { $0.contains(id) }
        return names.count { (try? Folder.remove("\(directory)/\($0)")) != nil } > 0
    }

    func removeSandbox(_ id: String, _ options: CallOptions) async throws {
        await endIdleShim(of: id, options)
        try await ignoringNotFound {
            _ = try await runtime.removePodSandbox(
                .with { $0.podSandboxID = id }, options: options)
        }
    }

    /// A runtime that was killed while it made the sandbox has left a shim that runs nothing. It
    /// can end it only as long as it has the sandbox; there is no such task in all other cases.
    private func endIdleShim(of id: String, _ options: CallOptions) async {
        var request = WireMessage()
        request.append(1, id)
        _ = try? await connection.call(
            "containerd.services.tasks.v1.Tasks", "Delete", request,
            metadata: Self.containerdMetadata, options)
    }
}

/// What is to be stopped or removed and is not there is stopped and removed.
func ignoringNotFound(_ work: () async throws -> Void) async throws {
    do {
        try await work()
    } catch let error as RPCError where error.code == .notFound {
        return
    }
}
