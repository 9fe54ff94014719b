import Base
import Daemon
import Identity

/// The certificate checks of one run of a daemon, without cryptography. All certificates have the
/// same issuer: a node that misses a whole CA rotation would be locked out for good, and the
/// simulator's operator does not bring such nodes back.
struct VirtualTrust {
    static let issuer: String = "simulated"

    /// Its connections are the numbers of the nodes that opened them.
    var table: ConnectionTrust<Int> = ConnectionTrust(issuers: [issuer])
    /// The incoming links that passed the handshake, by the sender's number.
    var links: [Int: (number: Int, ticket: Ticket)] = [:]
}

extension World {
    /// Performs a ``TrustUpdate``, as the shell does at its start and on `.trustChanged`.
    func updateTrust(of node: VirtualMachine) {
        guard let update = node.core?.trustUpdate(savedGeneration: 0) else {
            return
        }
        // A renewal is in use once the node has applied it.
        if let own = node.core?.identities.records[node.name]?.certified,
            own.serial > node.certificateSerial
        {
            (node.certificateSerial, node.certificateExpiry) = (own.serial, own.expiry)
        }
        node.trust.table.currentSerials = update.currentSerials
        for name in update.removedNodes {
            if let peer = numbers[name] { network.breakLink(node.number, peer) }
        }
        for peer in node.trust.table.revoke(upTo: update.revokedSerials) {
            node.trust.links[peer] = nil
            network.breakLink(peer, node.number)
        }
    }

    /// Every datagram is checked.
    func acceptsDatagram(from sender: VirtualMachine, at node: VirtualMachine) -> Bool {
        guard isInForce(sender, at: node) else { return false }
        // No other certificate is ever revoked, and datagrams are most of a long run.
        guard sender.isRemovalAsked else { return true }
        guard node.trust.table.accepts(sender.certificate) else { return false }
        checkNotRemoved(sender, at: node)
        return true
    }

    /// Only the first frame of a link is checked, as with TLS.
    func acceptsFrame(from sender: VirtualMachine, link: Int, at node: VirtualMachine) -> Bool {
        if node.trust.links[sender.number]?.number != link {
            if let broken = node.trust.links.removeValue(forKey: sender.number) {
                node.trust.table.onClosed(broken.ticket)
            }
            guard isInForce(sender, at: node) else { return false }
            guard let ticket = node.trust.table.admit(sender.number, sender.certificate) else {
                return false
            }
            node.trust.links[sender.number] = (link, ticket)
        }
        checkNotRemoved(sender, at: node)
        return true
    }

    private func isInForce(_ sender: VirtualMachine, at node: VirtualMachine) -> Bool {
        node.clock.wall(at: now) < sender.certificateExpiry
            || node.trust.table.acceptsAtAnyTime(sender.certificate)
    }

    /// The invariant: once a node has applied a removal, it accepts nothing from the removed node.
    private func checkNotRemoved(_ sender: VirtualMachine, at node: VirtualMachine) {
        guard sender.isRemovalAsked,
            node.core?.identities.isRemoved(sender.name) == true
        else { return }
        fail("\(node.name) accepted a message from \(sender.name), which it knows to be removed")
    }
}

extension VirtualMachine {
    fileprivate var certificate: PeerCertificate {
        PeerCertificate(issuer: VirtualTrust.issuer, node: name, serial: certificateSerial)
    }
}
