import Base
import ContainerRuntime
import Foundation
import HostSystem
import Kubelet
import TestSupport
import Testing

/// A real containerd that pulls from `slow_registry.py`.
private final class Puller: Sendable {
    static let root =
        ProcessInfo.processInfo.environment["PODMESH_ROOT"]
        ?? URL(filePath: #filePath).appending(path: "../../../..").standardized.path

    let client: RuntimeClient
    private let folder: TestFolder
    private let processes: [Int32]

    init(_ containerd: String) throws {
        folder = try TestFolder()
        let path = folder.path
        try """
        version = 2
        root = "\(path)/root"
        state = "\(path)/state"
        disabled_plugins = ["io.containerd.nri.v1.nri", "io.containerd.internal.v1.opt"]
        plugins."io.containerd.transfer.v1.local".max_concurrent_downloads = 300
        grpc.address = "\(path)/socket"
        plugins."io.containerd.grpc.v1.cri".cni.conf_dir = "\(path)/cni"
        plugins."io.containerd.grpc.v1.cri".registry.config_path = "\(path)"
        """.write(toFile: "\(path)/config.toml", atomically: false, encoding: .utf8)
        processes = try [
            "registry": ["python3", "\(Self.root)/Tests/JourneyTests/Clients/slow_registry.py"],
            "log": [containerd, "--config", "\(path)/config.toml"],
        ].map { log, words in
            try DetachedProcess.start(
                "/usr/bin/timeout", ["timeout", "300"] + words,
                environment: ["PATH=/usr/bin:/usr/sbin"], log: "\(path)/\(log)")
        }
        client = try RuntimeClient(endpoint: "\(path)/socket")
        Task { [client] in try await client.run() }
    }

    func stop() {
        client.shutDown()
        for process in processes {
            kill(process, SIGTERM)
            _ = Spawn.wait(for: process)
        }
    }

    /// The registry's output.
    var lines: [String] {
        ((try? SystemFile.text(of: "\(folder.path)/registry")) ?? "").split(separator: "\n")
            .map(String.init)
    }

    func image(_ name: String) -> String { "127.0.0.1:\(lines[0])/\(name)" }

    func wait(until isDone: () async throws -> Bool) async throws {
        let end = ContinuousClock.now + .seconds(90)
        while try await !isDone() {
            guard .now < end else {
                let log = try SystemFile.text(of: "\(folder.path)/log")
                throw TestMachine.Failed(reason: "\(lines)\n\(log)")
            }
            try await Task.sleep(for: .milliseconds(50))
        }
    }

    func waitUntilReady() async throws {
        try await wait { await client.readiness().isReady && !lines.isEmpty }
        // containerd 2 would use TLS.
        try Folder.make("\(folder.path)/_default")
        try "server = 'http://127.0.0.1:\(lines[0])'\n[host]\n".write(
            toFile: "\(folder.path)/_default/hosts.toml", atomically: false, encoding: .utf8)
    }

    func pull(_ name: String) async throws -> ImageState? {
        try await client.pullImage(image(name), [], stallLimit: .seconds(6))
    }

    func warm(_ name: String, number: UInt64) async -> Bool {
        let request = RuntimeRequest.warmImage(number: number, image: image(name), credentials: [])
        return (try? await client.perform(request).get()) != nil
    }

    func cancelHalfway(_ name: String, number: UInt64) async throws {
        async let isPulled = warm(name + ":1", number: number)
        try await wait { lines.contains("\(name) halfway") }
        _ = await client.perform(.cancelWarmImage(number: number))
        let isCancelled = await !isPulled
        #expect(isCancelled)
    }

    /// How many layers are partly there after a garbage collection.
    func downloads() async throws -> Int {
        var lease = WireMessage()
        lease.append(1, "collect")
        _ = try await client.callContainerd("leases.v1.Leases", "Create", lease)
        lease.append(2, 1)
        _ = try await client.callContainerd("leases.v1.Leases", "Delete", lease)
        return try await client.callContainerd("content.v1.Content", "ListStatuses", .init())
            .messages(1).count
    }
}

@Suite struct PullTests {
    private static let programs = [
        "containerd", "\(Puller.root)/.build/newer-runtime/usr/bin/containerd",
    ]

    @Test(arguments: programs)
    func `pulls that hang delay no other`(program: String) async throws {
        let puller = try Puller(program)
        defer { puller.stop() }
        try await puller.waitUntilReady()
        try await withThrowingDiscardingTaskGroup { group in
            for number in 1...5 {
                let image = puller.image("stalled\(number):1")
                group.addTask {
                    _ = try? await puller.client.pullImage(image, [], stallLimit: .minutes(5))
                }
            }
            try await puller.wait { puller.lines.count { $0.hasSuffix("halfway") } == 5 }
            #expect(try await puller.pull("other:1") != nil)
            group.cancelAll()
        }
    }

    @Test(arguments: programs)
    func `a pull ends only when it stalls, also while it waits for another's layer`(program: String)
        async throws
    {
        let puller = try Puller(program)
        defer { puller.stop() }
        try await puller.waitUntilReady()
        async let first = puller.pull("slow:1")
        async let second = puller.pull("slow:2")
        let error = await #expect(throws: (any Error).self) { try await puller.pull("stalled:1") }
        #expect("\(error as Any)".contains("no progress for 6 s"))
        let images = try await [first, second]
        #expect(Set(images.compactMap { $0?.id }).count == 2)
        try await puller.wait { try await puller.downloads() == 0 }
    }

    @Test(arguments: programs)
    func `a cancelled warm pull resumes without a second manifest, or is discarded`(program: String)
        async throws
    {
        let puller = try Puller(program)
        defer { puller.stop() }
        try await puller.waitUntilReady()
        try await puller.cancelHalfway("warm", number: 1)
        #expect(try await puller.downloads() == 1)
        #expect(await puller.warm("warm:1", number: 2))
        let lines = puller.lines
        #expect(lines.count { $0 == "warm manifests" } == 1, "\(lines)")
        #expect(lines.count { $0 == "warm blobs 0" } == 1, "\(lines)")
        try await puller.cancelHalfway("unwanted", number: 3)
        #expect(try await puller.downloads() == 1)
        _ = try await puller.client.perform(.discardPartialPulls).get()
        try await puller.wait { try await puller.downloads() == 0 }
    }
}
