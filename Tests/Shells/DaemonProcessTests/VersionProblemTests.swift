import Base
import DaemonProcess
import Gossip
import HostSystem
import Testing

/// What `podmesh doctor` is told of the other members' versions.
@Suite struct VersionProblemTests {
    private func problem(tags: [String: String], _ status: GossipMember.Status) throws
        -> HostProblem?
    {
        var member = GossipMember(
            name: try #require(MachineName("old")), address: PeerAddress(ip: "192.0.2.2", port: 1),
            incarnation: 1, tags: tags)
        member.status = status
        return HostProblem(versionOf: member)
    }

    @Test func `a live member before 0.17.0 is an error, with the way to upgrade`() throws {
        let found = try #require(try problem(tags: [:], .alive))
        #expect(found.isError)
        #expect(found.message == #"node "old" runs a version of podmesh before 0.17.0"#)
        #expect(found.fix.hasPrefix("upgrade through 0.17.0"))
    }

    @Test func `a newer member is none, nor is an old one that has left`() throws {
        #expect(try problem(tags: ["r": "1"], .alive) == nil)
        #expect(try problem(tags: [:], .left) == nil)
    }
}
