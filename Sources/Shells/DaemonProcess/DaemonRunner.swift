import Backups
import Base
import Ceph
import ClusterSetup
import ContainerRuntime
import Daemon
import Disk
import Dispatch
import Foundation
import Gossip
import HTTP
import HostNetwork
package import HostSystem
import Identity
import Images
import Kubelet
import Liveness
import Logging
import Monitoring
import NIOConcurrencyHelpers
import NIOCore
import NIOPosix
package import NodeConfiguration
import Objects
import OutboundHTTP
import PKI
import PeerTransport
import PodLogs
import Raft
import Rollouts
import Services
import Store

/// Runs the daemon of one machine from its configuration until it is told to stop.
package struct DaemonRunner: Sendable {
    private let configuration: MachineConfiguration
    private let acceptsStoreCalls: Bool

    package init(configuration: MachineConfiguration, acceptsStoreCalls: Bool) {
        self.configuration = configuration
        self.acceptsStoreCalls = acceptsStoreCalls
    }

    /// How long the restart notice and the goodbye may take before the process ends anyway.
    private static let leaveTimeout = TimeAmount.seconds(12)
    /// The API's threads evaluate requests, so a machine with more processors gets more of them.
    private static let apiThreads = max(2, min(16, System.coreCount))

    package func run() async throws(ShellError) {
        let logger = makeLogger()
        for warning in configuration.retiredWarnings { logger.warning("\(warning)") }
        FileLimit.raise()
        HeapTrimmer.start()
        ProcessPriority.raise(niceness: configuration.niceness, logger)
        let clones: CloneCheck? = CloneCheck(configuration)
        if clones == nil, (try? SystemCommand.run("ip", ["-json", "address"])) == nil {
            logger.warning("cannot check whether this machine is a clone; install iproute2")
        }
        try await clones?.admit()
        do {
            try await start(clones, logger)
        } catch let error as ShellError where [.nameTaken, .addressInUse].contains(error.code) {
            throw error
        } catch {
            if let damage = StateCheck(configuration).problem() {
                throw ShellError(.corrupt, "run the daemon", underlying: damage.description)
            }
            throw error as? ShellError
                ?? ShellError(.other, "run the daemon", underlying: "\(error)")
        }
    }

    private func start(_ clones: CloneCheck?, _ logger: Logger) async throws {
        let directory = IdentityDirectory(dataDirectory: configuration.dataDirectory)
        let identity = try directory.read()
        guard identity.machine == configuration.name.text else {
            throw ShellError(
                .wrongOwner, "run as \(configuration.name)",
                underlying: "\(configuration.dataDirectory) belongs to node \(identity.machine);"
                    + " correct \"name\" or \"dataDirectory\"")
        }
        let trust = try MachineTrust(identity)
        let apiLoops = MultiThreadedEventLoopGroup(numberOfThreads: Self.apiThreads)
        let health = ProxyHealthServer(group: apiLoops, trust: trust, logger: logger)
        let shell = try makeShell(identity, in: directory, trust, health, logger)
        try await shell.liveness.prepareGuards()
        await shell.applyRevocations()
        if acceptsStoreCalls { await shell.acceptStoreCalls() }
        let (runtime, network) = (shell.runtime, shell.network)
        let streams = ContainerStreams(
            runtime: runtime, tunnel: MachineTunnel(trust: trust), jobs: JobQueue(),
            frontProxy: shell.frontProxy)

        let pacer: NIOLoopBound<TurnPacer> = try await TurnPacer.start(on: shell.eventLoop)
        let datagrams = try await bindMesh(shell.liveness)
        let links = try await bindLinks(shell.liveness, trust)
        let auditor = try Auditor(configuration.audit, logger: logger)
        let routes = ClusterRoutes(
            configuration: configuration, clusterID: identity.clusterID, shell: shell,
            images: await shell.images, monitor: NodeMonitor(await shell.monitorHost),
            rollouts: await RolloutService(
                shell.rolloutHost, shell.nodeAgent, isWorker: shell.isWorker))
        let front = APIFront(shell: shell, routes: routes, auditor: auditor)
        await shell.attach(front: front, streams: streams, auditor: auditor, pacer: pacer)
        await shell.liveness.attach(
            datagrams: datagrams, links: links,
            pacer: try await TurnPacer.start(on: shell.liveness.eventLoop),
            stateLoop: shell.asStateLoop)
        await shell.nodeAgent.start { shell.deliver(.kubelet(.onTrial($0))) }
        let server = try await listen(front, trust, apiLoops)
        await listenAsKubelet(front, trust, apiLoops, logger)
        try await startDNS(shell, on: apiLoops.next())
        network.prepare(onRulesLost: shell.dns.restoreRules)
        let networkWatch: NetworkWatch = NetworkWatch(configuration, shell)
        await networkWatch.report()
        await enter(shell, identity)
        // These end with the process: they may be waiting for a disk, a peer or a client.
        Task { await streams.jobs.run() }
        Task { await CredentialWatch(shell: shell).run() }
        Task { await PathWatch(shell: shell).run() }
        if !shell.isWorker { startServerParts(shell) }
        if shell.isWorker { Task { await shell.workerVolumes.cleanUp() } }
        Systemd.notifyReady()
        logger.info(
            """
            \(configuration.name) serves \
            https://\(configuration.address):\(configuration.api.port)
            """)
        let work: Task<Void, Never> = Task { await runJobsAndWatches(shell, networkWatch) }
        await waitForStop(shell, server)
        await shell.dns.handOver()
        runtime.shutDown()
        if await !cancel(work) { logger.warning("exiting although an operation has not finished") }
        ReplicatedVolume.abortMounts(configuration)
        if let reason = await expulsion(of: shell, clones) { throw reason }
    }

    private func runJobsAndWatches(_ shell: DaemonShell, _ networkWatch: NetworkWatch) async {
        await withTaskGroup(of: Void.self) { group in
            group.addTask { try? await shell.runtime.run() }
            group.addTask { await shell.jobs.run() }
            let watch: RuntimeWatch = RuntimeWatch(configuration: configuration, shell: shell)
            group.addTask { await watch.watchReadiness() }
            group.addTask { await watch.watchExits() }
            group.addTask { await networkWatch.run() }
            group.addTask { await StaticPodWatch(configuration, shell, shell.logger).run() }
        }
    }

    // MARK: Parts

    private func startServerParts(_ shell: DaemonShell) {
        AddOnWatch.start(shell)
        Task { await shell.snapshots.run() }
        Task { await shell.backups.run() }
        Task { await shell.images.keeper.run() }
        Task { await shell.alerts.run() }
        Task { await shell.rollouts.run() }
        if configuration.raft.neverVote { Task { await VoterWatch(shell: shell).run() } }
        Task { await shell.replicatedStorage.run() }
    }

    /// A worker does without one that it cannot read, since a server sends it all again.
    private func savedView(_ key: GossipIdentity, _ logger: Logger) throws -> SavedView {
        let fencing: Int =
            configuration.fencing.leaseMilliseconds + configuration.fencing.marginMilliseconds
        guard fencing <= DaemonLimits.workerLeaseMax.milliseconds else {
            throw ShellError(
                .badRequest, "run as a worker",
                underlying: "fencing.leaseMilliseconds and fencing.marginMilliseconds exceed "
                    + "\(DaemonLimits.workerLeaseMax.milliseconds) together; lower them")
        }
        let file: ViewFile = ViewFile(
            dataDirectory: configuration.dataDirectory, of: configuration.name, key: key)
        do {
            return try file.read().map(SavedView.init(decoding:)) ?? SavedView()
        } catch {
            logger.warning("ignoring the saved view", metadata: ["error": "\(error)"])
            return SavedView()
        }
    }

    /// Nobody but the shell keeps the core and what was read of the disk: what the Store held at
    /// the start would stay in memory for as long as the daemon runs.
    private func makeShell(
        _ identity: IdentityDirectory.Contents, in directory: IdentityDirectory,
        _ trust: MachineTrust, _ health: ProxyHealthServer, _ logger: Logger
    ) throws -> DaemonShell {
        var identity = identity
        let log = try open(&identity, in: directory)
        guard let sealer = identity.sealer,
            let vaultKey = GossipIdentity(secretKey: identity.vaultKey)
        else {
            throw ShellError(
                .identity, "read the node's keys",
                underlying: "the identity file is corrupt")
        }
        // Earlier versions keep no spare, and let one fall behind.
        let spare: IdentityDirectory.Contents? = try? directory.spare.read()
        if spare?.storageKeys != identity.storageKeys { try? directory.write(identity) }
        var settings = DaemonConfiguration(
            configuration, identity: identity, certificate: sealer.certificate)
        settings.neighbours = neighbours
        settings.kubelet.localVolumeDirectories = try LocalVolumeDirectories(
            dataDirectory: configuration.dataDirectory
        ).add(configuration.storage.localDirectory)
        settings.limits.scanSeats = 4 * Self.apiThreads
        let cores: (state: DaemonCore, liveness: LivenessCore) = DaemonCore.make(
            configuration: settings,
            restored: log.restored, store: log.store,
            saved: settings.isWorker ? try savedView(vaultKey, logger) : SavedView(),
            random: Random(seed: .random(in: 0 ... .max)), now: .now, wallTime: .now)
        let liveness: LivenessShell = LivenessShell(
            cores.liveness, limits: settings.limits.liveness, configuration: configuration,
            sealer: sealer, log: log.directory,
            eventLoop: makeLoop(.liveness), logger: logger)
        log.directory.onPersisted(liveness.didPersist)
        let view: NIOLockedValueBox<RequestView?> = NIOLockedValueBox(nil)
        return DaemonShell(
            configuration: configuration,
            identity: DaemonShell.Identity(
                directory: directory, contents: identity, vaultKey: vaultKey, trust: trust),
            core: cores.state, liveness: liveness, log: log.directory,
            runtime: try RuntimeClient(
                endpoint: configuration.containerRuntime.endpoint,
                driver: RBDDriver(configuration), keptLogs: keptLogs(view)), view: view,
            network: MachineNetwork(
                configuration: configuration, wireGuardKey: identity.wireGuardKey, health: health,
                pluginDirectory: RuntimeSettings.installedPluginDirectory, logger: logger),
            eventLoop: makeLoop(.stateLoop), logger: logger)
    }

    private func keptLogs(_ view: NIOLockedValueBox<RequestView?>) -> KeptLogs {
        let kubelet: MachineConfiguration.Kubelet = configuration.kubelet
        return KeptLogs(
            root: kubelet.logDirectory,
            retention: LogRetention(
                days: kubelet.keepLogsDays, megabytes: kubelet.keepLogsMegabytes)
        ) { name in view.withLockedValue { $0 }.flatMap { LogRecord(of: name, in: $0.snapshot) } }
    }

    private func makeLoop(_ priority: ThreadPriority) -> any EventLoop {
        let loop: any EventLoop = MultiThreadedEventLoopGroup(numberOfThreads: 1).next()
        loop.execute { priority.apply() }
        return loop
    }

    /// The network whose machines hear this one without a router.
    private var neighbours: IPv4Network? {
        let (address, network) = (configuration.address, configuration.network)
        if network.alwaysTunnel { return IPv4Network("\(address)/32") }
        return (try? MachineInterface(of: address))?.segment
    }

    /// Opens the log with the identity's keys, which are on the disk before anything is sealed with
    /// them, and forgets those that seal nothing any more.
    private func open(
        _ identity: inout IdentityDirectory.Contents, in directory: IdentityDirectory
    ) throws(ShellError) -> LogDirectory.Contents {
        var rotation = StorageKeyRotation(keyCount: identity.storageKeys?.entries.count ?? 0)
        var log: LogDirectory.Contents?
        var next: StorageKeyRotation.Step? = rotation.start()
        while let step = next {
            let keys: StorageKeys = identity.storageKeys ?? .none
            switch step {
            case .addKey:
                identity.storageKeys = keys.adding(at: .now)
                try directory.write(identity)
            case .reencrypt where identity.isWorker:
                log = try LogDirectory.openOrReplace(
                    configuration.dataDirectory, clusterID: identity.clusterID, keys: keys)
            case .reencrypt:
                log = try LogDirectory.open(
                    configuration.dataDirectory, clusterID: identity.clusterID, keys: keys)
            case .dropOldKeys:
                identity.storageKeys = keys.newestOnly
                try directory.write(identity)
            }
            next = rotation.finishStep(succeeded: true)
        }
        guard let log else { preconditionFailure("the steps of a start did not open the WAL") }
        return log
    }

    private func bindMesh(_ shell: LivenessShell) async throws -> NIOLoopBound<DatagramSocket> {
        try await reportingPort(configuration.mesh.port, "mesh.port") {
            try await DatagramSocket.bind(
                address: configuration.address, port: configuration.mesh.port,
                on: shell.eventLoop,
                admit: { head, bytes in
                    shell.sealer.withLockedValue { $0.admits(head, bytes: bytes) }
                }
            ) { source, bytes in
                shell.assumeIsolated { $0.receiveDatagram(bytes, from: source) }
            }
        }
    }

    private func bindLinks(
        _ shell: LivenessShell, _ trust: MachineTrust
    ) async throws -> NIOLoopBound<PeerLinks> {
        let eventLoop = shell.eventLoop
        let links = try await eventLoop.submit {
            NIOLoopBound(PeerLinks(eventLoop: eventLoop, trust: trust), eventLoop: eventLoop)
        }.get()
        try await reportingPort(configuration.raft.port, "raft.port") {
            try await PeerLinks.listen(
                address: configuration.address, port: configuration.raft.port, on: eventLoop,
                trust: trust
            ) { sender, message, channel in
                shell.assumeIsolated { $0.receive(message, from: sender, on: channel) }
            }
        }
        return links
    }

    private func listen(
        _ front: APIFront, _ trust: MachineTrust, _ group: any EventLoopGroup
    ) async throws -> HTTPServer {
        let server = HTTPServer(group: group, receiver: front, trust: trust)
        try await reportingPort(configuration.api.port, "api.port") {
            _ = try await server.listen(
                address: "0.0.0.0", port: configuration.api.port)
        }
        let socket = AdministrationClient(configuration: configuration).socket
        _ = try await server.listen(socket: socket)
        chmod(socket, 0o600)
        return server
    }

    /// A machine whose port somebody else has serves everything else.
    private func listenAsKubelet(
        _ front: APIFront, _ trust: MachineTrust, _ group: any EventLoopGroup, _ logger: Logger
    ) async {
        let port = KubeletConfiguration.port
        var limits = HTTPLimits()
        limits.connections = 1_024
        limits.bodyBytes = 0
        let server = HTTPServer(
            group: group, receiver: KubeletFront(front: front, node: configuration.name.text),
            trust: trust, limits: limits)
        do {
            _ = try await server.listen(address: "0.0.0.0", port: port)
        } catch {
            logger.warning(
                """
                cannot listen on the kubelet port; its endpoints are available only through the API
                """,
                metadata: ["port": "\(port)", "error": "\(error)"])
        }
    }

    private func startDNS(_ shell: DaemonShell, on eventLoop: any EventLoop) async throws {
        try await reportingPort(configuration.dns.port, "dns.port") {
            try await shell.dns.start(
                on: eventLoop, formerPeers: shell.peersFile.read().map(\.address))
        }
    }

    /// Joins the mesh through everyone known, and starts the cores' clocks.
    private func enter(
        _ shell: DaemonShell, _ identity: IdentityDirectory.Contents
    ) async {
        let seeds = identity.gossipSeeds(knowing: shell.peersFile.read())
        shell.liveness.learn(seeds)
        await shell.announceStorage()
        shell.deliver(.start(seeds: seeds))
        guard let bootstrap = identity.bootstrap else { return }
        shell.deliver(.bootstrap(bootstrap.map(\.operation)))
    }

    // MARK: Stop

    /// Returns after SIGTERM or SIGINT, or when the cluster has removed this machine, and the
    /// goodbye is out. Pods run on, unless the machine itself is going down.
    private func waitForStop(_ shell: DaemonShell, _ server: HTTPServer) async {
        let (signals, continuation) = AsyncStream.makeStream(of: Int32.self)
        let sources = [SIGTERM, SIGINT, SIGPWR].map { number in
            signal(number, SIG_IGN)
            let source = DispatchSource.makeSignalSource(signal: number, queue: .global())
            source.setEventHandler { continuation.yield(number) }
            source.resume()
            return source
        }
        await shell.whenExpelled { continuation.yield(0) }
        let inhibitor: ShutdownInhibitor = ShutdownInhibitor()
        let grace: Span = .seconds(Int64(configuration.kubelet.shutdownGracePeriodSeconds))
        // Backups, replicated storage and the goodbye take the rest.
        inhibitor.start(delay: grace + .seconds(30), shell.logger) { continuation.yield(SIGPWR) }
        for await number in signals {
            guard number != 0 else { break }
            shell.logger.info("stopping", metadata: ["signal": "\(number)"])
            if !shell.isWorker { await shell.backups.shutDown() }
            if shell.isWorker { await shell.workerVolumes.shutDown() }
            guard await MachinePower.isGoingOff(number) else { break }
            shell.logger.info("node is shutting down: terminating its Pods")
            await shell.endPods(
                within: grace,
                criticalGrace: .seconds(
                    Int64(configuration.kubelet.shutdownGracePeriodCriticalPodsSeconds)))
            if !shell.isWorker { await shell.replicatedStorage.shutDown() }
            break
        }
        server.sayGoodbye()
        // A goodbye would be that of the other machine of this name.
        if await shell.nameConflict == nil { await shell.leave(within: Self.leaveTimeout) }
        if inhibitor.release() {
            // systemd would restart a daemon that exits now, and that would start the Pods again.
            // A shutdown that fails sends no signal.
            DispatchQueue.global().asyncAfter(deadline: .now() + 120) { continuation.finish() }
            _ = await signals.first { _ in true }
        }
        for source in sources { source.cancel() }
    }

    /// Returns whether the work has ended within two seconds. It may wait for a hung mount, while
    /// the node's lease runs out.
    private func cancel(_ work: Task<Void, Never>) async -> Bool {
        work.cancel()
        let timer: Task<Void, any Error> = Task { try await Task.sleep(for: .seconds(2)) }
        Task {
            await work.value
            timer.cancel()
        }
        _ = await timer.result
        return timer.isCancelled
    }

    /// Why the machine had to end; nil when somebody told it to.
    private func expulsion(of shell: DaemonShell, _ clones: CloneCheck?) async -> ShellError? {
        if await shell.isRemoved {
            return ShellError(
                .identity, "run as \(configuration.name)",
                underlying: "this node was removed from the cluster; to rejoin, run \"podmesh"
                    + " reset\" here, and get a new token: "
                    + TokenAdvice.text(for: shell.isWorker ? WorkerProfile() : nil))
        }
        guard let record = await shell.nameConflict else { return nil }
        return clones?.yield(to: record.address.ip)
            ?? ShellError(.nameTaken, "run as \(configuration.name)")
    }

    private func reportingPort<Value>(
        _ port: Int, _ field: String, _ bind: () async throws -> Value
    ) async throws(ShellError) -> Value {
        do {
            return try await bind()
        } catch let error as ShellError {
            throw error
        } catch let error as IOError where error.errnoCode == EADDRINUSE {
            throw ShellError(
                .addressInUse, "listen on port \(port) (\(field) in the configuration)",
                underlying:
                    "the port is in use; stop the program that uses it or choose another port")
        } catch let error as IOError where error.errnoCode == EADDRNOTAVAIL {
            throw ShellError(
                .badRequest, "listen on \(configuration.address) (address in the configuration)",
                underlying: "no network interface of this node has this address; correct it")
        } catch {
            throw ShellError(
                .other, "listen on port \(port) (\(field) in the configuration)",
                underlying: HTTPClient.reason(of: error))
        }
    }

    private func makeLogger() -> Logger {
        var logger = Logger(label: "podmesh") { StreamLogHandler.standardError(label: $0) }
        logger.logLevel = Logger.Level(rawValue: configuration.logLevel) ?? .info
        return logger
    }
}
