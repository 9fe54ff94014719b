import APISchema
import Base
import JSON
import Objects

/// Whether a Pod fits on this machine beside the others. A scheduler has seen to it, but a user may
/// bind a Pod by `nodeName`, and static Pods are asked of nobody
/// (`pkg/kubelet/lifecycle/predicate.go`).
struct NodeFit {
    /// A resource of which less is left than a Pod asks for.
    struct Shortage: Equatable {
        var resource: String
        var requested: Int64
        var used: Int64
        var capacity: Int64

        var missing: Int64 { requested + used - capacity }

        var refusal: PodLifecycle.Failure {
            PodLifecycle.Failure(
                reason: "OutOf\(resource)",
                message: "Node didn't have enough resource: \(resource), "
                    + "requested: \(requested), used: \(used), capacity: \(capacity)")
        }
    }

    let machine: MachineFacts
    let podsMax: Int
    /// Nil as long as the API has none.
    let node: Node?

    func shortages(of pod: Pod, beside others: [Pod]) -> [Shortage] {
        let known = (Self.capacities(machine) + extended).filter { $0.amount > 0 }
        let capacities = known + hugePages(for: pod) + [("pods", Int64(podsMax))]
        return capacities.compactMap { resource, capacity in
            let requested = Self.request(resource, pod)
            guard requested > 0 else { return nil }
            let used = others.map { Self.request(resource, $0) }.total
            guard requested + used > capacity else { return nil }
            return Shortage(
                resource: resource, requested: requested, used: used, capacity: capacity)
        }
    }

    /// What is wrong besides resources, and so not put right by the end of others.
    func mismatch(of pod: Pod, isStatic: Bool, beside others: [Pod]) -> PodLifecycle.Failure? {
        func refusal(_ predicate: String, _ words: String) -> PodLifecycle.Failure {
            .init(reason: predicate, message: "Predicate \(predicate) failed: \(words)")
        }
        if let node, !pod.mayRun(onNodeNamed: node.name, labels: node.metadata.labels) {
            return refusal("NodeAffinity", "node(s) didn't match Pod's node affinity/selector")
        }
        if Self.isPortTaken(of: pod, by: others) {
            return refusal(
                "NodePorts", "node(s) didn't have free ports for the requested pod ports")
        }
        let tolerations = pod.tolerations
        let isTainted = (node?.taints ?? []).contains { taint in
            taint.effect == "NoExecute" && !tolerations.contains { $0.tolerates(taint) }
        }
        guard isTainted, !isStatic else { return nil }
        return refusal("TaintToleration", "node(s) had taints that the pod didn't tolerate")
    }

    static func hasHostPorts(_ pod: Pod) -> Bool { !ports(of: pod).isEmpty }

    static func isPortTaken(of pod: Pod, by others: [Pod]) -> Bool {
        let ports = Self.ports(of: pod)
        let taken = Set(ports.isEmpty ? [] : others.flatMap(Self.ports))
        let numbers = Set(taken.map { $0.at("") })
        // A port on all addresses leaves none of them to others (`HostPortInfo.CheckConflict`).
        return ports.contains { port in
            port.address.isEmpty
                ? numbers.contains(port) : taken.contains(port) || taken.contains(port.at(""))
        }
    }

    /// What Pods may ask for together.
    static func capacities(_ machine: MachineFacts) -> [(resource: String, amount: Int64)] {
        [
            ("cpu", machine.cpuMilli), ("memory", machine.allocatableMemoryBytes),
            ("ephemeral-storage", machine.allocatableStorageBytes),
        ]
    }

    /// What the machine has of the sizes that a Pod asks for, which may be nothing.
    private func hugePages(for pod: Pod) -> [(resource: String, amount: Int64)] {
        HugePages.resources(of: pod).map { resource in
            (resource, machine.hugePages.first { $0.resource == resource }?.bytes ?? 0)
        }
    }

    /// What the Node has besides. What it does not know is no reason to refuse a Pod
    /// (`removeMissingExtendedResources`).
    private var extended: [(resource: String, amount: Int64)] {
        let amounts = ResourceList(node?.json["status"]?["allocatable"])
        return amounts.names.filter { $0.containsBytes("/") }.map {
            ($0, amounts[$0]?.quantity.value ?? 0)
        }
    }

    /// What a scheduler counts: what the Pod as a whole asks for, else the most that its
    /// containers do at any time, and its overhead.
    static func request(_ resource: String, _ pod: Pod) -> Int64 {
        if resource == "pods" { return 1 }
        let own = PodLevel(pod)?.requests[resource] ?? PodResources.sum(of: pod) {
            $0.requests[resource] ?? $0.limits[resource] ?? .zero
        }
        let total = own + (Amount(pod.spec["overhead"]?[resource])?.quantity ?? .zero)
        // Amounts end at the greatest number there is, and are added up.
        return resource == "cpu" ? min(total.milli, .max / 1_000) : total.value
    }

    private struct Port: Hashable {
        /// Empty for all.
        let address: String
        let transport: String
        let number: Int64

        func at(_ address: String) -> Port {
            Port(address: address, transport: transport, number: number)
        }
    }

    private static func ports(of pod: Pod) -> [Port] {
        (pod.containers + pod.sidecars).flatMap { container in
            container.ports.compactMap { port -> Port? in
                guard let number = port["hostPort"]?.integer, number > 0 else { return nil }
                let address = port["hostIP"]?.string ?? ""
                return Port(
                    address: address == "0.0.0.0" ? "" : address,
                    transport: port["protocol"]?.string ?? "TCP", number: number)
            }
        }
    }
}

extension MachineFacts {
    /// Kubernetes keeps 100 MiB of memory and a tenth of the disk from Pods (hard eviction). Huge
    /// pages are a resource of their own.
    var allocatableMemoryBytes: Int64 {
        max(0, memoryBytes - reservedMemoryBytes - hugePages.map(\.bytes).total - (100 << 20))
    }
    var allocatableStorageBytes: Int64 { ephemeralStorageBytes / 10 * 9 }
}
