import Glibc
import Testing

extension JourneyTests {
    /// Clients that we did not write, each run by a program in `Clients/` against the cluster.
    /// `docker-compose-free-scripts/setup --all` installs them from PyPI.
    @Suite(.serialized, .running(.shared)) struct Clients {
        let cluster = Cluster.shared

        init() async throws { try await cluster.settle() }

        @Test(arguments: [
            "official", "light", "asynchronous", "wire", "conformance", "seeds", "containers",
            "resizes", "lifecycles", "definitions", "admission", "aggregation",
        ])
        func `a client finds what Kubernetes has`(_ program: String) async throws {
            try await cluster.passChecks(of: program)
        }
    }

    /// More clients, apart so that they run beside the others.
    @Suite(.serialized, .running(.shared)) struct KubectlAndInformers {
        let cluster = Cluster.shared

        init() async throws { try await cluster.settle() }

        @Test(arguments: ["installed", "newest"])
        func `kubectl's subcommands do what they do on Kubernetes`(
            _ version: String
        ) async throws {
            let newest = "\(cluster.root)/.build/clients/bin/kubectl"
            let program = version == "newest" ? newest : "kubectl"
            try await cluster.passChecks(of: "commands", ["KUBECTL": program])
        }

        @Test func `an informer loses no event while the leader is killed twice`() async throws {
            let informer = try cluster.client("informer", ["SECONDS_TO_WRITE": "600"]).start()
            try await eventually("the informer watches") {
                informer.output.contains("ready")
            }
            for _ in 1...2 {
                let leader = try await cluster.leader()
                let killed = try await cluster.script("kill", leader)
                #expect(killed.succeeded, "\(killed)")
                try await eventually("another machine leads") {
                    try await cluster.leader() != leader
                }
                let started = try await cluster.script("start", leader)
                #expect(started.succeeded, "\(started)")
                try await cluster.waitUntilAllReady()
            }
            // It writes as long as machines go away.
            informer.signal(SIGUSR1)
            let result = await informer.result()
            #expect(result.succeeded, "\(result)")
        }
    }
}
