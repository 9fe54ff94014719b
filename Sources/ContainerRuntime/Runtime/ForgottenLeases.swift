package import Base
import GRPCCore
import Glibc
import HostSystem

extension RuntimeClient {
    private static let leases = "containerd.services.leases.v1.Leases"

    /// Ends what a runtime that was killed had reserved while it made containers: each lease would
    /// keep their file systems for a day.
    func endForgottenLeases() async {
        // The runtime makes its socket when it starts.
        var socket = stat()
        guard stat(endpoint, &socket) == 0 else { return }
        let startedAt = WallTime(
            seconds: Int64(socket.st_mtim.tv_sec), nanoseconds: Int32(socket.st_mtim.tv_nsec))
        let options = CallOptions.within(.now + .seconds(5))
        let answer = try? await connection.call(
            Self.leases, "List", WireMessage(), metadata: Self.containerdMetadata, options)
        let leases = answer ?? WireMessage()
        for id in Self.forgottenLeases(in: leases, runtimeStartedAt: startedAt, at: .now) {
            var request = WireMessage()
            request.append(1, id)
            // Without this the runtime collects what nobody holds any more only after many changes.
            request.append(2, 1)
            _ = try? await connection.call(
                Self.leases, "Delete", request, metadata: Self.containerdMetadata, options)
        }
    }

    /// The leases of a list that are older than the runtime's start.
    package static func forgottenLeases(
        in list: WireMessage, runtimeStartedAt start: WallTime, at now: WallTime
    ) -> [String] {
        // The clock was set back: what is being made now would look old.
        guard start <= now else { return [] }
        return list.messages(1).compactMap { lease in
            let (id, time) = (lease.text(1), lease.message(2))
            let madeAt = WallTime(
                seconds: Int64(clamping: time.number(1)),
                nanoseconds: Int32(clamping: time.number(2)))
            // Images that are mounted as volumes have leases with the paths of their folders.
            return !id.hasPrefix("/") && madeAt < start ? id : nil
        }
    }
}
