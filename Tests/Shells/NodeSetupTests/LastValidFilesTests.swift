import Foundation
import HostSystem
import NodeConfiguration
import Testing

@Suite final class LastValidFilesTests {
    private static let valid = "mirrors: {docker.io: {endpoint: [https://mirror.test]}}"
    private let folder = NSTemporaryDirectory() + UUID().uuidString
    private var file: String { "\(folder)/registries.yaml" }
    private var data: String { "\(folder)/data" }

    init() throws { try Folder.make(folder) }

    deinit { try? FileTree.remove(folder) }

    /// As a boot does, with nothing but the disk.
    private func hosts(after text: String?, as encoding: String.Encoding = .utf8) throws
        -> Set<String>
    {
        try text?.write(toFile: file, atomically: true, encoding: encoding)
        return try LastValidFiles(dataDirectory: data)
            .read(file, with: Registries.init(contentsOf:)).hosts
    }

    @Test(arguments: [String.Encoding.utf8, .utf16])
    func `the last valid version stands in, and only root reads it`(encoding: String.Encoding)
        throws
    {
        #expect(try hosts(after: "mirrors: {old.test: {}}") == ["old.test"])
        #expect(try hosts(after: Self.valid, as: encoding) == ["docker.io"])
        #expect(try hosts(after: "mirror: {}") == ["docker.io"])
        let copy = try FileManager.default.attributesOfItem(
            atPath: "\(data)/last-valid/registries.yaml")
        #expect(copy[.posixPermissions] as? Int == 0o600)
    }

    @Test func `a dangling link is invalid, and a deleted file is forgotten`() throws {
        _ = try hosts(after: Self.valid)
        unlink(file)
        symlink("\(folder)/unmounted", file)
        #expect(try hosts(after: nil) == ["docker.io"])
        unlink(file)
        #expect(try hosts(after: nil).isEmpty)
        let error = try #require(throws: ShellError.self) { try hosts(after: "mirror: {}") }
        #expect(error.description.contains("registries.yaml:1:1: unknown field"))
    }

    @Test func `a version that cannot be kept is used, and its predecessor does not return`() throws
    {
        _ = try hosts(after: "mirrors: {old.test: {}}")
        symlink("/dev/full", "\(data)/last-valid/registries.yaml.tmp")
        #expect(try hosts(after: Self.valid) == ["docker.io"])
        #expect(throws: ShellError.self) { try hosts(after: "mirror: {}") }
    }

    @Test func `an invalid proxy file never leads past the proxy`() throws {
        var node = try MachineConfiguration(yaml: "{name: a, address: 192.0.2.1}", file: "")
        node.dataDirectory = data
        func proxy(after text: String) throws -> String? {
            try text.write(toFile: file, atomically: true, encoding: .utf8)
            return ProxyEnvironment.ofDaemon(on: node, path: file).variables(for: node)[
                "HTTPS_PROXY"]
        }
        #expect(try proxy(after: "HTTPS_PROXY=\"http://p:1") == "http://proxy.env.invalid.")
        #expect(throws: ShellError.self) { try ProxyEnvironment(lastValidOf: node, path: file) }
        #expect(try proxy(after: "HTTPS_PROXY=http://p:1") == "http://p:1")
        #expect(try proxy(after: "HTTPS_PROXY: http://q:1") == "http://p:1")
    }
}
