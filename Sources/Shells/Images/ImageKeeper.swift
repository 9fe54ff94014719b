import Backups
import Base
package import ContainerRuntime
import Crypto
package import HostSystem
import ImagePlan
import Logging
import NIOConcurrencyHelpers
import NodeConfiguration
import Objects
import Store
import StoreViews

/// Keeps a server's copies of pushed images as its ``ImageHolding`` decides.
package actor ImageKeeper {
    /// How often it looks although nothing has changed.
    private static let period: Span = .minutes(1)

    /// The daemon signals it when its view has changed.
    package nonisolated let wakeup: Wakeup = Wakeup()
    private let host: ImageHost
    private let store: ContentStore
    private let work: Exclusion = Exclusion()
    private let reported: NIOLockedValueBox<[HostProblem]> = NIOLockedValueBox([])
    private var holding: ImageHolding
    private var plannedFor: ImageHolding.View?
    private var dueAt: Instant = .zero

    init(_ host: ImageHost) {
        (self.host, store) = (host, ContentStore(.pushed, of: host.runtime))
        holding = ImageHolding(node: host.name)
    }

    package nonisolated var problems: [HostProblem] { reported.withLockedValue { $0 } }

    var held: [String] { holding.secured.sorted() }

    package func run() async { await wakeup.run { await self.refresh() } }

    /// For a node that is reset.
    package static func releaseAll(_ runtime: RuntimeClient) async throws {
        let store: ContentStore = ContentStore(.pushed, of: runtime)
        for name in try await store.images().keys { try await store.removeImage(named: name) }
    }

    private func refresh() async {
        let seen: ImageHost.View = await host.observe()
        let view: ImageHolding.View = ImageHolding.View(
            records: seen.daemon.snapshot.pushedImages,
            servers: seen.servers.filter { !seen.daemon.lost.contains($0) },
            isCurrent: seen.daemon.isCurrent && seen.daemon.hasLeader)
        defer { wakeup.signal(at: dueAt) }
        guard view != plannedFor || dueAt <= .now else { return }
        (plannedFor, dueAt) = (view, .now + Self.period)
        try? await PushWorkspace.removeLeftovers(of: host.configuration, store)
        guard let images = try? await store.images() else {
            if !view.records.isEmpty { dueAt = .now + .seconds(2) }
            return
        }
        for action in holding.plan(view, present: Set(images.values), at: .now) {
            switch action {
            case .secure(let digest): try? await secure(digest)
            case .drop(let digest):
                try? await drop(digest, images.filter { $0.value == digest }.keys)
            }
        }
        dueAt = min(dueAt, max(holding.deadline ?? dueAt, .now + .seconds(1)))
        report(view.records)
    }

    private func report(_ records: [PushedImage]) {
        let causes: [String: String] = holding.problems
        let problems: [HostProblem] = records.compactMap { record in
            causes[record.digest].map {
                HostProblem(
                    "this server has no copy of the pushed image \(record.imageName) of namespace "
                        + "\(record.podNamespace): \($0)",
                    fix: "remove the cause, or push the image again")
            }
        }
        let earlier: [HostProblem] = reported.withLockedValue { exchange(&$0, with: problems) }
        for problem in problems where !earlier.contains(problem) {
            host.logger.warning("\(problem)")
        }
    }

    private func lookAgain() {
        plannedFor = nil
        wakeup.signal()
    }

    /// A push relies on the blobs that were there when it began, so none goes while one runs.
    private func drop(_ digest: String, _ names: some Sequence<String>) async throws {
        guard let workspace = try PushWorkspace(ifFree: host.configuration) else { return }
        defer { withExtendedLifetime(workspace) {} }
        try await work.within(digest) {
            guard holding.mayDrop(digest, at: .now) else { return }
            for name in names { try await store.removeImage(named: name) }
            host.logger.info("dropped the pushed image \(digest), which no name stands for")
        }
    }

    // MARK: Copies

    /// Returns once all of the image is on this server's disk.
    func secure(
        _ digest: String, isPush: Bool = false,
        onProgress: @escaping @Sendable (Int) -> Void = { _ in }
    ) async throws {
        try await work.within(digest) {
            do {
                let isNamed: Bool =
                    await store.digest(ofImage: PushedImage.reference(to: digest)) != nil
                if try await wholeTree(of: digest) == nil || isPush || !isNamed {
                    try await fetch(digest, mayRestore: !isPush, onProgress)
                    lookAgain()
                }
                // A push skips the layers that are there, and no other server could mend these.
                if isPush, await host.liveServers(in: host.observe()).count == 1,
                    try await !verify(digest)
                {
                    throw ImageError("a stored layer was damaged, and is discarded; push again")
                }
                holding.onSecured(digest)
            } catch {
                holding.onFailure(digest, reason(of: error), at: .now)
                throw ImageError(reason(of: error))
            }
        }
    }

    private nonisolated func fetch(
        _ digest: String, mayRestore: Bool, _ onProgress: @escaping @Sendable (Int) -> Void
    ) async throws {
        let name: String = PushedImage.reference(to: digest)
        try await store.withLease("hold-\(digest.suffix(64))") { store in
            if try await wholeTree(of: digest) == nil {
                let view: ImageHost.View = await host.observe()
                let others: [ImageLink] = host.liveServers(in: view).dropFirst()
                    .compactMap { host.link(to: $0, in: view) }
                let copy: ImageCopy = ImageCopy(
                    configuration: host.configuration, store: store, roomFactor: 1,
                    onProgress: onProgress)
                if let cause = try await copy.run(
                    ImageRequest(.offer, about: name), fromOneOf: others)
                {
                    guard mayRestore, try await restore(digest, view.daemon.snapshot) else {
                        throw ImageError(cause)
                    }
                }
            }
            guard let tree = try await wholeTree(of: digest) else {
                throw ImageError("its copy is incomplete")
            }
            try await store.name(tree.roots[0], as: name, keeping: tree.blobs())
            try await store.sync()
        }
    }

    /// Returns whether a backup had the image.
    private nonisolated func restore(_ digest: String, _ cluster: Snapshot) async throws -> Bool {
        // A full disk must not download the archive at each retry.
        let bytes: Int64 = cluster.pushedImages.first { $0.digest == digest }?.bytes ?? 0
        try await host.configuration.requireRoom(for: bytes, in: store.directory())
        return try await ImageBackups(host.configuration).restore(digest, of: cluster)
    }

    private nonisolated func wholeTree(of digest: String) async throws -> ImageTree? {
        guard let tree = try await store.tree(of: digest), tree.unreadable.isEmpty else {
            return nil
        }
        for blob in tree.blobs() where try await !store.has(blob.digest) { return nil }
        return tree
    }

    /// Those that a node of this architecture needs, or all.
    nonisolated func blobs(of digest: String, for architecture: String?) async throws -> [ImageBlob]
    {
        guard let tree = try await store.tree(of: digest), tree.unreadable.isEmpty else {
            throw StatusError(.notFound, "it has no copy")
        }
        if let architecture, tree.variant(for: architecture) == nil {
            let platforms: String = tree.variants.map(\.platform).joined(separator: " and ")
            throw StatusError(.notFound, "the image is for \(platforms), not for \(architecture)")
        }
        return tree.blobs(for: architecture)
    }

    // MARK: Damage

    /// For a backup: reads all of the image, and replaces what is damaged.
    package func secureAndVerify(_ digest: String) async throws {
        try await secure(digest)
        if try await !verify(digest) { try await secure(digest) }
    }

    /// Returns whether all blobs are sound. Others are discarded.
    nonisolated func verify(_ digest: String) async throws -> Bool {
        var isSound: Bool = true
        for blob in try await store.tree(of: digest)?.blobs() ?? []
        where try await !matches(blob, { _ in }) {
            if try await discardIfDamaged(blob) { isSound = false }
        }
        return isSound
    }

    nonisolated func read(_ blob: ImageBlob, into sink: ContentStore.Sink) async throws {
        guard try await !matches(blob, sink) else { return }
        // The receiver has noticed too, and hangs up.
        Task { try await discardIfDamaged(blob) }
    }

    private nonisolated func matches(_ blob: ImageBlob, _ sink: ContentStore.Sink) async throws
        -> Bool
    {
        var hash: SHA256 = SHA256()
        try await store.read(blob) { bytes in
            hash.update(data: bytes)
            try await sink(bytes)
        }
        return hash.finalize().hexadecimal == blob.hash
    }

    /// It reads the blob once more: this may be the last copy.
    private func discardIfDamaged(_ blob: ImageBlob) async throws -> Bool {
        guard try await !matches(blob, { _ in }) else { return false }
        host.logger.error("the blob \(blob.digest) of a pushed image is damaged; check the disk")
        try await store.discard(blob)
        holding.onDamage()
        lookAgain()
        return true
    }
}
