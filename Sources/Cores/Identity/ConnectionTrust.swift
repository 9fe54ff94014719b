package import Base

/// What a peer's certificate says, once its signature has been verified.
package struct PeerCertificate: Sendable {
    /// The ID of the issuing CA.
    package var issuer: String
    /// Nil for a user's certificate.
    package var node: MachineName?
    package var serial: UInt64

    package init(issuer: String, node: MachineName?, serial: UInt64) {
        self.issuer = issuer
        self.node = node
        self.serial = serial
    }
}

/// Decides which certificates a node accepts, and which incoming connections it closes when that
/// changes. TLS checks a certificate only once, so revocation must also end open connections.
///
/// Invariants:
/// 1. A certificate is accepted exactly when its CA is trusted and it is not revoked.
/// 2. Every connection in the table has an accepted certificate. A change that breaks this removes
///    the connection and returns it, once, for the caller to close.
package struct ConnectionTrust<Connection: Sendable>: Sendable {
    private var issuers: Set<String>
    private var revokedSerials: [MachineName: UInt64] = [:]
    /// See ``TrustUpdate/currentSerials``.
    package var currentSerials: [MachineName: UInt64] = [:]
    private var open: [Ticket: (connection: Connection, certificate: PeerCertificate)] = [:]
    private var tickets: TicketCounter = TicketCounter()

    /// - Parameter issuers: the IDs of the trusted CAs.
    package init(issuers: Set<String>) { self.issuers = issuers }

    package func accepts(_ certificate: PeerCertificate) -> Bool {
        guard issuers.contains(certificate.issuer) else { return false }
        guard let node = certificate.node else { return true }
        return certificate.serial > revokedSerials[node] ?? 0
    }

    /// Whether a link between nodes accepts it although it has expired or is not valid yet.
    package func acceptsAtAnyTime(_ certificate: PeerCertificate) -> Bool {
        accepts(certificate)
            && certificate.serial >= certificate.node.flatMap { currentSerials[$0] } ?? .max
    }

    /// Returns nil to reject the connection, otherwise the ticket for ``onClosed(_:)``.
    package mutating func admit(_ connection: Connection, _ peer: PeerCertificate) -> Ticket? {
        guard accepts(peer) else { return nil }
        let ticket: Ticket = tickets.next()
        open[ticket] = (connection, peer)
        return ticket
    }

    package mutating func onClosed(_ ticket: Ticket) { open[ticket] = nil }

    /// Replaces the trusted CAs. Returns the connections to close, oldest first.
    package mutating func trust(issuers: Set<String>) -> [Connection] {
        self.issuers = issuers
        return takeRejected()
    }

    /// Replaces the revocations. Returns the connections to close, oldest first.
    package mutating func revoke(upTo serials: [MachineName: UInt64]) -> [Connection] {
        revokedSerials = serials
        return takeRejected()
    }

    private mutating func takeRejected() -> [Connection] {
        let rejected: [Ticket] = open.filter { !accepts($0.value.certificate) }.keys.sorted()
        return rejected.compactMap { open.removeValue(forKey: $0)?.connection }
    }
}
