import APIServer
import Base
import JSON
import Kubelet
import Objects

/// The documents of `/stats/summary`.
struct StatisticsSummary {
    let statistics: MachineStatistics
    let rates: UsageReport?

    private var time: JSON { .string(statistics.time.rfc3339) }

    func machine(_ name: String) -> JSON {
        let (memory, swap) = (statistics.memory, statistics.swap)
        let used = max(0, memory.capacityBytes - memory.availableBytes)
        return [
            "nodeName": .string(name),
            "startTime": statistics.machineStart.map { JSON.string($0.rfc3339) } ?? .null,
            "cpu": cpu(statistics.cpuNanoseconds, rates?.machine.cpu),
            "memory": [
                "time": time, "availableBytes": .integer(memory.availableBytes),
                "usageBytes": .integer(used), "workingSetBytes": .integer(used),
                "rssBytes": .integer(statistics.residentBytes),
            ],
            "swap": [
                "time": time, "swapAvailableBytes": .integer(swap.availableBytes),
                "swapUsageBytes": .integer(max(0, swap.capacityBytes - swap.availableBytes)),
            ],
            "network": network(statistics.interfaces),
            "fs": files(statistics.nodeFileSystem),
            "runtime": ["imageFs": files(statistics.imageFileSystem)],
            "rlimit": [
                "time": time, "maxpid": .integer(statistics.processesMax),
                "curproc": .integer(statistics.processes),
            ],
        ]
    }

    /// Nil for a Pod that was not measured.
    func pod(_ pod: Pod) -> JSON? {
        guard let containers = statistics.pods[pod.uid] else { return nil }
        let own = rates?.pods[pod.uid]
        let parts = containers.sorted { $0.key < $1.key }.map { name, container -> JSON in
            [
                "name": .string(name), "startTime": startTime(of: name, in: pod),
                "cpu": cpu(container.cpuNanoseconds, own?[name]?.cpu),
                "memory": memory([container]),
                "swap": swap([container]),
                "rootfs": written(by: container),
            ]
        }
        let total = containers.values.reduce(UInt64(0)) { $0 &+ $1.cpuNanoseconds }
        let rate = own?.values.reduce(Int64(0)) { $0 &+ $1.cpu }
        var report: JSON = [
            "podRef": [
                "name": .string(pod.name), "namespace": .string(pod.namespace),
                "uid": .string(pod.uid),
            ],
            "startTime": pod.status["startTime"] ?? .null,
            "containers": .array(parts),
            "cpu": cpu(total, rate),
            "memory": memory(containers.values),
            "swap": swap(containers.values),
        ]
        if !pod.usesHostNetwork, let interfaces = statistics.podInterfaces[pod.uid] {
            report["network"] = network(interfaces)
        }
        let volumes = pod.volumes.compactMap { volume(of: pod, $0) }
        if !volumes.isEmpty { report["volume"] = .array(volumes) }
        if let count = statistics.podProcesses[pod.uid] {
            report["process_stats"] = ["process_count": .integer(count)]
        }
        return report
    }

    /// Only what is behind a claim is measured as a whole.
    private func volume(of pod: Pod, _ volume: JSON) -> JSON? {
        let name = volume["name"]?.string ?? ""
        let ofPod = volume["ephemeral"].map { _ in "\(pod.name)-\(name)" }
        guard let claim = volume["persistentVolumeClaim"]?["claimName"]?.string ?? ofPod,
            let system = statistics.claims[
                ObjectKey(.persistentVolumeClaims, namespace: pod.namespace, name: claim)]
        else { return nil }
        var json = files(system)
        json["name"] = .string(name)
        json["pvcRef"] = ["name": .string(claim), "namespace": .string(pod.namespace)]
        return json
    }

    // MARK: Parts

    private func cpu(_ total: UInt64, _ rate: Int64?) -> JSON {
        var json: JSON = [
            "time": time, "usageCoreNanoSeconds": .integer(Int64(clamping: total)),
        ]
        if let rate { json["usageNanoCores"] = .integer(rate) }
        return json
    }

    /// What containers have together.
    private func memory(_ containers: some Collection<ContainerStatistics>) -> JSON {
        func sum(_ part: (ContainerStatistics) -> Int64) -> JSON {
            .integer(containers.reduce(0) { $0 &+ part($1) })
        }
        return [
            "time": time, "usageBytes": sum(\.memoryBytes),
            "workingSetBytes": sum(\.workingSetBytes), "rssBytes": sum(\.residentBytes),
        ]
    }

    private func swap(_ containers: some Collection<ContainerStatistics>) -> JSON {
        let used = containers.reduce(Int64(0)) { $0 &+ $1.swapBytes }
        return ["time": time, "swapUsageBytes": .integer(used)]
    }

    /// `eth0` stands for all of them, as in Kubernetes; a machine may have none of that name.
    private func network(_ interfaces: [MachineStatistics.Interface]) -> JSON {
        var json: JSON = interfaces.first { $0.name == "eth0" }.map(traffic) ?? ["name": ""]
        json["time"] = time
        json["interfaces"] = .array(interfaces.map(traffic))
        return json
    }

    private func traffic(_ interface: MachineStatistics.Interface) -> JSON {
        [
            "name": .string(interface.name),
            "rxBytes": .integer(interface.received.bytes),
            "rxErrors": .integer(interface.received.errors),
            "txBytes": .integer(interface.sent.bytes),
            "txErrors": .integer(interface.sent.errors),
        ]
    }

    private func files(_ system: MachineStatistics.FileSystem) -> JSON {
        [
            "time": time, "capacityBytes": .integer(system.capacityBytes),
            "availableBytes": .integer(system.availableBytes),
            "usedBytes": .integer(system.usedBytes),
            "inodes": .integer(system.inodes), "inodesFree": .integer(system.inodesFree),
            "inodesUsed": .integer(system.inodesUsed),
        ]
    }

    /// What a container has of the file system on which it writes.
    private func written(by container: ContainerStatistics) -> JSON {
        var json = files(statistics.imageFileSystem)
        json["usedBytes"] = .integer(container.writtenBytes)
        json["inodesUsed"] = .integer(container.writtenInodes)
        return json
    }

    /// Null, as Go writes a missing time, for a container that the API does not know to run.
    private func startTime(of container: String, in pod: Pod) -> JSON {
        let lists = ["containerStatuses", "initContainerStatuses", "ephemeralContainerStatuses"]
        let status = lists.lazy.flatMap { pod.status[$0]?.array ?? [] }
            .first { $0["name"]?.string == container }
        return status?["state"]?["running"]?["startedAt"] ?? .null
    }
}
