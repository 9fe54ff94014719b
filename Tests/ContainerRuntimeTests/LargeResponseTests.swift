import ContainerRuntime
import GRPCCore
import GRPCNIOTransportHTTP2Posix
import Kubelet
import TestSupport
import Testing

@Suite struct LargeResponseTests {
    private struct RawBytes: MessageSerializer, MessageDeserializer {
        func serialize<Bytes: GRPCContiguousBytes>(_ message: [UInt8]) -> Bytes { Bytes(message) }

        func deserialize<Bytes: GRPCContiguousBytes>(_ bytes: Bytes) -> [UInt8] { [] }
    }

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
        var router = RPCRouter<HTTP2ServerTransport.Posix>()
        for (method, response) in [("ListPodSandbox", sandboxes.bytes), ("ListContainers", [])] {
            router.registerHandler(
                forMethod: .init(
                    fullyQualifiedService: "runtime.v1.RuntimeService", method: method),
                deserializer: RawBytes(), serializer: RawBytes()
            ) { _, _ in StreamingServerResponse(single: ServerResponse(message: response)) }
        }
        let folder = try TestFolder()
        let path = "\(folder.path)/cri.sock"
        let transport = HTTP2ServerTransport.Posix(
            address: .unixDomainSocket(path: path), transportSecurity: .plaintext)
        let server = GRPCServer(transport: transport, router: router)
        Task { try await server.serve() }
        defer { server.beginGracefulShutdown() }
        _ = try await transport.listeningAddress
        let client = try RuntimeClient(endpoint: path)
        let connection = Task { try await client.run() }
        defer { connection.cancel() }
        return await client.perform(.listState(podLogRoot: folder.path))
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
