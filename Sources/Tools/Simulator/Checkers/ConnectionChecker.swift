package import Base
import Daemon
import Gossip
import JSON
import Kubelet
import Objects
import Services
import Store
import StoreViews

/// An idle TCP connection between Pods on two nodes.
package struct VirtualConnection {
    package struct End {
        package let pod: String
        package let machine: Int
        /// How long after the connection was opened this end got a reset.
        package fileprivate(set) var resetAfter: Span?
        fileprivate let uid: String
        fileprivate let sandbox: String
        fileprivate let boot: Int
        fileprivate let endpoint: TCPEndpoint
        fileprivate let waited: Bool
    }

    package fileprivate(set) var client: End
    package fileprivate(set) var server: End
    fileprivate let openedAt: Instant
}

/// Checks the two rules of connection resets, on connections that are opened just before a fault:
///
/// 1. A reset buys something. None follows two seconds of silence, and none hits a Pod that waits
///    for its node.
/// 2. Once the faults are over, no end is open to a socket that is gone.
extension World {
    package var connections: [VirtualConnection] { checkers.connections }

    /// Connects each Pod of the node with one Pod of every other node, in both directions.
    func openConnections(with number: Int) {
        guard sharing == nil, leader != nil else { return }
        checkers.connections.removeAll { halfOpenEnd(of: $0) == nil && !isIntact($0) }
        guard checkers.connections.count < 200 else { return }
        let pods: [Pod] = Convergence(self).objects(.pods).map(Pod.init).filter(\.isReady)
        let victim: VirtualMachine = machines[number]
        let own: [VirtualConnection.End] = ends(on: victim, pods)
        for other in machines where other !== victim && sees(other, victim) && sees(victim, other) {
            guard let far = ends(on: other, pods).first else { continue }
            for near in own {
                checkers.connections += [
                    VirtualConnection(client: far, server: near, openedAt: now),
                    VirtualConnection(client: near, server: far, openedAt: now),
                ]
            }
        }
    }

    /// Does what the node's kernel would.
    func sweepConnections(_ sweep: ConnectionSweep, on machine: VirtualMachine) {
        for (index, connection) in checkers.connections.enumerated() {
            let (client, server): (VirtualConnection.End, VirtualConnection.End) =
                (connection.client, connection.server)
            let isClient: Bool = client.machine == machine.number
            let near: VirtualConnection.End = isClient ? client : server
            let far: VirtualConnection.End = isClient ? server : client
            guard near.machine == machine.number, isOpen(near),
                let target = sweep.target(
                    client: TCPSocket(local: client.endpoint, remote: server.endpoint),
                    server: TCPSocket(local: server.endpoint, remote: client.endpoint)),
                target.socket.local == near.endpoint,
                target.resets || (!isOpen(far) && isReachable(far.machine, from: near.machine))
            else { continue }
            let age: Span = now - connection.openedAt
            if isClient {
                checkers.connections[index].client.resetAfter = age
            } else {
                checkers.connections[index].server.resetAfter = age
            }
            guard isOpen(far) else { continue }
            if age <= .seconds(2), plan.times.mesh <= plan.times.log {
                fail("\(machine.name) gave up \(far.pod) after \(age.milliseconds) ms")
            } else if stillWaits(far, seenBy: machine) {
                fail("\(machine.name) gave up \(far.pod), which waits for its node")
            }
        }
    }

    var halfOpenConnection: String? {
        checkers.connections.lazy
            .filter { [$0.client, $0.server].allSatisfy { self.isMember($0.machine) } }
            .compactMap(halfOpenEnd).first
            .map { "\($0.pod) on \(machines[$0.machine].name) has a connection to a lost socket" }
    }

    /// A Pod that is stopped closes its connections itself.
    private func halfOpenEnd(of connection: VirtualConnection) -> VirtualConnection.End? {
        let ends: [VirtualConnection.End] = [connection.client, connection.server]
        return ends.contains(where: isLost) ? ends.first(where: isOpen) : nil
    }

    private func isIntact(_ connection: VirtualConnection) -> Bool {
        isOpen(connection.client) && isOpen(connection.server)
            && now - connection.openedAt < .minutes(1)
    }

    private func isLost(_ end: VirtualConnection.End) -> Bool {
        end.resetAfter != nil || machines[end.machine].boot != end.boot
    }

    private func isOpen(_ end: VirtualConnection.End) -> Bool {
        !isLost(end) && machines[end.machine].runtime.sandboxes[end.sandbox]?.isReady == true
    }

    private func isMember(_ number: Int) -> Bool {
        machines[number].isRunning && !machines[number].isBarred
    }

    private func isReachable(_ far: Int, from near: Int) -> Bool {
        machines[far].isRunning && !network.isCut(near, far) && !network.isCut(far, near)
    }

    private func sees(_ machine: VirtualMachine, _ other: VirtualMachine) -> Bool {
        isReachable(other.number, from: machine.number)
            && machine.core.map {
                $0.gossip[other.name]?.status == .alive
                    && Self.stored(ObjectKey(.nodes, name: other.name.text), $0.store.snapshot)
                        .map { ConnectionVerdict(of: Node($0)) == nil } == true
            } == true
    }

    private func ends(on machine: VirtualMachine, _ pods: [Pod]) -> [VirtualConnection.End] {
        machine.runtime.sandboxesInOrder.filter(\.isReady).compactMap { sandbox in
            guard let pod = pods.first(where: { $0.uid == sandbox.podUID }), !pod.usesHostNetwork,
                pod.podIP == sandbox.addresses.first,
                let address = pod.podIP.flatMap(IPv4Address.init)
            else { return nil }
            return VirtualConnection.End(
                pod: pod.name, machine: machine.number, uid: pod.uid, sandbox: sandbox.id,
                boot: machine.boot, endpoint: TCPEndpoint(address, 80), waited: Self.waits(pod))
        }
    }

    /// Only a server that knows as much as the resetting node can tell.
    private func stillWaits(_ end: VirtualConnection.End, seenBy machine: VirtualMachine) -> Bool {
        guard end.waited, !machines[end.machine].isRemovalAsked, let leader,
            let known = machines[leader].core?.store.revision,
            machine.core.map({ $0.store.revision <= known }) == true
        else { return false }
        return Convergence(self).objects(.pods).map(Pod.init)
            .contains { $0.uid == end.uid && Self.waits($0) }
    }

    private static func waits(_ pod: Pod) -> Bool {
        !pod.isFinished && !pod.isBeingDeleted
            && (pod.metadata.controller == nil || pod.mobility == .pinned)
    }

    private static func stored(_ key: ObjectKey, _ snapshot: Snapshot) -> JSON? {
        snapshot[Key(key)].flatMap { try? JSON(parsing: $0.bytes) }
    }
}
