import APIServer
import Base
import Control
import Daemon
import Gossip
import Kubelet
import Leases
import Liveness
import LogCompression
import Objects
import Raft
import Services
import Store

/// Power, processes and partitions.
extension World {
    /// Switches a machine on and starts its daemon.
    package func boot(_ number: Int) {
        let machine = machines[number]
        guard !machine.isPowered, !machine.isLost || machine.isDamaged else { return }
        machine.isPowered = true
        machine.boot += 1
        machine.clock.boot(
            at: now, origin: .zero + machine.random.span(from: .zero, to: .seconds(1_000)))
        trace.note("boots", machine.name.text, at: now)
        if machine.clock.driftPartsPerMillion != 0 { coverage.note(.clockDrift) }
        if machine.clock.wallSkew != .zero { coverage.note(.clockSkew) }
        startDaemon(machine)
    }

    func startDaemon(_ machine: VirtualMachine) {
        guard machine.isPowered, !machine.isUp else { return }
        machine.life += 1
        // What a slow machine has put off waited for a wake-up of the life before.
        for thread in machine.threads {
            requeueBacklog(of: thread)
            thread.reset()
        }
        machine.wallToldAt = nil
        do {
            let (restored, store) =
                try (machine.isWorker ? nil : sharing?.start) ?? machine.disk.restore()
            let saved: SavedView? = try machine.savedView.map(SavedView.init(decoding:))
            let settings: DaemonConfiguration = configuration(of: machine)
            machine.mailbox = LivenessMailbox(settings.limits.liveness)
            (machine.core, machine.liveness) = DaemonCore.make(
                configuration: settings, restored: restored, store: store,
                saved: saved ?? SavedView(), random: Random(seed: machine.random.next()),
                now: machine.clock.local(at: now), wallTime: machine.clock.wall(at: now))
            machine.isUp = true
        } catch {
            return refuse(machine, error)
        }
        if machine.isDamaged { return fail("\(machine.name) starts from a damaged disk") }
        sharing?.preload(machine, at: now)
        checkers.forget(machine)
        updateTrust(of: machine)
        openStorageKeys(of: machine)
        let peers = machine.peers.keys.sorted().compactMap { machine.peers[$0] }
        var seeds = peers + machine.seeds.filter { machine.peers[$0.name] == nil }
        if seeds.isEmpty, machine.number != 0 { seeds = [seed(machines[0])] }
        give(liveness: .guardInherited(.pods, machine.guarded), to: machine)
        give(.subnets([IPv4Network("10.0.0.0/16")].compactMap { $0 }), to: machine)
        give(.start(seeds: seeds), to: machine)
        if machine.number == 0 { give(.bootstrap(firstDocuments), to: machine) }
        startDriver(on: machine)
        let ready = now + machine.random.span(from: .milliseconds(30), to: plan.runtime.bootMax)
        var facts: MachineFacts = Self.facts
        facts.architecture = machine.architecture
        for input in [KubeletInput.machine(facts), .runtimeReady(true, message: "")] {
            queue.add(
                .input(machine: machine.number, life: machine.life, .kubelet(input)), at: ready)
        }
    }

    /// A daemon does not start from a disk that holds something else than what was written.
    private func refuse(_ machine: VirtualMachine, _ error: any Error) {
        guard machine.isDamaged else {
            return fail("\(machine.name) cannot read its disk: \(error)")
        }
        trace.note("refuses to start: \(error)", machine.name.text, at: now)
        coverage.note(.bitFlip)
        schedule(.replace(machine.number), after: .seconds(1))
    }

    /// Cuts the power: unsynced writes are lost, nothing runs any more.
    package func crash(_ number: Int) {
        let machine = machines[number]
        guard machine.isPowered else { return }
        openConnections(with: number)
        let lost = machine.disk.cutPower(&machine.random)
        trace.note("loses its power, and \(lost) records", machine.name.text, at: now)
        stop(machine)
        machine.isPowered = false
        machine.boot += 1
        machine.runtime.cutPower(at: machine.clock.wall(at: now))
        agents?.model.cutPower(number, for: nil)
        storage?.plugins[number]?.mounts = []
        machine.guarded = []
        machine.load(PolicySources())
        machine.guardArmedAt = nil
    }

    /// Kills the daemon; the containers go on.
    package func endDaemon(_ number: Int) {
        let machine = machines[number]
        guard machine.isUp else { return }
        trace.note("daemon is killed", machine.name.text, at: now)
        machine.disk.endProcess()
        // The sync under way belongs to the process that is gone.
        stop(machine)
    }

    private func stop(_ machine: VirtualMachine) {
        checkers.outages.noteTrouble(at: now)
        machine.holdsVirtualAddress = false
        machine.announced = []
        (machine.core, machine.liveness) = (nil, nil)
        machine.trust = VirtualTrust()
        machine.front = VirtualFront()
        machine.compressor = LogCompressor()
        machine.isUp = false
        machine.life += 1
        machine.isPaused = false
        for thread in machine.threads { thread.reset() }
        (machine.gathered, machine.gatheredForLiveness) = (nil, nil)
        machine.crash = nil
        machine.hasSaidGoodbye = false
        machine.snapshotsWrittenAt = now
        network.breakLinks(of: machine.number)
        loseExchanges(of: machine)
    }

    package func isolate(_ number: Int, isDeafOnly: Bool = false) {
        beginOutage(of: number)
        trace.note(
            isDeafOnly ? "hears nobody" : "is cut off", machines[number].name.text, at: now)
        for other in machines.indices where other != number {
            network.cut(other, number)
            if !isDeafOnly { network.cut(number, other) }
        }
    }

    package func heal(_ number: Int) {
        checkers.outages.noteEnd(of: number, at: now)
        trace.note("is reached again", machines[number].name.text, at: now)
        for other in machines.indices where other != number {
            network.heal(other, number, at: now, into: &queue)
            network.heal(number, other, at: now, into: &queue)
        }
    }

    // MARK: What a machine is told at its start

    func configuration(of machine: VirtualMachine) -> DaemonConfiguration {
        var kubelet = KubeletConfiguration(
            nodeName: machine.name.text, addresses: [machine.address])
        kubelet.nodeLabels = machine.isWorker ? [:] : machine.labels
        kubelet.clusterDNS = [machine.address]
        kubelet.acceptsPresentImages = true
        kubelet.podLogRoot = VirtualRuntime.podLogRoot
        kubelet.limits.relistPeriod = kubelet.limits.relistPeriod * plan.times.lists
        if plan.times.lists == 1 { kubelet.limits.quietRelistFactor = 5 }
        var gossip = GossipConfiguration()
        gossip.probeInterval = gossip.probeInterval * plan.times.mesh
        gossip.probeTimeout = gossip.probeTimeout * plan.times.mesh
        var raft = RaftConfiguration(name: machine.name)
        raft.heartbeatInterval = raft.heartbeatInterval * plan.times.log
        raft.electionTimeoutMin = raft.electionTimeoutMin * plan.times.log
        raft.electionTimeoutMax = raft.electionTimeoutMax * plan.times.log
        raft.reads = plan.log.reads
        if let count = plan.log.snapshotAfterEntries { raft.limits.snapshotAfterEntries = count }
        if let count = plan.log.entriesKeptBehindSnapshot {
            raft.limits.entriesKeptBehindSnapshot = count
        }
        if let size = plan.log.snapshotChunkBytes { raft.limits.snapshotChunkBytes = size }
        var fencing = Fencing()
        fencing.lease = fencing.lease * plan.times.log
        kubelet.fencing = fencing
        var control = ControlConfiguration(
            clusterCIDR: pods, serviceCIDR: Self.services, authorityPEM: "authority")
        control.fencing = fencing
        var daemon = DaemonConfiguration(
            name: machine.name, address: machine.address, apiPort: Self.apiPort,
            meshPort: Self.meshPort, raftPort: Self.raftPort, votersWanted: votersWanted,
            epoch: machine.random.next(), certificate: nil, gossip: gossip, raft: raft,
            api: APIConfiguration(serviceNetwork: Self.services), control: control,
            kubelet: kubelet,
            proxy: ServiceProxy.Configuration(
                clusterCIDR: pods, serviceCIDR: Self.services),
            clusterDomain: "cluster.local")
        daemon.neverVotes = machine.neverVotes
        daemon.isWorker = machine.isWorker
        if plan.times.givesUpSoon {
            (daemon.limits.liveness.stallSecondsMax, daemon.limits.liveness.hangSecondsMax) = (2, 6)
        }
        // The Stores of these clusters are small, and new controllers shall take several steps.
        if sharing == nil {
            daemon.limits.controlLoadMax = 16
            daemon.limits.rowReviewMax = 16
            // Small clusters get leaders with a standby cache and compression, and without.
            if machine.number % 3 != 2 {
                daemon.limits.standbyObjectsMin = 0
                daemon.limits.liveness.compressionMembersMin = 0
            }
            // Few entries make a backlog here, and few messages a turn.
            let weight: Int = daemon.limits.liveness.messageWeight
            if machine.number % 2 == 1 { daemon.limits.liveness.turnWeightMax = 4 * weight }
            daemon.limits.liveness.leaderBacklogMax = 16 * weight
            daemon.api.limits.scanObjectsMin = 4
        } else {
            // Nodes that share their state have no disk for a snapshot.
            daemon.raft.limits.snapshotAfterEntries = .max
            daemon.raft.limits.snapshotAfterBytes = .max
        }
        return daemon
    }

    /// Each node takes a /24.
    private var pods: IPv4Network {
        Self.network(10 << 24 | 244 << 16, prefix: machinesMax > 256 ? 15 : 16)
    }
    private static let services = network(10 << 24 | 96 << 16)

    private static func network(_ number: UInt32, prefix: Int = 16) -> IPv4Network {
        guard let network = IPv4Network(IPv4Address(number: number), prefix: prefix) else {
            preconditionFailure("\(prefix) is no prefix length")
        }
        return network
    }

    static let facts = MachineFacts(
        cpuMilli: 4_000, memoryBytes: 8 << 30, ephemeralStorageBytes: 50 << 30)

    private var firstDocuments: [Operation] {
        firstDocuments(of: (0..<machinesMax).map(machineName))
    }
}
