import GRPCCore
import HostSystem
package import Kubelet
import NIOConcurrencyHelpers

/// States that change no more until the runtime lists another phase: asked once, then kept.
package struct KnownStates: Sendable {
    package private(set) var sandboxes: [String: SandboxState] = [:]
    package private(set) var containers: [String: ContainerState] = [:]

    package init() {}

    package mutating func noteMade(_ sandbox: SandboxState) { sandboxes[sandbox.id] = sandbox }

    /// Takes a list and forgets what it lacks, but for what was made since it was asked for.
    package mutating func note(_ state: RuntimeState, since before: KnownStates) {
        for id in before.sandboxes.keys { sandboxes[id] = nil }
        for id in before.containers.keys { containers[id] = nil }
        for sandbox in state.sandboxes { sandboxes[sandbox.id] = sandbox }
        for container in state.containers { containers[container.id] = container }
    }
}

extension RuntimeClient {
    /// Everything the machine holds of Pods. The lists leave out times, exit codes and addresses;
    /// those come from one status call for each sandbox or container whose phase is new.
    func listState(podLogRoot: String, _ options: CallOptions) async throws -> RuntimeState {
        let before = known.withLockedValue { $0 }
        async let sandboxList = runtime.listPodSandbox(.init(), options: options)
        async let containerList = runtime.listContainers(.init(), options: options)
        let (sandboxes, containers) = try await (sandboxList.items, containerList.containers)
        var state = RuntimeState()
        for sandbox in sandboxes.sorted(by: { $0.id < $1.id }) {
            if let found = try await self.state(of: sandbox, options) {
                state.sandboxes.append(found)
            }
        }
        for container in containers.sorted(by: { $0.id < $1.id }) {
            if let found = try await self.state(of: container, options) {
                state.containers.append(found)
            }
        }
        state.logFolders = try await onBlockingThread { try FileTree.entries(of: podLogRoot) }
        let listed = state
        known.withLockedValue { $0.note(listed, since: before) }
        return state
    }

    private func state(
        of sandbox: Runtime_V1_PodSandbox, _ options: CallOptions
    ) async throws -> SandboxState? {
        let isReady = sandbox.state == .sandboxReady
        let known = known.withLockedValue { $0.sandboxes[sandbox.id] }
        if let known, known.isReady == isReady { return known }
        guard isReady else { return SandboxState(sandbox) }
        do {
            return try await sandboxState(sandbox.id, options)
        } catch let error as RPCError where error.code == .notFound {
            return nil
        }
    }

    private func state(
        of container: Runtime_V1_Container, _ options: CallOptions
    ) async throws -> ContainerState? {
        let phase = ContainerState.Phase(container.state)
        let known = known.withLockedValue { $0.containers[container.id] }
        if let known, known.phase == phase { return known }
        return try await containerState(
            container.id, sandboxID: container.podSandboxID, options)
    }
}
