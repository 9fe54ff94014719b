import Base
import GRPCCore
import Glibc
import HostSystem
import Kubelet
import SwiftProtobuf

extension RuntimeClient {
    func createContainer(
        _ container: ContainerConfiguration, in sandboxID: String,
        _ sandbox: SandboxConfiguration, _ options: CallOptions
    ) async throws -> String {
        let created = try await runtime.createContainer(
            .with {
                $0.podSandboxID = sandboxID
                $0.config = Runtime_V1_ContainerConfig(container)
                $0.sandboxConfig = self.request(for: sandbox)
            }, options: options)
        let id = created.containerID
        if !sandbox.logDirectory.isEmpty {
            let log = "\(sandbox.logDirectory)/\(container.logPath)"
            // Without the link the container lacks nothing.
            try? await onBlockingThread {
                try LogLinks(besideFolderOf: sandbox.logDirectory)
                    .add(container.name, id, of: sandbox, to: log)
            }
        }
        return id
    }

    func startContainer(_ id: String, before end: Instant, _ options: CallOptions) async throws {
        guard Instant.now < end else {
            throw Kubelet.RuntimeError(
                .deadline, "the deadline for starting this container has passed")
        }
        _ = try await runtime.startContainer(.with { $0.containerID = id }, options: options)
    }

    func stopContainer(
        _ id: String, graceSeconds: Int64, _ options: CallOptions
    ) async throws {
        try await ignoringNotFound {
            _ = try await runtime.stopContainer(
                .with {
                    $0.containerID = id
                    $0.timeout = max(0, graceSeconds)
                }, options: options)
        }
    }

    func removeContainer(
        _ id: String, logs: [String], _ options: CallOptions
    ) async throws {
        if !id.isEmpty {
            try await ignoringNotFound {
                _ = try await runtime.removeContainer(
                    .with { $0.containerID = id }, options: options)
            }
        }
        guard !logs.isEmpty else { return }
        try await onBlockingThread {
            for log in logs {
                let podLogs = PodFiles.parent(of: PodFiles.parent(of: log))
                try LogLinks(besideFolderOf: podLogs).removeAll(to: log)
                self.keptLogs?.keep(log: log)
                try LogFiles(log).removeAll()
            }
        }
    }

    /// Nil when there is no such container. CRI's status does not tell the sandbox; when the
    /// caller does not know it either, one more call does.
    func containerState(
        _ id: String, sandboxID: String?, _ options: CallOptions
    ) async throws -> ContainerState? {
        do {
            let answer = try await runtime.containerStatus(
                .with { $0.containerID = id }, options: options)
            var state = ContainerState(answer.status)
            if let sandboxID {
                state.sandboxID = sandboxID
            } else {
                let list = try await runtime.listContainers(
                    .with { $0.filter.id = id }, options: options)
                state.sandboxID = list.containers.first?.podSandboxID ?? ""
            }
            return state
        } catch let error as RPCError where error.code == .notFound {
            return nil
        }
    }
}
