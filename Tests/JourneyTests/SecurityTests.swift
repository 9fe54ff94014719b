import Foundation
import Testing

extension JourneyTests {
    /// What lies on disks, who is let in, and what is written down of it.
    @Suite(.serialized, .running(.shared))
    struct Security {
        let cluster = Cluster.shared

        init() async throws { try await cluster.settle() }

        private func disk(_ machine: String) -> String {
            "\(cluster.state)/machines/\(machine)/disk"
        }

        private struct Keyring: Decodable {
            struct Key: Decodable {
                let id: String
            }
            let phase: String
            let awaited: [String]
            let storageKeys: [Key]
        }

        private func keyring(of name: String) async throws -> Keyring {
            let answer = try await cluster.inside(name, "podmesh", "keyring", "-o", "json")
            guard answer.succeeded else { throw Failed("\(answer)") }
            return try JSONDecoder().decode(Keyring.self, from: Data(answer.output.utf8))
        }

        /// Files of the data folders that hold the text.
        private func files(holding text: String) async throws -> [String] {
            let folders = cluster.names.map { "\(disk($0))/var/lib/podmesh" }
            let found = try await Command(
                arguments: [
                    "grep", "--recursive", "--text", "--files-with-matches",
                    "--fixed-strings", text,
                ] + folders
            ).run()
            return found.lines
        }

        @Test func `a Secret's value stands nowhere on the disks, before and after a rotation`()
            async throws
        {
            let value = "value-\(UUID().uuidString)"
            let coded = Data(value.utf8).base64EncodedString()
            try await cluster.change("delete", "secret", "at-rest", "--ignore-not-found")
            let made = try await cluster.kubectl(
                "create", "secret", "generic", "at-rest", "--from-literal=password=\(value)")
            #expect(made.succeeded, "\(made)")
            func check() async throws {
                let read = try await cluster.kubectl(
                    "get", "secret", "at-rest", "--output", "jsonpath={.data.password}")
                #expect(read.output == coded, "\(read)")
                // Every file holds the empty text, so this shows that the WAL is searched.
                #expect(try await files(holding: "").contains { $0.contains("/podmesh/log/") })
                for text in [value, coded] {
                    #expect(try await files(holding: text) == [])
                }
            }
            try await check()
            var before: [String] = []
            try await eventually("one storage key is in use") {
                before = try await keyring(of: "machine-2").storageKeys.map(\.id)
                return before.count == 1
            }
            let begun = try await cluster.inside(
                "machine-1", "podmesh", "keyring", "rotate", "--now")
            #expect(begun.succeeded, "\(begun)")
            try await eventually("every machine has another key") {
                let keyring = try await keyring(of: "machine-2")
                return keyring.phase == "steady" && keyring.storageKeys.count == 1
                    && keyring.storageKeys.map(\.id) != before
            }
            try await cluster.renewKubeconfig()
            try await check()
            // What was written anew is what a start reads.
            try await cluster.perform("kill", "machine-2")
            try await cluster.perform("start", "machine-2")
            try await cluster.waitUntilAllReady()
            try await check()
        }

        @Test func `a backup opens with a machine's folder or the passphrase, not without`()
            async throws
        {
            func podmesh(_ line: String) async throws -> CommandResult {
                try await cluster.inside("machine-1", "sh", "-c", "podmesh snapshot \(line)")
            }
            _ = try await cluster.inside(
                "machine-1", "sh", "-c", "echo correct-horse-battery > /etc/podmesh/passphrase")
            let file = "/etc/podmesh/sealed.snapshot"
            let saved = try await podmesh(
                "save \(file) --passphrase-file /etc/podmesh/passphrase")
            #expect(saved.output.contains("and a passphrase"), "\(saved)")
            let here = try await podmesh("status \(file)")
            #expect(here.succeeded && here.output.contains("machine-2"), "\(here)")
            let nowhere = "--config /nowhere.yaml"
            let refused = try await podmesh("status \(file) \(nowhere)")
            #expect(refused.errors.contains("is encrypted for nodes"), "\(refused)")
            #expect(refused.errors.contains("--identity"), "\(refused)")
            let opened = try await podmesh(
                "status \(file) \(nowhere) --passphrase-file /etc/podmesh/passphrase")
            #expect(opened.succeeded && opened.output.contains("sha256"), "\(opened)")
        }

        /// Asks a machine with curl; the answer's body and code.
        private func curl(_ arguments: String...) async throws -> CommandResult {
            let address = "https://\(cluster.address(of: "machine-1")):6443/api/v1/namespaces"
            return try await Command(
                arguments: ["curl", "--silent", "--insecure", "--write-out", " %{http_code}"]
                    + arguments + [address]
            ).run()
        }

        @Test func `bad credentials are answered 401, and none at all 403`() async throws {
            let none = try await curl()
            #expect(none.output.contains("system:anonymous"), "\(none)")
            #expect(none.output.hasSuffix(" 403"), "\(none)")
            let forged = try await curl("--header", "Authorization: Bearer a.b.c")
            #expect(forged.output.contains("\"reason\": \"Unauthorized\""), "\(forged)")
            #expect(forged.output.hasSuffix(" 401"), "\(forged)")
            let (key, certificate) = (
                "\(cluster.folder)/work/stranger.key", "\(cluster.folder)/work/stranger.crt"
            )
            let made = try await Command(arguments: [
                "openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt",
                "ec_paramgen_curve:prime256v1", "-nodes", "-days", "1", "-subj",
                "/O=system:masters/CN=stranger", "-addext", "extendedKeyUsage=clientAuth",
                "-keyout", key, "-out", certificate,
            ]).run()
            #expect(made.succeeded, "\(made)")
            let stranger = try await curl("--cert", certificate, "--key", key)
            #expect(stranger.output.contains("\"message\": \"Unauthorized\""), "\(stranger)")
            #expect(stranger.output.hasSuffix(" 401"), "\(stranger)")
        }

        private static let policy = """
            apiVersion: audit.k8s.io/v1
            kind: Policy
            omitStages: [RequestReceived]
            rules:
            - level: Metadata
              resources: [{group: "", resources: [secrets]}]
            - level: RequestResponse
              resources: [{group: "", resources: [configmaps]}]
              namespaces: [default]
              omitManagedFields: true
            - level: RequestResponse
              nonResourceURLs: [/podmesh/*]
            """

        private struct Event: Decodable {
            struct User: Decodable {
                let username: String
            }
            struct Object: Decodable {
                let name: String?
                let resource: String
            }
            let verb: String
            let level: String
            let auditID: String
            let user: User
            let objectRef: Object?
            let requestURI: String
        }

        @Test func `the audit log holds what its policy names`() async throws {
            let name = "machine-1"
            let path = "\(cluster.configurations)/\(name).yaml"
            let before = try String(contentsOfFile: path, encoding: .utf8)
            let log = "\(disk(name))/var/log/podmesh-audit.log"
            try? FileManager.default.removeItem(atPath: log)
            try Self.policy.write(
                toFile: "\(disk(name))/etc/podmesh/audit-policy.yaml", atomically: true,
                encoding: .utf8)
            try (before + "\naudit:\n    policyFile: /etc/podmesh/audit-policy.yaml\n").write(
                toFile: path, atomically: true, encoding: .utf8)
            try await cluster.perform("stop", name)
            try await cluster.perform("start", name)
            try await cluster.waitUntilAllReady()
            let server = "https://\(cluster.address(of: name)):6443"
            for line in [
                ["delete", "secret,configmap", "audited", "--ignore-not-found"],
                ["create", "secret", "generic", "audited", "--from-literal=word=hunter2hunter2"],
                ["create", "configmap", "audited", "--from-literal=word=plainplain"],
                ["get", "pods"],
            ] {
                let answer = try await Command(
                    arguments: ["kubectl", "--server", server] + line,
                    environment: cluster.environment
                ).run()
                #expect(answer.succeeded, "\(answer)")
            }
            try await cluster.onHost(
                """
                curl --insecure --noproxy '*' \(server)/podmesh/v1/certificate --output /dev/null
                curl --insecure --noproxy '*' \(server)/podmesh/v1/join --data hunter2hunter2
                """)
            var events: [Event] = []
            try await eventually("both objects are in the log") {
                let text = try String(contentsOfFile: log, encoding: .utf8)
                #expect(!text.contains("hunter2hunter2"))
                #expect(!text.contains(Data("hunter2hunter2".utf8).base64EncodedString()))
                events = try text.split(separator: "\n").map {
                    try JSONDecoder().decode(Event.self, from: Data($0.utf8))
                }
                let made = events.filter {
                    $0.verb == "create" && $0.objectRef?.name == "audited"
                        && $0.user.username == "kubernetes-admin"
                }
                return made.contains {
                    $0.objectRef?.resource == "secrets" && $0.level == "Metadata"
                } && made.contains {
                        $0.objectRef?.resource == "configmaps" && $0.level == "RequestResponse"
                    } && text.contains("plainplain")
                    && ["certificate", "join"].allSatisfy { path in
                        events.contains { $0.requestURI == "/podmesh/v1/\(path)" }
                    }
            }
            #expect(!events.contains { $0.objectRef?.resource == "pods" })
            try before.write(toFile: path, atomically: true, encoding: .utf8)
            try await cluster.perform("stop", name)
            try await cluster.perform("start", name)
            try await cluster.waitUntilAllReady()
            try await cluster.change("delete", "secret,configmap", "audited")
        }

        @Test func `a raw store call is rejected, even from a node`() async throws {
            let called = try await Command(
                arguments: [
                    "python3", "\(cluster.root)/Tests/JourneyTests/Clients/store_call.py",
                    "\(disk("machine-2"))/var/lib/podmesh/identity/identity.json",
                    cluster.address(of: "machine-1"),
                ]
            ).run()
            #expect(called.lines == ["0"], "\(called)")
            let log = try await cluster.script("logs", "machine-1")
            #expect(log.output.contains("rejected a raw store call"))
        }

        @Test func `every Node has a Lease that is renewed`() async throws {
            let described = try await cluster.kubectl("describe", "node", "machine-2")
            #expect(!described.output.contains("Failed to get lease"), "\(described)")
            #expect(described.output.contains("HolderIdentity:  machine-2"), "\(described)")
            func renewed() async throws -> String {
                try await cluster.kubectl(
                    "get", "lease", "machine-2", "--namespace", "kube-node-lease", "--output",
                    "jsonpath={.spec.renewTime}"
                ).output
            }
            let first = try await renewed()
            #expect(!first.isEmpty)
            try await eventually("a later time") {
                try await renewed() > first
            }
        }
    }
}
