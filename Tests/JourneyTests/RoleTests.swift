import Testing

extension Cluster {
    /// Runs the machines as ``shared`` for as long as `body` takes.
    fileprivate func run(_ body: @Sendable () async throws -> Void) async throws {
        try await Cluster.$shared.withValue(self) {
            try await RunningCluster { self }
                .provideScope(for: #require(Test.current), testCase: nil, performing: body)
        }
    }
}

extension JourneyTests {
    /// A worker returns from all that a server returns from.
    @Suite(.serialized) struct Roles {
        @Test func `a worker follows new addresses, and the advice after a reset`() async throws {
            try await Cluster.returning.with(.worker).run {
                try await Cluster.shared.passChecks(of: "returns")
            }
        }
    }
}

extension JourneyTests.Roles {
    /// Only `test --all` runs these. Most are other suites' tests, on a server and two workers.
    @Suite struct Slow {
        @Test(arguments: Cluster.Role.allCases)
        func `addresses, removals and restores`(role: Cluster.Role) async throws {
            try await Cluster.returning.with(role).run {
                try await Cluster.shared.passChecks(of: "returns", ["ALL": "1"])
            }
        }

        @Test(arguments: Cluster.Role.allCases)
        func `slow links, log floods and a stalled runtime`(role: Cluster.Role) async throws {
            try await Cluster.shared.with(role).run {
                try await Cluster.shared.passChecks(of: "streams", ["ALL": "1"])
                try await Cluster.shared.passChecks(of: "stalls")
            }
        }

        @Test func `reboots in turn`() async throws {
            try await Cluster.returning.with(.worker).run {
                try await JourneyTests.Reboots(cluster: .shared)
                    .`reboots in turn cost no request, no name and no spread`()
            }
        }

        @Test func `a cloned disk`() async throws {
            try await Cluster.shared.with(.worker).run {
                try await Cluster.shared.passChecks(of: "copies")
            }
        }

        @Test(arguments: ["clones", "damage"], Cluster.Role.allCases)
        func `the advice for clones and damaged files`(client: String, role: Cluster.Role)
            async throws
        {
            try await Cluster.returning.with(role).run {
                try await Cluster.shared.passChecks(of: client)
            }
        }

        @Test func `wrong clocks`() async throws {
            try await Cluster.shared.with(.worker).run {
                try await JourneyTests.WrongClocks()
                    .`a clock that was 300 days ahead leaves its node Ready`()
                try await JourneyTests.WrongClocks()
                    .`a node that boots in the past starts Pods, and renews their tokens later`()
                try await JourneyTests.WrongClocks().outlastWrongClockOfOnlyServer()
            }
        }

        @Test func `expired certificates`() async throws {
            try await Cluster.shared.with(.worker).run {
                try await JourneyTests.Expiry()
                    .`a cluster starts after its certificates expired, and so does a late node`()
            }
        }

        @Test func `full and read-only disks`() async throws {
            try await Cluster.shared.with(.worker).run {
                try await JourneyTests.SickDisks()
                    .`a full /run kills no Pod`()
                try await JourneyTests.SickDisks()
                    .`a read-only node turns NotReady, and holds up no rollout`()
            }
        }

        @Test func `a damaged network`() async throws {
            try await Cluster.shared.with(.worker).run {
                try await JourneyTests.BadMachines()
                    .`noise at the mesh port is counted, and nothing else happens`()
                try await JourneyTests.NetworkRepair()
                    .`rules return after a flush of the ruleset`()
                try await JourneyTests.NetworkRepair()
                    .`routes and forwarding return after a link flap`()
                try await JourneyTests.NetworkRepair()
                    .`gossip and DNS outlast sends that the kernel rejects`()
                try await JourneyTests.NetworkRepair()
                    .`the tunnel, bridge, DNS and kubeconfig follow a new address and settings`()
            }
        }

        @Test func `crashes of containerd and the daemon`() async throws {
            try await Cluster.shared.with(.worker).run {
                try await JourneyTests.RuntimeFaults()
                    .`a runtime that is killed and comes back restarts nothing`()
                try await JourneyTests.RuntimeFaults()
                    .`a runtime that is killed while Pods start leaves nothing`()
                try await JourneyTests.RuntimeFaults()
                    .`a runtime that hangs costs time and nothing else`()
                for step in JourneyTests.RuntimeFaults.Step.allCases {
                    try await JourneyTests.RuntimeFaults()
                        .`a daemon that is killed at a step of a Pod's life goes on where it was`(
                            step)
                }
            }
        }
    }
}
