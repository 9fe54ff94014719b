import Base
import ContainerRuntime
import HostSystem
import ImagePlan
import Kubelet
import Logging
import NIOConcurrencyHelpers
import NodeConfiguration
import Objects
import StoreViews

/// A pull from a registry that first takes what other nodes have.
///
/// The registry still resolves the name and checks the login. So a copy can only spare a download,
/// and whatever goes wrong with it is no failure of the pull.
struct SharedPull: Sendable {
    /// containerd unpacks to about three times the size. It also bounds what a worker can send.
    private static let roomFactor: Int64 = 4
    /// Each that does not respond costs a timeout.
    private static let serversMax: Int = 3

    private let pull: ImagePull
    private let host: ImageHost
    private let view: ImageHost.View
    private var request: ImageRequest
    /// Those of the node's `registries.yaml`; nil if a token cannot stand for them.
    private let nodeLogins: [[String]]?
    /// The first gives out the turns. One that fails is not asked again.
    private let servers: NIOLockedValueBox<[ImageLink]>
    private let startedAt: Instant = .now

    init(_ pull: ImagePull, _ request: ImageRequest, _ host: ImageHost, _ view: ImageHost.View) {
        (self.pull, self.request, self.host, self.view) = (pull, request, host, view)
        var asking: ImageRequest = request
        asking.action = .turn(.asking, isPresent: false)
        // A worker's static Pod would only wait for each server's rejection.
        let mayAsk: Bool =
            !host.isWorker || asking.isAllowed(toWorker: host.name, in: view.daemon.snapshot)
        let names: [String] = ImageHolding.rank(host.liveServers(in: view), for: request.image)
        servers = NIOLockedValueBox(
            names.prefix(mayAsk && !view.peers.isEmpty ? Self.serversMax : 0)
                .compactMap { host.link(to: $0, in: view) })
        nodeLogins = Self.logins(of: host.configuration, for: request.image)
        // What the registry has given out without a login is for everybody.
        self.request.tokens =
            [ImageOffer.token(for: request.image, logins: [])]
            + ([nil] + pull.credentials).map(token)
    }

    private static func logins(of node: MachineConfiguration, for image: String) -> [[String]]? {
        guard node.hasOwnContainerd else { return nil }
        let registries: Registries? = LastValidFiles(dataDirectory: node.dataDirectory)
            .last(of: Registries.path) { try Registries(contentsOf: $0) }
        let entries: [Registries.Access] =
            registries?.access(forRegistry: String(image.prefix(beforeByte: "/"))) ?? []
        guard entries.allSatisfy(\.tls.certificateFile.isEmpty) else { return nil }
        return entries.filter(\.hasCredentials).map {
            [$0.username, $0.password, $0.identityToken]
        }
    }

    private func token(_ credential: RegistryCredential?) -> String {
        let own: [[String]] = credential.map { [[$0.username, $0.password]] } ?? []
        return ImageOffer.token(for: request.image, logins: own + (nodeLogins ?? []))
    }

    /// Returns the image's ID.
    func run(_ local: Exclusion) async throws -> String {
        let outcome: ImagePull.Outcome =
            try await pull.need.isUrgent ? race(local) : pullInTurn(local)
        try? await grant(token(outcome.credential))
        Task { await tell(.finished) }
        return outcome.id
    }

    private func grant(_ token: String) async throws {
        let audience: ImageOffer.Audience = nodeLogins == nil ? .servers : .all
        let label: String = ImageService.grantPrefix + token
        guard let digest = await pull.store.digest(ofImage: request.image),
            try await pull.store.labels(of: digest)[label] == nil
        else { return }
        try await pull.store.add(labels: [label: audience.rawValue], to: digest)
    }

    /// Further Pods of this node only wait until the first has its copy.
    private func pullInTurn(_ local: Exclusion) async throws -> ImagePull.Outcome {
        guard try await local.begin(request.image) else { return try await pull.fromRegistry() }
        var heartbeats: Task<Void, any Error>?
        defer {
            heartbeats?.cancel()
            local.end(request.image)
        }
        var verdict: PullTurns.Verdict? = await tell(.asking)
        while verdict?.mustWait == true { verdict = await tell(.asking) }
        if verdict?.hasTurn == true { heartbeats = Task { try await sendHeartbeats() } }
        do {
            let sources: [String] = verdict?.sources ?? []
            if host.isWorker, !sources.isEmpty, let outcome = try await fetchManifest() {
                return outcome
            }
            _ = await copy(from: sources)
            try Task.checkCancellation()
            local.letOthersGoOn(request.image)
            return try await pull.fromRegistry()
        } catch {
            Task { await tell(.failed) }
            throw error
        }
    }

    /// Pulls only until the layers are known, unless the pull ends before it downloads one.
    private func fetchManifest() async throws -> ImagePull.Outcome? {
        try await withThrowingTaskGroup(of: ImagePull.Outcome?.self) { group in
            group.addTask { try await pull.fromRegistry() }
            group.addTask {
                while true {
                    try await Task.sleep(for: .milliseconds(20))
                    if await pull.progress()?.isDownloading == true, await pull.layers() != nil {
                        return nil
                    }
                }
            }
            defer { group.cancelAll() }
            return try await group.next() ?? nil
        }
    }

    private func sendHeartbeats() async throws {
        var last: PullProgress?
        while true {
            try await Task.sleep(for: .nanoseconds(PullTurns.heartbeat.nanoseconds))
            let progress: PullProgress? = await pull.progress()
            await tell(.pulling(hasAdvanced: progress != last || progress?.isUnpacking == true))
            last = progress
        }
    }

    /// Asks the registry at once. If a server's copy arrives sooner, the pull starts over with it.
    private func race(_ local: Exclusion) async throws -> ImagePull.Outcome {
        let first: Task<ImagePull.Outcome, any Error> = Task { try await pull.fromRegistry() }
        let copying: Task<Void, any Error> = Task {
            repeat {
                try await Task.sleep(for: .milliseconds(500))
            } while await pull.progress()?.isDownloading != true
            let isCopied: Bool = try await local.within("\(request.image) urgent") {
                await copy(from: tell(.hurrying)?.sources ?? [])
            }
            if isCopied, await pull.progress()?.isDownloading == true { first.cancel() }
        }
        defer { copying.cancel() }
        do {
            return try await withTaskCancellationHandler {
                try await first.value
            } onCancel: {
                first.cancel()
            }
        } catch  where first.isCancelled && !Task.isCancelled {
            return try await pull.fromRegistry()
        }
    }

    /// Nil once no server responds.
    @discardableResult
    private func tell(_ report: PullTurns.Report) async -> PullTurns.Verdict? {
        var request: ImageRequest = request
        request.tokens = []
        while !Task.isCancelled, let server = servers.withLockedValue(\.first) {
            let isPresent: Bool = await pull.store.digest(ofImage: request.image) != nil
            request.action = .turn(report, isPresent: isPresent)
            if let verdict: PullTurns.Verdict = try? await server.ask(request) { return verdict }
            guard !Task.isCancelled else { break }
            servers.withLockedValue { $0.removeAll { $0.node == server.node } }
        }
        return nil
    }

    /// Returns whether one of the nodes has given all that it has.
    private func copy(from sources: [String]) async -> Bool {
        for source in sources where !Task.isCancelled {
            do {
                return try await copy(from: source)
            } catch {
                host.logger.info(
                    "cannot copy \(request.image) from \(source): \(reason(of: error))")
            }
        }
        return false
    }

    private func copy(from source: String) async throws -> Bool {
        guard let link = host.link(to: source, in: view) ?? servers.withLockedValue(\.first) else {
            return false
        }
        var request: ImageRequest = host.isWorker ? request : request.forSource
        request.node = source
        guard let offer = try await offer(of: link, request) else { return false }
        var copy: ImageCopy = ImageCopy(
            configuration: host.configuration, store: pull.store, roomFactor: Self.roomFactor)
        if link.isWorker || link.node != source {
            copy.onProgress = { _ in
                if .now - startedAt > PullTurns.workerTimeMax { throw ImageError("it is too slow") }
            }
        }
        try await copy.run(offer, request, from: link)
        return true
    }

    /// Nil if there is nothing to copy. For a worker, the server checks each layer's request.
    private func offer(of link: ImageLink, _ question: ImageRequest) async throws -> ImageOffer? {
        if host.isWorker { return await pull.layers().map { ImageOffer(blobs: $0) } }
        let offer: ImageOffer = try await link.ask(question)
        guard offer.admits(request, ofWorker: false) else {
            throw ImageError("it has pulled the image with another login")
        }
        let present: String? = await pull.store.digest(ofImage: request.image)
        return offer.blobs.first?.digest == present ? nil : offer
    }
}
