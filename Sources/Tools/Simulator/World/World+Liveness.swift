import Base
import Daemon
import Gossip
import Leases
import Liveness
import Raft
import Store
import Wire

/// What the shell of a ``LivenessCore`` does.
extension World {
    /// A new effect does not compile until it is handled here.
    func perform(_ effect: LivenessEffect, of machine: VirtualMachine) {
        trace.effect(effect, machine, at: now)
        switch effect {
        case .sendDatagram(let name, let address, let payload):
            send(datagram: payload, from: machine, to: peer(name, at: address.ip))
        case .sendState(let name, let address, let payload):
            send(PeerFrame(.state, payload), from: machine, to: peer(name, at: address.ip))
        case .sendLease(let name, let address, let frame):
            send(frame, from: machine, to: peer(name, at: address.ip))
        case .sendRaft(let name, let address, let message, let compresses):
            send(message, compresses: compresses, from: machine, to: peer(name, at: address.ip))
        case .memberChanged(let member):
            if [.suspect, .failed].contains(member.status) { disturbances.suspicions += 1 }
            guard !member.isLive, let peer = numbers[member.name] else { return }
            network.breakLink(machine.number, peer)
        case .persist(let persist): write(persist, on: machine)
        case .writeSnapshot(let ticket, let metadata, let offset, let bytes):
            writeSnapshot(ticket, metadata, bytes, at: offset, on: machine)
        case .readSnapshot(let ticket, let metadata, let offset, let countMax):
            let result: RaftInput? = machine.disk.read(metadata, offset: offset, countMax: countMax)
                .map { .snapshotRead(ticket, bytes: $0.bytes, isLast: $0.isLast) }
            respond(result ?? .snapshotUnavailable(ticket), on: machine)
        case .writeGuard(let kind, let deadlines): writeGuard(kind, deadlines, on: machine)
        case .tell(let news): machine.mailbox.post(news)
        case .stalled: break
        case .exit:
            coverage.note(.hungStateLoop)
            endDaemon(machine.number)
            schedule(.startDaemon(machine.number, life: machine.life), after: .seconds(1))
        case .mark(let text): checkers.marks[text, default: 0] += 1
        }
    }

    // MARK: The disk

    private func write(_ persist: RaftPersist, on machine: VirtualMachine) {
        let records = sharing == nil ? persist.records.map { $0.encoded() } : []
        for record in records { trace.bytes(record) }
        guard machine.disk.persist(persist, records: records) else { return }
        queue.add(.synced(machine: machine.number, boot: machine.boot), at: now + syncTime(machine))
    }

    private func writeSnapshot(
        _ ticket: Ticket, _ metadata: RaftSnapshotMetadata, _ bytes: [UInt8], at offset: UInt64,
        on machine: VirtualMachine
    ) {
        let isWritten: Bool = machine.disk.write(bytes, at: offset)
        respond(isWritten ? .snapshotWritten(ticket) : .snapshotRefused(metadata), on: machine)
    }

    private func respond(_ result: RaftInput, on machine: VirtualMachine) {
        queue.add(
            .livenessInput(machine: machine.number, life: machine.life, .disk(result)),
            at: now + syncTime(machine))
    }

    func syncTime(_ machine: VirtualMachine) -> Span {
        let time = machine.random.span(from: plan.disk.syncMin, to: plan.disk.syncMax)
        guard now < machine.disk.stalledUntil else { return time }
        coverage.note(.diskStall)
        return machine.disk.stalledUntil - now + time
    }

    func finishSync(_ machine: VirtualMachine, _ boot: Int) {
        guard machine.boot == boot else { return }
        let hadFailed = machine.disk.hasFailed
        let (durable, isBusy) = machine.disk.finishSync(&machine.random)
        if machine.disk.hasFailed, !hadFailed {
            return give(liveness: .disk(.persistFailed), to: machine)
        }
        if isBusy {
            queue.add(
                .synced(machine: machine.number, boot: boot), at: now + syncTime(machine))
        }
        for persistence in durable {
            give(liveness: .disk(.persisted(upTo: persistence)), to: machine)
        }
    }

    func save(
        _ metadata: RaftSnapshotMetadata, _ bytes: [UInt8], _ machine: VirtualMachine,
        isInstall: Bool
    ) {
        // One thread writes snapshots, one after the other.
        let at = max(now, machine.snapshotsWrittenAt) + syncTime(machine) * 5
        machine.snapshotsWrittenAt = at
        queue.add(
            .snapshotSynced(
                machine: machine.number, boot: machine.boot, metadata, bytes,
                isInstall: isInstall), at: at)
    }

    func finishSnapshot(
        _ metadata: RaftSnapshotMetadata, _ bytes: [UInt8], isInstall: Bool,
        on machine: VirtualMachine
    ) {
        let store: StoreCore? = isInstall ? try? StoreCore(decoding: bytes) : nil
        let isSaved: Bool = isInstall == (store != nil) && machine.disk.finish(metadata, bytes)
        guard isInstall else {
            let result: RaftInput = isSaved ? .snapshotSaved(metadata) : .snapshotFailed(metadata)
            return give(liveness: .disk(result), to: machine)
        }
        var result: DaemonInput = .snapshotRefused(metadata)
        if isSaved, let store {
            coverage.note(.snapshotInstall)
            result = .snapshotInstalled(metadata, store)
        }
        queue.add(.input(machine: machine.number, life: machine.life, result), at: now)
    }
}
