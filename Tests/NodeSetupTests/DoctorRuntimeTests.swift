import Foundation
import JSON
import NodeConfiguration
import NodeSetup
import Testing

@Suite struct DoctorRuntimeTests {
    @Test func `a stopped containerd is not taken for one without CRI`() async throws {
        let directory = NSTemporaryDirectory() + UUID().uuidString
        try FileManager.default.createDirectory(
            atPath: directory, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(atPath: directory) }
        var found = NodeDefaults.Surroundings(
            hostName: "a", links: [HostLink(name: "eth0", mtu: 1_500, addresses: ["192.0.2.5"])],
            routes: #"[{"dev":"eth0"}]"#)
        let file: JSON = ["containerRuntime": ["endpoint": .string("\(directory)/socket")]]
        found.file = (file.text, file)
        let doctor = Doctor(try NodeDefaults().plan(in: found).node)
        let stopped = await doctor.examine().text
        #expect(stopped.contains("does not respond at \(directory)/socket"))
        #expect(!stopped.contains("Docker's build"))

        try """
        version = 2
        root = "\(directory)/root"
        state = "\(directory)/state"
        disabled_plugins = ["io.containerd.grpc.v1.cri", "io.containerd.internal.v1.opt"]
        grpc.address = "\(directory)/socket"
        """.write(toFile: "\(directory)/config.toml", atomically: false, encoding: .utf8)
        let containerd = try Process.run(
            URL(filePath: "/usr/bin/containerd"),
            arguments: ["--config", "\(directory)/config.toml", "--log-level", "fatal"])
        defer {
            containerd.terminate()
            containerd.waitUntilExit()
        }
        while containerd.isRunning, access("\(directory)/socket", F_OK) != 0 {
            try await Task.sleep(for: .milliseconds(50))
        }
        #expect(await doctor.examine().text.contains("no CRI service at \(directory)/socket"))
    }
}
