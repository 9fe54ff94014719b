import Foundation
import Testing

extension JourneyTests {
    /// Nodes that dpkg and `podmesh up` have made with their defaults, and that pull their images.
    @Suite(.serialized, .running(.installed)) struct Installed {
        let cluster = Cluster.installed
        private let images =
            "ctr --address /run/podmesh/containerd/containerd.sock --namespace k8s.io images"

        init() async throws {
            try await cluster.onHost("registry start; registry throttle off")
            try await cluster.settle()
        }

        private func createPod(_ name: String, on node: String, image: String = "busybox")
            async throws
        {
            try await cluster.apply(
                """
                apiVersion: v1
                kind: Pod
                metadata: {name: \(name), labels: {app: \(name)}}
                spec:
                  nodeName: \(node)
                  securityContext: {runAsUser: 1000}
                  containers:
                    - name: main
                      image: \(image)
                      command: [sleep, "3600"]
                      securityContext: {allowPrivilegeEscalation: false}
                """)
        }

        private func waitUntilRunning(_ name: String) async throws {
            _ = try await cluster.runningContainers("app=\(name)", count: 1)
        }

        @Test func `the README's walk-through ends with the short name resolving`() async throws {
            try await cluster.onHost("kubectl apply --filename docs/examples")
            let before = try await cluster.runningWeb()
            try #require(before.contains { $0.node == "machine-2" })
            try await cluster.waitForEvent("Pulled", saying: "Successfully pulled image")
            func heard() async throws -> String {
                try await cluster.kubectl("logs", "listener", "--tail=1").trimmed
            }
            try await eventually("the client listens") { try await heard().hasSuffix("machine-2") }
            try await cluster.perform("kill", "machine-2")
            try await eventually("it carries on") { try await heard().contains(/machine-[13]/) }
            try await eventually("the originals are replaced and evicted") {
                try await cluster.pods("app=web").allSatisfy { $0.node != "machine-2" }
            }
            try await cluster.settle()
            let originals = try await cluster.runningContainers("app=web", count: 6)
            try await cluster.perform("partition", "machine-3")
            try await eventually("six replicas run outside the partition") {
                try await cluster.pods("app=web").count { $0.isRunning && $0.node != "machine-3" }
                    == 6
            }
            try await cluster.settle()
            #expect(try await cluster.runningContainers("app=web", count: 6) == originals)
            try await eventually("the short name resolves") {
                try await cluster.dig("machine-1", ["busybox-2.default-subdomain"])
                    == [cluster.pod("busybox2").address()]
            }
        }

        @Test(.needsTraefik) func `an Ingress works with no setting`() async throws {
            try await cluster.applyExample("ingress")
            try await cluster.onHost("kubectl -n kube-system rollout status daemonset/traefik")
            try await cluster.fetch(
                "--header", "Host: hello.example.com", cluster.address(of: "machine-1"),
                expecting: "hello-")
        }

        @Test func `a non-root Pod binds port 80 and may ping`() async throws {
            try await createPod("user", on: "machine-1")
            try await waitUntilRunning("user")
            let bound = try await cluster.exec("user", "httpd", "-p", "80")
            #expect(bound.succeeded, "\(bound)")
            // Debian's busybox pings only through raw sockets.
            let groups = try await cluster.exec(
                "user", "cat", "/proc/sys/net/ipv4/ping_group_range")
            #expect(groups.trimmed == "0\t2147483647")
        }

        @Test func `a pull waits for a stopped registry, and for a slow one`() async throws {
            try await cluster.pushImage("large:1", megabytes: 10)
            try await cluster.onHost("registry stop")
            try await createPod("early", on: "machine-2", image: "large:1")
            try await cluster.waitForEvent("Failed", saying: #"Failed to pull image "large:1""#)
            try await cluster.onHost("registry throttle 10; registry start")
            let time = try await ContinuousClock().measure {
                try await createPod("slow", on: "machine-1", image: "large:1")
                try await waitUntilRunning("slow")
            }
            #expect(time > .seconds(8))
            try await waitUntilRunning("early")
        }

        @Test(arguments: [("machine-2", ""), ("machine-3", "$PWD/.build/newer-runtime")])
        func `a node without its pause image says so, and restores it`(
            node: String, runtime: String
        ) async throws {
            if !runtime.isEmpty {
                try await cluster.onHost("stop \(node); PODMESH_RUNTIME=\(runtime) start \(node)")
                try await cluster.waitUntilAllReady()
            }
            try await createPod("before-\(node)", on: node)
            let kept = try await cluster.runningContainers("app=before-\(node)", count: 1)
            let archive = "/usr/share/podmesh/images/pause.tar"
            try await cluster.shell(
                node, "mv \(archive) /usr/share; \(images) remove podmesh.local/pause:1")
            try await createPod("after-\(node)", on: node)
            try await eventually("the Node says why it is not ready") {
                try await cluster.kubectl("describe", "node", node).output
                    .contains(/False .* HostProblem +the sandbox \(pause\) image/)
            }
            let doctor = try await cluster.inside(node, "podmesh", "doctor")
            #expect(doctor.status == 1 && doctor.output.contains(archive), "\(doctor)")
            try await cluster.shell(node, "mv /usr/share/pause.tar \(archive)")
            try await waitUntilRunning("after-\(node)")
            try await cluster.waitUntilAllReady()
            #expect(try await cluster.runningContainers("app=before-\(node)", count: 1) == kept)
        }

        @Test func `the package demands the binary's glibc, and has the notices`() async throws {
            let needed = try await cluster.onHost(
                "objdump -T \(cluster.binary) | grep -Po 'GLIBC_\\K[0-9.]+' | sort -V | tail -n 1")
            let status = try await cluster.shell("machine-1", "dpkg --status podmesh").output
            #expect(status.contains("libc6 (>= \(needed.trimmed))"), "\(status)")
            let notices = try await cluster.onHost(
                "dpkg --fsys-tarfile .build/packages/*.deb | tar -xO --wildcards '*notices'"
            ).output
            let owners = ["SwiftNIO", "BoringSSL Authors", "Kirill Simonov", "Unicode", "gRPC"]
            #expect(owners.filter { !notices.contains($0) } == [])
        }
    }
}
