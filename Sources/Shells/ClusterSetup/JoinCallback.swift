import Base
import HostSystem
import NIOConcurrencyHelpers

/// Where a joining node listens while it waits for its response, so that the cluster admits only a
/// node that it can reach. These are the ports that the node's daemon will use.
package struct JoinCallback: Codable, Sendable {
    private typealias Endpoint = BlockingSocket.Endpoint

    let udpPort: UInt16
    let tcpPort: UInt16
    /// The node echoes it, unlike another machine that has the same address.
    private var challenge: [UInt8] = (0..<16).map { _ in UInt8.random(in: 0 ... .max) }

    init(udpPort: UInt16, tcpPort: UInt16) { (self.udpPort, self.tcpPort) = (udpPort, tcpPort) }

    /// Listens while `body` runs. That gets nil if a port is in use, which the daemon reports.
    func listen<Value>(
        at address: String, during body: (JoinCallback?) async throws(ShellError) -> Value
    ) async throws(ShellError) -> Value {
        guard let address = IPv4Address(address) else { return try await body(nil) }
        let isOver: NIOLockedValueBox<Bool> = NIOLockedValueBox(false)
        let (readiness, continuation) = AsyncStream.makeStream(of: Void.self)
        let listener: Task<Void, any Error> = Task {
            defer { continuation.finish() }
            try await onThreadOfItsOwn {
                let udp: BlockingSocket = try BlockingSocket(
                    .udp, at: Endpoint(address, port: udpPort))
                let tcp: BlockingSocket = try BlockingSocket(
                    .tcp, at: Endpoint(address, port: tcpPort))
                defer { withExtendedLifetime(tcp) {} }
                try tcp.listen()
                continuation.yield()
                while !isOver.withLockedValue({ $0 }) {
                    guard let (bytes, sender) = udp.receive(until: .now + .milliseconds(10)),
                        bytes == challenge
                    else { continue }
                    udp.send(bytes, to: sender)
                }
            }
        }
        let isListening: Bool = await readiness.first { true } != nil
        let result: Result<Value, ShellError>
        do {
            result = .success(try await body(isListening ? self : nil))
        } catch {
            result = .failure(error)
        }
        isOver.withLockedValue { $0 = true }
        _ = await listener.result
        return try result.get()
    }

    /// The port on which the node does not respond, in words; nil if it does on both. It blocks.
    package func closedPort(at address: String, from own: String) throws -> String? {
        guard let address = IPv4Address(address), let own = IPv4Address(own) else { return nil }
        let udp: BlockingSocket = try BlockingSocket(.udp, at: Endpoint(own))
        let isEchoed: Bool = (0..<8).contains { _ in
            udp.send(challenge, to: Endpoint(address, port: udpPort))
            return udp.receive(until: .now + .milliseconds(500))?.bytes == challenge
        }
        guard isEchoed else { return "udp port \(udpPort)" }
        let isAccepted: Bool = try BlockingSocket(.tcp, at: Endpoint(own))
            .connect(to: Endpoint(address, port: tcpPort), by: .now + .seconds(4))
        return isAccepted ? nil : "tcp port \(tcpPort)"
    }
}
