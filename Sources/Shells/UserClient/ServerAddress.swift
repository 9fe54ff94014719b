import Foundation
import Objects
import OutboundHTTP

/// Where an API server listens.
package struct ServerAddress: Hashable, Sendable, CustomStringConvertible {
    package let host: String
    package let port: UInt16

    package init(host: String, port: UInt16) { (self.host, self.port) = (host, port) }

    package var description: String { HTTPAction.authority(host, port) }
}

extension ServerAddress {
    /// Nil unless it is an HTTPS URL without a path.
    init?(url: String) {
        guard let action = HTTPAction(url: url), action.scheme == "https", action.path == "/"
        else { return nil }
        self.init(host: action.host, port: action.port)
    }
}
