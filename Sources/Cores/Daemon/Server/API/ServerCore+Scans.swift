import APIServer
import Base
import Objects
import Store

/// Reads of large collections leave the loop once the Store is as new as they need it.
extension ServerCore {
    mutating func queueScan(
        _ ticket: Ticket, _ request: APIRequest, at now: Instant,
        into out: inout Outbox<DaemonEffect>
    ) {
        let flow = node.api.flow(of: request, snapshot: node.store.snapshot, at: node.wallTime)
        let hasRoom =
            scans.waitingBytes + request.body.count <= configuration.limits.pendingBytesMax
        switch hasRoom ? scans.arrive(ticket, request, flow, at: now) : .refused {
        case .admitted: beginScans([(ticket, request)], at: now, into: &out)
        case .queued: out.append(.mark("scan waits"))
        case .refused: out.append(.respond(ticket, .status(Self.tooManyRequests)))
        }
    }

    /// They see the newest state, so that a watch has little to catch up with afterwards.
    mutating func beginScans(
        _ turns: [ScanQueue.Turn], at now: Instant, into out: inout Outbox<DaemonEffect>
    ) {
        for (ticket, request) in turns {
            prepareAPI(for: request, at: now)
            node.api.refresh(from: node.store.snapshot)
            let scan = Scan(
                request: request, api: node.api, snapshot: snapshot(for: request),
                wall: node.wallTime, random: Random(seed: node.seeds.next()))
            out.append(.scan(ticket, scan))
        }
    }

    mutating func onScanned(
        _ ticket: Ticket, _ watch: ScannedWatch?, at now: Instant,
        into out: inout Outbox<DaemonEffect>
    ) {
        let (client, next) = scans.finish(ticket)
        if let client, let watch {
            beginWatch(
                ticket, watch.stream, of: client, initialEvents: watch.initialEvents, at: now,
                into: &out)
        }
        beginScans(next, at: now, into: &out)
    }

    mutating func wakeScans(at now: Instant, into out: inout Outbox<DaemonEffect>) {
        guard let deadline = scans.seats.deadline, deadline <= now else { return }
        for ticket in scans.expired(at: now) {
            out.append(.respond(ticket, .status(Self.tooManyRequests)))
        }
    }
}
