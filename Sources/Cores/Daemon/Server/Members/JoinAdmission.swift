package import Base
import Gossip
import Identity
package import JSON
package import Objects
import Raft
package import Store
import StoreViews

/// Whether a newcomer may join. Its token is a Secret as Kubernetes keeps bootstrap tokens:
/// `bootstrap-token-ID` in `kube-system`, of type `bootstrap.kubernetes.io/token`.
extension ServerCore {
    /// The labels and taints with which the token admits workers; nil if it admits servers.
    package static func workerProfile(ofToken secret: JSON) -> WorkerProfile? {
        guard secret["type"]?.string == TokenSecret.workerType else { return nil }
        let profile: JSON? = text(secret, "node").flatMap { try? JSON(parsing: Array($0.utf8)) }
        return WorkerProfile(profile ?? [:])
    }

    /// A worker's address and key are its alone, or it could take another node's traffic.
    func checkWorker(_ name: MachineName, _ profile: WorkerProfile) throws(StatusError) {
        guard !raft.membership.contains(name) else {
            throw StatusError(
                .serviceUnavailable, "\"\(name)\" is still leaving the Raft group; try again",
                retryAfterSeconds: 1)
        }
        var taken: [(node: String, address: String?, key: String?)] = node.identities.workers.map {
            ($0.text, node.identities.worker($0)?.address, node.identities.worker($0)?.wireGuardKey)
        }
        taken += node.objects(in: KeyRange(.nodes)).map {
            ($0.name, Node($1).internalAddress, Node($1).wireGuard?.publicKey)
        }
        let other: String? = taken.first {
            $0.node != name.text
                && ($0.address == profile.address || $0.key == profile.wireGuardKey)
        }?.node
        guard let other else { return }
        throw StatusError(
            .conflict,
            "node \"\(other)\" has the address \(profile.address), or this WireGuard key; if it is "
                + "gone, run \"podmesh members remove \(other)\" on a server")
    }

    /// Nil when the newcomer may have its certificates; otherwise what to tell it.
    package func refusal(
        ofNewcomer name: MachineName, tokenID: String, isTokenSecret: (String) -> Bool
    ) -> StatusError? {
        let secret: JSON
        do throws(StatusError) {
            secret = try Self.joinToken(
                tokenID, in: node.store.snapshot, at: node.wallTime, isTokenSecret)
        } catch {
            return error
        }
        if let removedAt = node.identities.records[name]?.removedAt,
            node.identities.isRemoved(name)
        {
            // The machine may know a token from the time before.
            // Revisions give the order: timestamps have whole seconds, and clocks can be wrong.
            guard let token = node.store.snapshot[TokenSecret.key(ofToken: tokenID)],
                let removal = node.store.snapshot[MachineRecord.key(of: name)],
                removal.modRevision < token.createRevision
            else {
                return StatusError(
                    .unauthorized,
                    "\"\(name)\" was removed at \(removedAt.rfc3339), after this token was created;"
                        + " \(TokenAdvice.text(for: Self.workerProfile(ofToken: secret)))")
            }
        }
        return limitRejection(of: name) ?? node.identities.refusal(ofNewcomer: name, identityView)
    }

    /// The Secret of a token that admits nodes. It needs only a snapshot, so that strangers can be
    /// rejected off the daemon's loop.
    @discardableResult
    package static func joinToken(
        _ id: String, in snapshot: Snapshot, at wall: WallTime, _ isTokenSecret: (String) -> Bool
    ) throws(StatusError) -> JSON {
        guard let secret = snapshot[TokenSecret.key(ofToken: id)]?.parseObject(),
            ["bootstrap.kubernetes.io/token", TokenSecret.workerType]
                .contains(secret["type"]?.string),
            secret["metadata"]?["deletionTimestamp"]?.string == nil, text(secret, "token-id") == id,
            let expected = text(secret, "token-secret"), !expected.isEmpty, isTokenSecret(expected)
        else {
            throw StatusError(.unauthorized, "the join token is unknown; \(TokenAdvice.text())")
        }
        let remedy: String = TokenAdvice.text(for: workerProfile(ofToken: secret))
        guard text(secret, "usage-bootstrap-authentication") == "true" else {
            throw StatusError(.unauthorized, "the token is not for authentication; \(remedy)")
        }
        if let expiration = text(secret, "expiration") {
            guard let expiry = WallTime(rfc3339: expiration), wall < expiry else {
                throw StatusError(
                    .unauthorized, "the join token expired at \(expiration); \(remedy)")
            }
        }
        return secret
    }

    /// Nil when the cluster has room for the node. Nodes that were admitted a moment ago count,
    /// or all that join at once would get the same last place.
    package func limitRejection(of name: MachineName) -> StatusError? {
        let peers: [GossipMember] = node.gossip.sortedMembers
        let admitted: [MachineRecord] = node.identities.records.values.filter {
            !$0.hasEntered && !$0.isRemoved
                && node.wallTime < $0.certified.issuedAt + configuration.limits.joinReservation
        }
        let others: Set<MachineName> = Set(
            raft.membership.members + peers.filter(\.isLive).map(\.name) + admitted.map(\.name)
        ).subtracting([name])
        return NodeLimit(configuration).rejection(beside: others.count)
    }

    /// That the token is still what this machine knows. One that lags may know a token that was
    /// deleted or has another end by now.
    package func unchanged(tokenID: String) -> Precondition {
        let key = TokenSecret.key(ofToken: tokenID)
        return node.store.snapshot[key].map { .unchanged(key, since: $0.modRevision) }
            ?? .present(key)
    }

    /// A Secret's value as text.
    private static func text(_ secret: JSON, _ name: String) -> String? {
        guard let encoded = secret["data"]?[name]?.string,
            let bytes = Base64.decode(encoded)
        else { return nil }
        return String(validating: bytes, as: UTF8.self)
    }
}
