import Base
import Daemon
import Gossip
import Leases
import Liveness
import Raft
import Wire

/// Words for what a liveness core is given, what it wants, and what the two cores tell each other.
extension TraceText {
    static func words(_ input: LivenessInput) -> String {
        switch input {
        case .wake: "wake for liveness"
        case .datagram(let from, _, let payload): "datagram of \(from), \(payload.count) B"
        case .state(let from, let payload): "state of \(from), \(payload.count) B"
        case .workerGossip(let from, _, let payload): "gossip of \(from), \(payload.count) B"
        case .feed(let from, _, let frame): "frame of \(from), \(frame.count) B"
        case .raft(let from, let message): "raft of \(from): \(brief(message))"
        case .disk(let result): "disk: \(brief(result))"
        case .guardInherited(_, let deadlines): "\(deadlines.count) deadlines inherited"
        case .guardWritten(_, let result): "guard written: \(result.problem ?? "done")"
        case .request(let request): words(request)
        }
    }

    static func words(_ effect: LivenessEffect) -> String {
        guard case .persist(let persist) = effect else { return brief(effect) }
        return "persist \(persist.persistence.sequence), \(persist.entries.count) entries"
    }

    /// What is sent shows where it arrives.
    static func isWorthReading(_ effect: LivenessEffect) -> Bool {
        switch effect {
        case .sendDatagram, .sendState, .sendLease, .sendRaft, .memberChanged, .writeGuard, .tell:
            false
        case .persist, .writeSnapshot, .readSnapshot, .stalled, .exit, .mark: true
        }
    }

    static func words(_ request: LivenessRequest) -> String {
        guard case .raft(.proposeAll(let proposals), _) = request else { return brief(request) }
        return "propose \(proposals.map(\.ticket.number))"
    }

    static func words(_ news: LivenessNews) -> String {
        switch news {
        case .feed(let from, true, let frame):
            "feed of \(from): \(words(try? FeedCodec.decodeWorkerMessage(frame)))"
        case .feed(let from, false, let frame):
            "feed of \(from): \(words(try? FeedCodec.decodeServerMessage(frame)))"
        case .apply(let entries): "apply through \(entries.last?.index ?? 0)"
        case .raft(let status): "\(status.role) in term \(status.term)"
        case .leases(let report): "leases, \(report.pods.leases.values.count(where: \.isOver)) over"
        case .surveyed: "surveyed"
        default: brief(news)
        }
    }
}
