package import APIResources
package import Base
import Daemon
import Gossip
import Kubelet
import Liveness
import Raft

/// A whole cluster in one value of time: machines with a daemon's real cores, and a network,
/// disks, container runtimes and clients that obey one seed.
///
/// A plain loop takes what is due from a queue and hands it over; nothing else ever happens.
package final class World {
    package let seed: UInt64
    package internal(set) var now = Instant.zero
    /// The first broken rule, with which the run ends.
    package internal(set) var violation: String?
    private(set) var violationKind = SimulationFailure.Kind.correctness
    var plan: FaultPlan
    var queue = DeliveryQueue()
    var machines: [VirtualMachine] = []
    /// Machines by their names.
    var numbers: [MachineName: Int] = [:]
    var network: VirtualNetwork
    /// Nil while bandwidth is unlimited.
    var networkSwitch: VirtualSwitch?
    var workload: Workload
    /// Nil in a world without CSI volumes.
    var storage: VirtualStorage?
    /// Nil in a world without replicated storage and backups.
    var agents: VirtualAgents?
    /// Nil unless the world started from a ``PreparedCluster``.
    var sharing: SharedState?
    var checkers = Checkers()
    var trace: Trace
    /// A node to which clients send nothing, as behind a load balancer that has found it unhealthy.
    package var avoidedByClients: Int?
    var documentsRead = DocumentsRead()
    /// Trouble that was hit, beside what the network and the disks count themselves.
    var coverage = FaultCoverage()
    var random: Random
    /// What went wrong, in words, for the report.
    package internal(set) var faultsHit: [String] = []
    package internal(set) var steps = 0
    package internal(set) var disturbances: Disturbances = Disturbances()
    /// Commands of operators on their way, by the tickets under which machines answer them.
    var identityTasks: [Ticket: IdentityTask] = [:]
    /// Far above the tickets under which machines renew their certificates.
    var lastIdentityTicket: UInt64 = 1 << 62
    /// Changes of authorities that no machine has agreed to yet.
    var rotationsWanted = 0
    var hasAddressPool: Bool = false
    var hasRotated = false
    /// The operator has said that nobody is to be waited for.
    var isHurried = false
    /// What daemons are configured to want.
    package var votersWanted = 3
    /// What all webhooks answer.
    package var webhook: (WebhookCall) -> WebhookAnswer = VirtualWebhook.refuse
    let machinesMax: Int
    /// What machines are called, with their number.
    private let prefix: String
    var outbox = Outbox<DaemonEffect>()
    var livenessOutbox: Outbox<LivenessEffect> = Outbox()

    /// - Parameter plan: its knobs hold from the start; its faults are scheduled by the caller.
    /// - Parameter workers: how many machines there are besides, as workers.
    package init(
        seed: UInt64, machines count: Int, workers: Int = 0, plan: FaultPlan = FaultPlan(),
        names prefix: String = "machine", isTraceKept: Bool = true
    ) {
        self.prefix = prefix
        self.seed = seed
        self.plan = plan
        trace = Trace(isKept: isTraceKept)
        random = Random(seed: seed)
        machinesMax = count + workers + Self.newcomersMax
        network = VirtualNetwork(machinesMax: machinesMax, random: Random(seed: random.next()))
        workload = Workload(random: Random(seed: random.next()))
        network.knobs = plan.network
        if let bandwidth = plan.network.bitsPerSecond { limitBandwidth(bitsPerSecond: bandwidth) }
        for number in 0..<count + workers { addMachine()?.isWorker = number >= count }
    }

    /// Brings a machine that never ran, if there is room for it; nil when there is not.
    @discardableResult
    func addMachine() -> VirtualMachine? {
        guard machines.count < machinesMax else { return nil }
        let machine = makeMachine(machines.count)
        numbers[machine.name] = machine.number
        machines.append(machine)
        return machine
    }

    private func makeMachine(_ number: Int) -> VirtualMachine {
        let skew = random.span(from: plan.wallSkewMax * -1, to: plan.wallSkewMax)
        let range = Int(2 * plan.driftMax)
        let drift = range == 0 ? 0 : Int64(random.below(range)) - plan.driftMax
        return VirtualMachine(
            number: number, name: machineName(number),
            address: "10.0.\(number / 200).\(number % 200 + 1)",
            clock: VirtualClock(driftPartsPerMillion: drift, wallSkew: skew),
            isFirst: number == 0, random: Random(seed: random.next()))
    }

    func machineName(_ number: Int) -> MachineName {
        guard let name = MachineName("\(prefix)-\(number + 1)") else {
            preconditionFailure("the name of machine \(number) is not a name")
        }
        return name
    }

    // MARK: Time

    /// Lets the time pass up to an instant, or to the first broken rule.
    package func run(until end: Instant) {
        while violation == nil, let (at, delivery) = queue.removeFirst(until: end) {
            now = max(now, at)
            deliver(delivery)
        }
        if violation == nil { now = max(now, end) }
    }

    package func run(for span: Span) { run(until: now + span) }

    /// Runs until the condition holds, which is looked at now and then; false when the time is
    /// over first.
    @discardableResult
    package func run(
        within limit: Span, lookingEach pause: Span = .milliseconds(10),
        until condition: () -> Bool
    ) -> Bool {
        let end = now + limit
        while violation == nil {
            if condition() { return true }
            guard now < end else { return false }
            run(for: pause)
        }
        return false
    }

    /// Ends the run with the first broken rule.
    func fail(_ rule: String, _ kind: SimulationFailure.Kind = .correctness) {
        guard violation == nil else { return }
        violationKind = kind
        violation = rule
        trace.note("VIOLATION: \(rule)", at: now)
    }

    // MARK: Deliveries

    private func deliver(_ delivery: Delivery) {
        if let (number, thread) = delivery.recipient,
            isPutOff(delivery, machines[number], machines[number][thread])
        {
            return
        }
        act(on: delivery)
    }

    func act(on delivery: Delivery) {
        switch delivery {
        case .wake(let number, let life, let thread):
            if machines[number].life == life { wake(machines[number][thread], machines[number]) }
        case .unbusy(let number, let life, let thread):
            if machines[number].life == life { workOff(machines[number][thread], machines[number]) }
        case .mail(let number, let life, let thread):
            if machines[number].life == life { takeMail(thread, machines[number]) }
        case .livenessInput(let number, let life, let input):
            if machines[number].life == life { give(liveness: input, to: machines[number]) }
        case .input(let number, let life, let input):
            guard machines[number].life == life else { return }
            give(input, to: machines[number])
        case .datagram(let from, let to, let payload):
            let sender = machines[from]
            guard acceptsDatagram(from: sender, at: machines[to]) else { return }
            let address = PeerAddress(ip: sender.address, port: Self.meshPort)
            give(
                liveness: sender.isWorker
                    ? .workerGossip(from: sender.name, address: address, payload: payload)
                    : .datagram(from: sender.name, address: address, payload: payload),
                to: machines[to])
        case .frame(let from, let to, let link, let frame): deliver(frame, from, to, link)
        case .switching(let event): networkSwitch?.handle(event, &network, at: now, into: &queue)
        case .synced(let number, let boot): finishSync(machines[number], boot)
        case .snapshotSynced(let number, let boot, let metadata, let bytes, let isInstall):
            guard machines[number].boot == boot else { return }
            finishSnapshot(metadata, bytes, isInstall: isInstall, on: machines[number])
        case .viewSynced(let number, let life, let bytes):
            if machines[number].life == life { finishSaving(bytes, on: machines[number]) }
        case .storageKeyWritten(let number, let life, let write):
            if machines[number].life == life { finish(write, on: machines[number]) }
        case .operation(let number, let boot, let life, let ticket, let request):
            guard machines[number].boot == boot else { return }
            finishOperation(machines[number], life, ticket, request)
        case .containerEnds(let number, let boot, let id, let exitCode):
            guard machines[number].boot == boot else { return }
            endContainer(id, exitCode, on: machines[number])
        case .guardWakes(let number, let boot):
            if machines[number].boot == boot { wakeGuard(of: machines[number]) }
        case .clientResumes(let client, let turn): resumeClient(client, turn)
        case .clientGivesUp(let ticket): giveUp(ticket)
        case .response(let ticket, let signal): tellClient(ticket, signal)
        case .request(let ticket): deliverRequest(ticket)
        case .front(let number, let life, let event):
            if machines[number].life == life { handle(event, on: machines[number]) }
        case .call(let number, let life, let work): if machines[number].life == life { work(self) }
        case .fault(let fault): hit(fault)
        }
    }

    /// How many machines may come in place of others, or besides them.
    private static let newcomersMax = 8
    static let meshPort: UInt16 = 7946
    static let raftPort: UInt16 = 7947
    static let apiPort: UInt16 = 6443
}

extension Delivery {
    /// The machine and thread that must not be paused or busy to take it.
    fileprivate var recipient: (Int, DaemonThread)? {
        switch self {
        case .wake(let machine, _, let thread), .mail(let machine, _, let thread): (machine, thread)
        case .livenessInput(let machine, _, _), .datagram(_, let machine, _),
            .frame(_, let machine, _, _), .synced(let machine, _),
            .snapshotSynced(let machine, _, _, _, _):
            (machine, .liveness)
        case .input(let machine, _, _), .operation(let machine, _, _, _, _),
            .containerEnds(let machine, _, _, _), .viewSynced(let machine, _, _),
            .call(let machine, _, _):
            (machine, .state)
        case .clientResumes, .clientGivesUp, .response, .request, .fault, .unbusy, .guardWakes,
            .storageKeyWritten, .front, .switching:
            nil
        }
    }
}
