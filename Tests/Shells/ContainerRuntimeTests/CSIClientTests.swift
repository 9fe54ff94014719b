import Base
import ContainerRuntime
import Foundation
import Kubelet
import TestSupport
import Testing

/// The shell's side of CSI, with a server that gives one response to every call.
@Suite struct CSIClientTests {
    private let folder: TestFolder
    private let files: CSIFiles
    private let socket: String

    init() throws {
        folder = try TestFolder()
        files = CSIFiles(root: folder.path)
        try files.create()
        socket = "\(folder.path)/plugins_registry/d.sock"
    }

    private func perform(
        _ request: CSIRequest, within time: Duration = .seconds(30)
    ) async throws -> RuntimeResponse {
        try await CSIClient(files, deadline: .now + time).perform(request)
    }

    private func point(pod: String?, isBlock: Bool = false) -> CSIMountPoint {
        var point = CSIMountPoint(driver: "disk.test", handle: "a/b", name: "pv", podUID: pod)
        point.isBlock = isBlock
        point.attachmentUID = "a1"
        return point
    }

    private func exists(_ path: String) -> Bool { FileManager.default.fileExists(atPath: path) }

    @Test func `a registration socket is found, and its plugin is asked`() async throws {
        var (info, node) = (WireMessage(), WireMessage())
        info.append(1, "CSIPlugin")
        info.append(2, "disk.test")
        info.append(4, "1.0.0")
        node.append(1, "node-a")
        node.append(2, 8)
        node.append(3, Array("\n\u{06}\n\u{01}z\u{12}\u{01}a".utf8))
        // STAGE_UNSTAGE_VOLUME, and one that podmesh does not know.
        let capabilities: [UInt8] = [10, 4, 10, 2, 8, 1, 10, 4, 10, 2, 8, 99]
        let server = try await FakeRuntime(
            at: socket, first: [info.bytes, node.bytes], message: capabilities, manner: .pinging)
        var plugin = CSIPlugin(name: "disk.test", endpoint: socket, nodeID: "node-a")
        plugin.topology = ["z": "a"]
        plugin.capabilities = [.staging]
        plugin.volumesMax = 8
        #expect(Array(files.sockets().keys) == [socket])
        #expect(try await perform(.inspect(socket: socket)) == .plugin(plugin))
        try await server.close()
    }

    @Test(arguments: [false, true])
    func `mount points are recorded until they are removed`(isBlock: Bool) async throws {
        let server = try await FakeRuntime(at: socket, message: [], manner: .pinging)
        let staging = point(pod: nil, isBlock: isBlock)
        let target = point(pod: "uid", isBlock: isBlock)
        _ = try await perform(.stage(CSICall(endpoint: socket, point: staging)))
        _ = try await perform(.publish(CSICall(endpoint: socket, point: target), then: []))
        #expect(files.mountPoints() == [target, staging])
        #expect(exists(staging.path(in: folder.path)) && !exists(target.path(in: folder.path)))
        _ = try await perform(.unpublish(target, endpoint: socket, subPaths: "\(folder.path)/none"))
        _ = try await perform(.unstage(staging, endpoint: socket))
        #expect(files.mountPoints() == [] && server.answers == 4)
        #expect(!exists("\(folder.path)/pods/uid") && !exists(staging.path(in: folder.path)))
        try await server.close()
    }

    @Test(arguments: [false, true])
    func `mounts that a driver has left are undone, and their data stays`(isReset: Bool)
        async throws
    {
        let server = try await FakeRuntime(at: socket, message: [], manner: .pinging)
        let target = point(pod: "uid")
        let (volume, subPaths) = ("\(folder.path)/volume", "\(folder.path)/subpaths")
        let path = target.path(in: folder.path)
        defer { for path in [path, "\(subPaths)/0"] { umount2(path, Int32(MNT_DETACH)) } }
        let mounts: [PreparationStep] = [
            .touch(path: "\(volume)/db/table", mode: 0o600),
            .subPath(volume: volume, path: "", target: path, reason: "bind"),
            .subPath(volume: path, path: "db", target: "\(subPaths)/0", reason: "bind"),
        ]
        _ = try await perform(.publish(CSICall(endpoint: socket, point: target), then: mounts))
        if isReset {
            try files.removeAll()
        } else {
            _ = try await perform(.unpublish(target, endpoint: socket, subPaths: subPaths))
            #expect(!exists("\(subPaths)/0/table"))
        }
        #expect(exists("\(volume)/db/table") && !exists("\(folder.path)/pods/uid"))
        try await server.close()
    }

    @Test(.timeLimit(.minutes(1)), arguments: [false, true])
    func `a driver that hangs or is gone gives no verdict`(isListening: Bool) async throws {
        let server =
            isListening ? try await FakeRuntime(at: socket, message: [], manner: .silent) : nil
        let call = CSICall(endpoint: socket, point: point(pod: nil))
        let error = await #expect(throws: Kubelet.RuntimeError.self) {
            try await perform(.stage(call), within: .seconds(isListening ? 1 : 30))
        }
        #expect(error?.code == (isListening ? .deadline : .unavailable))
        #expect(files.mountPoints() == [call.point])
        try await server?.close()
    }

    @Test func `statistics are read by their units`() async throws {
        var response = WireMessage()
        for figures in [[60, 100, 30, 1], [7, 10, 3, 2]] as [[UInt64]] {
            var usage = WireMessage()
            for (index, figure) in figures.enumerated() { usage.append(UInt64(index + 1), figure) }
            response.append(1, usage.bytes)
        }
        let server = try await FakeRuntime(at: socket, message: response.bytes, manner: .pinging)
        var expected = MachineStatistics.FileSystem()
        (expected.availableBytes, expected.capacityBytes, expected.reportedUsedBytes) = (
            60, 100, 30
        )
        (expected.inodesFree, expected.inodes) = (7, 10)
        let call = CSICall(endpoint: socket, point: point(pod: "uid"))
        #expect(try await perform(.statistics(call)) == .fileSystem(expected))
        try await server.close()
    }
}
