import Base
import Glibc
import HostSystem

/// Applies `fsGroup` and `subPath` to a FUSE volume in a child process.
///
/// Not even SIGKILL ends a thread that waits for a FUSE server. In the daemon, it would keep the
/// data directory locked for as long as the storage is down.
package enum VolumeHelper {
    package static let subcommand: String = "prepare-volume"

    static func setGroup(_ group: Int64, of volume: String, onlyOnMismatch: Bool) throws {
        try dispatch(["fsGroup", volume, "\(group)", "\(onlyOnMismatch)"], on: volume)
    }

    static func bind(_ path: RelativePath, of volume: String, to target: String) throws {
        try dispatch(["subPath", volume, path.description, target], on: volume)
    }

    /// The child's part. It ends with the daemon, whose successor repeats the step.
    package static func run(_ arguments: [String]) throws {
        try startThread {
            _ = readLine()
            _exit(1)
        }
        try perform(arguments)
    }

    private static func perform(_ words: [String]) throws {
        if words.count == 4, words[0] == "subPath" {
            return try SubPath.bind(RelativePath(validating: words[2]), of: words[1], to: words[3])
        }
        guard words.count == 4, words[0] == "fsGroup", let group = Int64(words[2]) else {
            throw SystemError("parse the arguments of \(subcommand)", errno: EINVAL)
        }
        try VolumeGroup(group).take(words[1], onlyOnMismatch: words[3] == "true")
    }

    private static func dispatch(_ words: [String], on volume: String) throws {
        guard try PodFiles.isFUSEMount(volume) else { return try perform(words) }
        let ends: [Int32] = try makeSocketPair()
        defer { for end in ends { close(end) } }
        let child: Int32 = try Spawn(
            program: "/proc/self/exe", arguments: ["podmesh", subcommand, "--"] + words,
            environment: []
        ).start(standard: [ends[1], ends[1], ends[1]])
        guard !Spawn.wait(for: child) else { return }
        var message: [UInt8] = [UInt8](repeating: 0, count: 8_192)
        let count: Int = recv(ends[0], &message, message.count, Int32(MSG_DONTWAIT))
        throw ShellError(
            .other, "prepare the volume",
            underlying: count > 0
                ? String(decoding: message[..<(count - 1)], as: UTF8.self)
                : "the helper process was killed")
    }
}
