import APIServer
import Base
import Daemon

/// The large requests in one run of a daemon: each is uploaded against the memory budget, then
/// waits for its turn to be parsed. The limits are small, so that few clients reach them.
struct VirtualFront {
    static let memoryBytes: Int = 32 * HeavyWorkPolicy.bytesMin
    static let workBytes: Int = 16 * HeavyWorkPolicy.bytesMin

    fileprivate var memory: MemoryLedger = MemoryLedger(limit: memoryBytes)
    fileprivate var uploads: [MemoryLedger.Reservation: Ticket] = [:]
    fileprivate var work: HeavyWorkQueue<[UInt8], Ticket> = HeavyWorkQueue(bytesMax: workBytes)
    /// Requests that were not yet passed on, rejected or disconnected; counted apart from the
    /// cores, to notice one that they lose.
    fileprivate var inFlight: Int = 0

    /// The invariant at rest: every request had an outcome, and no memory is accounted for.
    var pending: String? {
        guard inFlight != 0 || memory.bytes != 0 || work.bytes != 0 else { return nil }
        return "\(inFlight) large requests, \(memory.bytes) B of uploads, \(work.bytes) B of work"
    }
}

/// A large request has passed a stage.
enum FrontEvent {
    case uploaded(MemoryLedger.Reservation)
    case parsed(Ticket, client: [UInt8])
}

extension World {
    func beginUpload(_ ticket: Ticket, bytes: Int, on node: VirtualMachine) {
        guard node.isUp else { return answer(ticket, .lost) }
        node.front.inFlight += 1
        let reservation: MemoryLedger.Reservation = node.front.memory.reserve()
        node.front.uploads[reservation] = ticket
        for evicted in node.front.memory.grow(reservation, by: bytes) {
            guard let victim = node.front.uploads.removeValue(forKey: evicted) else { continue }
            node.front.inFlight -= 1
            answer(victim, .lost)
        }
        if node.front.memory.bytes > VirtualFront.memoryBytes {
            fail("\(node.name) holds \(node.front.memory.bytes) B of uploads, over its budget")
        }
        schedule(.uploaded(reservation), on: node)
    }

    func handle(_ event: FrontEvent, on node: VirtualMachine) {
        switch event {
        case .uploaded(let reservation):
            node.front.memory.release(reservation)
            guard let ticket = node.front.uploads.removeValue(forKey: reservation) else { return }
            submit(ticket, on: node)
        case .parsed(let ticket, let client):
            node.front.inFlight -= 1
            evaluateRequest(ticket)
            guard let next = node.front.work.finish(for: client) else { return }
            schedule(.parsed(next, client: client), on: node)
        }
    }

    private func submit(_ ticket: Ticket, on node: VirtualMachine) {
        guard let request = workload.exchanges[ticket]?.request else {
            node.front.inFlight -= 1
            return
        }
        let client: [UInt8] = HeavyWorkPolicy.client(of: request.credential)
        switch node.front.work.submit(ticket, holding: request.body.count, for: client) {
        case .run: schedule(.parsed(ticket, client: client), on: node)
        case .queued: break
        case .rejected:
            node.front.inFlight -= 1
            answer(ticket, .response(.status(HeavyWorkPolicy.rejection)))
        }
    }

    private func schedule(_ event: FrontEvent, on node: VirtualMachine) {
        queue.add(.front(machine: node.number, life: node.life, event), at: now + Self.stageTime)
    }

    private static let stageTime: Span = .milliseconds(20)
}
