import Base
import ContainerRuntime
import Foundation
import HostSystem
import Synchronization
import Testing

/// What is written to the watchdog, for which a FIFO stands in.
@Suite struct WatchdogProcessTests {
    private let path = FileManager.default.temporaryDirectory.appending(path: "dog-\(UUID())").path

    /// Runs a process for one round per step, and then withdraws its orders.
    private func written(_ steps: [(isMounted: Bool, isExpired: Bool)]) throws -> String {
        try #require(mkfifo(path, 0o600) == 0)
        defer { for suffix in ["", ".orders", ".orders.lock"] { unlink(path + suffix) } }
        let device = try File(opening: path, O_RDONLY | O_NONBLOCK)
        let file = GuardFile(path: path + ".orders")
        let left = Mutex(steps[...])
        let accept: WatchdogDevice.SetTimeout = { $1 }
        let process = WatchdogProcess(file: file, device: path, setTimeout: accept) {
            let step = left.withLock { $0.popFirst() }
            let end: Instant = step?.isExpired == true ? .zero : .now + .minutes(60)
            try file.write(step == nil ? [] : [.init(end: end, path: "/disk/")])
            return step?.isMounted == true ? ["/pods/disk/mount"] : []
        }
        try process.run()
        var bytes = [UInt8](repeating: 0, count: 64)
        let count = read(device.descriptor, &bytes, bytes.count)
        return String(decoding: bytes.prefix(max(0, count)), as: UTF8.self)
    }

    @Test func `it is kept alive except while the lease is over, and disarmed at the end`() throws {
        #expect(try written([(true, false), (true, true), (true, true), (true, false)]) == "..V")
    }

    @Test func `it is disarmed while nothing is mounted`() throws {
        #expect(try written([(false, true), (true, false), (false, true)]) == "V.V")
    }

    @Test func `a file is no watchdog, and is left disarmed`() throws {
        try Data().write(to: URL(filePath: path))
        defer { unlink(path) }
        #expect(throws: ShellError.self) { try WatchdogDevice.check(path) }
        #expect(try SystemFile.text(of: path) == "")
        #expect(throws: ShellError.self) { _ = try WatchdogDevice(arming: path) }
        #expect(try SystemFile.text(of: path) == "V")
    }

    @Test func `earlier directories of local volumes are remembered`() throws {
        try Folder.make(path)
        defer { try? FileTree.remove(path) }
        _ = try LocalVolumeDirectories(dataDirectory: path).add("/mnt/a")
        let all = try LocalVolumeDirectories(dataDirectory: path).add("/mnt/b")
        #expect(all == ["/var/lib/podmesh/volumes", "/mnt/a", "/mnt/b"])
    }
}
