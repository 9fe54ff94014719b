import Foundation
import Testing

/// The CSI driver in `Clients/storage`, installed in a cluster.
struct TestDriver: Sendable {
    /// What the driver did for a node: attach, stage, publish or a reverse.
    struct Event: Sendable {
        let node: String
        let action: String
        let path: String
    }

    @TaskLocal static var cluster: Cluster = .storage
    static let sources = "\(cluster.root)/Tests/JourneyTests/Clients/storage"
    private static var store: String { "\(cluster.state)/store" }

    private let controller: RunningCommand

    /// Runs the body on a new cluster, so that a volume that one test leaves stuck fails no other.
    /// Expects no protocol violation, and no loop device afterwards.
    static func withCluster(_ body: @Sendable (TestDriver) async throws -> Void) async throws {
        let test = try #require(Test.current)
        try await RunningCluster.running(cluster).provideScope(for: test, testCase: nil) {
            let driver = TestDriver(controller: try start("controller", [store]))
            do {
                try await eventually("the controller is ready") {
                    driver.controller.output.contains("ready")
                }
                try await cluster.apply(read("\(sources)/driver.yaml"))
                try await body(driver)
                let violations = try read("\(store)/violations")
                guard violations.isEmpty else { throw Failed("the driver saw violations") }
                _ = await driver.controller.stop()
            } catch {
                Issue.record("\(error)\n\(await driver.stopAndDescribe())")
            }
        }
        try await eventually("no loop device is left") {
            let devices = try await Command(arguments: ["losetup", "--list"]).run()
            return devices.succeeded && !devices.output.contains(store)
        }
    }

    /// Starts one of its programs with Debian's Python, for which their libraries are installed.
    static func start(_ program: String, _ arguments: [String]) throws -> RunningCommand {
        try Command(
            arguments: ["/usr/bin/python3", "-B", "\(sources)/\(program).py"] + arguments,
            environment: cluster.environment
        ).start()
    }

    static func read(_ path: String) throws -> String {
        try String(contentsOfFile: path, encoding: .utf8)
    }

    func events() throws -> [Event] {
        try Self.read("\(Self.store)/events").split(separator: "\n").compactMap { line in
            let words = line.split(separator: " ").map(String.init)
            return words.count == 3 ? Event(node: words[0], action: words[1], path: words[2]) : nil
        }
    }

    /// Waits until the node has neither a mount nor a mount point left of any volume.
    func waitUntilClean(_ node: String) async throws {
        let paths = try events().filter {
            $0.node == node && ["stage", "publish"].contains($0.action)
        }
        try await eventually("\(node) has cleaned up") {
            let mounts = try await Self.cluster.inside(node, "cat", "/proc/self/mounts")
            let left = mounts.lines.filter { $0.hasPrefix("/host/dev/loop") }
            guard mounts.succeeded, left.isEmpty else { throw Failed("mounted: \(left)") }
            for path in paths.map(\.path) {
                let absent = try await Self.cluster.inside(node, "test", "!", "-e", path)
                guard absent.succeeded else { throw Failed("\(path) exists") }
            }
            return true
        }
    }

    func waitUntilDetached() async throws {
        try await eventually("no VolumeAttachment is left") {
            let left = try await Self.cluster.kubectl("get", "volumeattachments", "--output=name")
            return left.succeeded && left.lines.isEmpty
        }
    }

    /// Runs e2fsck, without repairs, on the only volume.
    func checkFileSystem() async throws {
        let files = try FileManager.default.contentsOfDirectory(atPath: Self.store)
        let image = try #require(files.first { $0.hasSuffix(".img") })
        let check = try await Command(arguments: ["e2fsck", "-fn", "\(Self.store)/\(image)"]).run()
        guard check.succeeded else { throw Failed("\(check)") }
    }

    /// The evidence of a failure, which is removed with the cluster.
    private func stopAndDescribe() async -> String {
        var parts = ["violations", "events"].map {
            "\($0):\n\((try? Self.read("\(Self.store)/\($0)")) ?? "")"
        }
        let commands = [
            "get pods,pvc,pv,volumeattachments,csinodes --output=wide", "get events",
            "logs --selector=app --prefix --tail=20",
        ]
        for command in commands {
            let line = "kubectl --request-timeout=5s \(command)".split(separator: " ")
            let result = try? await Command(
                arguments: line.map(String.init), environment: Self.cluster.environment
            ).run()
            parts.append(result?.description ?? "")
        }
        parts.append(await controller.stop().description)
        return parts.joined(separator: "\n")
    }
}
