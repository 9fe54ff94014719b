import Base
import ClusterSetup
import DaemonProcess
import Gossip
import HTTP
import HostSystem
import NIOCore
import NIOEmbedded
import NodeConfiguration
import PKI
import TestSupport
import Testing

/// What a machine proves itself with to others.
@Suite struct MachineLinkTests {
    /// A machine that has made a cluster of its own.
    private struct Founder {
        private let folder: TestFolder
        let configuration: MachineConfiguration
        let identity: IdentityDirectory.Contents

        init() throws {
            folder = try TestFolder()
            configuration = try MachineConfiguration(
                yaml: "name: a\naddress: 192.0.2.1\ndataDirectory: \(folder.path)\n",
                file: "config.yaml")
            _ = try ClusterCreation(configuration: configuration).create(at: .now)
            identity = try IdentityDirectory(dataDirectory: folder.path).read()
        }
    }

    /// As when the other machine hangs while its kernel goes on taking connections.
    @Test func `a link whose handshake is not answered is closed`() throws {
        let founder = try Founder()
        let channel = EmbeddedChannel()
        let other = try #require(MachineName("b"))
        try MachineTrust(founder.identity).secure(channel, to: other)
        try channel.connect(to: SocketAddress(ipAddress: "192.0.2.2", port: 7_947)).wait()
        channel.embeddedEventLoop.advanceTime(by: .seconds(9))
        #expect(channel.isActive)
        // TLS waits a little for a goodbye.
        channel.embeddedEventLoop.advanceTime(by: .seconds(10))
        #expect(!channel.isActive)
    }

    @Test func `a certificate is of the addresses that the machine had`() throws {
        let founder = try Founder()
        #expect(founder.identity.isCertified(for: founder.configuration))
        var moved = founder.configuration
        moved.address = "192.0.2.9"
        #expect(!founder.identity.isCertified(for: moved))
        var shared = founder.configuration
        shared.api.virtualAddress = "192.0.2.100"
        #expect(!founder.identity.isCertified(for: shared))
    }

    @Test func `where a machine is now counts before where it was when this one joined`() throws {
        func seeds(_ places: [(name: String, address: String)]) throws -> [IdentityDirectory.Seed] {
            let list = places.map {
                #"{"name":"\#($0.name)","address":"\#($0.address)","port":7946,"certificate":[]}"#
            }
            return try #require(PeersFile.seeds(in: Array("[\(list.joined(separator: ","))]".utf8)))
        }
        var identity = try Founder().identity
        identity.seeds = try seeds([("b", "192.0.2.2"), ("c", "192.0.2.3")])
        let found = identity.gossipSeeds(knowing: try seeds([("b", "192.0.2.12")]))
        #expect(found.map(\.name.text) == ["b", "c"])
        #expect(found.map(\.address.ip) == ["192.0.2.12", "192.0.2.3"])
    }

    @Test func `who was away while the mesh key changed is heard after a restart, too`() throws {
        let authority = GossipAuthority.generate()
        var identity = try Founder().identity
        identity.authorities[0].meshPublicKey = authority.publicKey
        func certified(_ name: String, serial: UInt64) throws -> IdentityDirectory.MeshKey {
            let identity = GossipIdentity.generate()
            let certificate = authority.certify(
                name: try #require(MachineName(name)), publicKey: identity.publicKey,
                serial: serial, expiry: .now + .seconds(3_600))
            return IdentityDirectory.MeshKey(
                secretKey: identity.secretKey, certificate: certificate.encoded)
        }
        func sealer(_ newest: IdentityDirectory.MeshKey) throws -> DatagramSealer {
            identity.meshKey = newest.secretKey
            identity.meshCertificate = newest.certificate
            return try #require(identity.sealer)
        }
        var away = try sealer(certified("b", serial: 1))
        let former = try certified("a", serial: 1)
        away.learn(try sealer(former).certificate, at: .now)
        identity.formerMeshKey = former
        var restarted = try sealer(certified("a", serial: 2))
        let greeting = away.seal([1], to: restarted.certificate.name)
        #expect(restarted.open(greeting[0], at: .now)?.payload == [1])
        // It introduces its new key with the answer.
        let answer = restarted.seal([2], to: away.certificate.name)
        #expect(away.open(answer[0], at: .now)?.payload == [2])
    }
}
