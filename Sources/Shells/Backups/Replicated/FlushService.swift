import BackupPlan
import Base
import Ceph
import ClusterSetup
import HostSystem
import NIOConcurrencyHelpers
import NodeConfiguration

/// A server's end of ``VolumeFlush``. It freezes nothing, and its post hooks need no other node.
package actor FlushService {
    private static let record: String = "flush-hooks"

    private let configuration: MachineConfiguration
    private let host: BackupHost
    private var cleaning: Task<Void, Never>?
    private var isStopping: Bool = false
    /// The connections whose pre hooks have begun, and whose post hooks have not ended.
    private var turns: [(link: VolumeLink, hooks: [BackupHook])] = []

    init(_ configuration: MachineConfiguration, _ host: BackupHost) {
        (self.configuration, self.host) = (configuration, host)
    }

    /// Runs the post hooks that the last daemon owes.
    func cleanUp() async {
        cleaning =
            cleaning
            ?? Task { [configuration, host] in
                let owed: [BackupHook] = BackupWorkspace.owedHooks(in: Self.record)
                // A daemon without Ceph, such as a benchmark's, must leave the node's alone.
                guard !owed.isEmpty, RBDDriver(configuration).isAvailable else { return }
                _ = await host.run(.post, of: owed)
                try? BackupWorkspace.owe([], in: Self.record)
            }
        await cleaning?.value
    }

    /// Begins all post hooks.
    func stop() {
        isStopping = true
        for turn in turns { turn.link.shutDown() }
    }

    var owesHooks: Bool { !turns.isEmpty }

    /// Takes over the socket, behind which a server has been authenticated.
    package func serve(_ socket: Int32) async {
        let link: VolumeLink = VolumeLink(socket, to: "the other node", .ofHeartbeats)
        defer { link.shutDown() }
        guard let request: FlushRequest = try? await onThreadOfItsOwn({ try link.accept() })
        else { return }
        link.startHeartbeat()
        await cleanUp()
        do {
            while true {
                let step: FlushRequest.Step = try await onThreadOfItsOwn {
                    try link.receiveMessage()
                }
                let report: FlushReport =
                    switch step {
                    case .preHooks: await begin(request.hooks, link)
                    case .flush: try await flush(request, link)
                    case .postHooks: await end(link)
                    }
                try await onThreadOfItsOwn { try link.send(message: report) }
            }
        } catch {
            link.shutDown()
            _ = await end(link)
        }
    }

    private func recordTurns() throws {
        try BackupWorkspace.owe(
            turns.flatMap(\.hooks).filter { $0.phase == .post }, in: Self.record)
    }

    private func begin(_ hooks: [BackupHook], _ link: VolumeLink) async -> FlushReport {
        // One run's post hook would undo the other's pre hook. That run's node may have died.
        let containers: Set<String> = Set(hooks.map(\.containerID))
        let deadline: Instant = .now + FlushRequest.silenceMax * 2
        do {
            while turns.contains(where: {
                !containers.isDisjoint(with: $0.hooks.map(\.containerID))
            }) {
                guard Instant.now < deadline else {
                    throw BackupError.failed("another backup or export is running the Pod's hooks")
                }
                try await Task.sleep(for: .milliseconds(100))
            }
            try link.requireOpen()
            guard !isStopping else {
                throw BackupError.failed("the daemon of its node is stopping")
            }
            turns.append((link, hooks))
            try recordTurns()
        } catch {
            turns.removeAll { $0.link === link }
            return FlushReport(
                hookFailures: Dictionary(hooks.indices.map { ($0, "\(error)") }) { $1 })
        }
        return FlushReport(hookFailures: await host.run(.pre, of: hooks))
    }

    private func end(_ link: VolumeLink) async -> FlushReport {
        guard let turn = turns.first(where: { $0.link === link }) else { return FlushReport() }
        let failures: [Int: String] = await host.run(.post, of: turn.hooks)
        turns.removeAll { $0.link === link }
        try? recordTurns()
        return FlushReport(hookFailures: failures)
    }

    /// No signal ends a `sync` that waits for Ceph, and the post hooks must not wait for it.
    private func flush(_ request: FlushRequest, _ link: VolumeLink) async throws -> FlushReport {
        let cache: VolumeCache = VolumeCache(
            configuration, image: request.image, isBlock: request.isBlock)
        let outcome: NIOLockedValueBox<FlushReport?> = NIOLockedValueBox(nil)
        Task {
            var report: FlushReport = FlushReport()
            do { try await cache.flush() } catch { report.error = "\(error)" }
            outcome.withLockedValue { [report] in $0 = report }
        }
        let deadline: Instant = .now + VolumeCache.flushMax
        while Instant.now < deadline {
            if let report = outcome.withLockedValue({ $0 }) { return report }
            try link.requireOpen()
            try await Task.sleep(for: .milliseconds(20))
        }
        return FlushReport(error: "it cannot write its cache; see \"podmesh storage status\"")
    }
}

extension TransferPatience {
    static let ofHeartbeats: TransferPatience = TransferPatience(
        silence: FlushRequest.silenceMax, bytesPerSecond: 1)
}
