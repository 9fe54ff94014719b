import BackupPlan
import Base
import CoreFoundation
import Disk
import Glibc
package import HostSystem

/// A worker's volume in the repository: a tar archive, and behind it what `restore --partial` needs
/// to tell the sound files from the others. Everything here blocks.
///
///     N blocks of tar │ 2 of zeros │ N CRC-32Cs │ tar's index: "block 23: ./name" │ N
///
/// A block has 256 KiB, and a number four bytes. The zeros make restic begin a new chunk.
package enum BackupArchive {
    static let name: String = "volume.tar"
    /// ACLs are extended attributes too, and as such need no user names.
    package static let options: [String] = ["--xattrs-include=*"]

    private static let blockBytes: Int = ByteChannel.blockBytes
    private static let gapBlocks: Int = 2
    private static let zeros: [UInt8] = Array(repeating: 0, count: blockBytes)
    private static let listBytesMax: Int = 16 << 20

    private static func bytes(of number: UInt32) -> [UInt8] {
        withUnsafeBytes(of: number.bigEndian) { Array($0) }
    }

    /// Returns the size of the files together. The caller finds out whether they have changed.
    package static func pack(_ directory: String, with tar: Tar, into sink: ByteSink) throws
        -> Int64
    {
        let index: MemoryFile = try MemoryFile()
        defer { withExtendedLifetime(index) {} }
        // The same files must give the same bytes, or the repository would store them again.
        let stable: [String] = [
            "--sort=name", "--format=posix", "--blocking-factor=\(blockBytes / 512)",
            "--pax-option=exthdr.name=%d/PaxHeaders/%f,delete=atime,delete=ctime",
            "--verbose", "--block-number", "--index-file=\(index.path)",
        ]
        var sums: [UInt8] = []
        do {
            try tar.pack(directory, options + stable) { block in
                sums += bytes(of: CRC32C.checksum(block))
                try sink(block)
            }
        } catch let failure as Tar.Failure where failure.exitCode == 1 && !sums.isEmpty {
            // A file has changed or gone while tar read it.
        }
        for _ in 0..<gapBlocks { try sink(zeros) }
        for start in stride(from: 0, to: sums.count, by: blockBytes) {
            try sink(Array(sums[start..<min(sums.count, start + blockBytes)]))
        }
        try File(opening: index.path, O_RDONLY).read(into: sink)
        try sink(bytes(of: UInt32(clamping: sums.count / 4)))
        return try size(of: directory)
    }

    private static func size(of directory: String) throws -> Int64 {
        var (total, pathBytes): (Int64, Int) = (0, 2)
        do {
            try Directory(path: directory).walk { _, name, status in
                // tar packs such a file, but cannot unpack it.
                guard pathBytes + name.cString.count < PATH_MAX else {
                    throw BackupError.failed("the path of \(name) in the volume exceeds 4 KiB")
                }
                if status.kind == S_IFDIR { pathBytes += name.cString.count }
                if status.kind == S_IFREG { total &+= Int64(status.st_size) }
                return true
            } leave: { _, name in
                pathBytes -= name.cString.count
            }
        } catch let error as SystemError where [ESTALE, ENOENT].contains(error.errno) {
            // A directory was moved under the walk, so this attempt holds no instant anyway.
        }
        return total
    }

    // MARK: Damage

    /// Unpacks the sound files of the archive at `path`, and lists the others in the directory.
    package static func salvage(_ path: String, into directory: String, with tar: Tar) throws {
        let file: File = try File(opening: path, O_RDONLY)
        var lost: [UInt8] = []
        // The entry of the directory itself may be among the lost.
        chmod(directory, 0o777)
        do {
            try tar.unpack(into: directory, options) { sink in
                lost = try readSoundMembers(of: file, tar.supervisor, into: sink)
                try sink(zeros)
            }
        } catch let failure as Tar.Failure where failure.lacksLinkTarget {
            lost += failure.errors.utf8
        }
        try ResticProcess.writeDamageList(lost, in: directory)
    }

    /// Returns a line for each of the others.
    package static func readSoundMembers(
        of file: File, _ supervisor: ResticProcess.Supervisor, into sink: ByteSink
    ) throws -> [UInt8] {
        let end: Int = try file.size() - 4
        let count: Int = try file.read(from: max(0, end)).reduce(0) { $0 << 8 | Int($1) }
        let sums: Int = (count + gapBlocks) * blockBytes
        let noIndex: BackupError = .failed(
            "the backup's index is damaged too; \"restic dump ID \(name)\" gives a tar archive "
                + "of the files before the damage")
        guard count > 0, sums + 4 * count < end else { throw noIndex }
        let isSound: [Bool] = try (0..<count).map { number in
            try supervisor(Int64(number * blockBytes), 0)
            let block: [UInt8] = try file.read(from: number * blockBytes, countMax: blockBytes)
            return try bytes(of: CRC32C.checksum(block))
                == file.read(from: sums + 4 * number, countMax: 4)
        }
        var lost: [UInt8] = []
        var member: (start: Int, name: Substring) = (0, "")
        func finishMember(at next: Int) throws {
            guard member.start < next else { return }
            if isSound[member.start / blockBytes...(next - 1) / blockBytes].allSatisfy({ $0 }) {
                try file.read(member.start..<next, into: sink)
            } else if lost.count < listBytesMax {
                lost += "\(member.name): its part of the archive is damaged\n".utf8
                if lost.count >= listBytesMax { lost += "and more\n".utf8 }
            }
        }
        var offset: Int = sums + 4 * count
        while offset < end {
            try supervisor(Int64(offset), 0)
            let text: [UInt8] = try file.read(from: offset, countMax: min(blockBytes, end - offset))
            guard let last = text.lastIndex(of: 0x0A),
                text.allSatisfy({ $0 == 0x0A || (0x20..<0x7F).contains($0) })
            else { throw noIndex }
            offset += last + 1
            for line in String(decoding: text[..<last], as: UTF8.self).splitBytes(separator: "\n") {
                guard
                    let number = Int(
                        line.prefix(beforeByte: ":").suffix(fromByte: " ").dropFirstBytes()),
                    (member.start / 512..<count * blockBytes / 512).contains(number)
                else { throw noIndex }
                try finishMember(at: number * 512)
                let name: Substring = line.suffix(fromByte: "/").dropFirstBytes()
                member = (number * 512, name.isEmpty ? "./" : name)
            }
        }
        try finishMember(at: count * blockBytes)
        return lost
    }
}

extension File {
    /// Without a range, it reads the whole file.
    func read(_ range: Range<Int>? = nil, into sink: ByteSink) throws {
        let range: Range<Int> = try range ?? 0..<size()
        for offset in stride(
            from: range.lowerBound, to: range.upperBound, by: ByteChannel.blockBytes)
        {
            try sink(
                read(from: offset, countMax: min(ByteChannel.blockBytes, range.upperBound - offset))
            )
        }
    }
}
