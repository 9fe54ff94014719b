import APIServer
import Base
import ClusterSetup
import Foundation
package import HTTP
import HostSystem
import NIOHTTP1
import Objects
package import OutboundHTTP
import PKI
package import RolloutPlan
import Store
import StoreViews

/// The body of a POST to ``RolloutService/path``.
package enum RolloutCall: Sendable, Codable {
    /// The response is a ``NodeReport``.
    case order(NodeOrder)
    /// The response to the others is a list of the ``Rollout``s concerned.
    case start(RolloutRequest)
    case cancel(Rollout.Kind)
    case read
}

extension HTTPClient {
    package func call<Value: Decodable>(_ call: RolloutCall) async throws -> Value {
        let response: Response = try await request(.POST, RolloutService.path, body: call.jsonBytes)
        guard response.code == 200 else {
            throw RolloutError(AdministrationClient.message(in: response))
        }
        return try JSONDecoder().decode(Value.self, from: Data(response.body))
    }
}

/// Says what is wrong, and what to do.
package struct RolloutError: Error, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }
}

/// Serves upgrades and reboots.
///
/// Only root on a server starts one. A node takes orders from its own root, and from a server that
/// acts in its own name. Any node may download a server's package.
package struct RolloutService: Sendable {
    package static let path: String = "/podmesh/v1/rollout"
    /// `ID/ARCHITECTURE`, in a GET.
    static let packageHeader: String = "podmesh-package"
    private static let pieceBytes: Int = 256 << 10

    private let host: RolloutHost
    private let node: NodeAgent
    private let isWorker: Bool

    package init(_ host: RolloutHost, _ node: NodeAgent, isWorker: Bool) {
        (self.host, self.node, self.isWorker) = (host, node, isWorker)
    }

    /// False for a caller that may not ask this.
    package func respond(to http: HTTPRequest, _ exchange: HTTPExchange) -> Bool {
        let isRoot: Bool = http.connection == .administrator
        let isServer: Bool = http.isFromMachine && !http.isForwarded
        if http.head.method == .GET {
            guard case .certificate(let subject) = http.connection,
                isServer || subject.worker != nil, !isWorker,
                let parts = http.header(Self.packageHeader)?.splitBytes(separator: "/"),
                parts.count == 2,
                let path = try? UpgradeFiles(id: String(parts[0])).package(for: String(parts[1]))
            else { return false }
            let task: Task<Void, Never> = Task { await send(path, exchange) }
            exchange.onClose { task.cancel() }
            return true
        }
        guard isRoot || isServer, http.head.method == .POST,
            let call = try? JSONDecoder().decode(RolloutCall.self, from: Data(http.body))
        else { return false }
        if case .order(let order) = call {
            Task { exchange.respond(json: await node.perform(order)) }
            return true
        }
        guard isRoot, !isWorker else { return false }
        Task {
            do {
                exchange.respond(json: try await perform(call))
            } catch {
                exchange.refuse(error as? StatusError ?? StatusError(.internalError, "\(error)"))
            }
        }
        return true
    }

    private func send(_ path: String, _ exchange: HTTPExchange) async {
        var offset: Int = 0
        do {
            while !Task.isCancelled {
                let bytes: [UInt8] = try await onBlockingThread { [offset] in
                    try File(opening: path, O_RDONLY).read(from: offset, countMax: Self.pieceBytes)
                }
                if offset == 0 { exchange.beginStream(code: 200, headers: []) }
                guard !bytes.isEmpty else { return exchange.endStream() }
                offset += bytes.count
                exchange.write(bytes)
                await withCheckedContinuation { done in exchange.whenRead { done.resume() } }
            }
        } catch {
            exchange.fail("\(error)")
        }
    }

    private func perform(_ call: RolloutCall) async throws -> [Rollout] {
        for _ in 0..<20 {
            let view: RolloutView = await host.daemon.rolloutView
            let stored: [Rollout] = RolloutReader.read(
                view.daemon.isCurrent ? view.daemon.snapshot : await host.daemon.storedSnapshot)
            if case .read = call { return stored }
            if view.daemon.isCurrent, view.daemon.hasLeader {
                let changed: [Rollout] = try changes(for: call, of: stored, view)
                let news: [Rollout] = changed.filter { !stored.contains($0) }
                if news.isEmpty { return changed }
                if try await host.save(news, over: view.daemon.snapshot) { return changed }
            }
            try await Task.sleep(for: .milliseconds(150))
        }
        throw StatusError(
            .serviceUnavailable, "this server reaches no quorum; see \"podmesh doctor\"")
    }

    /// The first is the one that was asked for.
    private func changes(for call: RolloutCall, of stored: [Rollout], _ view: RolloutView) throws
        -> [Rollout]
    {
        func cancelled(where isMeant: (Rollout) -> Bool) -> [Rollout] {
            stored.filter(isMeant).map {
                var rollout: Rollout = $0
                rollout.cancel()
                return rollout
            }
        }
        switch call {
        case .start(let request):
            let new: Rollout = try request.begin(
                beside: stored, in: view, isOlder: { $0.olderVersion != nil })
            return [new] + cancelled { $0.request.isDryRun && !request.isDryRun }
        case .cancel(let kind): return cancelled { $0.key == Rollout.key(of: kind) }
        case .order, .read: return []
        }
    }
}
