package import Base

/// What a node must change about whom it trusts, after the identities in its Store have changed.
/// It follows from the Store alone, so a node that missed some changes comes to the same result.
package struct TrustUpdate: Sendable {
    /// Certificates of these nodes are rejected up to and including these serials. The entry stays
    /// when a removed node's name is admitted again, because the new serial is higher.
    package private(set) var revokedSerials: [MachineName: UInt64] = [:]
    /// From these serials on, a member's certificates open gossip and Raft links whatever the clock
    /// says, because their renewal needs those links.
    package private(set) var currentSerials: [MachineName: UInt64] = [:]
    /// Connections to these nodes must be closed. In the order of their names.
    package private(set) var removedNodes: [MachineName] = []
    /// The keyring whose CAs to trust; nil to keep the present ones.
    package let keyring: Keyring?

    /// - Parameters:
    ///   - book: as the Store has it.
    ///   - stored: as the WAL has it, while the Store may lag behind that.
    ///   - savedGeneration: of the keyring in the node's identity file. A restarted node's Store
    ///     begins at its snapshot, whose keyring may hold a CA that was dropped since.
    package init(_ book: IdentityBook, stored: IdentityBook? = nil, savedGeneration: UInt64) {
        keyring = book.keyring.flatMap { $0.generation >= savedGeneration ? $0 : nil }
        removedNodes = book.names.filter(book.isRemoved)
        for (name, record) in [book.records, stored?.records ?? [:]].joined() {
            if record.barredUpTo > revokedSerials[name] ?? 0 {
                revokedSerials[name] = record.barredUpTo
            }
            guard !record.isRemoved else { continue }
            let serial: UInt64 = record.certified.previousSerial ?? record.certified.serial
            currentSerials[name] = min(currentSerials[name] ?? .max, serial)
        }
    }
}
