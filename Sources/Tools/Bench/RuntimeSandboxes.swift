import Base
import ContainerRuntime
import Dispatch
import Foundation
import Kubelet

/// Pods that are made by driving the container runtime, with nothing in between: a sandbox, and a
/// container that is created and started in it.
///
/// They are the Pods that a kubelet asks for: in a control group each, with a resolver, a hosts
/// file, a termination log, a token, and parts of `/proc` hidden. Making those files is a kubelet's
/// work, so all Pods here share one set that is made before.
struct RuntimeSandboxes: Sendable {
    let client: RuntimeClient
    let folder: String

    private var mounts: [Mount] {
        [
            Mount(hostPath: "\(folder)/hosts", containerPath: "/etc/hosts"),
            Mount(hostPath: "\(folder)/termination-log", containerPath: "/dev/termination-log"),
            Mount(
                hostPath: "\(folder)/token",
                containerPath: "/var/run/secrets/kubernetes.io/serviceaccount", readOnly: true),
        ]
    }

    func makeFiles() async throws {
        let steps = mounts.map { mount -> PreparationStep in
            mount.readOnly
                ? .directory(path: mount.hostPath, mode: 0o755, group: nil)
                : .touch(path: mount.hostPath, mode: 0o644)
        }
        _ = try await client.perform(.prepare(steps)).get()
    }

    var isEmpty: Bool {
        get async throws { try await state().sandboxes.isEmpty }
    }

    /// All at once; the client lets as many requests through at a time as it does for the kubelet.
    func start(count: Int) async throws -> PodsRun {
        let watch = Stopwatch()
        var run = PodsRun(seconds: 0)
        try await withThrowingTaskGroup(of: Double.self) { group in
            for number in 0..<count {
                group.addTask { try await startOne("direct-\(number)", since: watch) }
            }
            for try await time in group { run.times.append(time) }
        }
        run.seconds = watch.elapsedSeconds
        return run
    }

    /// Milliseconds of each.
    func startOneByOne(count: Int) async throws -> Samples {
        var samples = Samples()
        for number in 0..<count {
            samples.append(try await startOne("alone-\(number)", since: Stopwatch()))
        }
        return samples
    }

    private func startOne(_ name: String, since watch: Stopwatch) async throws -> Double {
        let uid = UUID().uuidString.lowercased()
        var sandbox = SandboxConfiguration(
            podName: name, podNamespace: "default", podUID: uid, attempt: 0)
        sandbox.hostname = name
        sandbox.logDirectory = "\(folder)/direct/\(uid)"
        sandbox.cgroupParent = Self.cgroup(of: uid)
        sandbox.dns = DNSConfiguration(
            servers: ["127.0.0.1"], searches: ["cluster.local"], options: ["ndots:5"])
        let made = try await client.perform(.runSandbox(sandbox)).get()
        guard case .sandbox(let state) = made else { throw BenchError("no sandbox: \(made)") }
        var container = ContainerConfiguration(name: "c", attempt: 0, image: PodsBench.image)
        container.command = PodsBench.command
        container.logPath = "c/0.log"
        container.mounts = mounts
        container.resources = LinuxResources(
            cpuShares: 2, cpuPeriod: 100_000, oomScoreAdjustment: 1_000)
        container.security.maskedPaths = SecurityContext.usuallyMasked
        container.security.readOnlyPaths = SecurityContext.usuallyReadOnly
        let created = try await client.perform(
            .createContainer(sandboxID: state.id, container, sandbox: sandbox)
        ).get()
        guard case .container(let id) = created else { throw BenchError("no container") }
        _ = try await client.perform(.startContainer(id: id)).get()
        return watch.elapsedSeconds * 1_000
    }

    private static func cgroup(of uid: String) -> String { "/kubepods/pod\(uid)" }

    /// As many at a time as are made.
    func removeAll() async throws {
        let sandboxes = try await state().sandboxes
        try await withThrowingTaskGroup(of: Void.self) { group in
            for part in 0..<RuntimeClient.buildsAtOnce {
                group.addTask {
                    for index in stride(
                        from: part, to: sandboxes.count, by: RuntimeClient.buildsAtOnce)
                    {
                        let id = sandboxes[index].id
                        _ = try await client.perform(.stopSandbox(id: id)).get()
                        _ = try await client.perform(.removeSandbox(id: id)).get()
                        try CgroupFolders.removeIfEmpty(Self.cgroup(of: sandboxes[index].podUID))
                    }
                }
            }
            try await group.waitForAll()
        }
    }

    /// For the end of the process, which waits for nothing else.
    func removeAllBlocking() {
        let done = DispatchSemaphore(value: 0)
        Task {
            try? await removeAll()
            done.signal()
        }
        _ = done.wait(timeout: .now() + 60)
    }

    private func state() async throws -> RuntimeState {
        let list = RuntimeRequest.listState(podLogRoot: "")
        guard case .state(let state) = try await client.perform(list).get() else {
            throw BenchError("the container runtime gave no list")
        }
        return state
    }
}
