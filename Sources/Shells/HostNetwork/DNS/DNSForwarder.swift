import Base
import HostSystem
import NIOConcurrencyHelpers
import NIOCore
import Services

/// Resolves names outside the cluster from the cache, or else through upstream servers.
///
/// Equal queries share one request. That also ends forwarding loops: a query that comes back waits
/// for itself until its server's time is over.
final class DNSForwarder: Sendable {
    typealias Reply = @Sendable (_ response: [UInt8]?) -> Void
    private typealias Waiter = @Sendable (UpstreamResponse?) -> Void

    private struct Request: Hashable {
        var query: UpstreamQuery
        var overStream: Bool
    }

    private struct State {
        var cache: DNSCache
        /// By stub domain; nil for all other names.
        var servers: [String?: UpstreamServers] = [:]
        var waiters: [Request: [Waiter]] = [:]
        var waiterCount = 0
    }

    private let eventLoop: any EventLoop
    private let settings: DNSServer.Forwarding
    private let statistics: NIOLockedValueBox<DNSStatistics>
    private let state: NIOLockedValueBox<State>

    /// Requests under way at once, and clients that wait for them; beyond these they hear SERVFAIL.
    private static let requestsMax = 1_024
    private static let waitersMax = 16_384

    init(
        eventLoop: any EventLoop, settings: DNSServer.Forwarding,
        statistics: NIOLockedValueBox<DNSStatistics>
    ) {
        self.eventLoop = eventLoop
        self.settings = settings
        self.statistics = statistics
        state = NIOLockedValueBox(State(cache: DNSCache(bytesMax: settings.cacheBytesMax)))
    }

    var isIdle: Bool { state.withLockedValue { $0.waiters.isEmpty } }

    var cacheUsage: (entries: Int, bytes: Int) {
        state.withLockedValue { ($0.cache.count, $0.cache.sizeBytes) }
    }

    /// Asks over UDP, and over TCP when the answer came cut.
    func forwardWhole(_ question: DNSQuestion, reply: @escaping Reply) {
        let query = DNSQuery(id: 0, question: question)
        forward(query, overStream: false, bytesMax: .max) { [self] response in
            let isCut = response.map { $0[2] & 0x02 != 0 } ?? false
            guard isCut else { return reply(response) }
            forward(query, overStream: true, bytesMax: .max) { reply($0 ?? response) }
        }
    }

    func cached(_ query: DNSQuery, bytesMax: Int) -> (response: [UInt8], aging: DNSCache.Aging)? {
        let key = UpstreamQuery(query)
        guard let hit = state.withLockedValue({ $0.cache.response(to: key, at: .now) })
        else { return nil }
        statistics.withLockedValue { $0.cacheHits += 1 }
        let bytes = hit.response.bytes(for: query, bytesMax: bytesMax, ageSeconds: hit.ageSeconds)
        return (bytes, hit.aging)
    }

    /// Nil means that no server answered, or that there is none.
    func forward(_ query: DNSQuery, overStream: Bool, bytesMax: Int, reply: @escaping Reply) {
        if let hit = cached(query, bytesMax: bytesMax) { return reply(hit.response) }
        let request = Request(query: UpstreamQuery(query), overStream: overStream)
        statistics.withLockedValue { $0.cacheMisses += 1 }
        let isFirst = state.withLockedValue { state -> Bool? in
            let isFirst = state.waiters[request] == nil
            guard state.waiterCount < Self.waitersMax,
                !isFirst || state.waiters.count < Self.requestsMax
            else { return nil }
            state.waiterCount += 1
            state.waiters[request, default: []].append {
                reply($0?.bytes(for: query, bytesMax: bytesMax))
            }
            return isFirst
        }
        guard let isFirst else {
            statistics.withLockedValue { $0.rejectedOverload += 1 }
            return reply(nil)
        }
        guard isFirst else { return }
        let stub = settings.stubDomains.match(request.query)
        let servers = state.withLockedValue {
            $0.servers[stub?.domain, default: UpstreamServers()].order(at: .now) {
                stub?.servers ?? settings.servers()
            }
        }
        ask(servers[...], of: stub?.domain, request)
    }

    /// An earlier server's `rejection` is the response unless one of these has a better one.
    private func ask(
        _ servers: ArraySlice<String>, of domain: String?, _ request: Request,
        rejection: UpstreamResponse? = nil
    ) {
        // A fresh port and a random identifier make answers hard to forge (RFC 5452).
        guard let address = servers.first,
            let message = request.query.bytes(id: .random(in: 0 ... .max))
        else { return finish(request, rejection) }
        let others = servers.dropFirst()
        guard let server = try? SocketAddress(ipAddress: address, port: settings.port) else {
            return ask(others, of: domain, request, rejection: rejection)
        }
        statistics.withLockedValue { $0.upstreamRequests[address, default: 0] += 1 }
        let exchange = UpstreamExchange(message, on: eventLoop) { [statistics] in
            statistics.withLockedValue { $0.upstreamMismatches += 1 }
        }
        exchange.send(
            to: server, overStream: request.overStream,
            bypassingRedirect: address == settings.redirectedAddress
        ).whenComplete { [self] result in
            var response = try? result.get()
            if let node = settings.redirectedAddress.flatMap({ IPv4Address($0) }),
                address.hasBytePrefix("127.") || address == settings.redirectedAddress
            {
                response = response?.forOtherHosts(than: node, to: message)
            }
            if !request.overStream {
                state.withLockedValue {
                    $0.servers[domain]?.note(address, hasAnswered: response != nil, at: .now)
                }
            }
            guard response?.isRejection ?? true else { return finish(request, response) }
            statistics.withLockedValue { $0.upstreamFailures[address, default: 0] += 1 }
            ask(others, of: domain, request, rejection: rejection ?? response)
        }
    }

    private func finish(_ request: Request, _ response: UpstreamResponse?) {
        let waiters = state.withLockedValue { state -> [Waiter] in
            if let response { state.cache.insert(response, to: request.query, at: .now) }
            let waiters = state.waiters.removeValue(forKey: request) ?? []
            state.waiterCount -= waiters.count
            return waiters
        }
        for waiter in waiters { waiter(response) }
    }
}
