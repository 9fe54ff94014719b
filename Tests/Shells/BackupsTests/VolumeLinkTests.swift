import BackupPlan
import Backups
import Base
import Glibc
import HostSystem
import ReplicatedStorage
import TestSupport
import Testing

/// What a server makes of the bytes that a worker sends.
@Suite struct VolumeLinkTests {
    private static let data: [UInt8] = [1, 0, 0, 2, 0x6F, 0x6B]
    private static let mark: [UInt8] = [2, 0, 0, 0]
    private static let streams: [([UInt8], String)] = [
        (data + data + mark, "okok"), (data, "was closed"), ([1, 0, 0, 9, 1], "was closed"),
        ([1, 255, 255, 255], "malformed"), ([9, 0, 0, 0], "malformed"),
        ([0, 0, 0, 0], "malformed"), (data + [4, 0, 0, 0] + data + mark, "okok"),
        ([3, 0, 0, 3, 0x61, 0x1B, 0x62], "worker: a b"),
        (Array(repeatElement(data, count: 5).joined()) + mark, "podmesh.io/backup-limit"),
    ]

    /// Returns the data, or else the error.
    private func receive(_ bytes: [UInt8], thenCloses: Bool = true) -> String {
        var ends: [Int32] = [0, 0]
        socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue), 0, &ends)
        defer { close(ends[1]) }
        write(ends[1], bytes, bytes.count)
        if thenCloses { shutdown(ends[1], Int32(SHUT_WR)) }
        let patience = TransferPatience(silence: .milliseconds(thenCloses ? 60_000 : 50))
        var received: [UInt8] = []
        do {
            try VolumeLink(ends[0], to: "worker", patience).receiveData(bytesMax: 1 << 20) {
                received += $0
            }
            return String(decoding: received, as: UTF8.self)
        } catch {
            return "\(error)"
        }
    }

    @Test func `only a whole stream within its limit counts`() {
        for (bytes, text) in Self.streams { #expect(receive(bytes).contains(text), "\(bytes)") }
    }

    @Test func `a silent worker is given up`() {
        #expect(receive(Self.data, thenCloses: false).contains("silent or too slow"))
    }

    @Test func `a damaged archive gives its sound members, and no index makes it trap`() throws {
        let folder = try DiskFolder()
        defer { withExtendedLifetime(folder) {} }
        let volume = "\(folder.path)/volume"
        try Folder.make(volume)
        for name in ["a", "b", "c"] {
            try Folder.replace(name, in: volume, with: [Array(repeating: 7, count: 600_000)])
        }
        let file = try File(opening: "\(folder.path)/archive", O_RDWR | O_CREAT)
        let size = try BackupArchive.pack(volume, with: Tar()) { try file.write($0) }
        func lost() throws -> String {
            String(
                decoding: try BackupArchive.readSoundMembers(of: file, { _, _ in }, into: { _ in }),
                as: UTF8.self)
        }
        #expect(try size == 1_800_000 && lost() == "")
        try file.rewrite([0], at: 900_000)
        #expect(try lost() == "b: its part of the archive is damaged\n")

        let end = try file.size()
        for offset in end - 64..<end {
            let original = try file.read(from: offset, countMax: 1)
            for byte in Array("\0\n-9".utf8) {
                try file.rewrite([byte], at: offset)
                #expect((try? lost()) != "")
            }
            try file.rewrite(original, at: offset)
        }
    }
}
