import Foundation
import Testing

extension JourneyTests {
    /// Each node has its data directory on a small ext4 file system.
    @Suite(.serialized, .running(.shared)) struct SickDisks {
        let cluster = Cluster.shared
        let data = "/var/lib/podmesh"

        init() async throws {
            for node in cluster.names
            where try await !cluster.inside(node, "mountpoint", data).succeeded {
                try await cluster.whileDaemonIsKilled(
                    on: node,
                    "mkfs.ext4 -qm0 -d \(data) \(data).img 96M; mount -o loop \(data).img \(data)")
                try await cluster.waitForDoctor(on: node, saying: "ok       node")
            }
        }

        private func deploy(_ kind: String, _ name: String) async throws {
            try await cluster.apply(
                """
                apiVersion: apps/v1
                kind: \(kind)
                metadata: {name: \(name)}
                spec: {replicas: 3, selector: {matchLabels: {app: \(name)}},
                  template: \(Cluster.idleTemplate(app: name))}
                """)
        }

        private func expectNoRestart(during body: () async throws -> Void) async throws {
            try await deploy("StatefulSet", "db")
            let before = try await cluster.runningContainers("app=db", count: 3)
            try #require(Set(await cluster.pods("app=db").map(\.node)).count == 3)
            func processes() async throws -> [String] {
                var found: [String] = []
                for node in cluster.names {
                    found += try await cluster.inside(node, "pgrep", "-f", "^sleep 3600").lines
                }
                return found
            }
            let running = try await processes()
            try await body()
            #expect(try await processes() == running)
            #expect(try await cluster.runningContainers("app=db", count: 3) == before)
        }

        private var write: String {
            "kubectl label namespace default --overwrite --request-timeout 2s at=$(date +%s%N)"
        }

        @Test(arguments: [false, true])
        func `a 12 s stall of the leader's disk, or of all, kills no Pod`(_ all: Bool) async throws
        {
            try await expectNoRestart {
                let leader = try await cluster.leader()
                let nodes = all ? cluster.names : [leader]
                let paths = try nodes.map {
                    "/proc/\(try cluster.machine($0).pid ?? 0)/root\(data)"
                }
                let each = "for path in \(paths.joined(separator: " ")); do fsfreeze"
                let stall = try Command(
                    arguments: [
                        "sh", "-ec",
                        """
                        trap '\(each) --unfreeze $path; done' EXIT
                        trap exit TERM
                        \(each) --freeze $path; done
                        \(write) >&2 || true
                        sleep 12
                        echo elapsed
                        sleep 120
                        """,
                    ], environment: cluster.environment
                ).start()
                do {
                    try await cluster.waitForDoctor(
                        on: leader, saying: "the disk of the WAL is stalled")
                    try await eventually("the stall has lasted") { !stall.output.isEmpty }
                } catch {
                    Issue.record(error)
                }
                _ = await stall.stop()
                try await cluster.waitUntil(write)
            }
        }

        @Test func `a full /run kills no Pod`() async throws {
            try await expectNoRestart {
                try await cluster.shell(
                    "machine-2",
                    "mount -o remount,size=16M /run; cat /dev/zero >/run/filler || sleep 7")
                try await cluster.waitForDoctor(on: "machine-2", saying: "/run is full")
                try await cluster.shell("machine-2", "rm /run/filler")
            }
        }

        @Test func `a read-only node turns NotReady, and holds up no rollout`() async throws {
            try await cluster.shell(
                "machine-3", "mount --rbind \(data) \(data); mount -o remount,bind,ro \(data)")
            try await deploy("Deployment", "idle")
            try await cluster.onHost("kubectl rollout status deployment/idle --timeout 90s")
            try await cluster.waitForEvent("HostProblem", saying: "machine-3 cannot start Pods")
            try await cluster.waitForDoctor(
                on: "machine-3", saying: "not Ready: the file system of \(data) is read-only")
            try await cluster.shell("machine-3", "mount -o remount,bind,rw \(data)")
            try await cluster.waitUntilAllReady()
        }

        /// Writes past the space that the WAL has set aside.
        private func fillDisk(of node: String) async throws {
            try await cluster.shell(node, "! cat /dev/zero >\(data)/filler")
            try await eventually("the WAL of \(node) fails") {
                try await cluster.onHost(
                    """
                    for _ in 1 2 3; do
                        head -c 900000 /dev/urandom | kubectl create secret generic s$(date +%s%N) \
                            --from-file a=/dev/stdin --request-timeout 3s || break
                    done
                    """)
                return try cluster.log(of: node).contains("cannot write the WAL")
            }
        }

        @Test func `the API is back within 15 s after full disks are freed`() async throws {
            try await fillDisk(of: "machine-1")
            let server = "--server https://\(cluster.address(of: "machine-1")):6443"
            try await cluster.waitUntil("\(write) \(server)")
            try await cluster.waitForDoctor(on: "machine-1", saying: "WAL: no space left")
            try await fillDisk(of: "machine-2")
            await #expect(throws: Failed.self) { try await cluster.onHost(write) }
            try await cluster.shell("machine-1", "rm \(data)/filler")
            let time = try await cluster.waitUntil(within: .seconds(15), write)
            print("end-to-end: the API was back \(time.text) after a full disk was freed")
            try await cluster.whileDaemonIsKilled(on: "machine-1", "")
            try await cluster.waitUntil("\(write) \(server)")
        }
    }
}
