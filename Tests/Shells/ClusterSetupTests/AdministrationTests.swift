import Base
import ClusterSetup
import Disk
import Foundation
import HostSystem
import NodeConfiguration
import PKI
import TestSupport
import Testing

/// What an operator sees when a command cannot do its work.
@Suite struct AdministrationTests {
    private let folder: DiskFolder
    private let configuration: MachineConfiguration
    private let now = WallTime(seconds: 1_790_000_000)

    init() throws {
        folder = try DiskFolder()
        configuration = try MachineConfiguration(
            yaml: "name: a\naddress: 192.0.2.1\ndataDirectory: \(folder.path)\n",
            file: "config.yaml")
    }

    @Test func `a daemon that does not run is missed in the system's words`() async throws {
        let client = AdministrationClient(configuration: configuration)
        let stranger = await #expect(throws: ShellError.self) { try await client.get("/") }
        #expect(stranger?.description.hasSuffix("run the command on a node") == true)
        _ = try ClusterCreation(configuration: configuration).create(at: now)
        let error = try await #require(throws: ShellError.self) { try await client.get("/") }
        #expect(
            error.description == "connect to the daemon at \(folder.path)/podmesh.sock: No such "
                + "file or directory; is \"podmesh run\" running on this node?")
    }

    @Test func `a server that refuses connections is named`() async throws {
        let token = JoinToken.make(fingerprint: String(repeating: "ab", count: 32))
        let join = try ClusterJoin(server: "127.0.0.1:1", token: token)
        let error = try await #require(throws: ShellError.self) {
            try await join.join(as: configuration)
        }
        #expect(
            error.description
                == "connect to 127.0.0.1:1: Connection refused; is \"podmesh run\" running there?")
    }

    @Test func `what an interrupted command left is set aside first`() throws {
        let creation = ClusterCreation(configuration: configuration)
        _ = try creation.create(at: now)
        try FileManager.default.removeItem(atPath: "\(folder.path)/identity")
        let error = try #require(throws: ShellError.self) { try creation.create(at: now) }
        #expect(error.code == .wrongOwner && error.description.contains("podmesh forget"))
        _ = try DataDirectory.forget(folder.path)
        _ = try creation.create(at: now)
    }

    @Test func `a kubeconfig is its owner's alone, also where a file was`() throws {
        let path = "\(folder.path)/kubeconfig"
        #expect(
            FileManager.default.createFile(
                atPath: path, contents: nil, attributes: [.posixPermissions: 0o644]))
        try ClusterCreation(configuration: configuration).create(at: now).kubeconfig.write(to: path)
        let attributes = try FileManager.default.attributesOfItem(atPath: path)
        #expect(attributes[.posixPermissions] as? Int == 0o600)
    }
}
