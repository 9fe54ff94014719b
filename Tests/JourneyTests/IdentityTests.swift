import Foundation
import Testing

extension JourneyTests {
    /// Certificates, the authority, and machines that are removed.
    @Suite(.serialized, .running(.shared))
    struct Identities {
        let cluster = Cluster.shared

        init() async throws { try await cluster.settle() }

        private struct Keyring: Decodable {
            struct Authority: Decodable {
                let id: String
            }
            let phase: String
            let awaited: [String]
            let authorities: [Authority]
        }

        private func keyring(of name: String) async throws -> Keyring {
            let answer = try await cluster.inside(name, "podmesh", "keyring", "-o", "json")
            guard answer.succeeded else { throw Failed("\(answer)") }
            return try JSONDecoder().decode(Keyring.self, from: Data(answer.output.utf8))
        }

        /// The oldest versions send none.
        @Test(arguments: ["", #""version":"0.16.0","#])
        func `a node before 0.17.0 cannot join, and is told how to upgrade`(version: String)
            async throws
        {
            let token = try await cluster.shell("machine-1", "podmesh token create").trimmed
            let parts = token.prefix { $0 != "@" }.split(separator: ".")
            try #require(parts.count == 2, "\(token)")
            let request = """
                {\(version)"name":"old","address":"\(cluster.networks[0]).99","publicKeyPEM":"",\
                "tokenID":"\(parts[0])","tokenSecret":"\(parts[1])",\
                "meshPublicKey":[],"vaultKey":[]}
                """
            let response = try await cluster.onHost(
                """
                curl --silent --insecure --noproxy '*' --write-out ' %{http_code}' \
                --data '\(request)' https://\(cluster.address(of: "machine-1")):6443/podmesh/v1/join
                """
            ).trimmed
            #expect(response.hasSuffix(" 403") && response.contains("upgrade through 0.17.0"))
        }

        @Test func `the authority is replaced while clients and machines go on`() async throws {
            let before = try await keyring(of: "machine-1").authorities.map(\.id)
            let clients = Task {
                var failures: [String] = []
                var count = 0
                while !Task.isCancelled {
                    let answer = try await cluster.kubectl("get", "nodes")
                    count += 1
                    if !answer.succeeded { failures.append("\(answer)") }
                }
                return (count, failures)
            }
            defer { clients.cancel() }
            let begun = try await cluster.inside(
                "machine-3", "podmesh", "keyring", "rotate", "--keep-hours", "1")
            #expect(begun.succeeded, "\(begun)")
            try await eventually("every machine has moved") {
                let keyring = try await keyring(of: "machine-2")
                return keyring.phase == "moving" && keyring.awaited.isEmpty
            }
            try await eventually("a client with the old kubeconfig is served") {
                try await cluster.kubectl("get", "nodes").succeeded
            }
            clients.cancel()
            let (count, failures) = try await clients.value
            #expect(count > 0)
            #expect(failures.isEmpty, "\(failures.first ?? "")")

            let old = try String(contentsOfFile: "\(cluster.state)/kubeconfig", encoding: .utf8)
            try await cluster.renewKubeconfig()
            let ended = try await cluster.inside(
                "machine-1", "podmesh", "keyring", "rotate", "--now")
            #expect(ended.succeeded, "\(ended)")
            try await eventually("the old authority is dropped") {
                let keyring = try await keyring(of: "machine-3")
                return keyring.phase == "steady"
                    && Set(keyring.authorities.map(\.id)).isDisjoint(with: before)
            }
            // Each machine still reaches the leader: a read of the newest state needs it.
            try await cluster.waitUntilAllReady()
            let work = "\(cluster.folder)/work/old-kubeconfig"
            try old.write(toFile: work, atomically: true, encoding: .utf8)
            try await eventually("a client with the old kubeconfig is refused") {
                try await !cluster.kubectl("--kubeconfig", work, "get", "nodes").succeeded
            }
        }

        @Test func `a removed machine is out at once and comes back as a new one`() async throws {
            let name = "machine-3"
            let alive = try await cluster.inside(
                "machine-1", "podmesh", "members", "remove", name)
            #expect(!alive.succeeded && alive.errors.contains("--yes"), "\(alive)")
            let removed = try await cluster.inside(
                "machine-1", "podmesh", "members", "remove", name, "--yes")
            #expect(removed.succeeded, "\(removed)")
            try await eventually(within: .seconds(10), "nobody counts it any more") {
                let members = try await cluster.inside("machine-2", "podmesh", "members")
                let nodes = try await cluster.kubectl("get", "nodes", "--request-timeout", "2s")
                return members.lines.contains { $0.hasPrefix(name) && $0.contains("left") }
                    && nodes.succeeded && !nodes.output.contains(name)
            }
            // A restart does not help it: its certificates are refused.
            try await cluster.perform("kill", name)
            try await cluster.perform("start", name)
            try await eventually("its daemon runs again") {
                _ = try await cluster.status(of: name)
                return true
            }
            try await eventually("the Nodes are listed") {
                let nodes = try await cluster.readiness()
                #expect(nodes[name] == nil)
                return true
            }
            try await cluster.perform("kill", name)
            let disk = "\(cluster.state)/machines/\(name)/disk"
            try FileManager.default.removeItem(atPath: "\(disk)/etc/podmesh/member")
            let again = try await cluster.script("up", "3")
            #expect(again.succeeded, "\(again)")
        }
    }
}
