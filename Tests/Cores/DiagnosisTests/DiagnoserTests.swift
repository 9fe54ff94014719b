import Base
import Diagnosis
import JSON
import Objects
import Testing

/// What real applications cannot show quickly. The end-to-end suite has each cause.
struct DiagnoserTests {
    private var scene = Scene()
    private let web = ObjectKey(.deployments, namespace: "ns", name: "web")

    @Test mutating func `an Event counts only by UID, and only to explain the present`() {
        let pod = scene.put(pod: "p", restarts: 4)
        scene.put(event: "FailedMount", "configmap \"x\" not found", about: "uid-p")
        #expect(scene.examine(pod).isHealthy && scene.examine(web).text.hasSuffix("All is well."))
        scene.put(pod: "p", restarts: 4, runningFor: nil)
        scene.put(event: "Killing", "Container c failed liveness probe", about: "uid-p-earlier")
        #expect(scene.examine(web).cause == .crash)
        scene.put(event: "Killing", "Container c failed liveness probe", about: "uid-p")
        #expect(scene.examine(web).cause == .probe)
    }

    @Test mutating func `a crash loop is one also while its container runs`() {
        scene.put(pod: "p", restarts: 3, runningFor: 4)
        var diagnoser = Diagnoser(scene.evidence)
        #expect(diagnoser.survey("", limit: 5).all.map(\.isDown) == [true])
        scene.put(pod: "p", restarts: 3, runningFor: 60)
        #expect(scene.examine(web).isHealthy)
    }

    @Test mutating func `many new Pods do not hide the cause that an old one shows`() {
        let service = scene.put(.services, "web", ["spec": ["selector": ["app": "web"]]])
        let condition: JSON = ["type": "PodScheduled", "status": "False"]
        for age in Int64(0)..<30 {
            let metadata: JSON = ["labels": ["app": "web"], "creationTimestamp": scene.time(age)]
            scene.put(
                .pods, "p\(age)",
                ["metadata": metadata, "status": ["conditions": age == 29 ? [condition] : []]])
        }
        #expect(scene.examine(service).cause == .unschedulable)
    }

    @Test mutating func `a CronJob's failure outlives its Job`() {
        let causes = [Int64(90), 50].map { age in
            let status: JSON = [
                "lastScheduleTime": scene.time(60), "lastSuccessfulTime": scene.time(age),
            ]
            scene.put(.cronJobs, "nightly", ["status": status])
            var diagnoser = Diagnoser(scene.evidence)
            return diagnoser.survey("", limit: 5).all.map(\.finding.cause)
        }
        #expect(causes == [[.unknown], []])
    }

    @Test mutating func `a pull does not hide a missing volume`() {
        let pod = scene.put(.pods, "p", ["spec": ["nodeName": "a"]])
        scene.put(event: "FailedMount", "configmap \"x\" not found", about: "uid-p")
        scene.put(event: "Pulling", "", about: "uid-p")
        #expect(scene.examine(pod).cause == .notFound)
    }

    @Test mutating func `an Ingress is not healthy behind a policy for one namespace`() {
        scene.put(pod: "p")
        let service = scene.put(
            .services, "web", ["spec": ["selector": ["app": "web"], "ports": [["port": 80]]]])
        let backend: JSON = ["service": ["name": "web", "port": ["number": 80]]]
        let status: JSON = ["loadBalancer": ["ingress": [["ip": "10.0.0.1"]]]]
        let ingress = scene.put(
            .ingresses, "web", ["spec": ["defaultBackend": backend], "status": status])
        let causes = ["podSelector", "namespaceSelector"].map { peer in
            let rule: JSON = ["from": [[peer: [:]]]]
            scene.put(
                .networkPolicies, "own", ["spec": ["policyTypes": ["Ingress"], "ingress": [rule]]])
            return [scene.examine(service).cause, scene.examine(ingress).cause]
        }
        #expect(causes == [[nil, .unknown], [nil, nil]])
    }

    @Test mutating func `a dead node is the cause until its Pod has been replaced`() {
        scene.put(node: "b", ready: "Unknown")
        scene.put(pod: "p", runningFor: nil, on: "b")
        #expect(scene.examine(web).chain.map(\.object) == ["deployment/web", "pod/p", "node/b"])
        #expect(scene.examine(web).cause == .nodeDown)
        scene.put(pod: "q")
        #expect(scene.examine(web).isHealthy)
    }

    @Test mutating func `what the user may not read is neither shown nor guessed`() {
        scene.put(pod: "p", restarts: 4, runningFor: nil)
        var evidence = scene.evidence
        evidence.mayRead = { $0.resource == .deployments }
        var diagnoser = Diagnoser(evidence)
        let finding = diagnoser.examine(web)
        #expect(finding.cause == .unknown && !finding.text.contains("pod/"))
    }

    @Test mutating func `a port is judged by the sockets of a Pod`() {
        scene.put(pod: "p")
        let service = scene.put(
            .services, "web", ["spec": ["selector": ["app": "web"], "ports": [["port": 80]]]])
        let zeros = String(repeating: "0", count: 24)
        let causes = [
            "00000000:0050 0:0 0A", "\(zeros)00000000:0050 0:0 0A", "0100007F:0050 0:0 0A",
            "\(zeros)01000000:0050 0:0 0A", "00000000:1F90 0:0 0A", "0200F40A:0050 1:1 01",
        ].map { line in
            var diagnoser = Diagnoser(scene.evidence)
            diagnoser.listeners["uid-p"] = Listener.all(
                in: "sl\n   0: \(line) rest", transport: "TCP")
            return diagnoser.examine(service).cause
        }
        #expect(causes == [nil, nil, .wrongPort, .wrongPort, .wrongPort, .wrongPort])
    }

    @Test mutating func `a tenant's text stays within one harmless line`() {
        let text = JSON.string("\u{1B}[2J" + String(repeating: "line\n", count: 500))
        let condition: JSON = ["type": "PodScheduled", "status": "False", "message": text]
        let output = scene.examine(scene.put(.pods, "p", ["status": ["conditions": [condition]]]))
            .text
        #expect(output.utf8.filter { $0 < 0x20 } == [10, 10] && output.utf8.count < 600)
    }
}
