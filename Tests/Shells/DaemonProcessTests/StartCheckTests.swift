import Base
import ClusterSetup
import DaemonProcess
import Disk
import Foundation
import HostSystem
import JSON
import NodeConfiguration
import PKI
import TestSupport
import Testing

/// The end-to-end client `damage.py` runs the remedies.
@Suite struct StartCheckTests {
    private let folder: DiskFolder
    private let check: StateCheck

    init() throws {
        folder = try DiskFolder()
        let configuration = try MachineConfiguration(
            yaml: "name: a\naddress: 192.0.2.1\ndataDirectory: \(folder.path)\n", file: "")
        check = StateCheck(configuration)
        #expect(check.problem() == nil)
        _ = try ClusterCreation(configuration: configuration).create(at: .now)
        #expect(check.problem() == nil)
    }

    @Test(arguments: [
        ("log/newest", "podmesh snapshot save"), ("cluster-id", "rm /"),
        ("identity/identity.json", "spare.json"), ("snapshot", "backup restore --cluster"),
    ])
    func `a single node is not told to join again`(file: String, remedy: String) throws {
        try folder.write([], to: file)
        let problem = try #require(check.problem())
        #expect(problem.message.contains(file) && problem.fix.contains(remedy), "\(problem)")
        #expect(!problem.description.contains("join again"))
    }

    @Test(arguments: ["log/newest", "snapshot"])
    func `one of several servers is`(file: String) throws {
        let peer = IdentityDirectory.Seed(name: "b", address: "192.0.2.2", port: 1, certificate: [])
        try folder.write(Array(JSONEncoder().encode([peer])), to: "peers.json")
        #expect(check.problemAtNextStart() == nil)
        try folder.write([], to: file)
        #expect(check.problemAtNextStart()?.fix.contains("snapshot save") == true)
        let fix = try #require(check.problem()).fix
        #expect(fix.contains("join again") && fix.contains("members remove a"))
    }

    @Test func `a damaged spare is not advised`() throws {
        for name in ["identity", "spare"] { try folder.write([], to: "identity/\(name).json") }
        #expect(check.problem()?.fix.contains("it needs a backup") == true)
    }

    @Test func `a worker's WAL is replaced, but not that of another cluster`() throws {
        let id = try #require(try DataDirectory.clusterID(of: folder.path))
        try folder.write([], to: "log/newest")
        #expect(throws: ShellError.self) {
            try LogDirectory.openOrReplace(folder.path, clusterID: "other", keys: .none)
        }
        #expect(try folder.read("log/newest").isEmpty)
        _ = try LogDirectory.openOrReplace(folder.path, clusterID: id, keys: .none)
    }

    @Test func `only cards and uplinks identify a machine`() {
        let inet: JSON = [["family": "inet", "local": "192.0.2.1"]]
        let links: [JSON] = [
            ["address": "card"],
            ["address": "bond", "permaddr": "port", "linkinfo": ["info_slave_kind": "bond"]],
            ["address": "bridge", "linkinfo": ["info_kind": "bridge"], "addr_info": inet],
            ["address": "uplink", "linkinfo": ["info_kind": "veth"], "addr_info": inet],
            ["address": "pod", "linkinfo": ["info_kind": "veth"]],
        ]
        let all = links.map { $0.merged(with: ["link_type": "ether"]) } + [["address": "loopback"]]
        #expect(CloneCheck.macAddresses(of: all) == ["card", "port", "uplink"])
    }
}
