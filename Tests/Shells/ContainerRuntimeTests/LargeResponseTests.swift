import ContainerRuntime
import Kubelet
import TestSupport
import Testing

@Suite struct LargeResponseTests {
    /// Lists a runtime whose one stopped sandbox has an annotation of this size.
    private func list(annotationBytes: Int) async throws -> Result<
        RuntimeResponse, Kubelet.RuntimeError
    > {
        var annotation = WireMessage()
        annotation.append(1, "large")
        annotation.append(2, [UInt8](repeating: 65, count: annotationBytes))
        var sandbox = WireMessage()
        sandbox.append(3, 1)
        sandbox.append(6, annotation.bytes)
        var sandboxes = WireMessage()
        sandboxes.append(1, sandbox.bytes)
        let list = sandboxes.bytes
        let runtime = try await ScriptedRuntime(methods: ["ListPodSandbox", "ListContainers"]) {
            $0 == "ListPodSandbox" ? list : []
        }
        defer { runtime.stop() }
        return await runtime.client.perform(.listState(podLogRoot: runtime.folder.path))
    }

    @Test func `a list of nearly 16 MiB is read`() async throws {
        let size = (16 << 20) - 100
        let response = try await list(annotationBytes: size).get()
        guard case .state(let state) = response else { throw TestMachine.Failed(reason: "no list") }
        #expect(state.sandboxes.map { $0.annotations["large"]?.utf8.count } == [size])
    }

    @Test func `a larger list is an error`() async throws {
        guard case .failure(let error) = try await list(annotationBytes: 16 << 20) else {
            throw TestMachine.Failed(reason: "it was read")
        }
        #expect(error.message.contains("max: 16777216"))
    }
}
