import ContainerRuntime
import Foundation
import TestSupport
import Testing

@Suite struct ForgottenShimsTests {
    private let folder: TestFolder
    private let socket: String

    init() throws {
        folder = try TestFolder()
        socket = "\(folder.path)/containerd.sock"
        try Data().write(to: URL(filePath: socket))
        try FileManager.default.copyItem(
            atPath: "/usr/bin/tail", toPath: "\(folder.path)/containerd-shim-test")
    }

    /// A program of a shim's name that waits in a folder of its own.
    private func begin(in name: String) throws -> Process {
        let place = "\(folder.path)/\(name)"
        try FileManager.default.createDirectory(
            atPath: place, withIntermediateDirectories: true)
        let process = Process()
        process.executableURL = URL(filePath: "\(folder.path)/containerd-shim-test")
        process.arguments = ["--follow", socket]
        process.currentDirectoryURL = URL(filePath: place)
        try process.run()
        return process
    }

    @Test func `a shim ends when the folder is gone in which it began, and no other`() throws {
        let (known, forgotten) = (try begin(in: "known"), try begin(in: "forgotten"))
        // The tests' own process blocks TERM, and so do its children.
        defer { kill(known.processIdentifier, SIGKILL) }
        try FileManager.default.removeItem(atPath: "\(folder.path)/forgotten")
        ForgottenShims(of: "/run/another.sock").end()
        #expect(forgotten.isRunning)
        // For a moment after its start a program has no arguments, so one look may be too early.
        let deadline = ContinuousClock.now + .seconds(10)
        while forgotten.isRunning, .now < deadline { ForgottenShims(of: socket).end() }
        #expect(!forgotten.isRunning)
        #expect(known.isRunning)
    }
}
