import Daemon
import Gossip
import Liveness
import Raft

/// No queue of a machine is ever longer than its core's limits say.
enum BoundChecker {
    static func check(_ machine: VirtualMachine) -> String? {
        var queues: [(name: String, size: Int, bound: Int)] = machine.core?.queueSizes() ?? []
        queues += machine.liveness?.gossip.queueSizes ?? []
        queues += machine.liveness?.raft?.queueSizes ?? []
        for queue in queues where queue.size > queue.bound {
            return "\(machine.name) holds \(queue.size) \(queue.name); \(queue.bound) is the bound"
        }
        return nil
    }
}
