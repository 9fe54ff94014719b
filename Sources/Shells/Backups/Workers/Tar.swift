import BackupPlan
import Base
import Glibc
import HostSystem

/// Runs GNU tar. It blocks.
///
/// An archive may come from a worker. So tar reads it in a root that has only the target directory
/// and the system's programs, without a network, and with no capabilities but those for files.
package struct Tar: Sendable {
    /// tar has ended with an error.
    struct Failure: Error, CustomStringConvertible {
        let exitCode: Int32
        let errors: String

        /// tar gives no reason for a write that filled the volume midway.
        var isOutOfSpace: Bool {
            [": Disk quota exceeded", ": No space left on device", ": Wrote only "]
                .contains { errors.containsBytes($0) }
        }

        var lacksLinkTarget: Bool { exitCode == 2 && errors.containsBytes("Cannot hard link") }

        var description: String {
            // It repeats names from the archive.
            BackupError(errors, from: "tar has exited with \(exitCode)").description
        }
    }

    /// Those for `podmesh storage export` and `import`.
    static let portable: [String] = ["--acls"]
    static let exporting: [String] = portable + ["--exclude=./lost+found"]

    private static let program: [String] = [
        "tar", "--numeric-owner", "--xattrs", "--warning=no-timestamp", "--warning=no-file-ignored",
    ]
    private static let errorBytesMax: Int = 16 << 20
    /// `/sys` is a mount point that exists everywhere and hides no volume. tar leaves unread what
    /// follows its archive.
    private static let jail: String = """
        mount -n -t tmpfs -o mode=755,nodev jail /sys
        cd /sys
        mkdir etc proc volume
        cp /etc/passwd /etc/group etc
        for name in bin lib lib64 usr; do
            if [ -d /$name ]; then mkdir $name; mount -n -o bind,ro /$name $name; fi
        done
        mount -n -t proc -o ro,subset=pid proc proc
        [ -z "$0" ] || mount -n -o bind,nodev,noexec "$0" volume
        mount -n -o remount,bind,ro,nodev /sys
        exec unshare --root=. --wd=/volume setpriv --no-new-privs --inh-caps=-all \
        --bounding-set=-all,+chown,+dac_override,+fowner,+fsetid,+mknod,+setfcap \
        sh -c '"$@" && exec cat' sh "$@"
        """

    /// With a limit, it runs in the ``BackupWorkspace``'s cgroup, and at the lowest priority.
    let memoryMegabytes: Int?
    let supervisor: ResticProcess.Supervisor

    package init(
        memoryMegabytes: Int? = nil, supervisor: @escaping ResticProcess.Supervisor = { _, _ in }
    ) {
        (self.memoryMegabytes, self.supervisor) = (memoryMegabytes, supervisor)
    }

    /// The option for an archive that begins so. tar does not look for itself in a pipe.
    static func decompression(of start: [UInt8]) -> [String] {
        let formats: [(magic: [UInt8], option: String)] = [
            ([0x1F, 0x8B], "--gzip"), ([0x1F, 0x9D], "--gzip"), ([0x42, 0x5A, 0x68], "--bzip2"),
            ([0xFD, 0x37, 0x7A], "--xz"), ([0x28, 0xB5, 0x2F], "--zstd"), ([0x5D, 0, 0], "--lzma"),
            (Array("LZIP".utf8), "--lzip"), ([0x89, 0x4C, 0x5A], "--lzop"),
        ]
        guard !start.dropFirst(257).starts(with: "ustar".utf8) else { return [] }
        return formats.filter { start.starts(with: $0.magic) }.map(\.option)
    }

    func pack(_ directory: String, _ options: [String], into sink: ByteSink) throws {
        try run(
            Self.program + options + ["--sparse", "-cf", "-", "-C", directory, "."],
            isWriting: false
        ) {
            try $0.read(into: sink)
        }
    }

    /// Without a directory, it only checks the archive.
    package func unpack(
        into directory: String?, _ options: [String], from source: (ByteSink) throws -> Void
    ) throws {
        // Private mounts would keep the devices of other Pods busy.
        let entry: [String] = [
            "unshare", "--mount", "--propagation=slave", "--net", "--ipc", "--pid", "--kill-child",
            "sh", "-ec", Self.jail,
            directory ?? "",
        ]
        let verb: [String] = [directory == nil ? "-tf" : "-xf", "-"]
        try run(entry + Self.program + options + verb, isWriting: true) { try source($0.write) }
    }

    /// Also for other programs that read or write an archive.
    func run(_ words: [String], isWriting: Bool, _ pump: (ByteChannel) throws -> Void)
        throws
    {
        let (errors, null): (MemoryFile, File) = (
            try MemoryFile(), try File(opening: "/dev/null", O_RDWR)
        )
        let entry: String =
            try memoryMegabytes.map(BackupWorkspace.confinement) ?? "exec nice -n 20"
        var (process, status, count): (Int32?, Int32, Int64) = (nil, -1, 0)
        defer {
            if let process {
                kill(-process, SIGKILL)
                waitpid(process, nil, 0)
            }
            if memoryMegabytes != nil { BackupWorkspace.removeCgroups() }
            withExtendedLifetime((errors, null)) {}
        }
        func supervise(_ bytes: Int64) throws {
            count = bytes
            try supervisor(0, bytes)
            guard lseek(errors.descriptor, 0, SEEK_CUR) > Self.errorBytesMax else { return }
            throw BackupError.failed("tar has printed over 16 MiB of errors")
        }
        var isCut: Bool = false
        do {
            let (near, far): (ByteChannel, Int32) = try ByteChannel.pipe(isWriting: isWriting)
            let ends: [Int32] = isWriting ? [far, null.descriptor] : [null.descriptor, far]
            do {
                defer { close(far) }
                process = try Spawn(
                    program: "/bin/sh", arguments: ["sh", "-ec", "\(entry) \"$@\"", "sh"] + words,
                    environment: ["PATH=/usr/bin:/bin"]
                ).start(standard: ends + [errors.descriptor])
            }
            near.supervisor = supervise
            try pump(near)
        } catch let error as SystemError where error.errno == EPIPE {
            isCut = true
        }
        while let process, waitpid(process, &status, WNOHANG) == 0 {
            try supervise(count)
            usleep(10_000)
        }
        process = nil
        let text: String = String(
            decoding: try File(opening: errors.path, O_RDONLY).read(countMax: Self.errorBytesMax),
            as: UTF8.self)
        // tar only warns if it cannot add the hole at a file's end.
        if status == 0, isWriting, text.containsBytes(": Cannot truncate: ") {
            throw BackupError(text, from: "a sparse file does not fit; expand the PVC")
        }
        guard status != 0 || isCut else { return }
        throw Failure(
            exitCode: status & 0x7F == 0 ? status >> 8 : 128 + (status & 0x7F), errors: text)
    }
}
