import Foundation
import JSON
import NodeConfiguration
import NodeSetup
import Testing

/// Against a containerd of the test's own.
@Suite final class DoctorRuntimeTests {
    private let directory = NSTemporaryDirectory() + UUID().uuidString
    private let doctor: Doctor
    private var containerd: Process?

    init() throws {
        try FileManager.default.createDirectory(
            atPath: directory, withIntermediateDirectories: true)
        var found = NodeDefaults.Surroundings(
            hostName: "a", links: [HostLink(name: "eth0", mtu: 1_500, addresses: ["192.0.2.5"])],
            routes: #"[{"dev":"eth0"}]"#)
        let file: JSON = ["containerRuntime": ["endpoint": .string("\(directory)/socket")]]
        found.file = (file.text, file)
        doctor = Doctor(try NodeDefaults().plan(in: found).node)
    }

    deinit {
        containerd?.terminate()
        containerd?.waitUntilExit()
        try? FileManager.default.removeItem(atPath: directory)
    }

    @discardableResult
    private func startContainerd(withCRI: Bool) async throws -> pid_t {
        let disabled =
            ["io.containerd.internal.v1.opt"] + (withCRI ? [] : ["io.containerd.grpc.v1.cri"])
        try """
        version = 2
        root = "\(directory)/root"
        state = "\(directory)/state"
        disabled_plugins = \(disabled)
        grpc.address = "\(directory)/socket"
        plugins."io.containerd.grpc.v1.cri".cni.conf_dir = "\(directory)/cni"
        """.write(toFile: "\(directory)/config.toml", atomically: false, encoding: .utf8)
        let process = try Process.run(
            URL(filePath: "/usr/bin/containerd"),
            arguments: ["--config", "\(directory)/config.toml", "--log-level", "fatal"])
        containerd = process
        while process.isRunning, access("\(directory)/socket", F_OK) != 0 {
            try await Task.sleep(for: .milliseconds(50))
        }
        return process.processIdentifier
    }

    @Test func `a stopped containerd is not taken for one without CRI`() async throws {
        let stopped = await doctor.examine().text
        #expect(stopped.contains("does not respond at \(directory)/socket"))
        #expect(!stopped.contains("Docker's build"))

        try await startContainerd(withCRI: false)
        #expect(await doctor.examine().text.contains("no CRI service at \(directory)/socket"))
    }

    @Test func `one request that times out is not reported`() async throws {
        let pid = try await startContainerd(withCRI: true)
        for _ in 1...100 {
            guard await doctor.examine().text.contains("\(directory)/socket") else { break }
            try await Task.sleep(for: .milliseconds(100))
        }
        kill(pid, SIGSTOP)
        DispatchQueue.global().asyncAfter(deadline: .now() + 7) { kill(pid, SIGCONT) }
        #expect(await !doctor.examine().text.contains("\(directory)/socket"))
    }
}
