import Ceph
import ContainerRuntime
import Daemon
import HostFacts
import HostSystem
import Kubelet
import Logging
import NIOConcurrencyHelpers
import NodeConfiguration
import Objects

/// Tells the kubelet what the machine is, whether it can run Pods, which containers exit, and which
/// CSI drivers and device plugins it has.
struct RuntimeWatch: Sendable {
    let configuration: MachineConfiguration
    let shell: DaemonShell
    private let sandboxProblems: NIOLockedValueBox<[HostProblem]> = NIOLockedValueBox([])

    /// How often the runtime is asked whether it is ready.
    private static let readinessPeriod: Duration = .seconds(5)
    private static let readinessRetry: Duration = .milliseconds(50)
    /// How often the machine is examined again: its runtime or its resolver may have changed.
    private static let factsPeriod: Duration = .seconds(60)
    private static let pluginPeriod: Duration = .seconds(1)

    /// What the kubelet has been told.
    private struct Reported {
        var facts: MachineFacts?
        var readiness: String?
        var problem: String?
    }

    func watchReadiness() async {
        shell.deliver(.kubelet(.nodeAnnotation(Node.versionAnnotation, Version.text)))
        async let _: Void = watchDevicePlugins()
        // Before any Pod is admitted: it may need the directories, or have volumes mounted.
        await recoverCSIVolumes()
        async let _: Void = watchPlugins()
        var reported: Reported = Reported()
        var problems: [HostProblem] = []
        var nextExamination: ContinuousClock.Instant = .now
        var sandboxWatch: Task<Void, Never>?
        defer { sandboxWatch?.cancel() }
        while !Task.isCancelled {
            var (isReady, message): (Bool, String) = await shell.runtime.readiness()
            if isReady, nextExamination <= .now {
                if let found = await examine(&reported) {
                    problems = found
                    nextExamination = .now + (found.isEmpty ? Self.factsPeriod : .seconds(10))
                } else if reported.facts == nil {
                    (isReady, message) = (false, "container runtime is down: no version reported")
                }
            }
            // A runtime that comes back may have another cgroup driver.
            if !isReady { nextExamination = .now }
            // Other full file systems are a matter of disk pressure.
            let current: [HostProblem] =
                FileSystemHealth.readOnly(configuration.writtenDirectories)
                + FileSystemHealth.full(["/run"]) + (await shell.readinessProblems)
            report(current + problems + sandboxProblems.withLockedValue { $0 }, &reported)
            if isReady, let failure = await recoverImages(&reported) {
                (isReady, message) = (false, failure)
            }
            if isReady, sandboxWatch == nil {
                try? await shell.runtime.discardPartialPulls()
                await importImages(&reported)
                sandboxWatch = Task {
                    async let _: Void = watchArchives()
                    await watchSandboxImage()
                }
            }
            report(isReady: isReady, message, &reported)
            await Tick.wait(every: message.isEmpty ? Self.readinessPeriod : Self.readinessRetry)
        }
    }

    func watchExits() async {
        while !Task.isCancelled {
            try? await shell.runtime.watchNotices { notice in
                shell.deliver(.kubelet(.containerExited(id: notice.id)))
            }
            SandboxImage(of: shell.runtime).forgetName()
            try? await Task.sleep(for: Self.readinessRetry)
        }
    }

    /// Apart from the other checks, because a pull may hang.
    private func watchSandboxImage() async {
        while !Task.isCancelled {
            let problem: HostProblem? = await SandboxImage(of: shell.runtime).restore(shell.logger)
            // The first cause stays: a network error reads differently each time.
            sandboxProblems.withLockedValue { known in
                known = problem.map { [known.first ?? $0] } ?? []
            }
            await Tick.wait(every: Self.readinessPeriod)
        }
    }

    private func watchArchives() async {
        await ImageArchives(directories: [configuration.imageDirectory])
            .watch(with: shell.runtime, shell.logger) {
                shell.deliver(.kubelet(.nodeWarning(reason: "ImageImportFailed", message: $0)))
            }
    }

    private func recoverCSIVolumes() async {
        do {
            let points: [CSIMountPoint] = try await onBlockingThread { CSIFiles().mountPoints() }
            shell.deliver(.kubelet(.csiMountsFound(points)))
            try await onBlockingThread { try CSIFiles().create() }
        } catch {
            shell.logger.error(
                "CSI drivers will not start; make \(CSIMountPoint.root) writable: \(error)")
        }
    }

    private func watchDevicePlugins() async {
        do {
            try await DevicePluginServer { shell.deliver(.kubelet($0)) }.run()
        } catch {
            if !Task.isCancelled { shell.logger.error("device plugins cannot register: \(error)") }
        }
    }

    private var pluginSockets: [String: String] {
        var sockets: [String: String] = CSIFiles().sockets()
        if let driver = shell.runtime.driver, driver.isAvailable {
            sockets[driver.plugin.endpoint] = ""
        }
        return sockets
    }

    private func watchPlugins() async {
        var reported: [String: String]?
        while !Task.isCancelled {
            if let sockets = try? await onBlockingThread({ pluginSockets }),
                sockets != reported
            {
                reported = sockets
                shell.deliver(.kubelet(.pluginSockets(sockets)))
            }
            await Tick.wait(every: Self.pluginPeriod)
        }
    }

    /// Reports the machine's facts and returns its problems; nil while the runtime is silent.
    private func examine(_ reported: inout Reported) async -> [HostProblem]? {
        let runtime: RuntimeClient = shell.runtime
        guard let version = await runtime.version(), let features = await runtime.features(),
            let settings = await runtime.readSettings()
        else { return nil }
        var facts: MachineFacts = .ofThisMachine(
            disk: configuration.dataDirectory, runtime: version)
        facts.runtime = features
        facts.reservedMemoryBytes = CephFiles(configuration).reservedMemoryBytes
        facts.runtime.defaultHandler = CrunAppArmor().defaultHandler(for: settings)
        facts.runtime.hasUnprivilegedNetworking = configuration.hasOwnContainerd
        facts.runtime.hasCDI = settings.hasCDI ?? (Programs.version(in: version).first ?? 0 >= 2)
        // Some file systems report another size each time.
        facts.ephemeralStorageBytes =
            reported.facts?.ephemeralStorageBytes ?? facts.ephemeralStorageBytes
        if facts != reported.facts { shell.deliver(.kubelet(.machine(facts))) }
        reported.facts = facts
        return try? await onBlockingThread {
            CgroupControllers.problems + settings.problems(containerd: version)
        }
    }

    /// The kubelet starts no Pod until this has succeeded once. Returns why it has not.
    private func recoverImages(_ reported: inout Reported) async -> String? {
        do {
            try await DurableImages.start(
                on: shell.runtime, dataDirectory: configuration.dataDirectory, shell.logger
            ) {
                report(isReady: false, "checking images that were not synced", &reported)
            }
            return nil
        } catch {
            return "cannot check the runtime's images: \(error)"
        }
    }

    /// New Pods wait meanwhile, instead of failing to pull.
    private func importImages(_ reported: inout Reported) async {
        let bundled: [String] = configuration.hasOwnContainerd ? [Installation.imageDirectory] : []
        let archives: ImageArchives = ImageArchives(
            directories: bundled + [configuration.imageDirectory])
        guard !archives.pending.isEmpty else { return }
        report(isReady: true, "importing image archives", &reported)
        await archives.importPending(with: shell.runtime, shell.logger)
    }

    private func report(isReady: Bool, _ message: String, _ reported: inout Reported) {
        let text: String = message.isEmpty ? "ready" : "not ready: \(message)"
        guard text != reported.readiness else { return }
        reported.readiness = text
        shell.deliver(.kubelet(.runtimeReady(isReady, message: message)))
        shell.logger.info("container runtime \(text)")
    }

    private func report(_ problems: [HostProblem], _ reported: inout Reported) {
        let text: String? = problems.first?.description
        guard text != reported.problem else { return }
        reported.problem = text
        shell.deliver(.kubelet(.hostProblem(text)))
        if let text { shell.logger.error("node is not ready: \(text)") }
    }
}
