import Base
import ContainerRuntime
import Foundation
import HostSystem
import Synchronization
import Testing

/// The process that ends Pods when the daemon cannot.
@Suite struct GuardTests {
    private let file = GuardFile(
        path: FileManager.default.temporaryDirectory.appending(path: "guard-\(UUID())").path)

    /// Runs a guard until `act`, which is told each cgroup that it ends, leaves it nothing to do.
    private func run(_ act: @escaping @Sendable (String) -> Void) throws {
        try GuardProcess(file: file, end: act).run()
        for name in ["", ".lock"] { try? FileManager.default.removeItem(atPath: file.path + name) }
    }

    @Test func `it ends what is over, not before, and again until it is told otherwise`() throws {
        let end = Instant.now + .milliseconds(120)
        try file.write([
            .init(end: end, path: "/kubepods/pod-a"),
            .init(end: end + .minutes(60), path: "/kubepods/pod-b"),
        ])
        let ended = Mutex<[String]>([])
        try run { [file] cgroup in
            #expect(Instant.now >= end)
            let count = ended.withLock { ended in
                ended.append(cgroup)
                return ended.count
            }
            if count == 3 { try? file.write([]) }
        }
        let names = ended.withLock { $0 }
        #expect(names == Array(repeating: "/kubepods/pod-a", count: 3))
    }

    @Test func `a renewed lease saves a Pod`() throws {
        // Late enough for the guard to have looked once before, on a busy machine too.
        let soon = Instant.now + .seconds(2)
        let late = soon + .milliseconds(150)
        try file.write([
            .init(end: .zero, path: "/first"), .init(end: soon, path: "/renewed"),
        ])
        let ended = Mutex<Set<String>>([])
        try run { [file] cgroup in
            ended.withLock { _ = $0.insert(cgroup) }
            if cgroup == "/first" {
                try? file.write([
                    .init(end: late, path: "/last"),
                    .init(end: late + .minutes(60), path: "/renewed"),
                ])
            } else {
                try? file.write([])
            }
        }
        let names = ended.withLock { $0 }
        #expect(names == ["/first", "/last"])
    }

    @Test func `one guard is enough, and one without orders goes`() throws {
        try run { _ in Issue.record("there was nothing to end") }
        try file.write([.init(end: .zero, path: "/a")])
        let lock = try #require(try file.lock())
        #expect(try file.lock() == nil)
        try run { _ in Issue.record("the other guard does that") }
        withExtendedLifetime(lock) {}
    }

    @Test func `the processes of a Pod are those in the groups below its own`() throws {
        let group = "podmesh-\(UUID().uuidString)"
        let manager = FileManager.default
        let hierarchy = try #require(
            ["/sys/fs/cgroup/pids", "/sys/fs/cgroup"].first {
                manager.fileExists(atPath: "\($0)/cgroup.procs")
            })
        let container = "\(hierarchy)/\(group)/container"
        try manager.createDirectory(atPath: container, withIntermediateDirectories: true)
        let process = Process()
        process.executableURL = URL(filePath: "/bin/sleep")
        process.arguments = ["60"]
        try process.run()
        try Data("\(process.processIdentifier)".utf8).write(
            to: URL(filePath: "\(container)/cgroup.procs"))
        CgroupFolders.kill("/\(group)")
        process.waitUntilExit()
        #expect(process.terminationReason == .uncaughtSignal)
        try CgroupFolders.removeIfEmpty("/\(group)/container")
        try CgroupFolders.removeIfEmpty("/\(group)")
    }

    @Test func `what nobody wrote as a whole is not read`() throws {
        #expect(file.read() == nil)
        try Data("12 /a\nnonsense\n".utf8).write(to: URL(filePath: file.path))
        #expect(file.read() == nil)
        try Data("12 /a b\n".utf8).write(to: URL(filePath: file.path))
        #expect(file.read() == [.init(end: Instant(nanoseconds: 12), path: "/a b")])
        try FileManager.default.removeItem(atPath: file.path)
    }
}
