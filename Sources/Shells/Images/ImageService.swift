import Base
import ContainerRuntime
import Foundation
package import HTTP
import HostSystem
import ImagePlan
import NIOConcurrencyHelpers
import NodeConfiguration
import Objects
import PKI
import StoreViews

/// Responds to other nodes' ``ImageRequest``s.
///
/// Servers and root on a server may ask for anything. A worker asks only servers, which check what
/// it is entitled to, also where they pass on another worker's copy.
package final class ImageService: Sendable {
    private struct Caller: Sendable {
        let name: String
        let isWorker: Bool
    }

    package static let path: String = "/podmesh/v1/image"
    static let header: String = "podmesh-image"
    /// A blob's label that holds an ``ImageOffer/Audience`` has a token after this.
    static let grantPrefix: String = "podmesh.io/access."
    /// The response about a node that is not alive.
    static let absence: String = "it is down"
    /// A worker with more under way downloads from the registry.
    private static let workerRequestsMax: Int = 32

    package let keeper: ImageKeeper
    private let host: ImageHost
    private let turns: NIOLockedValueBox<PullTurns> = NIOLockedValueBox(PullTurns())
    private let requestCounts: NIOLockedValueBox<[String: Int]> = NIOLockedValueBox([:])

    package init(_ host: ImageHost) {
        (self.host, keeper) = (host, ImageKeeper(host))
        host.runtime.pullImages(through: ImageSupply(host: host, keeper: keeper))
    }

    /// False for a caller that is no node, or may not ask this one.
    package func respond(to http: HTTPRequest, _ exchange: HTTPExchange) -> Bool {
        guard let caller = caller(of: http),
            let bytes = http.header(Self.header).flatMap(Base64.decodeFromURL),
            let request = try? JSONDecoder().decode(ImageRequest.self, from: Data(bytes))
        else { return false }
        let task: Task<Void, Never> = Task {
            defer { requestCounts.withLockedValue { $0[caller.name, default: 0] -= 1 } }
            let hasBegun: NIOLockedValueBox<Bool> = NIOLockedValueBox(false)
            @Sendable func send(_ bytes: [UInt8]) async throws {
                if !hasBegun.withLockedValue({ Swift.exchange(&$0, with: true) }) {
                    exchange.beginStream(code: 200, headers: [])
                }
                exchange.write(bytes)
                await withCheckedContinuation { done in exchange.whenRead { done.resume() } }
                try Task.checkCancellation()
            }
            do {
                try await admit(request, of: caller)
                try await answer(request, of: caller, send)
                try await send([])
                exchange.endStream()
            } catch let error as StatusError where !exchange.hasBegun {
                exchange.refuse(error)
            } catch {
                exchange.fail(reason(of: error))
            }
        }
        exchange.onClose { task.cancel() }
        return true
    }

    private func caller(of http: HTTPRequest) -> Caller? {
        switch http.connection {
        case .administrator where !host.isWorker: Caller(name: host.name, isWorker: false)
        case .certificate(let subject) where http.isFromMachine && !http.isForwarded:
            subject.machine.map { Caller(name: $0.text, isWorker: false) }
        case .certificate(let subject) where !host.isWorker:
            subject.worker.map { Caller(name: $0.text, isWorker: true) }
        default: nil
        }
    }

    private func admit(_ request: ImageRequest, of caller: Caller) async throws {
        let count: Int = requestCounts.withLockedValue {
            $0[caller.name, default: 0] += 1
            return $0[caller.name, default: 0]
        }
        guard caller.isWorker else { return }
        guard count <= Self.workerRequestsMax else {
            throw StatusError(.tooManyRequests, "this worker has too many requests under way")
        }
        // The worker's own server may be a moment ahead of this one.
        for _ in 0..<10 {
            let view: ImageHost.View = await host.observe()
            if request.isAllowed(toWorker: caller.name, in: view.daemon.snapshot) { return }
            try await Task.sleep(for: .milliseconds(100))
        }
        throw StatusError(.forbidden, "no Pod of this worker uses the image")
    }

    private func answer(
        _ request: ImageRequest, of caller: Caller, _ send: @escaping ContentStore.Sink
    )
        async throws
    {
        let source: ImageLink? = try await source(of: request)
        switch request.action {
        case .offer: try await send(encode(offer(request, for: caller, from: source)))
        case .blob(let digest):
            let offer: ImageOffer = try await offer(request, for: caller, from: source)
            guard let blob = offer.blob(digest, for: request, ofWorker: caller.isWorker) else {
                throw StatusError(.notFound, "the image has no such blob")
            }
            if let source { return try await source.stream(request.forSource, into: send) }
            guard request.pushedDigest == nil else {
                return try await keeper.read(blob, into: send)
            }
            try await ContentStore(.pods, of: host.runtime).read(blob, into: send)
        case .turn(let report, let isPresent):
            try await send(encode(turn(report, request, of: caller, isPresent: isPresent)))
        case .hold, .held:
            if let source {
                let patience: Span = request.action == .held ? .seconds(2) : .seconds(15)
                return try await source.stream(request.forSource, patience: patience, into: send)
            }
            guard !host.isWorker else { throw StatusError.needsServer }
            guard let digest = request.pushedDigest else {
                return try await send(encode(keeper.held))
            }
            try await hold(digest, send)
        }
    }

    /// Nil for this node.
    private func source(of request: ImageRequest) async throws -> ImageLink? {
        guard let node = request.node, node != host.name else { return nil }
        guard !host.isWorker, let link = await host.link(to: node, in: host.observe()),
            !link.isWorker || request.pushedDigest == nil
        else { throw StatusError(.serviceUnavailable, Self.absence) }
        return link
    }

    private func encode(_ value: some Encodable) throws -> [UInt8] {
        Array(try JSONEncoder().encode(value))
    }

    private func requireSharing() throws {
        guard !host.configuration.kubelet.shareImages else { return }
        throw StatusError(.notFound, "it shares no images")
    }

    // MARK: Offers

    private func offer(_ request: ImageRequest, for caller: Caller, from source: ImageLink?)
        async throws -> ImageOffer
    {
        var question: ImageRequest = request.forSource
        question.action = .offer
        let offer: ImageOffer
        if let source {
            try requireSharing()
            offer = try await source.ask(question)
        } else if let digest = request.pushedDigest {
            offer = ImageOffer(blobs: try await keeper.blobs(of: digest, for: request.architecture))
        } else {
            offer = try await ownOffer(request)
        }
        guard !caller.isWorker || offer.admits(request, ofWorker: true) else {
            throw StatusError(.forbidden, "it has pulled the image with another login")
        }
        return offer
    }

    /// An image that no registry has given this node, as from an archive, is for nobody.
    private func ownOffer(_ request: ImageRequest) async throws -> ImageOffer {
        try requireSharing()
        let store: ContentStore = ContentStore(.pods, of: host.runtime)
        guard let digest = await store.digest(ofImage: request.image),
            let tree = try await store.tree(of: digest)
        else { throw StatusError(.notFound, "it does not have the image") }
        var grants: [String: ImageOffer.Audience] = [:]
        for (name, value) in try await store.labels(of: digest)
        where name.hasBytePrefix(Self.grantPrefix) {
            grants[String(name.dropFirstBytes(Self.grantPrefix.utf8.count))] = .init(
                rawValue: value)
        }
        var blobs: [ImageBlob] = []
        // containerd downloads no layer that it has unpacked, and may be set to discard the others.
        for blob in tree.blobs(for: request.architecture) {
            if request.action != .offer, request.action != .blob(digest: blob.digest) {
                blobs.append(blob)
            } else if try await store.has(blob.digest) {
                blobs.append(blob)
            }
        }
        return ImageOffer(blobs: blobs, grants: grants)
    }

    // MARK: Turns

    /// A node that must wait gets its verdict after a heartbeat's time, or once it may go on.
    private func turn(
        _ report: PullTurns.Report, _ request: ImageRequest, of caller: Caller, isPresent: Bool
    ) async throws -> PullTurns.Verdict {
        try requireSharing()
        let architecture: String = request.architecture ?? ""
        func ask() -> PullTurns.Verdict {
            turns.withLockedValue {
                $0.take(
                    report, about: "\(request.image) \(architecture)", from: caller.name,
                    isWorker: caller.isWorker, at: .now)
            }
        }
        let deadline: Instant = .now + PullTurns.heartbeat
        var verdict: PullTurns.Verdict = ask()
        while verdict.mustWait, .now < deadline {
            try await Task.sleep(for: .milliseconds(25))
            verdict = ask()
        }
        guard !verdict.mustWait, report == .asking || report == .hurrying else { return verdict }
        let view: ImageHost.View = await host.observe()
        let live: Set<String> = Set(
            host.liveServers(in: view) + (report == .asking ? view.peers.map(\.name.text) : [])
        ).subtracting([caller.name])
        var sources: [String] = verdict.sources.filter(live.contains)
        // A node that has the name may have a newer image under it than those that list it.
        if sources.isEmpty, !isPresent {
            sources = view.daemon.snapshot.nodes(listing: request.image, architecture: architecture)
                .filter(live.contains)
        }
        verdict.sources = Array(sources.prefix(PullTurns.sourcesMax))
        return verdict
    }

    // MARK: Pushes

    private func hold(_ digest: String, _ send: ContentStore.Sink) async throws {
        let state: NIOLockedValueBox<HoldProgress> = NIOLockedValueBox(HoldProgress())
        let work: Task<Void, Never> = Task {
            do {
                try await keeper.secure(digest, isPush: true) { count in
                    state.withLockedValue { $0.bytes += Int64(count) }
                }
                state.withLockedValue { $0.isDone = true }
            } catch {
                state.withLockedValue { ($0.isDone, $0.failure) = (true, reason(of: error)) }
            }
        }
        defer { work.cancel() }
        for turn in 0... {
            let progress: HoldProgress = state.withLockedValue { $0 }
            if progress.isDone || turn % 40 == 0 { try await send(encode(progress) + [0x0A]) }
            if progress.isDone { return }
            try await Task.sleep(for: .milliseconds(5))
        }
    }
}
