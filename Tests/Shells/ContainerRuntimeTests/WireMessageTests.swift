import Base
import ContainerRuntime
import HostSystem
import Kubelet
import Testing

@Suite struct WireMessageTests {
    @Test func fieldsAreReadAsTheyWereWritten() {
        var entry = WireMessage()
        entry.append(1, "key")
        entry.append(2, "value")
        var message = WireMessage()
        message.append(1, "text")
        message.append(2, 300)
        message.append(3, entry.bytes)
        message.append(15, UInt64.max)
        #expect(message.bytes.starts(with: [0x0A, 4] + Array("text".utf8) + [0x10, 0xAC, 0x02]))
        #expect(message.text(1) == "text")
        #expect(message.number(2) == 300)
        #expect(message.map(3) == ["key": "value"])
        #expect(message.number(15) == .max)
        #expect(message.number(4) == 0)
        #expect(message.text(4) == "")
    }

    @Test func aRuntimeTellsWhatItCanDo() {
        #expect(RuntimeFeatures(WireMessage()) == RuntimeFeatures())
        var features = WireMessage()
        features.append(1, 1)
        features.append(2, 1)
        var handler = WireMessage()
        handler.append(1, "runc")
        handler.append(2, features.bytes)
        var status = WireMessage()
        status.append(3, [UInt8]())
        status.append(3, handler.bytes)
        status.append(4, features.bytes)
        let read = RuntimeFeatures(status)
        #expect(read.handlers.map(\.name) == ["", "runc"])
        #expect(read.handlers.map(\.hasRecursiveReadOnly) == [false, true])
        #expect(read.handlers.map(\.hasUserNamespaces) == [false, true])
        #expect(read.hasGroupsPolicy == true)
    }

    @Test(arguments: [
        [0x0A, 200], [0x08], [0x0A, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0x7F], [0x0F],
        Array(repeating: 0xFF, count: 20), [0x09, 1, 2],
    ] as [[UInt8]])
    func brokenBytesAreReadAsFarAsTheyGo(bytes: [UInt8]) {
        let message = WireMessage(bytes)
        #expect(message.text(1) == "")
        #expect(message.number(1) == 0)
    }

    @Test(arguments: [
        ("SIGTERM", 15), ("SIGUSR1", 10), ("SIGKILL", 9), ("SIGRTMIN", 34), ("SIGRTMIN+3", 37),
        ("SIGRTMAX-1", 63), ("SIGSYS", 31),
    ])
    func signalsHaveLinuxNumbers(name: String, number: UInt64) {
        #expect(RuntimeClient.number(ofSignal: name) == number)
    }

    /// Any program may answer a Pod's probe.
    @Test(arguments: [
        (1, "SERVING"), (4, "4"), (.max, "-1"), (1 << 63, "UNKNOWN"),
    ] as [(UInt64, String)])
    func healthIsToldWhateverItsNumber(number: UInt64, name: String) {
        #expect(HealthProbe.name(ofStatus: number) == name)
    }

    @Test func roomIsToldHoweverMuchAServerOfFilesClaims() {
        #expect(DiskUsage.bytes(of: 3, each: 4_096) == 12_288)
        #expect(DiskUsage.bytes(of: .max, each: 1_024) == .max)
        #expect(DiskUsage.bytes(of: 1 << 53, each: 1_024) == .max)
    }

    @Test(arguments: ["", "TERM", "SIGRTMIN-1", "SIGRTMIN+99", "SIGRTMIN+9223372036854775807",
        "SIGRTMAX--9223372036854775808", "SIGRTMAX+1", "SIGNOPE"])
    func otherNamesAreNoSignals(name: String) {
        #expect(RuntimeClient.number(ofSignal: name) == nil)
    }
}
