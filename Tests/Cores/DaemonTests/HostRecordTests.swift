import Daemon
import Identity
import Testing

@Suite struct HostRecordTests {
    private func host(
        _ uuid: String = "u", _ macs: [String] = ["a", "b"], at address: String = "1"
    )
        -> HostRecord
    {
        HostRecord(firmwareID: uuid, macAddresses: macs, address: address, bootID: "")
    }

    @Test func `a new address, card or board alone makes no copy`() {
        for present in [
            host(at: "2"), host(at: ""), host("v"), host("u", ["c"]),
            host("u", ["b", "c"], at: "2"), host("", [], at: "2"),
        ] {
            #expect(host().evidence(ofCopy: present) == nil, "\(present)")
        }
    }

    @Test func `any two of them do`() {
        #expect(host().evidence(ofCopy: host("v", ["c"])) == ["system UUID", "MAC address"])
        #expect(host().evidence(ofCopy: host("v", at: "2")) == ["system UUID", "IP address"])
        #expect(
            host("").evidence(ofCopy: host("", ["c"], at: "")) == ["MAC address", "IP address"])
    }

    @Test func `a copy does not pass by changing one thing at a time`() {
        for first in [host("u", ["c"]), host("", [])] {
            #expect(host().updated(on: first).evidence(ofCopy: host("u", ["c"], at: "2")) != nil)
        }
        #expect(host().updated(on: host(at: "2")) == host(at: "2"))
    }
}
