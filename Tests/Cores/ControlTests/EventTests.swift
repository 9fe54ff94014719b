import Base
import Control
import JSON
import Objects
import Testing

@Suite struct EventTests {
    private static let key = ObjectKey(.events, namespace: "default", name: "web.1")

    @Test func anEventGoesAnHourAfterItWasLastTold() {
        var cluster = ControlHarness.cluster()
        cluster.user { api in
            api.must(
                .create(
                    .events,
                    [
                        "apiVersion": "v1", "kind": "Event", "reason": "Unhealthy",
                        "metadata": ["name": "web.1", "namespace": "default"],
                    ]))
        }
        cluster.run(for: .minutes(50))
        cluster.user { api in
            let time = JSON.string(api.wall.rfc3339)
            api.must(.patch(Self.key, ["count": 2, "lastTimestamp": time]))
        }
        cluster.run(for: .minutes(50))
        #expect(cluster.api[Self.key] != nil)
        cluster.run(for: .minutes(11))
        #expect(cluster.api[Self.key] == nil)
    }

    @Test func `a deleted Event leaves no timer behind`() {
        var cluster = ControlHarness.cluster()
        let timers = cluster.core.timerCount
        let event: JSON = [
            "apiVersion": "v1", "kind": "Event",
            "metadata": ["name": "web.1", "namespace": "default"],
        ]
        cluster.user { $0.must(.create(.events, event)) }
        cluster.settle()
        #expect(cluster.core.timerCount == timers + 1)
        cluster.user { $0.must(.delete(Self.key)) }
        cluster.settle()
        #expect(cluster.core.timerCount == timers)
    }

    @Test func anEventFromTheFutureGoesToo() {
        var cluster = ControlHarness.cluster()
        cluster.user { api in
            api.must(
                .create(
                    .events,
                    [
                        "apiVersion": "v1", "kind": "Event", "reason": "Unhealthy",
                        "lastTimestamp": "9999-12-31T23:59:59Z",
                        "metadata": ["name": "web.1", "namespace": "default"],
                    ]))
        }
        cluster.run(for: .minutes(61))
        #expect(cluster.api[Self.key] == nil)
    }

    @Test func whatIsToldAgainAfterAnHourIsANewEvent() {
        let budget = ObjectKey(.podDisruptionBudgets, namespace: "default", name: "b")
        var cluster = ControlHarness.cluster()
        cluster.user { api in
            api.must(
                .create(
                    .podDisruptionBudgets,
                    [
                        "apiVersion": "policy/v1", "kind": "PodDisruptionBudget",
                        "metadata": ["name": "b", "namespace": "default"],
                        "spec": [
                            "minAvailable": 1, "selector": ["matchLabels": ["app": "web"]],
                        ],
                    ]))
        }
        cluster.settle()
        #expect(cluster.events("NoPods").count == 1)
        cluster.run(for: .minutes(61))
        #expect(cluster.events("NoPods").isEmpty)
        cluster.user { $0.must(.patch(budget, ["metadata": ["labels": ["a": "b"]]])) }
        cluster.settle()
        #expect(cluster.events("NoPods").count == 1)
    }

    @Test func whatIsDoneAgainIsCounted() {
        let key = ObjectKey(.deployments, namespace: "default", name: "web")
        var cluster = DeploymentTests.running(replicas: 1)
        for count: Int64 in [2, 1, 2] {
            cluster.user { $0.must(.patch(key, ["spec": ["replicas": .integer(count)]])) }
            cluster.settle()
        }
        let event = cluster.api.all(.events).first {
            $0["message"]?.string?.hasSuffix("from 1 to 2") ?? false
        }
        #expect(event?["count"] == 2)
    }
}
