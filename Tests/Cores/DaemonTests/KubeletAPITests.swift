import APIServer
import Base
import Daemon
import JSON
import Kubelet
import Objects
import Testing

@Suite struct KubeletAPITests {
    private let pods = "/api/v1/namespaces/default/pods"

    private func machineWithPod() throws -> OneMachine {
        var machine = try OneMachine()
        let made = machine.request(
            .post, pods,
            body: #"{"metadata":{"name":"a"},"spec":{"nodeName":"machine-1","#
                + #""containers":[{"name":"c","image":"i"}]}}"#)
        #expect(machine.responses[made]?.code == 201)
        return machine
    }

    @Test(arguments: [true, false])
    func `exec waits for a new daemon's first container list`(isListed: Bool) throws {
        var machine = try machineWithPod()
        let ticket = machine.request(
            .get, "\(pods)/a/exec", query: "command=id&stdout=true", isUpgrade: true)
        for _ in 0..<20 { machine.wake(after: .milliseconds(50)) }
        #expect(machine.responses[ticket] == nil)
        if isListed { machine.startRuntime() }
        for _ in 0..<(isListed ? 2 : 300) { machine.wake(after: .milliseconds(50)) }
        let text = String(decoding: machine.responses[ticket]?.body ?? [], as: UTF8.self)
        #expect(text.contains(isListed ? "container not found" : "check containerd"))
    }

    @Test func `streams need a container or a Pod that runs`() throws {
        var machine = try machineWithPod()
        machine.startRuntime()
        machine.wake(after: .milliseconds(50))
        for (stream, words) in [
            ("exec", "container not found (\"c\")\n"),
            ("attach", "container c not found in pod a_default\n"),
            ("portforward", "pod not found (\"a_default\")\n"),
        ] {
            let ticket = machine.request(
                .get, "\(pods)/a/\(stream)", query: "command=id&stdout=true", isUpgrade: true)
            machine.wake(after: .milliseconds(20))
            let answer = machine.responses[ticket]
            #expect(answer?.code == 500)
            #expect(String(decoding: answer?.body ?? [], as: UTF8.self) == words)
        }
    }

    @Test func `a node tells its DNS response to those who may read its statistics`() throws {
        var machine = try OneMachine()
        machine.request(.post, "/api/v1/nodes", body: #"{"metadata":{"name":"machine-1"}}"#)
        for _ in 0..<70 { machine.wake(after: .milliseconds(100)) }
        let path = "/api/v1/nodes/machine-1/proxy/stats/dns/"
        let found = machine.request(.get, path + "A/kubernetes.default.svc.cluster.local")
        let json = try JSON(parsing: machine.responses[found]?.body ?? [])
        #expect(json["records"] == ["A 10.96.0.1"])
        let invalid = machine.request(.get, path + "MX/a")
        #expect(machine.responses[invalid]?.code == 400)
        for path in [path + "A/a", "/podmesh/v1/gossip", "/podmesh/v1/failover"] {
            let forbidden = machine.request(.get, path, as: "stranger")
            #expect(machine.responses[forbidden]?.code == 403)
        }
    }

    @Test func `the summary tells of the machine and of the Pods that were measured`() {
        var statistics = MachineStatistics(time: WallTime(seconds: 1_700_000_000))
        statistics.machineStart = WallTime(seconds: 1_699_999_999)
        statistics.cpuNanoseconds = 5_000_000_000
        statistics.memory.capacityBytes = 1_000
        statistics.memory.availableBytes = 400
        statistics.residentBytes = 400
        statistics.swap.capacityBytes = 100
        statistics.swap.availableBytes = 90
        statistics.imageFileSystem.capacityBytes = 500
        statistics.podProcesses = ["uid-a": 3]
        var interface = MachineStatistics.Interface(name: "eth0")
        interface.received.bytes = 8
        statistics.podInterfaces = ["uid-a": [interface]]
        statistics.pods = [
            "uid-a": [
                "c": ContainerStatistics(
                    cpuNanoseconds: 70, workingSetBytes: 30, writtenBytes: 20)
            ]
        ]
        statistics.pods["uid-a"]?["c"]?.residentBytes = 25
        statistics.pods["uid-a"]?["c"]?.swapBytes = 5
        let pods: [JSON] = [
            [
                "metadata": ["name": "a", "namespace": "default", "uid": "uid-a"],
                "status": [
                    "startTime": "2026-11-21T17:00:00Z",
                    "containerStatuses": [
                        ["name": "c", "state": ["running": ["startedAt": "2026-11-21T17:00:01Z"]]]
                    ],
                ],
            ],
            ["metadata": ["name": "b", "namespace": "default", "uid": "uid-b"]],
        ]
        let rates = UsageReport(
            time: statistics.time, windowMilliseconds: 1_000,
            machine: ResourceUsage(cpu: 9, memoryBytes: 600),
            pods: ["uid-a": ["c": ResourceUsage(cpu: 7, memoryBytes: 30)]])
        let summary = KubeletAPI.summary(
            node: "machine-1", statistics, pods: pods, rates: rates)
        #expect(summary["node"]?["nodeName"]?.string == "machine-1")
        #expect(summary["node"]?["startTime"] == "2023-11-14T22:13:19Z")
        #expect(summary["node"]?["cpu"]?["usageNanoCores"]?.integer == 9)
        #expect(summary["node"]?["memory"]?["workingSetBytes"]?.integer == 600)
        #expect(summary["node"]?["memory"]?["rssBytes"]?.integer == 400)
        #expect(summary["node"]?["swap"]?["swapUsageBytes"]?.integer == 10)
        #expect(summary["node"]?["swap"]?["swapAvailableBytes"]?.integer == 90)
        #expect(summary["pods"]?.array?.count == 1)
        let pod = summary["pods"]?[0]
        #expect(pod?["podRef"]?["name"]?.string == "a")
        #expect(pod?["containers"]?[0]?["cpu"]?["usageCoreNanoSeconds"]?.integer == 70)
        #expect(pod?["containers"]?[0]?["cpu"]?["usageNanoCores"]?.integer == 7)
        #expect(pod?["containers"]?[0]?["startTime"] == "2026-11-21T17:00:01Z")
        #expect(pod?["containers"]?[0]?["rootfs"]?["capacityBytes"]?.integer == 500)
        #expect(pod?["containers"]?[0]?["rootfs"]?["usedBytes"]?.integer == 20)
        #expect(pod?["process_stats"]?["process_count"]?.integer == 3)
        #expect(pod?["network"]?["rxBytes"]?.integer == 8)
        #expect(pod?["network"]?["interfaces"]?[0]?["name"] == "eth0")
        #expect(pod?["startTime"] == "2026-11-21T17:00:00Z")
        #expect(pod?["cpu"]?["usageNanoCores"]?.integer == 7)
        #expect(pod?["memory"]?["workingSetBytes"]?.integer == 30)
        #expect(pod?["memory"]?["rssBytes"]?.integer == 25)
        #expect(pod?["swap"]?["swapUsageBytes"]?.integer == 5)
    }

    @Test func `rates that no machine has are told too`() {
        let usage = ResourceUsage(cpu: .max, memoryBytes: .max)
        let time = WallTime(seconds: 1_700_000_000)
        var statistics = MachineStatistics(time: time)
        let container = ContainerStatistics(
            cpuNanoseconds: .max, workingSetBytes: .max, writtenBytes: .max)
        statistics.pods = ["uid-a": ["c": container, "d": container]]
        let rates = UsageReport(
            time: time, windowMilliseconds: 1, machine: usage,
            pods: ["uid-a": ["c": usage, "d": usage]])
        let pod: JSON = ["metadata": ["name": "a", "namespace": "default", "uid": "uid-a"]]
        let summary = KubeletAPI.summary(node: "m", statistics, pods: [pod], rates: rates)
        #expect(summary["pods"]?[0]?["containers"]?.array?.count == 2)
    }

    @Test func `the settings are told`() {
        var configuration = KubeletConfiguration(nodeName: "m", addresses: ["192.0.2.1"])
        configuration.clusterDomain = "cluster.local"
        let told = KubeletAPI.configuration(configuration)["kubeletconfig"]
        #expect(told?["kind"]?.string == "KubeletConfiguration")
        #expect(told?["clusterDomain"]?.string == "cluster.local")
        #expect(told?["maxPods"]?.integer == 110)
        #expect(told?["containerLogMaxSize"] == "10Mi")
    }
}
