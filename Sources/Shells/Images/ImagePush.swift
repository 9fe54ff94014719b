import Base
import ClusterSetup
import ContainerRuntime
import Foundation
import HostSystem
import ImagePlan
import JSON
import NIOConcurrencyHelpers
package import NodeConfiguration
import Objects

/// `podmesh images push`. Its records come last, so an interrupted push changes nothing for Pods.
package struct ImagePush: Sendable {
    /// Gets a step, how many bytes it has done, and of how many if that is known.
    package typealias Progress = @Sendable (_ step: String, _ bytes: Int64, _ total: Int64?) -> Void

    private let configuration: MachineConfiguration
    private let name: String
    private let api: StorageAPI
    private let progress: Progress

    package init(
        _ name: String, _ configuration: MachineConfiguration, progress: @escaping Progress
    )
        throws
    {
        (self.name, self.configuration) = (try Self.shortName(name), configuration)
        (api, self.progress) = (StorageAPI(configuration), progress)
    }

    /// With its tag, and without what Docker Hub's names leave out.
    package static func shortName(_ text: String) throws -> String {
        if let fault = ImageReference.fault(in: text) {
            throw ImageError("\"\(text.escapedForTerminal)\" is no image name: \(fault)")
        }
        guard ImageReference.digest(text) == nil, !PushedImage.isReference(text) else {
            throw ImageError("a pushed image needs a name of the form NAME:TAG, not \(text)")
        }
        let full: String = ImageReference.listed(text)
        return ["docker.io/library/", "docker.io/"].filter { full.hasBytePrefix($0) }
            .map { String(full.dropFirstBytes($0.utf8.count)) }
            .first { ImageReference.listed($0) == full } ?? full
    }

    /// Returns what has become of the image, and warnings.
    ///
    /// - Parameter file: `-` for standard input; nil for Docker or Podman.
    package func run(from file: String?, to namespaces: [String]) async throws
        -> (summary: String, warnings: [String])
    {
        let nodes: [Node] = try await api.list()
        try Self.requireUpgraded(nodes)
        var owners: [ObjectMeta] = []
        for namespace in Set(namespaces).sorted() { owners.append(try await owner(namespace)) }
        let workspace: PushWorkspace = try await lock()
        return try await RuntimeClient.connected(to: configuration) { runtime in
            let store: ContentStore = ContentStore(.pushed, of: runtime)
            do {
                try await workspace.clear(store)
                defer { try? workspace.remove() }
                let archive: ImageArchive = try await read(file, into: workspace, store)
                let unsupported: [String] = try archive.unsupported(
                    among: Set(nodes.compactMap(\.architecture)).union([ImageHost.architecture]))
                let holders: [String] = try await store.withLease(PushWorkspace.lease) { store in
                    try await write(archive, from: workspace, to: store)
                    try await checkContents(of: archive, in: workspace, store)
                    try workspace.empty()
                    return try await hold(archive, among: nodes.filter { !$0.isWorker }.map(\.name))
                }
                for owner in owners { try await record(archive, in: owner) }
                return outcome(archive, owners, holders, unsupported)
            } catch let error as ContentStore.Mismatch {
                throw ImageArchive.damage(error.description)
            } catch {
                throw ImageError(reason(of: error))
            }
        }
    }

    private func outcome(
        _ archive: ImageArchive, _ owners: [ObjectMeta], _ holders: [String],
        _ unsupported: [String]
    ) -> (summary: String, warnings: [String]) {
        var warnings: [String] = unsupported.map {
            "its Pods cannot start on \($0.escapedForTerminal) nodes; build it for these too, or "
                + "give the Pods a nodeSelector for kubernetes.io/arch"
        }
        if holders.count == 1 {
            warnings.append(
                "\(holders[0]) is the only server that is up, so it has the only copy")
        }
        let summary: String =
            "Pushed \(name) (\(archive.digest)) to \(holders.joined(separator: " and ")).\n"
            + "New Pods in namespace \(owners.map(\.name).joined(separator: ", ")) run it."
        return (summary, warnings)
    }

    /// An older node would ask a registry for the name, and run whatever that has.
    private static func requireUpgraded(_ nodes: [Node]) throws(ImageError) {
        for node in nodes {
            guard let version = node.olderVersion else { continue }
            throw ImageError(
                "node \(node.name) runs podmesh \(version.escapedForTerminal), which knows no "
                    + "pushed images; upgrade or remove it first")
        }
    }

    private func owner(_ namespace: String) async throws -> ObjectMeta {
        let isName: Bool = namespace.wholeMatch(of: /[a-z0-9-]{1,63}/) != nil
        let json: JSON? =
            isName ? try await api.get(ObjectKey(.namespaces, name: namespace)) : .none
        guard let metadata = json?["metadata"].map(ObjectMeta.init),
            metadata.deletionTimestamp == nil
        else {
            throw ImageError(
                "there is no namespace \"\(namespace.escapedForTerminal)\"; create it first")
        }
        return metadata
    }

    private func lock() async throws -> PushWorkspace {
        while true {
            if let workspace = try PushWorkspace(ifFree: configuration) { return workspace }
            progress("Waiting for another push", 0, nil)
            try await Task.sleep(for: .milliseconds(100))
        }
    }

    private func read(_ file: String?, into workspace: PushWorkspace, _ store: ContentStore)
        async throws -> ImageArchive
    {
        var (step, producer): (String, [String]) = ("Reading the archive", [])
        if let file, file != "-" {
            guard access(file, R_OK) == 0 else { throw ShellError.system("read \(file)") }
        } else if file == "-" {
            guard isatty(STDIN_FILENO) == 0 else {
                throw ImageError("pipe an archive into \"--file -\"")
            }
            producer = ["zcat", "--force"]
        } else {
            guard name.firstMatch(of: /\.(tar|tgz)(\.\w+)?:latest$/) == nil else {
                throw ImageError(
                    "give an archive as in \"podmesh images push NAME:TAG --file FILE\"")
            }
            let engine: ImageEngine = try ImageEngine(having: name)
            (step, producer) = ("Reading \(name) from \(engine.title)", engine.saving(name))
        }
        let stored: [String: Int64] = try await store.sizes()
        let layers: [String] = stored.filter { $0.value > ImageBlob.documentBytesMax }.map(\.key)
        progress(step, 0, nil)
        try workspace.unpack(file ?? "-", from: producer, skipping: layers) {
            progress(step, $0, nil)
        }
        return try ImageArchive(workspace, name: name, stored: stored)
    }

    private func write(
        _ archive: ImageArchive, from workspace: PushWorkspace, to store: ContentStore
    )
        async throws
    {
        var missing: [ImageBlob] = []
        for blob in archive.blobs where archive.sources[blob.digest] != .stored {
            if try await !store.link(blob) { missing.append(blob) }
        }
        try await configuration.requireRoom(for: missing.bytes, in: store.directory())
        let done: NIOLockedValueBox<Int64> = NIOLockedValueBox(0)
        let (step, total): (String, Int64) = ("Storing on \(configuration.name)", missing.bytes)
        for blob in missing {
            try await store.write(blob) { sink in
                try await Self.send(archive.sources[blob.digest], in: workspace) { bytes in
                    try await sink(bytes)
                    done.withLockedValue {
                        $0 += Int64(bytes.count)
                        progress(step, $0, total)
                    }
                }
            }
        }
    }

    /// A node would reject a layer that is not the one that the image's configuration names.
    private func checkContents(
        of archive: ImageArchive, in workspace: PushWorkspace, _ store: ContentStore
    ) async throws {
        let label: String = "containerd.io/uncompressed"
        for (layer, expected) in archive.variants.flatMap({ zip($0.layers, $0.diffIDs) })
        where layer.digest != expected && !layer.mediaType.hasByteSuffix("zstd") {
            var found: String? = try await store.labels(of: layer.digest)[label]
            if found == nil, case .file(let path) = archive.sources[layer.digest] {
                progress("Checking the layers", 0, nil)
                found = try workspace.uncompressedDigest(of: path)
                try await store.add(labels: [label: found ?? ""], to: layer.digest)
            }
            guard found ?? expected == expected else {
                throw ImageArchive.damage(
                    "the layer \(layer.digest) is not the one that the image names")
            }
        }
    }

    private static func send(
        _ source: ImageArchive.Source?, in workspace: PushWorkspace, to sink: ContentStore.Sink
    ) async throws {
        if case .bytes(let bytes) = source { return try await sink(bytes) }
        guard case .file(let path) = source else { return }
        let file: File = try File(opening: workspace.location(of: path), O_RDONLY)
        for offset in stride(from: 0, to: try file.size(), by: ContentStore.pieceBytes) {
            try await sink(file.read(from: offset, countMax: ContentStore.pieceBytes))
        }
    }

    /// Returns the servers that have synced it: this one, and another unless there is none.
    private func hold(_ archive: ImageArchive, among servers: [String]) async throws -> [String] {
        let own: String = configuration.name.text
        var (holders, causes): ([String], [String]) = ([own], [])
        for server in ImageHolding.holders(of: archive.digest, pushedTo: own, among: servers)
        where server != own && holders.count < 2 {
            do {
                try await hold(archive, on: server)
                holders.append(server)
            } catch {
                // Two servers tolerate no failure anyway.
                guard servers.count > 2 || reason(of: error) != ImageService.absence else { break }
                causes.append("\n    \(server): \(reason(of: error))")
            }
        }
        guard holders.count > 1 || causes.isEmpty else {
            throw ImageError(
                "nothing was pushed, because no other server took a copy:" + causes.joined())
        }
        try await hold(archive, on: own)
        return holders
    }

    private func hold(_ archive: ImageArchive, on server: String) async throws {
        var request: ImageRequest = ImageRequest(
            .hold, about: PushedImage.reference(to: archive.digest))
        request.node = server
        let state: NIOLockedValueBox<(rest: [UInt8], last: HoldProgress)> = .init(
            ([], HoldProgress()))
        try await ImageLink(toOwnDaemon: configuration).stream(request, patience: .seconds(30)) {
            bytes in
            try state.withLockedValue { state in
                let lines: [ArraySlice<UInt8>] =
                    (state.rest + bytes).split(separator: 0x0A, omittingEmptySubsequences: false)
                state.rest = Array(lines.last ?? [])
                guard let line = lines.dropLast().last else { return }
                state.last = try JSONDecoder().decode(HoldProgress.self, from: Data(line))
                guard server != configuration.name.text else { return }
                progress("Copying to \(server)", state.last.bytes, nil)
            }
        }
        let last: HoldProgress = state.withLockedValue(\.last)
        guard !last.isDone || last.failure != nil else { return }
        throw ImageError(last.failure ?? "it has not finished")
    }

    private func record(_ archive: ImageArchive, in owner: ObjectMeta) async throws {
        let record: PushedImage = PushedImage(
            name, in: owner, digest: archive.digest, bytes: archive.blobs.bytes,
            pushedTo: configuration.name.text)
        if try await api.get(record.key) == nil {
            try await api.perform(.create(.configMaps, record.json))
        }
        try await api.perform(.patch(record.key, record.json))
    }
}

extension MachineConfiguration {
    /// The digests of the pushed images that a server has, by way of this node's daemon. None if it
    /// does not respond.
    package func pushedImages(on server: String) async -> [String] {
        var request: ImageRequest = ImageRequest(.held)
        request.node = server
        return (try? await ImageLink(toOwnDaemon: self).ask(request)) ?? []
    }
}
