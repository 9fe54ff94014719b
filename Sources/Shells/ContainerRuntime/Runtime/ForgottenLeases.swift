package import Base
import GRPCCore
import Glibc
import HostSystem

extension RuntimeClient {
    /// Marks the snapshots of podmesh's sandboxes and containers: containerd copies annotations
    /// with this prefix to the snapshot's labels. Its leases have random names, like anybody's.
    static let snapshotLabel: String = "containerd.io/snapshot/podmesh"

    /// Ends what a runtime that was killed had reserved while it made containers: each lease would
    /// keep their file systems for a day.
    func endForgottenLeases() async {
        // The runtime makes its socket when it starts.
        var socket = stat()
        guard stat(endpoint, &socket) == 0 else { return }
        let startedAt = WallTime(
            seconds: Int64(socket.st_mtim.tv_sec), nanoseconds: Int32(socket.st_mtim.tv_nsec))
        for id in (try? await forgottenLeases(runtimeStartedAt: startedAt, at: .now)) ?? [] {
            var request = WireMessage()
            request.append(1, id)
            // Without this the runtime collects what nobody holds any more only after many changes.
            request.append(2, 1)
            _ = try? await callContainerd("leases.v1.Leases", "Delete", request)
        }
    }

    /// The leases from before the runtime's start under which it made a snapshot for podmesh.
    package func forgottenLeases(
        runtimeStartedAt start: WallTime, at now: WallTime
    ) async throws -> [String] {
        // The clock was set back: what is being made now would look old.
        guard start <= now else { return [] }
        var forgotten: [String] = []
        for lease in try await callContainerd("leases.v1.Leases", "List", .init()).messages(1) {
            let madeAt: WallTime = WallTime(timestamp: lease.message(2))
            // The runtime's own leases expire; this spares a look at most others.
            guard madeAt < start, lease.map(3)["containerd.io/gc.expire"] != nil,
                let snapshot = try? await onlySnapshot(heldBy: lease.text(1)),
                snapshot.map(6)[Self.snapshotLabel] != nil,
                // A lease that is younger than the snapshot is somebody else's hold on it.
                madeAt <= WallTime(timestamp: snapshot.message(4))
            else { continue }
            forgotten.append(lease.text(1))
        }
        return forgotten
    }

    /// The snapshot's `Info`; nil when the lease holds anything but one snapshot.
    private func onlySnapshot(heldBy lease: String) async throws -> WireMessage? {
        var request: WireMessage = WireMessage()
        request.append(1, lease)
        let held: [WireMessage] =
            try await callContainerd("leases.v1.Leases", "ListResources", request).messages(1)
        let prefix: String = "snapshots/"
        guard held.count == 1, let resource = held.first, resource.text(2).hasBytePrefix(prefix)
        else {
            return nil
        }
        request = WireMessage()
        request.append(1, String(resource.text(2).dropFirstBytes(prefix.utf8.count)))
        request.append(2, resource.text(1))
        return try await callContainerd("snapshots.v1.Snapshots", "Stat", request).message(1)
    }

    /// Calls one of containerd's own services.
    package func callContainerd(
        _ service: String, _ method: String, _ request: WireMessage
    ) async throws -> WireMessage {
        try await connection.call(
            "containerd.services.\(service)", method, request, metadata: Self.containerdMetadata,
            .within(.now + .seconds(5)))
    }
}

extension WallTime {
    fileprivate init(timestamp: WireMessage) {
        self.init(
            seconds: Int64(clamping: timestamp.number(1)),
            nanoseconds: Int32(clamping: timestamp.number(2)))
    }
}
