import Base
import Control
import JSON
import Objects
import Testing

/// Who gets the room that a Pod frees in a full cluster.
@Suite struct RoomWaiterTests {
    private func key(_ name: String) -> ObjectKey {
        ObjectKey(.pods, namespace: "default", name: name)
    }

    /// A node with four CPUs, all of which `holder` has, and these Pods behind it.
    private func cluster(pending: [JSON]) -> ControlHarness {
        var cluster: ControlHarness = ControlHarness.cluster(machines: 1)
        for pod in [SchedulerTests.pod("holder", cpu: "4", ["priority": 9])] + pending {
            cluster.user { $0.must(.create(.pods, pod)) }
            cluster.settle()
        }
        #expect(bound(in: cluster) == ["holder"])
        return cluster
    }

    private func bound(in cluster: ControlHarness) -> [String] {
        cluster.api.all(.pods).map(Pod.init).filter { $0.nodeName != nil && !$0.isFinished }
            .map(\.name).sorted()
    }

    private func end(_ name: String, in cluster: inout ControlHarness) {
        let patch: JSON = ["status": ["phase": "Succeeded"]]
        cluster.user { $0.must(.patch(key(name), patch, subresource: "status")) }
        cluster.settle()
    }

    @Test func `the most important Pods that fit take it, past one that does not`() {
        var cluster: ControlHarness = cluster(pending: [
            SchedulerTests.pod("a", cpu: "1", ["priority": 1]),
            SchedulerTests.pod("b", cpu: "2", ["priority": 3]),
            SchedulerTests.pod("c", cpu: "3", ["priority": 4]),
            SchedulerTests.pod("d", cpu: "1", ["priority": 2]),
        ])
        end("holder", in: &cluster)
        #expect(bound(in: cluster) == ["c", "d"])
        end("c", in: &cluster)
        #expect(bound(in: cluster) == ["a", "b", "d"])
    }

    @Test func `a Pod that is refused for another reason passes the room on`() {
        var wanting: JSON = SchedulerTests.pod("a", cpu: "4")
        wanting[path: ["spec", "volumes"]] = [
            ["name": "v", "csi": ["driver": "missing.example.com"]]
        ]
        var cluster: ControlHarness = cluster(pending: [wanting, SchedulerTests.pod("b", cpu: "4")])
        end("holder", in: &cluster)
        #expect(bound(in: cluster) == ["b"])
    }

    @Test func `the offer goes on in the next turn when one turn is not enough`() {
        let names: [String] = (100..<200).map { "p\($0)" }
        var configuration: ControlConfiguration = ControlHarness.configuration()
        configuration.workPerTurnMax = 3
        var cluster: ControlHarness = .cluster(machines: 1, configuration: configuration)
        cluster.user { $0.must(.create(.pods, SchedulerTests.pod("holder", cpu: "4"))) }
        cluster.settle()
        cluster.user { api in
            for name in names { api.must(.create(.pods, SchedulerTests.pod(name, cpu: "100m"))) }
        }
        cluster.run(for: .seconds(3))
        end("holder", in: &cluster)
        #expect(bound(in: cluster) == Array(names.prefix(40)))
    }

    @Test func `a new Pod does not wait for the attempts that a Node's change gives to many`() {
        let names: [String] = (100..<190).map { "p\($0)" }
        var cluster: ControlHarness = .cluster(machines: 1)
        let wish: JSON = ["nodeSelector": ["pool": "large"]]
        cluster.user { api in
            for name in names {
                api.must(.create(.pods, SchedulerTests.pod(name, cpu: "1m", wish)))
            }
        }
        cluster.run(for: .seconds(3))
        let label: JSON = ["metadata": ["labels": ["pool": "large"]]]
        cluster.user { api in
            api.must(.patch(ObjectKey(.nodes, name: "machine-1"), label, subresource: nil))
            api.must(.create(.pods, SchedulerTests.pod("young", cpu: "1m")))
        }
        cluster.run(for: .seconds(3))
        let pods: [Pod] = cluster.api.all(.pods).map(Pod.init)
        #expect(pods.allSatisfy { $0.nodeName != nil })
        let order: [String] = cluster.writes.compactMap {
            if case .bind(let key, _, _) = $0 { key.name } else { nil }
        }
        // Each turn also tries one of the many.
        #expect(order.count == 91 && order.prefix(2).contains("young"), "\(order)")
    }
}
