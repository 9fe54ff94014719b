import Base
import ContainerRuntime
import Kubelet
import Testing

/// Probes by gRPC, of a server on this computer.
@Suite struct HealthProbeTests {
    private func probe(
        _ port: UInt16, within timeout: Span = .seconds(30)
    ) async throws -> Result<RuntimeResponse, Kubelet.RuntimeError> {
        try await RuntimeClient(endpoint: "/nowhere.sock").perform(
            .grpcHealth(host: "127.0.0.1", port: port, service: "", timeout: timeout))
    }

    private func fault(_ result: Result<RuntimeResponse, Kubelet.RuntimeError>) -> String {
        if case .failure(let error) = result { error.message } else { "none" }
    }

    @Test(arguments: [(1, "SERVING"), (2, "NOT_SERVING")] as [(UInt8, String)])
    func `a server tells its health`(number: UInt8, status: String) async throws {
        let server = try await FakeRuntime(message: [8, number], manner: .pinging)
        #expect(try await probe(server.port) == .success(.health(status: status)))
        try await server.close()
    }

    @Test func `one that says nothing is told apart from one that is not there`() async throws {
        let server = try await FakeRuntime(message: [], manner: .silent)
        let port = server.port
        let silent = try await probe(port, within: .seconds(1))
        #expect(fault(silent) == "timeout: health rpc did not complete within 1s")
        try await server.close()
        #expect(fault(try await probe(port)).hasPrefix("timeout: failed to connect service"))
    }
}
