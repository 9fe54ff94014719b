import ContainerRuntime
import Foundation
import Testing

@Suite(.serialized) struct FreezerTests {
    private static let hierarchies = ["/freezer", "/unified", ""].map { "/sys/fs/cgroup\($0)" }
        .filter { access("\($0)/cgroup.procs", W_OK) == 0 }

    private func holdsSoon(_ condition: () -> Bool) -> Bool {
        (0..<1_000).contains { _ in condition() || usleep(10_000) > 0 }
    }

    @Test(arguments: hierarchies)
    func `a fence kills a Pod that a backup has frozen`(hierarchy: String) throws {
        let group = "/podmesh-test-\(getpid())"
        try #require(mkdir(hierarchy + group, 0o755) == 0)
        defer { rmdir(hierarchy + group) }
        let process = try Process.run(URL(filePath: "/bin/sleep"), arguments: ["60"])
        try "\(process.processIdentifier)"
            .write(toFile: "\(hierarchy)\(group)/cgroup.procs", atomically: false, encoding: .utf8)
        let freezer = try #require(CgroupFolders.freezer(of: group))
        #expect(!freezer.isFrozen)
        try freezer.frozen.write(toFile: freezer.file, atomically: false, encoding: .utf8)
        #expect(holdsSoon { freezer.isFrozen })
        CgroupFolders.kill(group)
        #expect(holdsSoon { !process.isRunning })
    }
}
