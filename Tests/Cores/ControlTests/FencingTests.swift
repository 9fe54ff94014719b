import Base
import Control
import JSON
import Objects
import Testing

/// A StatefulSet of three on three machines, some of which fail.
@Suite struct FencingTests {
    private static let forever: JSON = [
        "key": .string(LifecycleTests.unreachable), "operator": "Exists", "effect": "NoExecute",
    ]

    private static let outOfService: JSON = [
        "key": "node.kubernetes.io/out-of-service", "value": "x", "effect": "NoExecute",
    ]

    private static func running(tolerations: JSON = []) -> ControlHarness {
        var cluster = ControlHarness.cluster()
        var set = ControlHarness.workload(.statefulSets, replicas: 3)
        set[path: ["spec", "template", "spec", "tolerations"]] = tolerations
        cluster.user { $0.must(.create(.statefulSets, set)) }
        cluster.settle()
        return cluster
    }

    private func pod(_ name: String, _ cluster: ControlHarness) -> Pod? {
        cluster.api[ObjectKey(.pods, namespace: "default", name: name)].map(Pod.init)
    }

    @Test func `an adopted Pod is not replaced until its node has confirmed that it fences it`() {
        var cluster = ControlHarness.cluster()
        let set = ControlHarness.workload(.statefulSets, replicas: 1)
        var bare = set["spec"]?["template"] ?? [:]
        bare["metadata"]?["name"] = "web-0"
        bare["metadata"]?["namespace"] = "default"
        cluster.user { $0.must(.create(.pods, bare)) }
        cluster.settle()
        let before = pod("web-0", cluster)
        cluster.fail(before?.nodeName ?? "")
        cluster.user { $0.must(.create(.statefulSets, set)) }
        cluster.run(for: .seconds(20))
        #expect(pod("web-0", cluster)?.isOfStatefulSet == true)
        #expect(pod("web-0", cluster)?.uid == before?.uid)
    }

    @Test func aLostMachinesPodIsReplacedWhenTheMachineHasEndedItByItself() throws {
        var cluster = Self.running()
        let lost = try #require(pod("web-1", cluster))
        let node = try #require(lost.nodeName)
        cluster.fail(node)
        cluster.run(for: .milliseconds(5_990))
        #expect(pod("web-1", cluster)?.uid == lost.uid)
        #expect(pod("web-1", cluster)?.isBeingDeleted == false, "the machine may come back")
        cluster.run(for: .seconds(1))
        let new = try #require(pod("web-1", cluster))
        #expect(new.uid != lost.uid && new.isReady)
        #expect(new.nodeName != nil && new.nodeName != node)
        #expect(cluster.pods().count == 3)
    }

    @Test func aMachineThatComesBackInTimeKeepsItsPod() throws {
        var cluster = Self.running()
        let lost = try #require(pod("web-1", cluster))
        cluster.fail(lost.nodeName ?? "")
        cluster.run(for: .seconds(5))
        cluster.recover(lost.nodeName ?? "")
        cluster.run(for: .seconds(20))
        #expect(pod("web-1", cluster)?.uid == lost.uid)
        // What is known of its last contact does not count when it is lost again.
        let node = try #require(MachineName(lost.nodeName ?? ""))
        cluster.feed(.peerStatus(node, .failed, since: cluster.now))
        cluster.run(for: .seconds(20))
        #expect(pod("web-1", cluster)?.uid == lost.uid)
    }

    @Test func tolerationsDelayOrPreventTheReplacement() throws {
        var brief = Self.forever
        brief["tolerationSeconds"] = 20
        var cluster = Self.running(tolerations: [brief])
        let lost = try #require(pod("web-1", cluster))
        cluster.fail(lost.nodeName ?? "")
        cluster.run(for: .seconds(25))
        #expect(pod("web-1", cluster)?.uid == lost.uid)
        cluster.run(for: .seconds(2))
        #expect(pod("web-1", cluster)?.uid != lost.uid)

        cluster = Self.running(tolerations: [Self.forever])
        let kept = try #require(pod("web-1", cluster))
        cluster.fail(kept.nodeName ?? "")
        // Not even a taint that somebody adds moves what may still run.
        let taint: JSON = ["key": "mine", "effect": "NoExecute"]
        let node = ObjectKey(.nodes, name: kept.nodeName ?? "")
        cluster.user { $0.must(.patch(node, ["spec": ["taints": [taint]]])) }
        cluster.run(for: .minutes(10))
        #expect(pod("web-1", cluster)?.uid == kept.uid)
    }

    @Test func aMachineThatIsOutOfServiceLosesItsPodAtOnce() throws {
        var cluster = Self.running(tolerations: [Self.forever])
        let lost = try #require(pod("web-1", cluster))
        let node = ObjectKey(.nodes, name: lost.nodeName ?? "")
        cluster.fail(node.name)
        cluster.run(for: .minutes(1))
        #expect(pod("web-1", cluster)?.uid == lost.uid)
        #expect(pod("web-1", cluster)?.isReady == false)
        cluster.user { $0.must(.patch(node, ["spec": ["taints": [Self.outOfService]]])) }
        cluster.run(for: .seconds(2))
        #expect(pod("web-1", cluster)?.uid != lost.uid)
    }

    @Test func whatWasBeingDeletedLeavesAMachineThatIsOutOfService() throws {
        var cluster = Self.running(tolerations: [["operator": "Exists"]])
        let lost = try #require(pod("web-1", cluster))
        let node = ObjectKey(.nodes, name: lost.nodeName ?? "")
        cluster.fail(node.name)
        cluster.user { $0.must(.delete(lost.key)) }
        cluster.run(for: .minutes(1))
        #expect(pod("web-1", cluster)?.uid == lost.uid)
        cluster.user { $0.must(.patch(node, ["spec": ["taints": [Self.outOfService]]])) }
        cluster.run(for: .seconds(2))
        #expect(pod("web-1", cluster)?.uid != lost.uid)
    }

    @Test func aMachineWhoseDaemonSaidGoodbyeEndsItsPodAsSoon() throws {
        var cluster = Self.running()
        let lost = try #require(pod("web-1", cluster))
        cluster.stopDaemon(of: lost.nodeName ?? "")
        cluster.run(for: .seconds(5))
        #expect(pod("web-1", cluster)?.uid == lost.uid)
        cluster.run(for: .seconds(2))
        #expect(pod("web-1", cluster)?.uid != lost.uid)
    }

    @Test func whatWasBeingDeletedOnALostMachineGoesToo() throws {
        var cluster = Self.running()
        let lost = try #require(pod("web-1", cluster))
        cluster.fail(lost.nodeName ?? "")
        cluster.user { $0.must(.delete(lost.key)) }
        cluster.run(for: .seconds(5))
        #expect(pod("web-1", cluster)?.uid == lost.uid)
        cluster.run(for: .seconds(2))
        #expect(pod("web-1", cluster)?.uid != lost.uid)
    }

    @Test func withoutItsNodeAPodWaitsForItsMachineAllTheSame() throws {
        var cluster = Self.running()
        cluster.run(for: .minutes(1))
        let lost = try #require(pod("web-1", cluster))
        cluster.fail(lost.nodeName ?? "")
        cluster.user { $0.must(.delete(ObjectKey(.nodes, name: lost.nodeName ?? ""))) }
        // Whether it had announced a restart went with the Node.
        cluster.run(for: .seconds(35))
        #expect(pod("web-1", cluster)?.uid == lost.uid)
        cluster.run(for: .seconds(2))
        #expect(pod("web-1", cluster)?.uid != lost.uid)

        let other = try #require(pod("web-2", cluster))
        let before = cluster.writes.count
        cluster.user { $0.must(.delete(ObjectKey(.nodes, name: other.nodeName ?? ""))) }
        cluster.run(for: .seconds(2))
        #expect(pod("web-2", cluster)?.uid != other.uid)
        let forced = cluster.writes[before...].filter { write in
            if case .delete(other.key, _, 0, _) = write { true } else { false }
        }
        #expect(forced.isEmpty, "its machine is there and ends it in good order")
    }

    @Test func aNewLeaderCountsFromWhatItKnows() throws {
        var cluster = Self.running()
        let lost = try #require(pod("web-1", cluster))
        let node = try #require(lost.nodeName.flatMap(MachineName.init))
        cluster.fail(node.text)
        cluster.run(for: .seconds(5))
        cluster.lead()
        cluster.run(for: .minutes(1))
        #expect(pod("web-1", cluster)?.uid == lost.uid, "it was told of no last contact")
        cluster.feed(.contact(node, cluster.now))
        cluster.run(for: .seconds(5))
        #expect(pod("web-1", cluster)?.uid == lost.uid)
        cluster.run(for: .seconds(2))
        #expect(pod("web-1", cluster)?.uid != lost.uid)
    }
}
