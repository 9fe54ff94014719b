import Base
import Foundation
import NodeConfiguration
import Testing

struct ConfigurationTests {
    private func read(_ yaml: String) throws -> MachineConfiguration {
        try MachineConfiguration(yaml: yaml, file: "config.yaml")
    }

    private func refusal(of yaml: String) -> String {
        do throws(ConfigurationError) {
            _ = try MachineConfiguration(yaml: yaml, file: "config.yaml")
            return "accepted"
        } catch {
            return error.description
        }
    }

    @Test func nameAndAddressSuffice() throws {
        let configuration = try read("name: machine-1\naddress: 192.0.2.11\n")
        #expect(configuration.name.text == "machine-1")
        #expect(configuration.api.port == 6443)
        #expect(configuration.raft.voters == 3)
        #expect(configuration.clientAddress == "192.0.2.11")
    }

    @Test func `a retired field is ignored, and an unknown one beside it is an error`() throws {
        let head = "name: a\naddress: 192.0.2.11\n"
        var retired = try read(head + "control: {resetConnections: false, releaseLeases: true}")
        #expect(retired.retiredFields == ["control.resetConnections", "control.releaseLeases"])
        retired.retiredFields = []
        #expect(try retired == read(head))
        #expect(
            refusal(of: head + "control: {releaseLeases: true, release: true}")
                .contains("unknown field \"control.release\""))
        #expect(refusal(of: head + "releaseLeases: true").contains("unknown field"))
    }

    @Test func theVirtualAddressIsWhatClientsAreGiven() throws {
        let configuration = try read(
            "name: a\naddress: 192.0.2.11\napi: {virtualAddress: 192.0.2.10}\n")
        #expect(configuration.clientAddress == "192.0.2.10")
    }

    @Test func theLeaseOutlastsElections() throws {
        let usual = try read("name: a\naddress: 192.0.2.11\n")
        #expect(usual.fencing.leaseMilliseconds == 5_000)
        let patient = try read(
            "name: a\naddress: 192.0.2.11\nraft: {electionTimeoutMilliseconds: 2000}\n")
        #expect(patient.fencing.leaseMilliseconds == 16_000)
    }

    @Test func thePatientProfileSetsDefaultsThatFieldsOverride() throws {
        let head = "name: a\naddress: 192.0.2.11\nfailureDetection: patient\n"
        let patient = try read(head)
        #expect(patient.mesh.suspicionMilliseconds == 5_000)
        #expect(patient.raft.electionTimeoutMilliseconds == 2_500)
        #expect(patient.fencing.leaseMilliseconds == 20_000)
        let tuned = try read(head + "mesh: {suspicionMilliseconds: 9000}\n")
        #expect(tuned.mesh.suspicionMilliseconds == 9_000)
        #expect(tuned.mesh.probeIntervalMilliseconds == 1_000)
        #expect(
            refusal(of: head.replacing("patient", with: "slow"))
                == "config.yaml:3:19: failureDetection must be fast or patient")
    }

    @Test func anExplicitDefaultTolerationOfZeroIsKept() throws {
        let head = "name: a\naddress: 192.0.2.11\n"
        #expect(try read(head).control.defaultTolerationSeconds == nil)
        let explicit = try read(head + "control: {defaultTolerationSeconds: 0}\n")
        #expect(explicit.control.defaultTolerationSeconds == 0)
    }

    @Test func anUnknownFieldIsNamedWithItsPlaceAndTheNearestName() {
        let text = refusal(of: "name: a\naddress: 192.0.2.1\nkubelet:\n    maxPodz: 3\n")
        #expect(
            text == "config.yaml:4:5: unknown field \"kubelet.maxPodz\"; "
                + "did you mean \"kubelet.maxPods\"?")
    }

    @Test(arguments: [
        ("name: a\n", "config.yaml:1:1: address is required"),
        (
            "name: A_b\naddress: 192.0.2.1\n",
            "config.yaml:1:7: name must be a DNS name: lower-case letters, digits, \"-\" and \".\""
        ),
        ("name: a\naddress: here\n", "config.yaml:2:10: address must be an IPv4 address"),
        (
            "name: a\naddress: 192.0.2.1\napi: {port: high}\n",
            "config.yaml:3:13: api.port must be an integer from 1 to 65535"
        ),
        (
            "name: a\naddress: 192.0.2.1\nraft: {voters: 4}\n",
            "config.yaml:3:16: raft.voters must be an odd number"
        ),
        (
            "name: a\naddress: 192.0.2.1\nkubelet: {acceptPresentImages: 3}\n",
            "config.yaml:3:32: kubelet.acceptPresentImages must be true or false"
        ),
        (
            "name: a\naddress: 192.0.2.1\nfencing: {leaseMilliseconds: 3999}\n",
            "config.yaml:3:30: fencing.leaseMilliseconds must be at least eight times "
                + "raft.electionTimeoutMilliseconds"
        ),
        ("name: a\naddress: 192.0.2.1\ndns: 5\n", "config.yaml:3:6: dns must be a mapping"),
        ("address: 192.0.2.1\nnode: {}\n", "config.yaml:1:1: name is required"),
        (
            "nme: a\naddress: 192.0.2.1\n",
            "config.yaml:1:1: unknown field \"nme\"; did you mean \"name\"?"
        ),
        (
            "name: a\naddress: 0.0.0.0\n",
            "config.yaml:2:10: address must be one at which other nodes can reach this node"
        ),
        (
            "name: a\naddress: 192.0.2.1\nraft: {electionTimeoutMilliseconds: 100}\n",
            "config.yaml:3:37: raft.electionTimeoutMilliseconds must be more than "
                + "raft.heartbeatIntervalMilliseconds"
        ),
        (
            "name: a\nname: b\naddress: 192.0.2.1\n",
            "config.yaml:1:1: name is given more than once"
        ),
    ])
    func anIllTypedFieldIsRefusedAtItsPlace(yaml: String, message: String) {
        #expect(refusal(of: yaml) == message)
    }

    @Test func brokenYAMLIsRefusedWithItsLine() {
        #expect(refusal(of: "name: a\n  address: [\n").hasPrefix("config.yaml:"))
    }

    @Test func aFileThatIsNotThereIsNamedWithTheReason() throws {
        let error = try #require(throws: ConfigurationError.self) {
            try MachineConfiguration(contentsOf: "/nowhere/config.yaml")
        }
        #expect(
            error.description
                == "/nowhere/config.yaml: No such file or directory; use --config to choose a file")
    }

    @Test func everyConfigurationOfTheRepositoryIsAccepted() throws {
        let folder = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
            .appendingPathComponent("../../../cluster-configs").standardizedFileURL
        let files = try FileManager.default.contentsOfDirectory(atPath: folder.path)
            .filter { $0.hasSuffix(".yaml") }
        #expect(files.count == 8)
        for file in files {
            let path = folder.appendingPathComponent(file).path
            let configuration = try MachineConfiguration(contentsOf: path)
            #expect(!configuration.address.isEmpty)
        }
    }
}
