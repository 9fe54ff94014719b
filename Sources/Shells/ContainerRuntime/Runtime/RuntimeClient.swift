import Base
import GRPCCore
import GRPCNIOTransportHTTP2Posix
import HostFacts
import HostSystem
package import Kubelet
import NIOConcurrencyHelpers
import NIOCore
import SwiftProtobuf

/// Performs what the kubelet asks of the container runtime and of the machine's file system.
///
/// It decides nothing and retries nothing: one request, one answer, at the latest when the
/// request's time has run out. ``run()`` keeps the connection to the runtime and has to run as
/// long as the client is used; while the runtime is away, requests fail as `unavailable`.
package final class RuntimeClient: Sendable {
    typealias Transport = HTTP2ClientTransport.Posix

    let runtime: Runtime_V1_RuntimeService.Client<Transport>
    let images: Runtime_V1_ImageService.Client<Transport>
    let events: Containerd_Services_Events_V1_Events.Client<Transport>
    let known = NIOLockedValueBox(KnownStates())
    /// Whether the runtime uses the systemd cgroup driver; see ``readSettings()``.
    let usesSystemd: NIOLockedValueBox<Bool> = NIOLockedValueBox(false)
    /// The name of its pause image, once known.
    let sandboxImage: NIOLockedValueBox<String?> = NIOLockedValueBox(nil)
    let warmPull: NIOLockedValueBox<WarmPull> = NIOLockedValueBox(WarmPull())
    /// The IDs of those whose pulls are under way.
    let pullLeases: NIOLockedValueBox<Set<String>> = NIOLockedValueBox([])
    let durableImages: NIOLockedValueBox<DurableImages?> = NIOLockedValueBox(nil)
    let imageSupplier: NIOLockedValueBox<(any ImageSupplier)?> = NIOLockedValueBox(nil)
    /// Without it, the logs of containers that are removed are deleted.
    package let keptLogs: KeptLogs?
    package let probeGate: ProbeGate = ProbeGate()
    private let logRotator: LogRotator = LogRotator()
    private let preferredAddress: PreferredAddress = PreferredAddress()
    /// Where each image runs, by the digest of its index or manifest.
    let architectures: NIOLockedValueBox<[String: Set<String>]> = NIOLockedValueBox([:])
    /// The path of the runtime's socket.
    let endpoint: String
    /// Where commands get their FIFOs. The runtime must see it under the same path.
    let fifoDirectory: String
    package let driver: (any BuiltInDriver)?
    let connection: GRPCClient<Transport>
    let claimedFileSystems = ClaimedFileSystems(timeMax: .seconds(1)) {
        MachineStatistics.FileSystem(of: $0)
    }
    /// Groups of sandboxes that are gone, and until when they are looked for again.
    private let goneGroups = NIOLockedValueBox<[String: ContinuousClock.Instant]>([:])
    private let lanes = Lane.allCases.map { TaskSemaphore(width: $0.width) }

    /// - Parameter endpoint: the path of the runtime's socket; `unix://` before it is allowed.
    package init(
        endpoint: String, driver: (any BuiltInDriver)? = nil,
        fifoDirectory: String = GuardFile.folder, keptLogs: KeptLogs? = nil
    ) throws {
        (self.driver, self.fifoDirectory, self.keptLogs) = (driver, fifoDirectory, keptLogs)
        let path = endpoint.hasBytePrefix("unix://") ? String(endpoint.dropFirstBytes(7)) : endpoint
        self.endpoint = path
        let transport = try HTTP2ClientTransport.Posix(
            target: .unixDomainSocket(path: path, authority: "localhost"),
            transportSecurity: .plaintext,
            config: .defaults { config in
                config.backoff.initial = .milliseconds(100)
                config.backoff.max = .seconds(2)
                config.channelDebuggingCallbacks.onCreateTCPConnection = { channel in
                    channel.eventLoop.makeCompletedFuture {
                        try channel.pipeline.syncOperations.addHandler(
                            PingResponder(), position: .first)
                    }
                }
            })
        connection = GRPCClient(transport: transport)
        runtime = Runtime_V1_RuntimeService.Client(wrapping: connection)
        images = Runtime_V1_ImageService.Client(wrapping: connection)
        events = Containerd_Services_Events_V1_Events.Client(wrapping: connection)
    }

    /// Keeps the connection, and the machine free of what the runtime forgot, until the task is
    /// cancelled or ``shutDown()`` is called.
    package func run() async throws {
        try await withThrowingTaskGroup { group in
            group.addTask { try await self.connection.runConnections() }
            group.addTask { try await self.logRotator.run(on: self) }
            group.addTask {
                let shims = ForgottenShims(of: self.endpoint)
                while await Tick.wait(every: ForgottenShims.period) {
                    try await onBlockingThread { shims.end() }
                    try await onBlockingThread {
                        StaleNamespaceFiles.remove(runtimeSocket: self.endpoint)
                    }
                    await self.endForgottenLeases()
                    try await onBlockingThread { self.removeLateGroups() }
                }
            }
            try await group.next()
            group.cancelAll()
        }
    }

    /// A runtime that was killed may have left a program behind that still makes groups.
    private func removeLateGroups() {
        let now = ContinuousClock.now
        let groups = goneGroups.withLockedValue { groups in
            groups = groups.filter { $0.value > now }
            return groups.keys
        }
        for group in groups { try? clearGoneGroup(group) }
    }

    /// Kills what the runtime has forgotten in the cgroup of a Pod that has ended, such as a
    /// `runc init`. The next sweep then removes the cgroup.
    private func clearGoneGroup(_ group: String) throws {
        guard try !removeCgroup(group) else { return }
        // A static Pod may return with the same UID; its sandbox takes this lock first.
        goneGroups.withLockedValue { if $0[group] != nil { CgroupFolders.kill(group) } }
    }

    func watchGroup(_ group: String, isGone: Bool) {
        goneGroups.withLockedValue { $0[group] = isGone ? .now + .seconds(60) : nil }
    }

    /// Lets ``run()`` end when what is under way is done.
    package func shutDown() { connection.beginGracefulShutdown() }

    /// Answers a request; it waits while too many of its sort are under way, see ``Lane``.
    package func perform(
        _ request: RuntimeRequest
    ) async -> Result<RuntimeResponse, Kubelet.RuntimeError> {
        // Outside of the lane, where a dead file server would keep others from their turn.
        var request: RuntimeRequest = request
        if case .createContainer(let id, var container, let sandbox) = request {
            do {
                let steps: [PreparationStep] = container.preparation
                if !steps.isEmpty { try await onThreadOfItsOwn { try PodFiles.prepare(steps) } }
                try await container.allocateDevices()
                request = .createContainer(sandboxID: id, container, sandbox: sandbox)
            } catch {
                return .failure(Kubelet.RuntimeError(describing: error, of: request))
            }
        }
        let probed: String? = await probeGate.enter(request)
        let result: Result<RuntimeResponse, Kubelet.RuntimeError> = await performInLane(request)
        probeGate.leave(probed)
        guard case .success(let response) = result else { return result }
        do {
            // This waits outside of the lane too, because a sync can take long.
            try await durableImages.withLockedValue { $0 }?.hold(response, to: request)
            return result
        } catch {
            return .failure(Kubelet.RuntimeError(describing: error, of: request))
        }
    }

    private func performInLane(
        _ request: RuntimeRequest
    ) async -> Result<RuntimeResponse, Kubelet.RuntimeError> {
        let lane = Self.lane(of: request)
        let askedAt = ContinuousClock.now
        return await lanes[lane.rawValue].within {
            // A probe that had to wait for its turn would else say that its container is ill.
            let start = lane == .command ? .now : askedAt
            let deadline = start + .nanoseconds(request.timeout.nanoseconds)
            do {
                return .success(try await self.answer(request, by: deadline))
            } catch {
                return .failure(Kubelet.RuntimeError(describing: error, of: request))
            }
        }
    }

    private static func lane(of request: RuntimeRequest) -> Lane {
        switch request {
        case .imageStatus, .containerStatus, .listState, .readTail, .listImages, .statistics,
            .rotateLogs, .readVolumeFile, .cancelWarmImage:
            .look
        case .runSandbox, .removeSandbox, .createContainer, .startContainer, .removeContainer,
            .removeImage, .updateResources, .discardPartialPulls:
            .build
        case .execSync(_, _, let timeout): timeout > longestCommand ? .wait : .command
        case .stopSandbox, .stopContainer, .signalContainer, .httpGet, .tcpConnect, .grpcHealth,
            .prepare, .removePodDirectory, .mountImage, .configureCgroups, .csi, .preferredDevices:
            .wait
        case .pullImage, .warmImage: .pull
        }
    }

    /// What may take longer is mostly a hook, and may take its whole time.
    private static let longestCommand = Span.seconds(10)

    private func answer(
        _ request: RuntimeRequest, by deadline: ContinuousClock.Instant
    ) async throws -> RuntimeResponse {
        let options = CallOptions.within(deadline)
        switch request {
        case .runSandbox(let sandbox):
            return .sandbox(try await preferredAddress.run(sandbox, options, on: self))
        case .stopSandbox(let id): try await stopSandbox(id, options)
        case .removeSandbox(let id): try await removeSandbox(id, options)
        case .imageStatus(let image): return .image(try await imageStatus(image, options))
        case .warmImage(let number, let image, let credentials):
            return .image(try await warmImage(number, image, credentials, request.timeout))
        case .cancelWarmImage(let number): cancelWarmImage(number)
        case .discardPartialPulls: try await discardPartialPulls()
        case .pullImage(let name, let logins, let need):
            return .image(try await pullImage(name, logins, stallLimit: request.timeout, for: need))
        case .createContainer(let id, let container, let sandbox):
            return .container(id: try await createContainer(container, in: id, sandbox, options))
        case .startContainer(let id, let before):
            try await startContainer(id, before: before, options)
        case .stopContainer(let id, let grace):
            try await stopContainer(id, graceSeconds: grace, options)
        case .signalContainer(let id, let signal): try await self.signal(id, signal, options)
        case .updateResources(let id, let resources):
            try await updateResources(id, resources, options)
        case .removeContainer(let id, let logs):
            try await removeContainer(id, logs: logs, options)
        case .containerStatus(let id):
            return .containerState(try await containerState(id, sandboxID: nil, options))
        case .listState(let podLogRoot):
            return .state(try await listState(podLogRoot: podLogRoot, options))
        case .execSync(let id, let command, let timeout):
            return try await execSync(id, command, timeout)
        case .httpGet(let action): return try await HTTPProbe.get(action)
        case .tcpConnect(let host, let port, let timeout):
            try await HTTPProbe.connect(host: host, port: port, timeout: timeout)
        case .grpcHealth(let host, let port, let service, let timeout):
            return try await HealthProbe.check(
                host: host, port: port, service: service, timeout: timeout)
        case .listImages:
            return .images(await addingArchitectures(to: try await listImages(options)))
        case .removeImage(let id): try await removeImage(id, options)
        case .statistics(let podRoot, let folders, let groups, let claims):
            return try await statistics(
                podRoot: podRoot, folders: folders, groups: groups, claims: claims, options)
        case .prepare(let steps):
            try await onThreadOfItsOwn { try PodFiles.prepare(steps) }
        case .removePodDirectory(let path, let logDirectory, let cgroups):
            try await removePodDirectory(path, logDirectory: logDirectory, cgroups: cgroups)
        case .configureCgroups(let groups):
            try await onBlockingThread { try groups.forEach(self.makeCgroup) }
        case .rotateLogs(let logs, let bytesMax, let filesMax):
            try await logRotator.watch(logs, bytesMax: bytesMax, filesMax: filesMax, on: self)
        case .readVolumeFile(let volume, let path, let limit):
            return .bytes(
                try await onBlockingThread {
                    try SubPath.read(path, of: volume, limit: limit)
                })
        case .mountImage(let reference, let path):
            let endpoint = endpoint
            try await onThreadOfItsOwn {
                try ImageMounts(endpoint: endpoint).mount(reference, at: path)
            }
        case .readTail(let path, let limit):
            return .bytes(try await onBlockingThread { try PodFiles.tail(of: path, limit: limit) })
        case .preferredDevices(let socket, let ids, let count):
            return .devices(try await DevicePluginClient(socket: socket).choose(count, among: ids))
        case .csi(let call):
            return try await CSIClient(.init(), deadline: deadline, builtIn: driver).perform(call)
        }
        return .done
    }

    private func removePodDirectory(
        _ path: String, logDirectory: String?, cgroups: [String]
    ) async throws {
        try await onThreadOfItsOwn { [self] in
            ImageMounts(endpoint: endpoint).removeAll(of: path)
            for cgroup in cgroups {
                watchGroup(cgroup, isGone: true)
                try clearGoneGroup(cgroup)
            }
            if let logDirectory { keptLogs?.keep(podDirectory: logDirectory) }
            try PodFiles.removePodDirectory(path, logDirectory: logDirectory)
        }
    }

    /// As much of a probe's output as Kubernetes keeps.
    static let outputBytesMax = 10 * 1024
    /// Tells containerd's own services that a call is about what its CRI service made.
    static let containerdMetadata: Metadata = ["containerd-namespace": "k8s.io"]
}

extension CallOptions {
    /// Fails at `deadline`, and at once while the runtime cannot be reached.
    static func within(_ deadline: ContinuousClock.Instant) -> CallOptions {
        var options = CallOptions.defaults
        options.timeout = max(.milliseconds(1), deadline - .now)
        options.waitForReady = false
        // As much as Kubernetes' kubelet allows. The transport applies the limit for requests to
        // responses, and ignores theirs.
        options.maxRequestMessageBytes = 16 * 1_024 * 1_024
        options.maxResponseMessageBytes = options.maxRequestMessageBytes
        return options
    }
}
