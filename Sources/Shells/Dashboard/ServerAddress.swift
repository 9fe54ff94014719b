import Foundation
import Objects
import OutboundHTTP

/// Where an API server listens.
package struct ServerAddress: Hashable, Sendable, CustomStringConvertible {
    let host: String
    let port: UInt16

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
