import Foundation
import Testing

extension JourneyTests {
    /// A cluster that lost two of its three machines for good comes back from a backup.
    @Suite(.serialized, .running(.shared))
    struct Restores {
        let cluster = Cluster.shared
        private let backup = "/etc/podmesh/backup.snapshot"

        init() async throws { try await cluster.settle() }

        private func disk(_ machine: String) -> String {
            "\(cluster.state)/machines/\(machine)/disk"
        }

        /// What wiping a machine does: it is no member any more, and remembers nothing.
        private func wipe(_ machine: String) throws {
            let files = FileManager.default
            try? files.removeItem(atPath: "\(disk(machine))/etc/podmesh/member")
            let data = "\(disk(machine))/var/lib/podmesh"
            for name in try files.contentsOfDirectory(atPath: data) {
                try files.removeItem(atPath: "\(data)/\(name)")
            }
        }

        /// Starts the machine without its daemon, and lets it forget the cluster as an operator
        /// does. Returns the folder with what it knew.
        private func forget(_ machine: String) async throws -> String {
            try FileManager.default.removeItem(atPath: "\(disk(machine))/etc/podmesh/member")
            try await cluster.perform("start", machine)
            let forgotten = try await cluster.inside(machine, "podmesh", "forget")
            let folder = forgotten.errors.firstMatch(of: /is in (\/.+)\./)?.1
            return try String(#require(folder, "\(forgotten)"))
        }

        private func create(_ name: String) async throws {
            let made = try await cluster.kubectl("create", "configmap", name)
            #expect(made.succeeded, "\(made)")
        }

        private func podmesh(_ arguments: String...) async throws -> CommandResult {
            let line = ["podmesh", "snapshot"] + arguments + [backup]
            return try await cluster.inside("machine-1", "sh", "-c", line.joined(separator: " "))
        }

        @Test func `a lost quorum is restored from a backup, and the others join again`()
            async throws
        {
            for name in ["in-backup", "after-backup", "after-restore"] {
                try await cluster.change("delete", "configmap", name, "--ignore-not-found")
            }
            try await create("in-backup")
            let saved = try await podmesh("save")
            #expect(saved.succeeded && saved.output.contains("revision"), "\(saved)")
            #expect(!saved.errors.contains("no quorum"), "\(saved)")
            let status = try await podmesh("status", "--output", "json")
            #expect(status.succeeded && status.output.contains("\"sha256\""), "\(status)")
            try await create("after-backup")

            let killed = try await cluster.script("kill", "machine-2", "machine-3")
            #expect(killed.succeeded, "\(killed)")
            for machine in ["machine-2", "machine-3"] { try wipe(machine) }
            let stopped = try await cluster.script("stop", "machine-1")
            #expect(stopped.succeeded, "\(stopped)")
            let old = try await forget("machine-1")
            let restored = try await podmesh("restore", "--identity", old)
            #expect(restored.succeeded, "\(restored)")
            let again = try await podmesh("restore")
            #expect(again.errors.contains("belongs to a cluster already"), "\(again)")
            let isMember = FileManager.default.createFile(
                atPath: "\(disk("machine-1"))/etc/podmesh/member", contents: nil)
            #expect(isMember)
            try await eventually("machine-1 serves what the backup holds") {
                let answer = try await cluster.kubectl(
                    "get", "configmap", "in-backup", "--request-timeout", "2s")
                guard answer.succeeded else { throw Failed("\(answer)") }
                return true
            }
            let lost = try await cluster.kubectl("get", "configmap", "after-backup")
            #expect(lost.errors.contains("not found"), "\(lost)")

            let joined = try await cluster.script("up", "3")
            #expect(joined.succeeded, "\(joined)")
            try await cluster.waitUntilAllReady()
            try await create("after-restore")
            for name in ["in-backup", "after-restore"] {
                let answer = try await cluster.kubectl(
                    "get", "configmap", name, "--output", "name", through: "machine-3")
                #expect(answer.output == "configmap/\(name)\n", "\(answer)")
            }
            try await cluster.deployWeb()
            try await cluster.change("delete", "configmap", "in-backup", "after-restore")
        }
    }
}
