import ContainerRuntime
import Foundation
import Kubelet
import TestSupport
import Testing

@Suite struct CgroupCleanupTests {
    private let parent = "/podmesh-\(UUID().uuidString)"

    private func startProcess(in cgroup: String) throws -> Process {
        let hierarchy = try #require(
            ["/sys/fs/cgroup/pids", "/sys/fs/cgroup"].first {
                FileManager.default.fileExists(atPath: "\($0)/cgroup.procs")
            })
        let directory = "\(hierarchy)\(parent)/\(cgroup)"
        try FileManager.default.createDirectory(
            atPath: directory, withIntermediateDirectories: true)
        let process = try Process.run(URL(filePath: "/usr/bin/sleep"), arguments: ["5"])
        try "\(process.processIdentifier)".write(
            toFile: "\(directory)/cgroup.procs", atomically: false, encoding: .utf8)
        return process
    }

    @Test func `a process that the runtime forgot ends with its Pod, and no other`() async throws {
        let directory = try TestFolder()
        let client = try RuntimeClient(endpoint: "\(directory.path)/none.sock")
        let forgotten = try startProcess(in: "pod1/sandbox")
        let bystander = try startProcess(in: "pod10/sandbox")
        _ = try await client.perform(
            .removePodDirectory(path: "\(directory.path)/1", cgroups: ["\(parent)/pod1"])
        ).get()
        for process in [forgotten, bystander] { process.waitUntilExit() }
        #expect(forgotten.terminationReason == .uncaughtSignal)
        #expect(bystander.terminationReason == .exit)
        #expect(try CgroupFolders.removeIfEmpty(parent))
    }
}
