import Foundation
import Testing

/// The script that dpkg runs before it unpacks the package.
@Suite struct PreinstTests {
    @Test(arguments: [
        ("upgrade 0.16.0", false), ("upgrade 0.9.0", false), ("upgrade 0.16.9-1", false),
        ("upgrade 0.17.0", true), ("upgrade 0.17.0-1", true), ("upgrade 0.100.0", true),
        ("upgrade 1.0.0", true), ("install", true), ("abort-upgrade 0.16.0", true),
    ])
    func `only an upgrade from before 0.17.0 is rejected`(line: String, isAccepted: Bool) throws {
        let process = Process()
        process.executableURL = URL(filePath: "/bin/sh")
        process.currentDirectoryURL = Repository.root
        process.arguments =
            ["docker-compose-free-scripts/packaging/preinst"] + line.components(separatedBy: " ")
        let errors = Pipe()
        process.standardError = errors
        try process.run()
        let text = String(
            decoding: errors.fileHandleForReading.readDataToEndOfFile(), as: UTF8.self)
        process.waitUntilExit()
        #expect(process.terminationStatus == (isAccepted ? 0 : 1))
        #expect(isAccepted ? text.isEmpty : text.contains("upgrade through 0.17.0"))
    }
}
