import GRPCCore
import GRPCNIOTransportHTTP2Posix

/// Connects to the socket of a CSI driver or device plugin for the time of the body.
func withPluginConnection<Result>(
    to socket: String, _ body: (GRPCClient<HTTP2ClientTransport.Posix>) async throws -> Result
) async throws -> Result {
    let transport: HTTP2ClientTransport.Posix = try HTTP2ClientTransport.Posix(
        target: .unixDomainSocket(path: socket, authority: "localhost"),
        transportSecurity: .plaintext)
    let client: GRPCClient<HTTP2ClientTransport.Posix> = GRPCClient(transport: transport)
    // Cancelled on return. A graceful shutdown would wait for a plugin that hangs.
    async let _: Void? = try? client.runConnections()
    return try await body(client)
}
