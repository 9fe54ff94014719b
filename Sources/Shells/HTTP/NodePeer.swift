package import Base
import Foundation
package import NIOCore
import NIOSSL
package import OutboundHTTP

/// Another node that is alive, and where its API listens.
package struct NodePeer: Sendable {
    package let name: MachineName
    package let isWorker: Bool
    private let host: String
    private let port: Int

    package init(_ name: MachineName, host: String, port: Int, isWorker: Bool) {
        (self.name, self.host, self.port, self.isWorker) = (name, host, port, isWorker)
    }

    /// It shows this node's certificate, and sends nothing to any other node.
    package func client(_ trust: MachineTrust, timeout: TimeAmount) -> HTTPClient {
        var client: HTTPClient = HTTPClient(
            target: .tls(host: host, port: port, context: trust.peerClient), timeout: timeout,
            answerBytesMax: 1 << 20)
        client.verify = trust.verifier(of: name, admitsWorker: isWorker)
        return client
    }
}

extension Encodable {
    /// Equal values give equal bytes.
    package var jsonBytes: [UInt8] {
        let encoder: JSONEncoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        return Array((try? encoder.encode(self)) ?? Data())
    }
}

extension HTTPExchange {
    package func respond(json value: some Encodable) {
        respond(code: 200, headers: [("content-type", "application/json")], body: value.jsonBytes)
    }
}
