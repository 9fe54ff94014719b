package import Base
import LogCompression
package import Raft
import Store
import Wire

/// What a frame from another node holds.
package enum PeerMessage: Sendable {
    case raft(RaftMessage)
    /// A message of gossip's anti-entropy.
    case state([UInt8])
    /// A frame of ``FeedCodec`` from a server.
    case feed([UInt8])
    /// All that is taken from a worker.
    case workerState([UInt8])
    case workerFeed([UInt8])
    /// An encoded ``StoreCall``.
    case storeCall([UInt8])
    /// Perhaps a message of a later version.
    case malformed
    /// A compressed append that cannot be read. The connection's later ones depend on it.
    case corrupt(DecodeError)

    /// Nil for any other frame, which a worker has no right to send.
    init?(ofWorker frame: [UInt8]) {
        switch frame.first {
        case PeerFrame.stateKind: self = .workerState(Array(frame.dropFirst()))
        case PeerFrame.feedKind: self = .workerFeed(frame)
        default: return nil
        }
    }

    /// - Parameter decompressor: of the connection on which the frame came.
    init(frame: [UInt8], _ decompressor: LogDecompressor) {
        switch frame.first {
        case StoreCallCodec.callKind: self = .storeCall(frame)
        case PeerFrame.feedKind: self = .feed(frame)
        case PeerFrame.stateKind: self = .state(Array(frame.dropFirst()))
        default:
            do {
                self = .raft(try decompressor.message(in: frame))
            } catch {
                self = frame.first == LogCompressor.frameKind ? .corrupt(error) : .malformed
            }
        }
    }
}
