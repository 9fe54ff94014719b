import Foundation
import Glibc
import Testing

extension JourneyTests {
    /// A StatefulSet of three on three machines. Its Pod on a machine that is lost runs elsewhere
    /// under its name, and never twice, as the Pods themselves tell. `bench stateful` limits the
    /// time.
    @Suite(.serialized, .running(.shared)) struct Fencing {
        let cluster = Cluster.shared

        init() async throws {
            try await cluster.settle()
            try await cluster.change("delete", "statefulset", "db", "--ignore-not-found")
            try await cluster.endPods("app=db")
            try FileManager.default.createDirectory(
                atPath: pages, withIntermediateDirectories: true)
        }

        /// Each Pod writes here, under its name, when it is alive. All machines see the folder. It
        /// is another one for each test: a container ends a little later than its Pod's object.
        private let diary = "diary-\(UUID().uuidString)"
        private var pages: String { "\(cluster.state)/\(diary)" }

        private func deploy() async throws -> [PodState] {
            try await cluster.apply(
                """
                apiVersion: apps/v1
                kind: StatefulSet
                metadata: {name: db}
                spec:
                  replicas: 3
                  serviceName: db
                  selector: {matchLabels: {app: db}}
                  template:
                    metadata: {labels: {app: db}}
                    spec:
                      terminationGracePeriodSeconds: 0
                      containers:
                        - name: db
                          image: busybox
                          env:
                            - name: POD_UID
                              valueFrom: {fieldRef: {fieldPath: metadata.uid}}
                          command:
                            - sh
                            - -c
                            - |
                              while read -r uptime rest </proc/uptime; do
                                echo "$uptime $POD_UID" >>/diary/$HOSTNAME
                                sleep 0.05
                              done
                          volumeMounts: [{name: diary, mountPath: /diary}]
                      volumes:
                        - {name: diary, hostPath: {path: /run/podmesh/state/\(diary)}}
                """)
            let pods = try await running()
            #expect(Set(pods.map(\.node)).count == 3)
            try await eventually("each of them has written") {
                try pods.allSatisfy { try lives(of: $0.name).count == 1 }
            }
            return pods
        }

        private func running(without gone: String = "") async throws -> [PodState] {
            var found: [PodState] = []
            try await eventually("three Pods of db run") {
                found = try await cluster.pods("app=db").sorted { $0.name < $1.name }
                let settled = found.allSatisfy { $0.isRunning && $0.node != gone }
                guard found.count == 3, settled else {
                    let states = found.map { "\($0.name) \($0.node) \($0.status.phase)" }
                    throw Failed(states.joined(separator: ", "))
                }
                return true
            }
            return found
        }

        /// When each Pod of that name was first and last seen alive, in seconds since the host
        /// booted.
        private func lives(of name: String) throws -> [(uid: String, from: Double, to: Double)] {
            let text = try String(contentsOfFile: "\(pages)/\(name)", encoding: .utf8)
            var lives: [(uid: String, from: Double, to: Double)] = []
            for line in text.split(separator: "\n") {
                let words = line.split(separator: " ")
                guard words.count == 2, let time = Double(words[0]) else { continue }
                let uid = String(words[1])
                if let known = lives.firstIndex(where: { $0.uid == uid }) {
                    lives[known].to = max(lives[known].to, time)
                } else {
                    lives.append((uid, time, time))
                }
            }
            return lives
        }

        /// Loses a machine that does not lead, and expects its Pod elsewhere, with a gap between.
        private func lose(
            _ kind: String, _ act: (String) async throws -> Void
        ) async throws -> String {
            let before = try await deploy()
            let leader = try await cluster.leader()
            let victim = try #require(cluster.names.last { $0 != leader })
            let lost = try #require(before.first { $0.node == victim })
            let clock = ContinuousClock()
            let start = clock.now
            try await act(victim)
            let after = try await running(without: victim)
            let time = (clock.now - start).text
            #expect(after.map(\.name) == before.map(\.name))
            let kept = Set(before.map(\.metadata.uid)).subtracting([lost.metadata.uid])
            #expect(kept.isSubset(of: after.map(\.metadata.uid)))
            let new = try #require(after.first { $0.name == lost.name })
            try await eventually("the new \(new.name) writes") {
                try lives(of: new.name).count > 1
            }
            let seen = try lives(of: new.name)
            try #require(seen.map(\.uid) == [lost.metadata.uid, new.metadata.uid])
            let gap = seen[1].from - seen[0].to
            #expect(gap > 0, "both were alive")
            print("journey: \(victim) \(kind), \(lost.name) moved in \(time), \(gap) s apart")
            return victim
        }

        @Test func `a machine dies`() async throws {
            let victim = try await lose("killed") { try await cluster.perform("kill", $0) }
            try await cluster.perform("start", victim)
            try await cluster.waitUntilAllReady()
        }

        @Test func `a machine is cut off, and comes back`() async throws {
            let victim = try await lose("cut off") { name in
                let cut = try await cluster.script("partition", name)
                #expect(cut.succeeded, "\(cut)")
            }
            let healed = try await cluster.script("heal")
            #expect(healed.succeeded, "\(healed)")
            try await cluster.waitUntilAllReady()
            let pods = try await running(without: victim)
            for pod in pods { #expect(try lives(of: pod.name).count <= 2, "it began again") }
        }

        @Test func `a daemon dies alone, and nobody starts it again`() async throws {
            let victim = try await lose("without daemon") { name in
                // The machine's first process starts no daemon when it is about to stop.
                _ = try await cluster.inside(name, "touch", "/run/podmesh/stopping")
                let daemon = try #require(try cluster.machine(name).daemonPID)
                #expect(kill(daemon, SIGKILL) == 0)
            }
            try await cluster.perform("kill", victim)
            try await cluster.perform("start", victim)
            try await cluster.waitUntilAllReady()
        }

        @Test func `a daemon that is started again ends nothing`() async throws {
            let before = try await deploy()
            for name in cluster.names { try await cluster.restartDaemon(of: name) }
            let after = try await running()
            #expect(after.map(\.metadata.uid) == before.map(\.metadata.uid))
            #expect(after.map(\.containers) == before.map(\.containers))
        }
    }
}
