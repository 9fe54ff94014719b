package import Base
package import Daemon
import Gossip
import Kubelet
import Liveness
import Objects
import Raft

/// Machines that join, leave, and take the place of others.
extension World {
    /// A new machine joins through a server, whose response lists the running nodes; nil when no
    /// server of the cluster runs, or there is no room.
    @discardableResult
    package func join() -> Int? {
        let seeds = running.map { seed(machines[$0]) }
        let hasServer: Bool = machines.contains { $0.isRunning && !$0.isWorker && !$0.isBarred }
        guard hasServer, let machine = addMachine() else { return nil }
        machine.seeds = seeds
        trace.note("joins", machine.name.text, at: now)
        boot(machine.number)
        return machine.number
    }

    /// The voters as the leader sees them, by number.
    package var voters: [Int] {
        guard let leader, let membership = machines[leader].liveness?.raft?.membership
        else { return [] }
        return membership.voters.compactMap { numbers[$0] }.sorted()
    }

    /// Sets `raft.neverVote` for the daemon's next start.
    package func setNeverVote(_ neverVotes: Bool, on number: Int) {
        machines[number].neverVotes = neverVotes
    }

    /// Sets the zone with which the node registers.
    package func setZone(_ zone: String, of number: Int) {
        machines[number].labels["topology.kubernetes.io/zone"] = zone
    }

    /// Sets the architecture that the node reports from its next start.
    package func setArchitecture(_ architecture: String, of number: Int) {
        machines[number].architecture = architecture
    }

    /// Whether the node votes or leads, by its own log.
    package func hasVote(_ number: Int) -> Bool {
        guard let raft = machines[number].liveness?.raft else { return false }
        return raft.role != .follower || raft.membership.isVoter(raft.name)
    }

    package func voterWarnings(of number: Int) -> [VoterWarning] {
        machines[number].core?.server.map(VoterWarning.all) ?? []
    }

    /// The daemon is told to end in order (SIGTERM).
    /// - Parameter span: when it starts again; nil when the machine is switched off for good, which
    ///   ends its Pods first.
    package func leave(_ number: Int, downFor span: Span?, isReboot: Bool = false) {
        let machine = machines[number]
        guard machine.isRunning else { return }
        trace.note(span == nil ? "leaves" : "is stopped in order", machine.name.text, at: now)
        machine.returnsAfter = span
        machine.isRebooting = isReboot
        if span == nil { machine.isLost = true }
        let limit: Span = Self.goodbyeLimit * (isReboot ? 4 : 1)
        schedule(.endGoodbye(number, life: machine.life), after: limit)
        guard span == nil || isReboot else { return give(.leave, to: machine) }
        let grace = limit.scaled(by: 0.5)
        give(.kubelet(.shutdown(grace: grace, criticalGrace: .zero)), to: machine)
    }

    /// The daemon that was told to end does so.
    func finishGoodbye(_ machine: VirtualMachine) {
        machine.hasSaidGoodbye = false
        endDaemon(machine.number)
        if let span = machine.returnsAfter, machine.isRebooting {
            crash(machine.number)
            schedule(.boot(machine.number), after: span)
        } else if let span = machine.returnsAfter {
            coverage.note(.orderlyRestart)
            schedule(.startDaemon(machine.number, life: machine.life), after: span)
        } else {
            coverage.note(.leave)
            crash(machine.number)
        }
    }

    /// What `docs/guides/maintenance.md` says of a node whose data is lost: it joins
    /// again as a new machine with another name.
    func replace(_ number: Int) {
        crash(number)
        if join() != nil {
            coverage.note(.replacement)
            if plan.removesLost { askForRemoval(of: number) }
        } else if machines.count < machinesMax {
            schedule(.replace(number), after: .seconds(1))
        }
    }

    /// Whether the cluster can do without what a machine promised. As in TigerBeetle's fault
    /// budget, a majority of the voters keeps what it wrote, in the eyes of every machine.
    func mayLose(_ number: Int) -> Bool {
        guard leader != nil, machines.count < machinesMax else { return false }
        return machines.allSatisfy { machine in
            guard let membership = machine.liveness?.raft?.membership else { return true }
            // Of a joint membership both halves must go on deciding.
            return [membership.voters, membership.outgoing].allSatisfy { voters in
                let lost = voters.filter { name in
                    numbers[name].map { $0 == number || machines[$0].isLost } ?? true
                }
                return lost.count <= max(0, voters.count - 1) / 2
            }
        }
    }

    func seed(_ machine: VirtualMachine) -> GossipSeed {
        GossipSeed(
            name: machine.name, address: PeerAddress(ip: machine.address, port: Self.meshPort))
    }

    /// How long the daemon may take to say goodbye before it is killed, as in production.
    private static let goodbyeLimit = Span.seconds(5)
}
