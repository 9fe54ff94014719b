import Base
import Daemon
import Gossip
import Identity
import JSON
import Kubelet
import Liveness
import Objects
import Raft
import Store
import StoreViews

/// What is missing until the cluster is as its users want it, in words; nil when nothing is.
///
/// Looked at when all faults are over: then it must become nil within a bounded time.
package struct Convergence {
    let world: World

    package init(_ world: World) { self.world = world }

    package func pending() -> String? {
        if let reason = raft ?? mesh ?? virtualAddress ?? identities ?? stores { return reason }
        return applications ?? clients ?? storageKeys ?? largeRequests ?? announcements(running)
    }

    private var largeRequests: String? {
        running.compactMap { node in node.front.pending.map { "\(node.name) holds \($0)" } }.first
    }

    private var storageKeys: String? {
        running.first(where: \.storageKeys.hasOldKeys).map { "\($0.name) keeps old storage keys" }
    }

    /// What the cluster runs.
    private var applications: String? {
        nodes ?? workloads() ?? orphans ?? services(running) ?? policies(running)
            ?? world.leftoverVolumes ?? world.halfOpenConnection
    }

    /// What its users were promised.
    private var clients: String? { registers ?? watches ?? drawnPods }

    private var running: [VirtualMachine] { world.machines.filter(\.isRunning) }

    private var servers: [VirtualMachine] { running.filter { !$0.isWorker } }

    private var raft: String? {
        guard let number = world.leader, let leader = world.machines[number].liveness?.raft else {
            return "no leader"
        }
        for machine in servers {
            guard let other = machine.liveness?.raft else { continue }
            if other.term != leader.term || other.leader != leader.name {
                return "\(machine.name) does not follow \(leader.name) in term \(leader.term)"
            }
        }
        let eligible: Int = servers.count { !$0.neverVotes }
        let odd = eligible % 2 == 1 ? eligible : eligible - 1
        let wanted = min(world.votersWanted, odd)
        let votes = running.filter { leader.membership.voters.contains($0.name) }.count
        if votes < wanted { return "\(votes) live voters, \(wanted) wanted" }
        return nil
    }

    private var mesh: String? {
        for machine in running {
            for other in running where other.number != machine.number {
                guard let member = machine.liveness?.gossip[other.name], member.status == .alive
                else {
                    return "\(machine.name) does not see \(other.name) alive"
                }
            }
        }
        return nil
    }

    private var virtualAddress: String? {
        let holders = world.virtualAddressHolders
        return holders.count == 1 ? nil : "\(holders.count) machines hold the virtual address"
    }

    /// Nothing is left of machines that were removed, and one authority follows the other.
    private var identities: String? {
        guard let number = world.leader, let leader = world.machines[number].core else {
            return "no leader"
        }
        if world.rotationsWanted > 0 { return "no machine has agreed to change the authority" }
        let phase = leader.identities.keyring?.phase
        if world.hasRotated, phase != .steady {
            return "the change of authorities is still \(phase?.rawValue ?? "without keyring")"
        }
        for barred in world.machines where barred.isBarred {
            if leader.server?.raft.membership.contains(barred.name) == true {
                return "\(barred.name) is removed and still in the log"
            }
            for machine in running where machine.liveness?.gossip[barred.name]?.isLive == true {
                return "\(machine.name) still takes \(barred.name) in, which is removed"
            }
            if objects(.nodes).contains(where: { Node($0).name == barred.name.text }) {
                return "the Node of \(barred.name) is left, which is removed"
            }
        }
        return nil
    }

    private var stores: String? {
        guard let first = servers.first, let store = first.core?.store else { return "no machine" }
        // A worker hears of entries that do not concern it only now and then.
        for worker in running where worker.isWorker {
            guard let view = worker.core?.store.snapshot, worker.core?.feedServer != nil else {
                return "no server feeds \(worker.name)"
            }
            for (key, document) in view.list(.resource(group: "", resource: "pods"))
            where store.snapshot[key]?.createRevision != document.createRevision {
                return "\(worker.name) still has \(key)"
            }
            for key in worker.core?.observedObjects.sorted() ?? []
            where view[key] != store.snapshot[key] {
                return "\(worker.name) is not sent \(key), which its kubelet reads"
            }
        }
        for machine in servers.dropFirst() {
            guard machine.core?.store.appliedIndex == store.appliedIndex else {
                return "\(machine.name) has not applied what \(first.name) has"
            }
        }
        return nil
    }

    /// The documents of the leader's Store below a resource.
    func objects(_ resource: Resource) -> [JSON] {
        guard let number = world.leader ?? servers.first?.number,
            let snapshot = world.machines[number].core?.store.snapshot
        else { return [] }
        return world.documentsRead.list(resource, in: snapshot)
    }

    private var nodes: String? {
        let nodes = objects(.nodes).map { Node($0) }
        for machine in running {
            guard let node = nodes.first(where: { $0.name == machine.name.text }) else {
                return "no Node \(machine.name)"
            }
            guard node.condition("Ready")?.isTrue == true else {
                return "Node \(machine.name) is not Ready"
            }
        }
        return nil
    }

    /// Whether every Deployment and StatefulSet has the Pods it wants, each with live containers on
    /// a machine that runs.
    ///
    /// - Parameter duringFailover: a Pod that is not Ready and has a replacement does not count.
    package func workloads(named only: String? = nil, duringFailover: Bool = false) -> String? {
        var pods = objects(.pods).map(Pod.init)
        if duringFailover {
            let replaced = Set(pods.compactMap(\.replaces))
            pods.removeAll { !$0.isReady && replaced.contains($0.name) }
        }
        for workload in objects(.deployments) + objects(.statefulSets) {
            let name = workload["metadata"]?["name"]?.string ?? ""
            guard name == only ?? name else { continue }
            let namespace = workload["metadata"]?["namespace"]?.string ?? ""
            let wanted = Int(workload["spec"]?["replicas"]?.integer ?? 1)
            let mine = pods.filter {
                $0.namespace == namespace && $0.metadata.labels["app"] == name
                    && !$0.isBeingDeleted && !$0.isFinished
            }
            let good = mine.filter { $0.isReady && isLive($0) }
            if good.count != wanted || mine.count != wanted {
                let states = mine.map { "\($0.name) on \($0.nodeName ?? "-") \($0.phase)" }
                return "\(name): \(good.count) of \(wanted) Pods run; has \(states)"
            }
        }
        return nil
    }

    private func isLive(_ pod: Pod) -> Bool {
        guard let machine = running.first(where: { $0.name.text == pod.nodeName }) else {
            return false
        }
        let live = machine.runtime.containers.values.filter { $0.isLive && $0.podUID == pod.uid }
        return live.count == pod.containers.count
    }

    /// Nothing runs, and nothing is left, of Pods that the Store does not know.
    private var orphans: String? {
        let known = Set(objects(.pods).map { Pod($0).uid })
        for machine in running {
            for container in machine.runtime.containersInOrder where container.isLive {
                if !known.contains(container.podUID) {
                    return "\(machine.name) still runs \(container.state.id) of a Pod that is gone"
                }
            }
            let left = machine.runtime.logFolders.sorted().first { folder in
                !known.contains(String(folder.splitBytes(separator: "_").last ?? ""))
            }
            if let left { return "\(machine.name) still has the folder \(left)" }
        }
        return nil
    }

    /// No acknowledged write is lost.
    private var registers: String? {
        var values: [String: Int] = [:]
        for object in objects(.configMaps) {
            guard let name = object["metadata"]?["name"]?.string,
                let value = object["data"]?["value"]?.string.flatMap({ Int($0) })
            else { continue }
            values[name] = value
        }
        for (name, value) in world.workload.registers.acknowledged where value >= 0 {
            guard let held = values[name] else { return "register \(name) is lost" }
            if held < value { return "register \(name) holds \(held), \(value) was acknowledged" }
        }
        return nil
    }

    /// Every Pod that a client made and deleted is gone.
    private var drawnPods: String? {
        world.workload.clients.lazy.compactMap { ($0 as? PodClient)?.pending }.first
    }

    /// Every watch has shown every change.
    private var watches: String? {
        for (number, client) in world.workload.clients.enumerated() {
            guard let watcher = client as? Watcher,
                let rule = watcher.pending(world.workload.context.changes)
            else { continue }
            return "watch of client \(number): \(rule)"
        }
        return nil
    }

    /// The documents that tell why something is missing, for a person to read.
    var documents: [String] {
        [Resource.nodes, .deployments, .replicaSets, .statefulSets, .pods].flatMap(objects).map {
            String(decoding: $0.bytes, as: UTF8.self)
        }
    }

    /// The Stores of machines that have applied the same entries are the same, byte by byte.
    func storeDifference() -> String? {
        var known: [UInt64: (name: MachineName, bytes: [UInt8])] = [:]
        for machine in servers {
            guard let store = machine.core?.store else { continue }
            let bytes = store.encode()
            if let other = known[store.appliedIndex], other.bytes != bytes {
                return "the Stores of \(other.name) and \(machine.name) differ at entry "
                    + "\(store.appliedIndex)"
            }
            known[store.appliedIndex] = (machine.name, bytes)
        }
        return nil
    }
}

/// Documents that were parsed: several questions are about the same ones, and are asked again while
/// nothing changes.
struct DocumentsRead {
    private var revision = Revision.zero
    private var lists: [Resource: [JSON]] = [:]

    mutating func list(_ resource: Resource, in snapshot: Snapshot) -> [JSON] {
        if revision != snapshot.revision {
            revision = snapshot.revision
            lists = [:]
        }
        if let known = lists[resource] { return known }
        let range = KeyRange.resource(group: resource.group, resource: resource.plural)
        let read = snapshot.list(range).compactMap { try? JSON(parsing: $0.document.bytes) }
        lists[resource] = read
        return read
    }
}
