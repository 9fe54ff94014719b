import Base
import ClusterSetup
import Glibc
import HostSystem
package import JSON
import NIOCore
import NIOPosix
package import NodeConfiguration
import Objects
import ReplicatedStorage

/// The commands `podmesh storage`, and storage's part in removing a node. ``StorageRequest``
/// decides what they record, and the daemon carries that out.
package struct StorageAdministration: Sendable {
    let client: CephClient
    let say: @Sendable (String) -> Void
    var files: CephFiles { client.files }
    private var local: LocalCeph { LocalCeph(files: files) }

    package init(_ configuration: MachineConfiguration, say: @escaping @Sendable (String) -> Void) {
        client = CephClient(configuration)
        self.say = say
    }

    private func requireTools() throws {
        guard Programs.path(of: "ceph") != nil else {
            throw StorageError("run this on a storage node, or \"apt install ceph-common\"")
        }
    }

    /// `docs/reference/cli.md` documents the fields.
    package func status() async throws -> JSON {
        // This node's copy serves while the API does not.
        guard let cluster = (try? await client.api.cluster()) ?? files.cluster else {
            throw StorageRequest.off
        }
        try requireTools()
        var objects: StorageObjects = StorageObjects()
        let expected: Set<String> = Set(
            ((try? await client.api.list()) ?? [PersistentVolume]()).compactMap(\.image))
        let state: CephState? = try? await client.state(.images)
        objects.claims = (try? await client.api.list()) ?? []
        objects.volumes = (try? await client.api.list()) ?? []
        objects.attachments = (try? await client.api.list()) ?? []
        var json: JSON = StorageReport(cluster, state, objects, expected: expected).json
        json["nodes"] = .array(
            cluster.members.map {
                let isUp: Bool = state?.osd(of: $0)?.isUp == true
                return [
                    "name": .string($0.name), "bytes": .integer($0.bytes), "up": .bool(isUp),
                    "readErrors": .integer($0.readErrors),
                ]
            })
        json["volumes"] = .array(
            (state?.pool?.sizes ?? [:]).sorted(by: <).map { image, bytes in
                let uid: String? = objects.volumes.first { $0.image == image }?.claimUID
                let claim: JSON? = objects.claims.first { $0.uid == uid }.map { .string($0.title) }
                return ["image": .string(image), "bytes": .integer(bytes), "pvc": claim ?? .null]
            })
        json["temporary"] = .array(
            (state?.pool?.leftovers ?? [:]).sorted(by: <).map {
                ["image": .string($0), "bytes": .integer($1)]
            })
        return json
    }

    package func isMember(_ name: String) -> Bool {
        files.cluster?[name] != nil || (name == files.node && files.member != nil)
    }

    func request() async throws -> StorageRequest {
        var state: CephState?
        if let cluster = try await client.api.cluster(), !cluster.members.isEmpty {
            try requireTools()
            // On a node that has just joined, the daemon is about to write Ceph's configuration.
            try? await poll(for: .seconds(10), or: "") { files.cluster != nil }
            state = try? await client.state(.images)
        }
        return StorageRequest(
            on: files.node, try await local.inspect(), try await client.api.cluster(), state)
    }

    /// Records what is wanted, and shows the daemon's progress until it is done.
    func carryOut(
        _ actions: [StorageAction], _ outcome: String, until isDone: () async throws -> Bool
    )
        async throws
    {
        func progress() -> StorageProgress? {
            (try? JSON(parsing: SystemFile.bytes(of: StorageAgent.progressFile)))
                .flatMap(StorageProgress.init).flatMap { $0.goal == files.goal ? $0 : nil }
        }
        try await client.perform(actions)
        // Its cause may have been fixed since.
        if progress()?.isFailure != false || files.goal == nil { unlink(StorageAgent.progressFile) }
        var deadline: Instant = .now + .minutes(2)
        var said: Set<String> = []
        let start: Instant = .now
        while (try? await isDone()) != true {
            if said.isEmpty, Instant.now - start > .seconds(5), said.insert(outcome).inserted {
                say("Waiting until \(outcome).")
            }
            if let progress = progress() {
                guard !progress.isFailure else {
                    throw StorageError(
                        "\(progress.text)\nThe daemon keeps trying until \(outcome).")
                }
                if !progress.isQuiet, said.insert(progress.text).inserted { say(progress.text) }
                deadline = .distantFuture
            } else if deadline < .now {
                throw StorageError(
                    "the daemon has not begun; see \"podmesh doctor\", and restart it if podmesh "
                        + "was upgraded")
            }
            try await Task.sleep(for: .milliseconds(200))
        }
    }

    /// - Parameter isForced: accepts fewer than three copies.
    package func disable(_ name: String, isForced: Bool) async throws {
        let action: StorageAction = try await request().disable(name, isForced: isForced)
        try await carryOut([action], "the node is removed") {
            let isLeft: Bool = files.goal == nil || name != files.node
            guard let stored = try await client.api.cluster() else { return isLeft }
            // `podmesh members remove` reads this node's copy.
            guard case .setGoal = action else { return stored[name] == nil && !isMember(name) }
            // The last member is erased before its Secret is deleted.
            return isLeft && stored[name]?.removal == nil
        }
        say("\(name) is no longer a storage node.")
    }

    /// Gives up the nodes that do not respond, and continues with the others.
    ///
    /// - Parameter confirm: throws to leave everything as it is.
    package func recover(confirm: () throws -> Void) async throws {
        say("Looking for a quorum.")
        let request: StorageRequest = try await request()
        let lost: [StorageMember] = try await request.lostMembers(
            responding: respondingMonitors(of: request))
        let names: [String] = lost.map(\.name)
        let actions: [StorageAction] = try await request.recover(
            givingUp: lost, holders: CephFiles.withLock { try await local.holders() })
        say(
            "The copies on \(names.joined(separator: " and ")) are given up, with any writes that "
                + "the other nodes have missed. Those machines must stay off until they are erased."
        )
        try confirm()
        try await carryOut(actions, "Ceph has a quorum without them") {
            try await client.api.cluster().map { cluster in names.allSatisfy { cluster[$0] == nil }
            }
                == true
        }
        let left: Int = try await client.api.cluster()?.members.count ?? 0
        say(
            "Storage nodes left: \(left). Run \"podmesh storage enable\" on others to rebuild the "
                + "copies.")
    }

    private func respondingMonitors(of request: StorageRequest) async -> Set<String> {
        var names: Set<String> = []
        for (name, address) in request.monitors {
            let channel: (any Channel)? = try? await ClientBootstrap(
                group: .singletonMultiThreadedEventLoopGroup
            )
            .connectTimeout(.seconds(5))
            .connect(host: address, port: Int(CephFiles.monitorPort)).get()
            if channel != nil { names.insert(name) }
            try? await channel?.close()
        }
        return names
    }

    /// For when every disk is lost.
    package func startOver(confirm: () throws -> Void) async throws {
        say("Looking for a quorum.")
        let request: StorageRequest = try await request()
        let actions: [StorageAction] = try request.startOver()
        let responding: [String] = await respondingMonitors(of: request).sorted()
        if !responding.isEmpty {
            say(
                "Ceph still runs on \(responding.joined(separator: " and ")), where "
                    + "\"podmesh storage recover\" may save the data.")
        }
        say(
            "The data of all replicated PVCs is given up. The PVCs stay, to be imported into."
        )
        try confirm()
        try await client.perform(actions)
        say("Run \"podmesh storage enable\" on three nodes, and then \"podmesh storage import\".")
    }

    /// For a node that is reset, once its daemon has stopped and its volumes are unmounted.
    package func stop(erasing: Bool) async throws {
        for image in ImageLease.abandoned { _ = try await client.perform(.releaseImage(image)) }
        for image in RBDDevice.images { try await RBDDevice(image: image, client: client).unmap() }
        for name in SharedMount.names {
            try await SharedMount(name: name, files: files).unmount(isForced: true)
        }
        try await files.stopDaemons()
        if erasing { try await client.perform([.discardMonitor, .eraseOSD]) }
        guard files.member == nil else {
            // An unfinished command must not go on in the cluster that the node joins next.
            if files.goal != .idle { try files.save(nil) }
            return say("Replicated volumes stay in \(files.root).")
        }
        for path in [files.root, CephFiles.run] { try FileTree.remove(path) }
    }
}
