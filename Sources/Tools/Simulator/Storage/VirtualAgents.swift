import APIServer
import BackupPlan
import Base
import Daemon
import JSON
import Kubelet
import Objects
import ReplicatedStorage
import StoreViews

/// The servers' ``StorageCore`` and ``BackupCore`` in a ``World``. They hear their real daemons and
/// write through the real API. Ceph and the repository are models.
final class VirtualAgents {
    /// What lasts as long as one run of a daemon.
    private final class Agent {
        let life: Int
        var storage: (core: StorageCore, reader: StorageReader)
        var backups: (core: BackupCore, reader: BackupReader)
        var viewVersion: UInt64?
        var armedAt: Instant = .distantFuture

        init(_ machine: VirtualMachine) {
            let (name, address): (String, String) = (machine.name.text, machine.address)
            life = machine.life
            storage = (StorageCore(node: name, address: address), StorageReader(node: name))
            backups = (BackupCore(node: name), BackupReader(address: address))
        }
    }

    /// Only its Ceph and its nodes' disks are used.
    var model: StorageWorld
    /// The machines on which storage was enabled.
    var members: [VirtualMachine] = []
    /// As `restic snapshots` lists them.
    private(set) var snapshots: [JSON] = []
    private var agents: [Int: Agent] = [:]
    private unowned let world: World

    init(_ world: World) {
        self.world = world
        model = StorageWorld(seed: world.seed, nodeCount: 0)
        model.nodes = (0..<world.machinesMax).map {
            StorageNode(name: world.machineName($0).text, address: "10.0.0.\($0 + 1)")
        }
        model.now = world.now
    }

    /// After each step of a server.
    func follow(_ machine: VirtualMachine) {
        if agents[machine.number]?.life != machine.life {
            agents[machine.number] = Agent(machine)
        }
        guard case let version = machine.core?.viewVersion,
            agents[machine.number]?.viewVersion != version
        else { return }
        agents[machine.number]?.viewVersion = version
        later(on: machine) { $0.step(machine) }
    }

    private func later(
        on machine: VirtualMachine, after delay: Span = .zero,
        _ work: @escaping (VirtualAgents) -> Void
    ) {
        world.queue.add(
            .call(machine: machine.number, life: machine.life) { $0.agents.map(work) },
            at: world.now + delay)
    }

    /// Gives both cores the daemon's view, and then the result if there is one.
    private func step(
        _ machine: VirtualMachine, storage: StorageInput? = nil, backups: BackupInput? = nil
    ) {
        guard let agent = agents[machine.number], let daemon = machine.core?.daemonView else {
            return
        }
        let now: Instant = machine.clock.local(at: world.now)
        var out: (storage: Outbox<StorageEffect>, backups: Outbox<BackupEffect>) = (
            Outbox(), Outbox()
        )
        if !members.isEmpty, backups == nil {
            agent.storage.core.step(
                .view(agent.storage.reader.read(daemon)), at: now, into: &out.storage)
        }
        if let storage {
            agent.storage.core.step(storage, at: now, into: &out.storage)
        } else {
            let view: BackupView = agent.backups.reader.read(
                daemon, at: machine.clock.wall(at: world.now), spareSeries: "spare")
            agent.backups.core.step(.view(view), at: now, into: &out.backups)
            if let backups { agent.backups.core.step(backups, at: now, into: &out.backups) }
        }
        if let due = [agent.storage.core.deadline, agent.backups.core.deadline].compactMap(\.self)
            .min()
        {
            // In a soak run, where clients are slow too, timers may be as late as on a busy node.
            let at: Instant =
                max(world.now, machine.clock.world(atLocal: due)) + .milliseconds(10)
                * world.plan.clientPause
            if at < agent.armedAt || agent.armedAt <= world.now {
                agent.armedAt = at
                later(on: machine, after: at - world.now) { $0.step(machine) }
            }
        }
        for case .perform(let ticket, let action) in out.storage.take() {
            later(on: machine, after: model.random.span(from: .zero, to: .milliseconds(200))) {
                $0.perform(action, on: machine) { $0.step(machine, storage: .finished(ticket, $1)) }
            }
        }
        for case .perform(let ticket, let action) in out.backups.take() {
            later(on: machine, after: model.random.span(from: .zero, to: .milliseconds(500))) {
                $0.perform(action, on: machine) { $0.step(machine, backups: .finished(ticket, $1)) }
            }
        }
    }

    /// Ends with `response`, or with the API's error.
    func send<Response>(
        _ call: APICall, on machine: VirtualMachine, _ response: Response,
        _ finish: @escaping (VirtualAgents, Result<Response, StorageError>) -> Void
    ) {
        world.workload.lastTicket += 1
        let (ticket, life): (Ticket, Int) = (Ticket(world.workload.lastTicket), machine.life)
        let request: APIRequest = APIRequest(
            APIRequest.Method(rawValue: call.method) ?? .get, call.path,
            contentType: call.contentType, body: call.body?.bytes ?? [],
            credential: Requests.administrator)
        world.workload.exchanges[ticket] = Workload.Exchange(
            client: 0, machine: machine.number, request: request
        ) { [unowned self] signal in
            guard machine.life == life else { return }
            var error: StorageError? = StorageError("timed out")
            if case .response(let response) = signal {
                error = call.error(
                    code: response.code, String(decoding: response.body, as: UTF8.self))
            }
            later(on: machine) { finish($0, error.map { .failure($0) } ?? .success(response)) }
        }
        world.queue.add(.request(ticket), at: world.now)
        world.queue.add(.clientGivesUp(ticket), at: world.now + .seconds(10))
    }

    private func perform(
        _ action: StorageAction, on machine: VirtualMachine,
        _ finish: @escaping (VirtualAgents, StorageResult) -> Void
    ) {
        if world.now - model.now >= .milliseconds(100) {
            model.now = world.now
            model.advanceCeph()
        }
        if model.ceph.monitors.quorums.count > 1 { world.fail("Ceph's monitors have two quorums") }
        switch action {
        case .write(let write): send(APICall(write), on: machine, .done, finish)
        case .createCluster:
            send(APICall(model.founding(on: machine.number)), on: machine, .done, finish)
        case .replaceKeys(let cluster, let ofDaemons):
            let next: StorageCluster = cluster.replacingKeys(
                ofDaemons: ofDaemons, using: &model.random)
            send(APICall(cluster.write(keysOf: next)), on: machine, .done, finish)
        default:
            let result: StorageResult = Result { () throws(StorageError) in
                try model.perform(action, on: machine.number)
            }
            guard case .success(.images(let pool)) = result else { return finish(self, result) }
            send(APICall(reading: StorageCluster.key), on: machine, .images(pool), finish)
        }
    }

    private func perform(
        _ action: BackupAction, on machine: VirtualMachine,
        _ finish: @escaping (VirtualAgents, BackupResult) -> Void
    ) {
        func save(_ host: String, _ tags: [String]) -> String {
            let id: String = String(model.random.next() | 1 << 63, radix: 16)
            snapshots.append([
                "id": .string(id + id + id + id), "hostname": .string(host),
                "time": .string(machine.clock.wall(at: world.now).rfc3339),
                "tags": .array(tags.map(JSON.string)),
            ])
            return String(id.prefix(8))
        }
        var response: BackupResponse = .done
        switch action {
        case .write(let write):
            return send(APICall(write), on: machine, response) {
                finish($0, $1.mapError { BackupError($0) })
            }
        case .save(_, let label, _):
            response = .saved(SavedBackup(id: save(label.title, label.tags), size: 1))
        case .confirm(_, let receipt): _ = save("receipt", receipt.tags)
        case .list: response = .listing(RepositoryListing(snapshots))
        case .prune(let ids): snapshots.removeAll { ids.contains($0["id"]?.string ?? "") }
        default: break
        }
        finish(self, .success(response))
    }
}
