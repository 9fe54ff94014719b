import Daemon

/// No queue of a machine is ever longer than its core's limits say.
enum BoundChecker {
    static func check(_ machine: VirtualMachine) -> String? {
        for queue in machine.core?.queueSizes() ?? [] where queue.size > queue.bound {
            return "\(machine.name) holds \(queue.size) \(queue.name); \(queue.bound) is the bound"
        }
        return nil
    }
}
