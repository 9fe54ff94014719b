import Base
import ClusterSetup
import Foundation
import HostSystem
import ReplicatedStorage

/// A directory of CephFS on this node: through the kernel's client or, where the kernel has none,
/// `ceph-fuse`. Each mount is a client of its own, which can be blocklisted without the others.
struct SharedMount: Sendable {
    let name: String
    let files: CephFiles

    private static let records: String = "\(CephFiles.run)/shared"

    static let hasKernelClient: Bool =
        CephFiles.exists("/sys/module/ceph")
        || (try? SystemCommand.run("modprobe", ["ceph"])) != nil

    /// The Debian packages that this node lacks to mount shared volumes, besides `ceph-common`.
    static var missingPackages: [String] {
        hasKernelClient || Programs.path(of: "ceph-fuse") != nil ? [] : ["ceph-fuse"]
    }

    /// Of those that may be mounted.
    static var names: [String] { (try? Folder.list(records)) ?? [] }

    private var record: String { "\(Self.records)/\(name)" }

    private func read(_ field: String) -> String? { try? SystemFile.text(of: "\(record)/\(field)") }

    private func write(_ field: String, _ text: String) throws {
        try Folder.replace(field, in: record, with: [Array(text.utf8)], calls: DiskCalls())
    }

    /// That of the VolumeAttachment under which the volume is open.
    var attachmentUID: String? { read("attachment") }

    func setAttachmentUID(_ uid: String?) throws {
        guard let uid else { return try FileTree.remove("\(record)/attachment") }
        try write("attachment", uid)
    }

    /// Tells this mount from earlier ones. Nil once its client is known to be gone.
    var mapping: String? { read("mapping") }

    var user: MountUser? { read("user").flatMap { MountUser(name: $0) } }
    var directory: String? { read("directory") }
    var isMounted: Bool { (try? read("directory").map(Mounts.has)) == true }
    /// A later daemon may find a kernel client that the one which mounted did not have.
    var usesFUSE: Bool { read("fuse") != nil }
    var hasDied: Bool { usesFUSE && daemon().pid == nil }

    private func daemon(_ arguments: [String] = []) -> CephProcess {
        CephProcess("fuse.\(name)", ["ceph-fuse"] + arguments + ["--keyfile", "\(record)/key"])
    }

    /// Returns the client's ID.
    func mount(
        _ path: String, at directory: String, user: MountUser, key: String, monitors: [String],
        options: [String] = []
    ) async throws -> Int64 {
        guard Self.missingPackages.isEmpty else {
            throw StorageError(
                "the kernel has no CephFS client; run \"apt install --no-install-recommends "
                    + "ceph-fuse\" on \(files.node)")
        }
        try CephFiles.makeRunDirectory()
        for path in [Self.records, record] { try Folder.make(path) }
        try write("mapping", UUID().uuidString)
        try write("directory", directory)
        try write("key", key)
        try write("user", user.name)
        // A StorageClass gives the same options to its ext4 volumes.
        let options: [String] = options.filter { $0 != "discard" && $0 != "nodiscard" }
        if Self.hasKernelClient {
            let source: String = monitors.map { "\($0):\(CephFiles.monitorPort)" }
                .joined(separator: ",")
            let own: String =
                "name=\(user.id),secretfile=\(record)/key,conf=\(files.settings),"
                + "noshare,nodev,\(files.connectionMode),osdkeepalive=1"
            let all: String = ([own] + options).joined(separator: ",")
            try await execute(
                ["mount", "-t", "ceph", "-o", all, "\(source):\(path)", directory],
                limit: .seconds(70))
        } else {
            try write("fuse", "true")
            let arguments: [String] = [
                "-f", directory, "--conf", files.settings, "--id", user.id, "--keyring",
                "/dev/null",
                "-m", monitors.map(CephFiles.monitorAddress).joined(separator: ","), "-r", path,
            ]
            try await daemon(arguments + options.flatMap { ["-o", $0] }).start()
            let failure: String = "ceph-fuse cannot mount \(path); see \(daemon().log)"
            // A process that has only just started may not show its command line yet.
            let started: Instant = .now + .seconds(1)
            try await poll(for: .minutes(1), each: .milliseconds(20), or: failure) {
                isMounted || (started < .now && hasDied)
            }
            guard isMounted else { throw StorageError(failure) }
        }
        return try await Self.clientID(at: directory)
    }

    /// Asked in a process of its own, since a mount that is cut off hangs.
    private static func clientID(at directory: String) async throws -> Int64 {
        let script: String = "import os, sys; print(os.getxattr(sys.argv[1], 'ceph.client_id'))"
        let text: String = try await execute(["/usr/bin/python3", "-ISc", script, directory])
        guard let id = text.firstMatch(of: /client([0-9]+)/).flatMap({ Int64($0.1) }) else {
            throw StorageError("cannot read the ID of the CephFS client at \(directory)")
        }
        return id
    }

    /// Makes all calls on the mount fail, if this process has started its `ceph-fuse`.
    func abortIfOwn() {
        guard let pid = daemon().pid, waitpid(pid, nil, WNOHANG) == 0 else { return }
        kill(pid, SIGKILL)
        abortConnection()
    }

    func abortIfDied() {
        if hasDied { abortConnection() }
    }

    /// `ceph-fuse`'s child `mount -o remount` may keep /dev/fuse open, and hang itself. A forced
    /// unmount ends the connection even if it fails. It must fail, so that nobody uses the bare
    /// directory.
    private func abortConnection() {
        guard let directory, let root = try? File(opening: directory, Directory.pathOnly) else {
            return
        }
        withExtendedLifetime(root) { _ = umount2(directory, Int32(MNT_FORCE)) }
    }

    /// Returns whether a client was there and has ended in order.
    ///
    /// - Parameter isForced: gives up the writes that are still buffered.
    @discardableResult
    func unmount(isForced: Bool = false) async throws -> Bool {
        guard CephFiles.exists(record) else { return false }
        try setAttachmentUID(nil)
        var isClean: Bool = isMounted && !hasDied && !isForced
        if let directory = read("directory"), try Mounts.has(directory) {
            try await execute(
                ["umount", "--no-canonicalize"] + (isForced ? ["--force"] : []) + [directory],
                limit: .minutes(10))
        }
        if let pid = daemon().pid, !isForced {
            // It writes its buffers only now. The signal ends it although a copy of the mount may
            // be left in another mount namespace.
            kill(pid, SIGTERM)
            try? await poll(for: .seconds(90), each: .milliseconds(20), or: "") { hasDied }
            isClean = isClean && hasDied
        }
        try await daemon().stop()
        try FileTree.remove(record)
        return isClean
    }
}
