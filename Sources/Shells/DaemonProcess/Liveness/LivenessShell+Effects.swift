import Base
import ContainerRuntime
import Disk
import Glibc
import Gossip
import HostSystem
import Leases
import Liveness
import Logging
import NIOConcurrencyHelpers
import NIOCore
import NodeMetrics
import PeerTransport
import Raft

extension LivenessShell {
    /// Does what the core wants; a new effect does not compile until it is handled here.
    func perform(_ effect: LivenessEffect) {
        switch effect {
        case .sendDatagram(let name, let address, let payload):
            for sealed in sealer.withLockedValue({ $0.seal(payload, to: name) }) {
                datagrams?.send(sealed, to: address)
            }
        case .sendState(let name, let address, let payload):
            links?.send(state: payload, to: name, at: address)
        case .sendLease(let name, let address, let frame): links?.send(frame, to: name, at: address)
        case .sendRaft(let name, let address, let message, let compresses):
            links?.send(message, compresses: compresses, to: name, at: address)
        case .memberChanged(let member):
            if let certificate = member.certificate { learn(certificate) }
            if !member.isLive { links?.disconnect(member.name) }
        case .persist(let persist):
            metrics.withLockedValue { $0.willPersist(persist, at: .now) }
            log.persist(persist)
        case .writeSnapshot(let ticket, let metadata, let offset, let bytes):
            log.write(bytes, at: offset) { [self] result in
                didWork("receive a snapshot", result, else: .snapshotRefused(metadata)) {
                    .snapshotWritten(ticket)
                }
            }
        case .readSnapshot(let ticket, let metadata, let offset, let countMax):
            log.readSnapshot(metadata, offset: offset, countMax: countMax) { [self] result in
                didWork("send a snapshot", result, else: .snapshotUnavailable(ticket)) { piece in
                    piece.map { .snapshotRead(ticket, bytes: $0.bytes, isLast: $0.isLast) }
                        ?? .snapshotUnavailable(ticket)
                }
            }
        case .writeGuard(.pods, let deadlines):
            receive(.guardWritten(.pods, podGuard.watch(deadlines)))
        case .writeGuard(.mounts, let deadlines):
            receive(.guardWritten(.mounts, mountGuard.watch(deadlines)))
        case .tell(let item): news.append(item)
        case .stalled(let seconds):
            guard seconds.isMultiple(of: 10) else { return }
            logger.error("the state loop has stalled for \(seconds) s, so this node is not ready")
        case .exit:
            logger.critical("the state loop hangs; exiting, so that the daemon is restarted")
            // Exit handlers could wait for the thread that hangs.
            _exit(EXIT_FAILURE)
        case .mark(let text): logger.debug("\(text)")
        }
    }

    // MARK: Peers

    nonisolated func learn(_ certificate: GossipCertificate) {
        sealer.withLockedValue { _ = $0.learn(certificate, at: .now) }
    }

    /// Knows peers before gossip does: from a server's response or from the disk.
    nonisolated func learn(_ seeds: [GossipSeed]) {
        for certificate in seeds.compactMap(\.certificate) { learn(certificate) }
    }

    nonisolated func disconnect(_ names: [MachineName]) {
        eventLoop.execute {
            self.assumeIsolated { shell in for name in names { shell.links?.disconnect(name) } }
        }
    }

    /// A datagram as it came off the socket; one that does not open is counted and dropped.
    func receiveDatagram(_ bytes: [UInt8], from source: PeerAddress) {
        guard let opened = sealer.withLockedValue({ $0.open(bytes, at: .now) }),
            !opened.payload.isEmpty
        else { return }
        receive(
            opened.isFromWorker
                ? .workerGossip(from: opened.sender, address: source, payload: opened.payload)
                : .datagram(from: opened.sender, address: source, payload: opened.payload))
    }

    func receive(_ message: PeerMessage, from sender: MachineName, on channel: any Channel) {
        switch message {
        case .raft(let message): receive(.raft(from: sender, message))
        case .state(let payload): receive(.state(from: sender, payload: payload))
        case .feed(let frame): receive(.feed(from: sender, isWorker: false, frame: frame))
        case .workerFeed(let frame): receive(.feed(from: sender, isWorker: true, frame: frame))
        case .workerState(let payload):
            receive(.workerGossip(from: sender, address: nil, payload: payload))
        case .storeCall(let frame): stateLoop?.call(frame, sender, channel)
        case .malformed:
            logger.warning("dropped a malformed frame", metadata: ["peer": "\(sender)"])
        case .corrupt(let error): reject("a corrupt append (\(error))", from: sender, on: channel)
        }
    }

    nonisolated func reject(_ frame: String, from sender: MachineName, on channel: any Channel) {
        logger.warning(
            "rejected \(frame) and closed the connection", metadata: ["peer": "\(sender)"])
        channel.close(promise: nil)
    }

    // MARK: The disk

    /// Called on the disk's thread.
    nonisolated func didPersist(
        _ persistence: RaftPersistence, _ result: Result<Void, ShellError>
    ) {
        switch result {
        case .success:
            deliver(.disk(.persisted(upTo: persistence)))
            metrics.withLockedValue { $0.didPersist(persistence, at: .now) }
        case .failure(let error):
            // The core tries again every few seconds.
            if walError.withLockedValue({ exchange(&$0, with: error) })?.code != error.code {
                logger.critical("cannot write the WAL", metadata: ["error": "\(error)"])
            }
            deliver(.disk(.persistFailed))
        }
    }

    /// Tells Raft what became of work on snapshots. Called on their thread.
    nonisolated func didWork<Value>(
        _ operation: String, _ result: Result<Value, ShellError>, else failed: RaftInput,
        _ input: (Value) -> RaftInput
    ) {
        switch result {
        case .success(let value): deliver(.disk(input(value)))
        case .failure(let error):
            logger.error("cannot \(operation)", metadata: ["error": "\(error)"])
            deliver(.disk(failed))
        }
    }
}
