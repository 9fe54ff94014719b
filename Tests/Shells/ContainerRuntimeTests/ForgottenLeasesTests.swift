import Base
import ContainerRuntime
import HostSystem
import Testing

/// Leases in a real containerd.
@Suite struct ForgottenLeasesTests {
    private func message(_ texts: String...) -> WireMessage {
        var message = WireMessage()
        for (index, text) in texts.enumerated() { message.append(UInt64(index + 1), text) }
        return message
    }

    @Test func `only a lease under which podmesh's snapshot was made counts as forgotten`()
        async throws
    {
        let client = try await TestMachine.shared.value.client
        func create(_ lease: String) async throws {
            var request = message(lease)
            request.append(3, message("containerd.io/gc.expire", "2200-01-01T00:00:00Z").bytes)
            _ = try await client.callContainerd("leases.v1.Leases", "Create", request)
        }
        let older = ["t-sandbox", "t-container", "t-empty", "t-foreign", "t-both"]
        for lease in older { try await create(lease) }
        let pod = try await TestPod("leaser")
        let container = try await pod.run("exec sleep 1000")
        try await create("t-younger")
        let snapshotter = try await client.callContainerd(
            "containers.v1.Containers", "Get", message(container)
        ).message(1).text(6)
        for (lease, snapshot) in [
            ("t-sandbox", pod.sandboxID), ("t-container", container), ("t-foreign", "foreign"),
            ("t-both", container), ("t-both", "foreign"), ("t-younger", container),
        ] {
            var request = message(lease)
            request.append(2, message(snapshot, "snapshots/\(snapshotter)").bytes)
            _ = try await client.callContainerd("leases.v1.Leases", "AddResource", request)
        }
        _ = try await client.callContainerd(
            "snapshots.v1.Snapshots", "Prepare", message(snapshotter, "foreign"))
        func forgotten(started: WallTime, at now: WallTime) async throws -> [String] {
            try await client.forgottenLeases(runtimeStartedAt: started, at: now)
                .filter { $0.hasPrefix("t-") }.sorted()
        }
        let (now, earlier) = (WallTime.now, WallTime(seconds: 100))
        #expect(try await forgotten(started: now, at: now) == ["t-container", "t-sandbox"])
        #expect(try await forgotten(started: earlier, at: now) == [], "they may be in use")
        #expect(try await forgotten(started: now, at: earlier) == [], "the clock was set back")
        for lease in older + ["t-younger"] {
            _ = try await client.callContainerd("leases.v1.Leases", "Delete", message(lease))
        }
        try await pod.remove()
    }
}
