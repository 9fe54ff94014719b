import APIServer
import Base
import Daemon
import Gossip
import Identity
import JSON
import Kubelet
import Liveness
import Objects
import Store
import Wire

/// What the shells of workers and their servers do, without keys.
extension World {
    package var workers: [Int] { machines.filter(\.isWorker).map(\.number) }

    /// The server that feeds the worker.
    package func feedServer(of number: Int) -> Int? {
        machines[number].core?.feedServer.flatMap { numbers[$0] }
    }

    /// Whether the observer's gossip has the node as alive or suspect.
    package func isLive(_ number: Int, for observer: Int) -> Bool {
        machines[observer].liveness?.healthIfLive(machines[number].name) != nil
    }

    /// The keys of all documents that the node holds.
    package func keys(on number: Int) -> [String] {
        machines[number].core?.store.snapshot.keys.map(\.description) ?? []
    }

    func send(feed frame: PeerFrame, from node: VirtualMachine, to peer: VirtualMachine?) {
        guard let peer else { return }
        var frame: PeerFrame = frame
        if peer.isWorker, frame.kind == .feed, sharing == nil,
            let rule = SecretChecker.check(frame, from: node, to: peer)
        {
            return fail(rule)
        }
        if node.lies.until > now { frame = forge(frame, of: node) }
        if !peer.lies.requests.isEmpty { frame = intercept(frame, for: peer) }
        trace.bytes(frame.bytes)
        send(frame, from: node, to: peer)
    }

    /// Gives a node whose daemon is stopped another address.
    package func readdress(_ number: Int, to address: String) { machines[number].address = address }

    func probe(_ name: MachineName, at address: String, from server: VirtualMachine) {
        let worker: VirtualMachine? = numbers[name].map { machines[$0] }
        let isThere: Bool = worker?.isRunning == true && worker?.address == address
        let input: DaemonInput = .workerProbed(name, address: address, isThere: isThere)
        queue.add(
            .input(machine: server.number, life: server.life, input), at: now + .milliseconds(10))
    }

    func sign(_ signing: WorkerSigning, for call: WorkerCall, on server: VirtualMachine) {
        let input: DaemonInput
        switch signing {
        case .token(let issue):
            let token: ServiceAccountToken = ServiceAccountToken(
                text: "token", expiresAt: issue.expiry)
            input = .signedForWorker(call, .success(.token(token)), nil)
        // Simulated tokens have no signature.
        case .review: input = .signedForWorker(call, .failure(KubeletAccess.unauthorized), nil)
        case .certificates(let keys):
            guard var certified = nextCertification(of: call.worker, by: server) else { return }
            certified.previousSerial = keys.serial
            input = .signedForWorker(call, .success(.done), certified)
        }
        queue.add(
            .input(machine: server.number, life: server.life, input), at: now + .milliseconds(1))
    }

    /// The file is replaced when the write has finished, unless the power goes first.
    func save(_ view: SavedView, on worker: VirtualMachine) {
        let bytes: [UInt8] = sharing == nil ? view.encoded() : []
        queue.add(
            .viewSynced(machine: worker.number, life: worker.life, bytes),
            at: now + syncTime(worker) * 5)
    }

    func finishSaving(_ bytes: [UInt8], on worker: VirtualMachine) {
        worker.savedView = worker.disk.isFull ? nil : bytes
        give(.viewSaved(worker.disk.isFull ? .removed : .saved(bytes: bytes.count)), to: worker)
    }
}
