import Alerts
import Base
import JSON
import Objects
import RolloutPlan
import Store
import StoreViews
import Testing

struct AlertRulesTests {
    private var scene = Scene()
    private var rules = AlertRules()
    private var alerts: [Alert] = []
    private var rollouts: [Rollout] = []

    private mutating func look(after seconds: Int64 = 0, _ checks: [String: NodeCheck] = [:])
        -> [String]
    {
        scene.now = scene.now + .seconds(seconds)
        alerts = rules.evaluate(
            scene.view, checks: checks, rollouts: rollouts, previous: alerts, at: scene.now)
        return alerts.map { "\($0.kind.rawValue) \($0.object)" }
    }

    @Test mutating func `a workload has one alert, until its Pods have run for ten minutes`() {
        for name in ["p", "q"] { scene.put(pod: name, restarts: 3, runningFor: nil) }
        #expect(look() == ["CrashLoop ns/deployment/web"])
        #expect(look(after: 60).count == 1)
        for name in ["p", "q"] { scene.put(pod: name, restarts: 4, runningFor: 0) }
        #expect([look(after: 590).count, look(after: 20).count] == [1, 0])
    }

    @Test mutating func `a planned reboot is silent until it fails`() throws {
        var view = RolloutView(scene.view)
        (view.servers, view.voters) = (["a"], ["a"])
        var request = RolloutRequest(id: "1", origin: "a")
        request.isForced = true
        var core = RolloutCore()
        rollouts = [try request.begin(beside: [], in: view) { _ in false }]
        func advance(_ report: NodeReport?, at minute: Int64) -> Rollout {
            var round = core.plan(rollouts[0], view)
            round.reports["a"] = report
            return core.advance(rollouts[0], by: round, view, at: .zero + .minutes(minute)).rollout
        }
        for _ in 0..<2 { rollouts = [advance(NodeReport(bootID: "x"), at: 0)] }
        for node in ["a", "b"] { scene.put(node: node, ready: "Unknown") }
        scene.put(pod: "p", restarts: 3, runningFor: nil, on: "c")
        #expect(look() == ["NodeDown node/b"])
        #expect(
            [9, 10].map { rollouts[0].explainsLostQuorum(lasting: .minutes($0)) } == [true, false])
        for minute in [Int64(1), 11] { rollouts = [advance(nil, at: minute)] }
        #expect(
            look() == [
                "NodeDown node/a", "NodeDown node/b", "OperationFailed reboot",
                "CrashLoop ns/deployment/web",
            ])
        rollouts[0].cancel()
        #expect(!look().contains("OperationFailed reboot"))
    }

    @Test(arguments: [Int64(0), 20])
    mutating func `what reboots have ended has not crashed`(sandboxAge: Int64) {
        let key = scene.put(pod: "p", restarts: 3, runningFor: 0)
        var pod = scene.view.snapshot[key]!.parseObject()!
        pod[path: ["status", "conditions"]] = [
            [
                "type": "PodReadyToStartContainers", "status": "True",
                "lastTransitionTime": scene.time(sandboxAge),
            ]
        ]
        scene.put(.pods, "p", pod)
        #expect(look().isEmpty == (sandboxAge == 0))
    }

    @Test mutating func `a few crashes at the start are forgotten before anybody is told`() {
        scene.put(pod: "p", restarts: 3, runningFor: 0)
        #expect([look().count, look(after: 30).count] == [1, 0])
    }

    @Test mutating func `a disk fills at 80 percent until below 75, also while nobody measures it`()
    {
        scene.put(.persistentVolumeClaims, "data", [:])
        let counts = [79, 80, nil, 75, 74].map { percent in
            let check = percent.map {
                NodeCheck(
                    diskPercent: $0, claimPercents: ["ns/data": $0, "ns/forged": 99],
                    hasSnapshotFailed: false)
            }
            return look(after: 1, check.map { ["a": $0] } ?? [:]).count
        }
        #expect(counts == [0, 2, 2, 2, 0])
    }

    @Test mutating func `an outage is recorded for a week, without a worker's words`() {
        var ledger = AlertLedger()
        for ready: JSON in ["Unknown", "Unknown", "True"] {
            scene.put(node: "a", ready: ready)
            #expect(look(after: 10) == (ready == "True" ? [] : ["NodeDown node/a"]))
            #expect(!alerts.contains { $0.message.contains("channel") })
            ledger.noteOutages(of: rules.nodes, at: scene.now)
        }
        #expect(ledger.outages.map { ($0.until ?? $0.from) - $0.from } == [.seconds(20)])
        #expect(ledger.recentOutages(at: scene.now + .minutes(8 * 24 * 60)).isEmpty)
    }

    @Test mutating func `storage has an alert unless a node's explains it`() {
        let member: JSON = ["name": "a", "address": "10.0.0.1", "uuid": "u", "osd": 0, "bytes": 1]
        var data: JSON = ["member.a": .string(Base64.encode(member.bytes))]
        for key in ["fsid", "monitorKey", "adminKey", "founder"] { data[key] = "YQ==" }
        scene.put(.secrets, "podmesh-storage", ["data": data], in: "kube-system")
        let steps: [(ready: JSON, health: JSON)] = [
            ("True", "healthy"), ("Unknown", "degraded"), ("Unknown", "unavailable"),
            ("True", "degraded"), ("True", "healthy"),
        ]
        let found = steps.map { ready, health in
            let report: JSON = ["health": health]
            scene.put(node: "a", ready: ready)
            scene.put(
                .configMaps, "podmesh-storage", ["data": ["report": .string(report.text)]],
                in: "kube-system")
            return look(after: 1)
        }
        let (node, storage) = ("NodeDown node/a", "StorageDegraded storage")
        #expect(found == [[], [node], [node, storage], [storage], []])
    }

    @Test func `only the first live server tells of a lost quorum`() {
        var view = scene.view
        view.hasLeader = false
        let counts = ["a", "c"].map {
            AlertRules.lostQuorum(
                view, seenBy: $0, liveServers: ["b"], previous: AlertLedger(), at: scene.now
            )
            .count
        }
        #expect(counts == [1, 0])
    }
}

struct NotifierTests {
    private var notifier = Notifier(AlertLedger())
    private var receivers = ["r": Receiver(url: "", format: .json, seconds: 60, token: nil)]
    private var second: Int64 = 0
    private var now: Instant { .zero + .seconds(second) }

    private mutating func fire(_ nodes: some Sequence<Int>) {
        notifier.ledger.alerts = nodes.map {
            var alert = Alert(.nodeDown, "node/\($0)", "", fix: "")
            alert.since = WallTime(seconds: second)
            return alert
        }
    }

    /// Returns the requests of so many seconds.
    private mutating func pass(_ seconds: Int, failure: String? = nil, hanging: String? = nil)
        -> [Notice]
    {
        var sent: [Notice] = []
        for _ in 0..<seconds {
            for delivery in notifier.step(receivers, at: WallTime(seconds: second), now) {
                sent += delivery.notice.map { [$0] } ?? []
                if delivery.name != hanging { notifier.finish(delivery, failure: failure, at: now) }
            }
            second += 1
        }
        return sent
    }

    @Test mutating func `a state must last to fire and to resolve, also across elections`() {
        fire([1])
        #expect(pass(60).isEmpty)
        let fired = pass(1)
        notifier = Notifier(notifier.ledger)
        for nodes in [[1], [], [1], []] {
            fire(nodes)
            #expect(pass(50).isEmpty)
            notifier = Notifier(notifier.ledger)
        }
        let resolved = pass(600)
        #expect((fired + resolved).map(\.status) == [.firing, .resolved])
        #expect(fired.map(\.id) == resolved.map(\.id))
    }

    @Test mutating func `a successor repeats only the request that was under way`() {
        fire([1, 2])
        let first = pass(70, hanging: "r")
        notifier = Notifier(notifier.ledger)
        let rest = pass(70)
        #expect(first.count == 1 && rest.count == 2 && rest[0] == first[0])
    }

    @Test mutating func `a receiver that hangs delays no other`() {
        receivers["hung"] = receivers["r"]
        fire([1, 2, 3])
        #expect(pass(65, hanging: "hung").count == 1 + 3)
    }

    @Test mutating func `a failed delivery is retried for a day`() {
        fire([1])
        #expect((10...20).contains(pass(600, failure: "refused").count))
        #expect(notifier.ledger.mailboxes["r"]?.failure == "refused")
        fire([])
        _ = pass(100, failure: "refused")
        #expect(pass(100).map(\.status) == [.firing, .resolved])
        #expect(notifier.ledger.mailboxes["r"]?.failure == nil)
        fire([2])
        _ = pass(100, failure: "refused")
        second += 86_400
        #expect(pass(100).isEmpty)
    }

    @Test mutating func `beyond ten messages a minute, one summary is sent`() {
        fire(10..<40)
        let sent = pass(300)
        #expect(sent.map(\.kind) == Array(repeating: "NodeDown", count: 10) + ["Summary"])
        #expect((20..<40).allSatisfy { sent[10].message.contains("node/\($0)") })
    }

    @Test func `no format carries a mention, markup, header or escape`() {
        let text = "<!channel> @all *a* _b_ `c` [d](e) &amp; \u{1B}[2J\r\nx-email: f =?g"
        let notice = Notice(
            id: "1", .firing, kind: "K", object: text, message: text, at: WallTime(seconds: 0))
        #expect(!(notice.object + notice.message).contains { "<>@*_`[&=\u{1B}\r\n".contains($0) })
        let request = Receiver(url: "", format: .ntfy, seconds: 0, token: nil).request(for: notice)
        #expect(request.headers.allSatisfy { $1.utf8.allSatisfy { $0 >= 0x20 } })
    }
}
