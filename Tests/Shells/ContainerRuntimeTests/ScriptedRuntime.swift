import ContainerRuntime
import GRPCCore
import GRPCNIOTransportHTTP2Posix
import TestSupport

/// A CRI server whose responses a test makes, and a client that is connected to it.
struct ScriptedRuntime {
    private struct RawBytes: MessageSerializer, MessageDeserializer {
        func serialize<Bytes: GRPCContiguousBytes>(_ message: [UInt8]) -> Bytes { Bytes(message) }

        func deserialize<Bytes: GRPCContiguousBytes>(_ bytes: Bytes) -> [UInt8] { [] }
    }

    let folder: TestFolder
    let client: RuntimeClient
    let stop: () -> Void

    init(
        methods: [String], respond: @escaping @Sendable (_ method: String) throws -> [UInt8]
    ) async throws {
        var router = RPCRouter<HTTP2ServerTransport.Posix>()
        for method in methods {
            router.registerHandler(
                forMethod: .init(
                    fullyQualifiedService: "runtime.v1.RuntimeService", method: method),
                deserializer: RawBytes(), serializer: RawBytes()
            ) { _, _ in
                StreamingServerResponse(single: ServerResponse(message: try respond(method)))
            }
        }
        folder = try TestFolder()
        let path = "\(folder.path)/cri.sock"
        let transport = HTTP2ServerTransport.Posix(
            address: .unixDomainSocket(path: path), transportSecurity: .plaintext)
        let server = GRPCServer(transport: transport, router: router)
        Task { try await server.serve() }
        _ = try await transport.listeningAddress
        let client = try RuntimeClient(endpoint: path)
        let connection = Task { try await client.run() }
        self.client = client
        stop = {
            connection.cancel()
            server.beginGracefulShutdown()
        }
    }
}
