package import APIServer
import Base
import Gossip
package import Identity
import JSON
package import Kubelet
package import Objects
package import Store

/// What a worker sends to a server: hostile bytes until they are authorized.
///
///     worker   hello ─────────► held ─────────► poll, request…
///     server          ◄─ ready        ◄─ batch…
///
/// A session is one unbroken sequence in each direction. Links lose frames when they break, so
/// either side ends the session at a gap, and the worker begins another.
package enum WorkerMessage: Sendable, Equatable {
    case hello(session: UInt64)
    /// The digests of the documents that the worker has.
    case held(session: UInt64, [HeldDocument])
    /// Counts what the worker has received and sent in the session, and asks for a sign of life.
    case poll(session: UInt64, batches: UInt64, requests: UInt64)
    case request(session: UInt64, number: UInt64, WorkerRequest)
}

/// What a server sends to a worker.
package enum ServerMessage: Sendable, Equatable {
    /// The server has every write that was acknowledged before the hello.
    case ready(session: UInt64)
    case batch(session: UInt64, number: UInt64, FeedBatch)
    case reset(session: UInt64)
}

package struct HeldDocument: Sendable, Equatable {
    package let key: Key
    package let digest: UInt64

    package init(key: Key, digest: UInt64) { (self.key, self.digest) = (key, digest) }
}

package struct FeedBatch: Sendable, Equatable {
    package struct Entry: Sendable, Equatable {
        package let key: Key
        /// Nil when it is gone, or no longer the worker's business.
        package let document: Document?
    }

    package struct Response: Sendable, Equatable {
        package let number: UInt64
        package var result: WorkerResult
    }

    /// The state of the Store that the worker has with this batch.
    package struct Position: Sendable, Equatable {
        package var revision: Revision
        package var index: UInt64
    }

    package var entries: [Entry] = []
    /// They follow the changes that their requests have made.
    package var responses: [Response] = []
    /// Nil when more must follow before any of it is applied.
    package var position: Position?
}

package enum WorkerRequest: Sendable, Equatable {
    case write(ObjectWrite)
    case token(TokenRequest)
    /// Responded to once the worker has every write that was acknowledged before.
    case barrier
    case certify(PublicKeys)
    case review(KubeletAccess)
    /// See ``IdentityRequest``.
    case acknowledge(generation: UInt64)
    case leave

    /// Those that a worker wants to have certified.
    package struct PublicKeys: Sendable, Equatable {
        package let tlsPEM: String
        package let gossip: [UInt8]
        /// Of the certificates in use.
        package let serial: UInt64

        package init(tlsPEM: String, gossip: [UInt8], serial: UInt64) {
            self.tlsPEM = tlsPEM
            self.gossip = gossip
            self.serial = serial
        }
    }
}

extension Document {
    /// Equal for what a worker need not be sent again.
    var digest: UInt64 {
        var hash: StableHash = StableHash()
        hash.combine(bytes)
        hash.combine(modRevision.number)
        return hash.value
    }
}
