import Base
import HostSystem
import JSON
import ReplicatedStorage

/// CephFS and its directories; see ``SharedVolumes``.
extension CephClient {
    func createFileSystem() async throws {
        let images: JSON = try await ceph(["osd", "pool", "get", "rbd", "all"])
        guard let size = images["size"]?.integer, let minSize = images["min_size"]?.integer else {
            throw StorageError("cannot read the output of ceph osd pool get")
        }
        let (name, metadata, data): (String, String, String) = (
            SharedVolumes.fileSystem, SharedVolumes.metadataPool, SharedVolumes.dataPool
        )
        for (pool, groups) in [(metadata, "8"), (data, Self.placementGroups)] {
            try await ceph(["osd", "pool", "create", pool, groups, "--size", "\(size)"])
            try await perform([.setPool("min_size", Int(minSize), pool: pool)])
        }
        // Versions before 0.17.0 gave the admin no rights to CephFS, and OSDs all rights.
        let keys: CephKeys = CephKeys(files: files)
        let outdated: [CephUser] = try await keys.list().compactMap { user in
            if user.name == CephUser.admin {
                return user.capabilities["mds"] == nil ? .admin(key: user.key) : nil
            }
            guard user.name.hasBytePrefix("osd."), let number = Int64(user.name.dropFirstBytes(4)),
                case let narrow = CephUser.osd(number, key: user.key), narrow != user
            else { return nil }
            return narrow
        }
        if !outdated.isEmpty { try await keys.store(outdated) }
        // No standby-replay: in Ceph 16 it ignores the cache limit, and grows by 3 KiB a file.
        try await ceph(["fs", "new", name, metadata, data])
    }

    func startMetadataServer() async throws {
        try await CephKeys(files: files).provideKey(of: .metadataServer)
        // Ceph 16 does not know it, and has the limit in its configuration.
        _ = try? await ceph([
            "fs", "set", SharedVolumes.fileSystem, "max_xattr_size",
            "\(SharedVolumes.attributeBytesMax)",
        ])
        try await files.process(.metadataServer).start()
    }

    func failMetadataServer(on node: String) async throws {
        let words: [String] = ["mds", "fail", CephUser.metadataServerID(on: node)]
        do {
            try await ceph(words)
        } catch  where "\(error)".containsBytes("--yes-i-really-mean-it") {
            // Ceph 18 asks for it if the server was busy, and Ceph 16 rejects it.
            try await ceph(words + ["--yes-i-really-mean-it"])
        }
    }

    /// Mounts it with the volume's own key, and returns the client's ID.
    @discardableResult
    func mount(
        shared image: String, with mount: SharedMount, at directory: String, options: [String] = []
    ) async throws -> Int64 {
        let user: MountUser = try files.requireCluster().user(ofShared: image)
        let key: String = try await CephKeys(files: files).key(creating: user)
        // A client stalls when the monitor that it talks to dies. It learns of the others later.
        let monitors: [String]? =
            files.process(.monitor).pid == nil
            ? files.cluster?.monitorAddresses(on: files.node, at: files.address) : [files.address]
        return try await mount.mount(
            "/\(image)", at: directory, user: user, key: key, monitors: monitors ?? [],
            options: options)
    }

    func sessions() async throws -> [SharedSession] {
        let text: String = try await runScript(["sessions", "\(SharedVolumes.fileSystem):0"])
        return (try JSON(parsing: Array(text.utf8)).array ?? []).compactMap(SharedSession.init)
    }

    func provideDirectory(_ image: String, bytes: Int64) async throws {
        let filesMax: Int64 = SharedVolumes.filesMax(bytes: bytes)
        try await runScript(["provide", image, "\(bytes)", "\(filesMax)"])
    }

    func removeDirectory(_ image: String) async throws {
        guard try await exists(image) else { return }
        let keys: CephKeys = CephKeys(files: files)
        for user in try await keys.list() where MountUser(name: user.name)?.directory == image {
            try await keys.remove(user.name)
        }
        // The next attempt goes on where this one ends.
        try await runScript(["remove", image], limit: .minutes(10))
    }

    func createSnapshot(_ name: String, ofDirectory image: String) async throws {
        try await runScript(["snap", image, name])
    }

    func hasSnapshot(_ name: String, ofDirectory image: String) async throws -> Bool {
        try await runScript(["has_snap", image, name]).hasBytePrefix("True")
    }

    /// Also lowers it, unlike ``provideDirectory(_:bytes:)``.
    func setQuota(of image: String, _ quota: (_ imageBytes: Int64) -> Int64) async throws {
        guard let bytes = try await size(of: image).map(quota) else {
            throw StorageError("cannot read the output of rbd info")
        }
        try await runScript(["limit", image, "\(bytes)", "\(SharedVolumes.filesMax(bytes: bytes))"])
    }

    func removeSnapshot(_ name: String, ofDirectory image: String) async throws {
        try await runScript(["unsnap", image, name])
    }

    @discardableResult
    private func runScript(_ words: [String], limit: Span = .minutes(1)) async throws -> String {
        let line: [String] = [
            "/usr/bin/python3", "-I", "-", files.settings, SharedVolumes.dataPool,
        ]
        do {
            return try await files.awaitingKeys {
                try await execute(line + words, input: Self.script, limit: limit)
            }
        } catch {
            throw StorageError(
                "a request to CephFS failed (\(error)); see \"podmesh storage status\", and "
                    + "check that the storage nodes have the package ceph-mds")
        }
    }

    /// Ceph's commands for directories need a manager, and a mount could hang or be left behind.
    /// These bindings come with `ceph-common`, whose `ceph` is itself a Python program.
    private static let script: String = """
        import contextlib, json, sys
        import cephfs, rados

        settings, pool, verb, *words = sys.argv[1:]
        absent = contextlib.suppress(cephfs.ObjectNotFound, rados.ObjectNotFound)

        def entries(path):
            found = []
            with fs.opendir(path) as directory:
                while entry := fs.readdir(directory):
                    if entry.d_name not in (b".", b".."):
                        found.append((entry.d_name, entry.is_dir()))
            return found

        def provide(name, size, files):
            with contextlib.suppress(cephfs.ObjectExists):
                fs.mkdir(name, 0o777)
            fs.setxattr(name, "ceph.dir.layout.pool_namespace", name.encode(), 0)
            for key, wanted in ("ceph.quota.max_bytes", size), ("ceph.quota.max_files", files):
                present = 0
                with contextlib.suppress(cephfs.NoData):
                    present = int(fs.getxattr(name, key))
                fs.setxattr(name, key, b"%d" % max(present, int(wanted)), 0)

        def empty(name):
            # A tenant's tree may be deeper than any limit on recursion or paths.
            fs.chdir(name)
            levels = [entries(".")]
            while levels[0]:
                if not levels[-1]:
                    levels.pop()
                    fs.chdir("..")
                    fs.rmdir(levels[-1].pop()[0])
                elif levels[-1][-1][1]:
                    fs.chdir(levels[-1][-1][0])
                    levels.append(entries("."))
                else:
                    fs.unlink(levels[-1].pop()[0])
            fs.chdir("/")

        def remove(name):
            if (name.encode(), True) in entries("/"):
                for snapshot, _ in entries(name + "/.snap"):
                    unsnap(name, snapshot.decode())
                empty(name)
                fs.rmdir(name)
            # The metadata server would free the space later, and may be about to stop.
            with cluster.open_ioctx(pool) as objects:
                objects.set_namespace(name)
                for item in objects.list_objects():
                    with absent:
                        objects.remove_object(item.key)

        def snap(name, snapshot):
            fs.mkdir(f"{name}/.snap/{snapshot}", 0o755)

        def has_snap(name, snapshot):
            print((snapshot.encode(), True) in entries(name + "/.snap"))

        def limit(name, size, files):
            fs.setxattr(name, "ceph.quota.max_bytes", size.encode(), 0)
            fs.setxattr(name, "ceph.quota.max_files", files.encode(), 0)

        def unsnap(name, snapshot):
            with absent:
                # Ceph 16 never unmounts once it has tried to remove a missing snapshot.
                if (snapshot.encode(), True) in entries(name + "/.snap"):
                    fs.rmdir(f"{name}/.snap/{snapshot}")

        def sessions(server):
            code, text, error = fs.mds_command(server, json.dumps({"prefix": "session ls"}), b"")
            if code:
                sys.exit(error)
            sys.stdout.buffer.write(text)

        # With ACLs, the library would apply a umask to a new volume.
        options = {"client_mount_timeout": "30", "client_acl_type": ""}
        try:
            with rados.Rados(conffile=settings, conf=options) as cluster:
                with cephfs.LibCephFS(rados_inst=cluster) as fs:
                    globals()[verb](*words)
                    fs.sync_fs()
        except (cephfs.Error, rados.Error) as error:
            sys.exit(str(error))
        """
}
