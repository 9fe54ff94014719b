import Testing

extension JourneyTests {
    /// `podmesh upgrade` and `reboot` without systemd; see `Clients/patching/suite.py`.
    @Suite(.serialized, .running(.patched)) struct PatchDay {
        static func run(_ check: String, on cluster: Cluster = .patched) async throws {
            let clients = "\(cluster.root)/Tests/JourneyTests/Clients"
            let result = try await Command(
                arguments: ["/usr/bin/python3", "-B", "\(clients)/patching/suite.py", check],
                environment: cluster.environment.merging(
                    ["PYTHONPATH": "\(clients):\(clients)/monitoring"]) { $1 },
                timeout: .seconds(900)
            ).run()
            #expect(result.succeeded && result.lines.contains("ok \(check)"), "\(result)")
        }

        @Test(arguments: ["trust", "bad_files", "upgrade", "reboot"])
        func `the cluster is patched, and its clients notice nothing`(check: String) async throws {
            try await Self.run(check)
        }

        /// Only `test --all` runs these.
        @Suite struct Slow {
            @Test(arguments: [
                "unfit_nodes", "bad_daemons", "killed_supervisor", "power_cuts", "local",
                "obstacles", "repeated_reboots", "storage",
            ])
            func `also when packages, nodes and the power fail`(check: String) async throws {
                try await PatchDay.run(check)
            }
        }
    }

    @Suite(.serialized, .running(.patchedAlone)) struct PatchDayAlone {
        @Test(arguments: ["upgrade", "reboot", "restore"])
        func `one server with workers is patched too`(check: String) async throws {
            try await PatchDay.run(check, on: .patchedAlone)
        }
    }
}
