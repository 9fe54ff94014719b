import Base
import ContainerRuntime
import Foundation
import HostSystem
import Kubelet
import TestSupport
import Testing

/// Cleanup must not delete data through a bind mount of the same file system, such as a `subPath`.
@Suite struct MountCleanupTests {
    private let folder: TestFolder
    private let client: RuntimeClient

    init() async throws {
        folder = try TestFolder()
        client = try RuntimeClient(endpoint: "\(folder.path)/none.sock")
        let steps: [PreparationStep] = [
            .touch(path: path("volume/db/table"), mode: 0o600),
            .subPath(
                volume: path("volume"), path: "db", target: path("pods/uid/data"), reason: "bind"),
        ]
        _ = try await client.perform(.prepare(steps)).get()
        try FileManager.default.createSymbolicLink(
            atPath: path("link"), withDestinationPath: path("pods"))
    }

    private func path(_ name: String) -> String { "\(folder.path)/\(name)" }

    private func exists(_ name: String) -> Bool {
        FileManager.default.fileExists(atPath: path(name))
    }

    private func unmount() { umount2(path("pods/uid/data"), Int32(MNT_DETACH)) }

    @Test(arguments: [
        "pods/uid", "pods//uid", "pods/uid/", "link/uid", "link//uid", "pods/./uid",
        "volume/../pods/uid",
    ])
    func `a Pod directory is unmounted and removed however it is spelled`(_ name: String) async {
        defer { unmount() }
        let result = await client.perform(.removePodDirectory(path: path(name)))
        #expect(result == .success(.done))
        #expect(exists("volume/db/table"))
        #expect(!exists("pods/uid"))
    }

    @Test(arguments: ["pods", "link/uid", "pods/uid/data", "pods/uid/data/"])
    func `removing a tree stops at a mount point`(_ name: String) {
        defer { unmount() }
        #expect(throws: (any Error).self) { try FileTree.remove(path(name)) }
        #expect(exists("volume/db/table"))
    }
}
