package import Base
package import Gossip
package import JSON
package import Objects

package enum WorkerResponse: Sendable, Equatable {
    case done
    case object(JSON)
    case token(ServiceAccountToken)
    case certificates(tlsPEM: String, gossip: GossipCertificate)
}

package typealias WorkerResult = Result<WorkerResponse, StatusError>

/// Names a request that a server is working on.
package struct WorkerCall: Sendable, Equatable {
    package let worker: MachineName
    package let session: UInt64
    package let number: UInt64

    package init(worker: MachineName, session: UInt64, number: UInt64) {
        (self.worker, self.session, self.number) = (worker, session, number)
    }
}
