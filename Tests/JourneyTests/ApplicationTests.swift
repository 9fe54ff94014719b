import Foundation
import Testing

extension JourneyTests {
    /// Ordinary workloads with pulled images lose their node. `bench application` has the times.
    @Suite(.serialized, .running(.applications)) struct Applications {
        private struct Forecast: Decodable {
            struct Node: Decodable { let workloads: [Row] }
            struct Row: Decodable {
                let namespace: String
                let workload: String
                let outcome: String
                let to: String?
                let cause: String?
            }
            let nodes: [Node]
        }

        let cluster = Cluster.applications
        private let victim = "machine-3"

        init() async throws {
            try await cluster.onHost("registry start; registry throttle off")
            try await cluster.settle()
            try await cluster.change("delete", "validatingwebhookconfigurations", "--all")
            try await cluster.removePods()
        }

        private static func workload(
            _ name: String, kind: String = "Deployment", image: String = "busybox",
            volume: String = "emptyDir: {}", _ fields: String = ""
        ) -> String {
            let template = Cluster.idleTemplate(app: name, "volumes: [{name: data, \(volume)}]")
                .replacing(
                    "image: busybox",
                    with: "image: '\(image)', volumeMounts: [{name: data, mountPath: /data}]")
            return """
                apiVersion: apps/v1
                kind: \(kind)
                metadata: {name: \(name)}
                spec: {selector: {matchLabels: {app: \(name)}}, template: \(template), \(fields)}
                """
        }

        /// Starts them on the victim, without pinning them there.
        private func start(_ workloads: [String], then script: String = ":") async throws {
            try await cluster.onHost("kubectl cordon machine-1 machine-2")
            try await cluster.apply(workloads.joined(separator: "\n---\n"))
            _ = try await cluster.runningContainers("test=outage", count: workloads.count)
            try await cluster.onHost("\(script); kubectl uncordon machine-1 machine-2")
        }

        /// By workload, where it is to run or why it is to wait, once so many are to move.
        private func forecast(moves: Int) async throws -> [String: String] {
            var fates: [String: String] = [:]
            try await eventually(within: .seconds(100), "\(moves) workloads are to move") {
                let result = try await cluster.shell(
                    "machine-2", "podmesh failover \(victim) -o json")
                let rows = try JSONDecoder().decode(Forecast.self, from: Data(result.output.utf8))
                    .nodes.flatMap(\.workloads).filter { $0.namespace == "default" }
                for row in rows {
                    fates[String(row.workload.split(separator: "/")[1])] = row.cause ?? row.to
                }
                guard rows.count(where: { $0.outcome == "moves" }) == moves else {
                    throw Failed("\(fates)")
                }
                return true
            }
            return fates
        }

        private func successorNode(of app: String) async throws -> String? {
            var node: String?
            try await eventually("\(app) runs elsewhere") {
                node = try await cluster.pods("app=\(app)")
                    .first { $0.isRunning && $0.node != victim }?.node
                return node != nil
            }
            return node
        }

        /// At 1 Mbit/s, a pull would take over a minute.
        @Test(arguments: [("slow", "throttle 1"), ("down", "stop")])
        func `workloads move as forecast, whatever the registry does`(
            name: String, command: String
        ) async throws {
            try await cluster.pushImage("\(name):1", megabytes: 10)
            try await cluster.pushImage("\(name):latest", megabytes: 10)
            try await start([
                Self.workload("tagged", image: "\(name):1"),
                Self.workload("recreate", image: name, "strategy: {type: Recreate}"),
            ])
            let fates = try await forecast(moves: 2)
            try await cluster.onHost("registry \(command)")
            try await cluster.perform("kill", victim)
            for (app, node) in fates { #expect(try await successorNode(of: app) == node) }
            try await cluster.waitForEvent("Fenced", saying: "did not renew its lease")
            guard command == "stop" else { return }
            try await cluster.waitForEvent("UsingPreviousImage", saying: "down@sha256:")
        }

        @Test func `Pods return to the only node that has their image`() async throws {
            try await cluster.pushImage("rare:latest", megabytes: 1)
            try await start(
                [
                    Self.workload("rolling", image: "rare"),
                    Self.workload("set", kind: "StatefulSet", image: "rare"),
                ], then: "registry stop")
            try await eventually("both are to wait for the image") {
                try await forecast(moves: 0) == ["rolling": "image", "set": "image"]
            }
            try await cluster.perform("kill", victim)
            try await cluster.waitUntil("test $(kubectl get pods | grep -c ImagePull) = 2")
            try await cluster.settle()
            _ = try await cluster.runningContainers("test=outage", count: 2)
            try await cluster.waitForEvent(
                "FailoverUndone", saying: "gives way to one on \(victim)")
        }

        /// A Node that a client has made stands in for an arm64 machine; `test-vms` has a real one.
        @Test func `a mixed cluster knows each image's platforms, and its index`() async throws {
            for tag in ["amd64", "arm64"] {
                try await cluster.pushImage("multi:\(tag)", megabytes: 1)
            }
            try await cluster.pushImage("single:1", megabytes: 1)
            try await cluster.onHost(
                "registry index multi:1 amd64 arm64; registry index multi:narrow amd64")
            // All three names are one image, whose runtime lists a digest for each.
            let images = ["multi:amd64", "multi:narrow", "multi:1", "single:1"]
            try await start(images.indices.map { Self.workload("app-\($0)", image: images[$0]) })
            try await cluster.apply(
                "---\n{apiVersion: v1, kind: Node, metadata: {name: board},"
                    + " status: {nodeInfo: {architecture: arm64}}}")
            var digests: [String] = []
            for index in images.indices {
                digests.append(
                    try await cluster.kubectl(
                        "get", "pods", "--selector", "app=app-\(index)", "--output",
                        "jsonpath={.items[0].status.containerStatuses[0].imageID}"
                    ).output)
            }
            var listed = ""
            _ = try? await eventually("the images are listed") {
                listed = try await cluster.kubectl(
                    "get", "node", victim, "--output",
                    #"jsonpath={.metadata.annotations.podmesh\.io/unsupported-images}"#
                ).output
                return listed.contains("single:1") && listed.contains("multi:narrow")
            }
            try await cluster.change("delete", "node", "board")
            #expect(Set(digests).count == 4, "\(digests)")
            #expect(digests.map(listed.contains) == [true, true, false, true], "\(listed)")
            #expect(images.map(listed.contains) == [true, true, false, true], "\(listed)")
        }

        @Test func `Pods with hostPath data wait for it, and say so`() async throws {
            try await cluster.apply(
                """
                apiVersion: v1
                kind: PersistentVolume
                metadata: {name: disk}
                spec:
                  capacity: {storage: 1Gi}
                  accessModes: [ReadWriteOnce]
                  hostPath: {path: /var/lib/a}
                ---
                apiVersion: v1
                kind: PersistentVolumeClaim
                metadata: {name: disk}
                spec:
                  storageClassName: ""
                  accessModes: [ReadWriteOnce]
                  resources: {requests: {storage: 1Gi}}
                """)
            try await start([
                Self.workload("inline", volume: "hostPath: {path: /var/lib/b}"),
                Self.workload(
                    "db", kind: "StatefulSet", volume: "persistentVolumeClaim: {claimName: disk}"),
            ])
            let each = "for pod in deployment/inline db-0; do kubectl exec $pod --"
            try await cluster.onHost("\(each) touch /data/file; done")
            #expect(try await forecast(moves: 0) == ["inline": "data", "db": "data"])
            let table = try await cluster.shell("machine-1", "podmesh failover").output
            #expect(table.contains("deployment/inline: its hostPath volume /var/lib/b"), "\(table)")
            try await cluster.perform("kill", victim)
            try await Task.sleep(for: .seconds(40))
            let rows = try await cluster.kubectl("get", "pods", "--no-headers").lines
            #expect(rows.map { $0.contains(/0\/1 +NodeLost/) } == [true, true], "\(rows)")
            try await cluster.waitForEvent("FailoverWaiting", saying: "PVC disk is local")
            try await cluster.settle()
            try await cluster.waitUntil("\(each) cat /data/file; done")
            try await cluster.waitUntil("test $(kubectl get pods | grep -c '1/1 *Running') = 2")
        }

        @Test func `a replacement does not wait for a webhook on the dead node`() async throws {
            try await start([Self.workload("hook")])
            try await cluster.onHost("kubectl expose deployment hook --port 443")
            try await cluster.apply(
                """
                apiVersion: admissionregistration.k8s.io/v1
                kind: ValidatingWebhookConfiguration
                metadata: {name: hook}
                webhooks:
                  - name: hook.example.com
                    clientConfig: {service: {namespace: default, name: hook}}
                    rules:
                    - {apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}
                    failurePolicy: Ignore
                    timeoutSeconds: 30
                    sideEffects: None
                    admissionReviewVersions: [v1]
                """)
            try await cluster.perform("kill", victim)
            try await eventually("the node is lost") {
                try await cluster.readiness()[victim] == "tainted"
            }
            // A call to the webhook would take its whole timeout.
            try await eventually(within: .seconds(25), "there is a replacement") {
                try await cluster.pods("app=hook").count == 2
            }
        }

        @Test func `mistakes are rejected with their remedy`() async throws {
            let unknown = try await cluster.inside("machine-1", "podmesh", "failover", "nobody")
            #expect(unknown.status == 1 && "\(unknown)".contains("kubectl get nodes"))
            let typo = try await cluster.kubectl(
                "run", "a", "--image=busybox", "--annotations=podmesh.io/failover=never")
            #expect("\(typo)".contains("must be replace, fence or wait"))
        }
    }
}
