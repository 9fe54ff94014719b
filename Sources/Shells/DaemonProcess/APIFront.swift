import APIServer
import Base
import Daemon
import Foundation
import HTTP
import HostSystem
import JSON
import NIOConcurrencyHelpers
import NIOCore
import NIOHTTP1
import NIOPosix
import NodeMetrics
import Objects
import PKI
import YAML

/// A client's request on its way to the daemon's loop, and where its answer goes.
struct APIInput: Sendable {
    var ticket: Ticket
    var request: APIRequest
    var http: HTTPRequest
    var exchange: HTTPExchange
    var flow: FlowIdentity?
    /// Set for a write whose evaluation is done.
    var evaluated: EvaluatedWrite?
    /// What the audit log holds of the request, if anything.
    var audit: AuditTrail?
}

/// Stands between HTTP and the daemon: it takes the transport off a request, checks signatures,
/// and evaluates it with the daemon's newest ``RequestView``. What that does not answer goes to the
/// daemon's loop under a ticket. It decides nothing itself.
final class APIFront: HTTPRequestReceiver {
    private let shell: DaemonShell
    let routes: ClusterRoutes
    /// Writes the audit log; nil when there is none.
    private let auditor: Auditor?
    private let counter = NIOLockedValueBox(TicketCounter())
    private let gathered = NIOLockedValueBox<[ObjectIdentifier: [DaemonShell.Mail]]>([:])
    private let tokens = NIOLockedValueBox(TokenVerifier(keys: []))
    private let heavyWork: HeavyWork<[UInt8]>

    /// - Parameter routes: answer the paths that are podmesh's own.
    init(shell: DaemonShell, routes: ClusterRoutes, auditor: Auditor?) {
        self.shell = shell
        self.routes = routes
        self.auditor = auditor
        let threads = NIOThreadPool(numberOfThreads: max(2, min(16, System.coreCount)))
        threads.start()
        heavyWork = HeavyWork(on: threads, bytesMax: 512 * 1024 * 1024)
    }

    /// The keys that bearer tokens are checked with, as the Store has told them: one of each
    /// trusted authority.
    func setTokens(_ fresh: [ServiceAccountTokens]) {
        tokens.withLockedValue { $0 = TokenVerifier(keys: fresh) }
    }

    func receive(_ request: HTTPRequest, _ exchange: HTTPExchange) {
        if routes.takes(request) {
            audit(own: request, exchange)
            guard let token = routes.respond(to: request, exchange) else { return }
            return seat(join: request, with: token, exchange)
        }
        // Read first: the node may become current between the check of a token and the verdict.
        let hasKeys: Bool = tokens.withLockedValue { !$0.keys.isEmpty }
        let credential = credential(of: request)
        guard hasKeys || credential != .invalid else { return exchange.refuse(APICore.justStarted) }
        exchange.credential = credential
        let isHeavy =
            request.body.count >= HeavyWorkPolicy.bytesMin
            || !request.body.isEmpty && Self.isYAML(request.header("content-type") ?? "")
        guard isHeavy else { return read(request, of: credential, exchange) }
        offload(holding: request.body.count, for: exchange) { [self] in
            read(request, of: credential, exchange)
        }
    }

    /// Logs a request for one of podmesh's own paths, unless a node or a local command sent it. The
    /// body stays out: it may hold a join token.
    private func audit(own request: HTTPRequest, _ exchange: HTTPExchange) {
        guard let auditor, request.connection != .administrator, !request.isFromMachine else {
            return
        }
        var apiRequest = APIRequest(
            APIRequest.Method(rawValue: request.head.method.rawValue) ?? .other,
            Self.split(request.head.uri).0, userAgent: request.header("user-agent") ?? "",
            credential: credential(of: request))
        apiRequest.bypassesAuthorizer = true
        let view = shell.view.withLockedValue { $0 }
        let trail = auditor.begin(apiRequest, request, exchange) { policy, origin in
            view?.auditTrail(of: apiRequest, by: policy, from: origin, at: .now)
        }
        guard let trail else { return }
        exchange.observe { code, isOver in
            if isOver { auditor.write(trail.completed(code: code, at: .now)) }
        }
    }

    /// A join waits for its turn on the daemon's loop, as the user that its token stands for.
    private func seat(join request: HTTPRequest, with token: Credential, _ exchange: HTTPExchange) {
        var apiRequest = APIRequest(
            .post, Self.split(request.head.uri).0, body: request.body, credential: token)
        apiRequest.bypassesAuthorizer = true
        let input = APIInput(
            ticket: counter.withLockedValue { $0.next() }, request: apiRequest, http: request,
            exchange: exchange)
        post(.request(input), from: exchange.channel.eventLoop)
    }

    private func offload(
        holding bytes: Int, for exchange: HTTPExchange, _ work: @escaping @Sendable () -> Void
    ) {
        let client: [UInt8] =
            HeavyWorkPolicy.client(of: exchange.credential, on: exchange.connectionNumber)
        let count = bytes + HTTPLimits.streamBytes
        guard !heavyWork.submit(holding: count, for: client, work) else { return }
        exchange.refuse(HeavyWorkPolicy.rejection)
    }

    private func read(_ request: HTTPRequest, of credential: Credential, _ exchange: HTTPExchange) {
        let method = APIRequest.Method(rawValue: request.head.method.rawValue) ?? .other
        let (path, query) = Self.split(request.head.uri)
        var contentType = request.header("content-type") ?? ""
        var body = request.body
        var repetitions: [String] = []
        // YAML takes long to read; strangers are refused whatever it says.
        if Self.isYAML(contentType), !body.isEmpty, Self.isProven(credential) {
            do {
                let text = try YAMLBody.jsonText(body)
                (body, repetitions) = (text.bytes, text.repetitions)
            } catch {
                exchange.refuse(StatusError(.badRequest, error.description))
                return
            }
            // Server-side apply keeps its own content type: it names the operation.
            if !contentType.hasBytePrefix("application/apply-patch") {
                contentType = "application/json"
            }
        }
        var apiRequest = APIRequest(
            method, path, query: query,
            accept: request.head.headers["accept"].joined(separator: ","),
            contentType: contentType, userAgent: request.header("user-agent") ?? "", body: body,
            credential: credential, impersonation: Self.impersonation(request),
            isUpgrade: request.header("upgrade") != nil)
        apiRequest.repetitions = repetitions
        if shell.isWorker, credential == .none {
            apiRequest.unreviewedClient = Self.client(of: request)
        }
        apiRequest.knownTag = request.header("if-none-match")
        if apiRequest.isReadByPerson { exchange.isReadByPerson = true }
        if apiRequest.prefersProtobuf { exchange.prefersProtobuf = true }
        apiRequest.reviewedClaims = apiRequest.reviewedToken.flatMap(claims(of:))?.text
        evaluate(apiRequest, request, exchange)
    }

    private func evaluate(
        _ apiRequest: APIRequest, _ request: HTTPRequest, _ exchange: HTTPExchange
    ) {
        if APICore.isAboutHealth(apiRequest), shell.liveness.status.isStalled {
            return exchange.refuse(StatusError(.serviceUnavailable, "the state loop has stalled"))
        }
        let ticket = counter.withLockedValue { $0.next() }
        // The machine that the client spoke to counts what it passes on.
        if !request.isForwarded { exchange.count(shell.meter.begin(apiRequest, at: .now)) }
        let (view, wall) = (shell.view.withLockedValue { $0 }, WallTime.now)
        let screening = view?.screen(apiRequest, at: wall)
        let flow = screening?.flow
        exchange.announce(Self.headers(of: flow))
        let audit = auditor?.begin(apiRequest, request, exchange) { policy, origin in
            view?.auditTrail(of: apiRequest, by: policy, from: origin, at: wall)
        }
        let input = APIInput(
            ticket: ticket, request: apiRequest, http: request, exchange: exchange, flow: flow,
            audit: audit)
        follow(
            view?.evaluate(ticket, apiRequest, flow: flow, at: wall, screening: screening),
            for: input)
    }

    /// Goes on with reads whose barrier has passed, or has failed. Called on their event loop.
    func resume(_ reads: [APIInput], refusal: StatusError?) {
        let (view, wall) = (shell.view.withLockedValue { $0 }, WallTime.now)
        for read in reads {
            let verdict =
                refusal.map { .respond(.status($0)) }
                ?? view?.evaluate(
                    read.ticket, read.request, flow: read.flow, at: wall, isPastBarrier: true)
            follow(verdict, for: read)
        }
    }

    private func follow(_ verdict: RequestView.Verdict?, for input: consuming APIInput) {
        let loop = input.exchange.channel.eventLoop
        switch verdict {
        case .respond(let response):
            auditor?.write(input.audit?.completed(response, at: .now))
            send(response, to: input.exchange)
        case .write(let write):
            input.evaluated = write
            post(.request(input), from: loop)
        case .awaitsBarrier: post(.read(input), from: loop)
        case .undecided, nil: post(.request(input), from: loop)
        }
    }

    /// A large response is encoded on another thread, or rejected when too many wait for that.
    func send(_ response: APIResponse, to exchange: HTTPExchange) {
        guard response.writtenBytes >= HeavyWorkPolicy.bytesMin else {
            return exchange.respond(response)
        }
        offload(holding: response.writtenBytes, for: exchange) {
            exchange.respond(encodingHere: response) {}
        }
    }

    /// What an event loop finds in its sockets at one time goes to the daemon together, and shares
    /// a round of heartbeats or an append to the log there.
    private func post(_ letter: DaemonShell.Mail, from loop: any EventLoop) {
        let key = ObjectIdentifier(loop)
        let isFirst = gathered.withLockedValue { gathered in
            gathered[key, default: []].append(letter)
            return gathered[key]?.count == 1
        }
        guard isFirst else { return }
        loop.execute { [self] in
            shell.deliver(gathered.withLockedValue { $0.removeValue(forKey: key) } ?? [])
        }
    }

    /// Every answer tells what chose its place in the order of service (KEP-1040).
    private static func headers(of flow: FlowIdentity?) -> [(String, String)] {
        guard let flow else { return [] }
        return [
            ("X-Kubernetes-PF-FlowSchema-UID", flow.schemaUID),
            ("X-Kubernetes-PF-PriorityLevel-UID", flow.levelUID),
        ]
    }

    /// A machine may speak for a user whose request it passes on; it has authenticated him.
    private func credential(of request: HTTPRequest) -> Credential {
        // A worker has no roles to authorize others by.
        if shell.isWorker, request.connection != .administrator, !request.isFromMachine {
            return .none
        }
        switch request.connection {
        case .administrator:
            return .user(UserInfo.system("admin"))
        case .certificate(let subject):
            if subject.machine != nil, let user = ForwardedUser(request.head.headers) {
                return .user(user.info)
            }
            return .user(subject.user)
        case .refused:
            // A token may still prove who it is.
            let bearer = bearer(of: request)
            return bearer == .none ? .invalid : bearer
        case .anonymous:
            return bearer(of: request)
        }
    }

    private static func client(of request: HTTPRequest) -> KubeletAccess.Client? {
        guard case .certificate(let subject) = request.connection else {
            return bearerToken(in: request).map(KubeletAccess.Client.token)
        }
        return .certificate(user: subject.user.name, groups: subject.user.groups)
    }

    /// Whether a certificate or a signature stands behind it.
    private static func isProven(_ credential: Credential) -> Bool {
        switch credential {
        case .user, .token: true
        case .none, .bootstrapToken, .invalid: false
        }
    }

    private func bearer(of request: HTTPRequest) -> Credential {
        guard let token = Self.bearerToken(in: request) else { return .none }
        guard let claims = claims(of: token) else {
            return BootstrapToken(token).map(Credential.bootstrapToken) ?? .invalid
        }
        return .token(claims)
    }

    /// The token of the header `Authorization`, or of the WebSocket protocol by which browsers,
    /// which cannot set that header, hand one over. Another scheme is no credential.
    private static func bearerToken(in request: HTTPRequest) -> String? {
        if let token = request.header("authorization").flatMap(bearerToken(in:)) { return token }
        guard request.header("upgrade")?.lowercased() == "websocket" else { return nil }
        let offers = request.head.headers[canonicalForm: "sec-websocket-protocol"]
        let offer = offers.first { $0.hasBytePrefix(WebSocketConnection.bearerPrefix) }
        guard let offer,
            let bytes = ServiceAccountTokens.decode(
                offer.dropFirstBytes(WebSocketConnection.bearerPrefix.utf8.count))
        else { return nil }
        return String(validating: bytes, as: UTF8.self)
    }

    /// Works on bytes: walking the characters of a token takes as long as a whole GET.
    private static func bearerToken(in header: String) -> String? {
        var header = header
        return header.withUTF8 { bytes in
            let space = UInt8(ascii: " ")
            let rest = UnsafeBufferPointer(rebasing: bytes.dropFirst(7).drop { $0 == space })
            guard let start = rest.baseAddress, !rest.isEmpty, bytes[6] == space,
                bytes.prefix(6).elementsEqual("bearer".utf8, by: { $0 | 0x20 == $1 })
            else { return nil }
            let end = memchr(start, Int32(space), rest.count)
            let count = end.map { UnsafeRawPointer($0) - UnsafeRawPointer(start) } ?? rest.count
            return String(decoding: UnsafeBufferPointer(start: start, count: count), as: UTF8.self)
        }
    }

    /// What a token claims, when this cluster signed it.
    func claims(of token: String) -> TokenClaims? {
        tokens.withLockedValue { $0 }.claims(of: token)
    }

    /// The public keys that tokens are checked with, as a JSON Web Key Set (RFC 7517 §5).
    var keySet: JSON {
        ["keys": .array(tokens.withLockedValue { $0 }.keys.map(\.publicKey))]
    }

    private static func impersonation(_ request: HTTPRequest) -> Impersonation? {
        // Nearly no request has such a header, and then none is looked for by its name.
        guard request.head.headers.contains(where: { $0.name.utf8.first.map { $0 | 0x20 } == 0x69 })
        else { return nil }
        let impersonation = Impersonation(
            user: request.header("impersonate-user") ?? "",
            groups: request.head.headers["impersonate-group"],
            uid: request.header("impersonate-uid") ?? "", extra: extra(in: request.head.headers))
        let isWanted =
            !impersonation.user.isEmpty || !impersonation.groups.isEmpty
            || !impersonation.uid.isEmpty || !impersonation.extra.isEmpty
        return isWanted ? impersonation : nil
    }

    private static let extraPrefix = "impersonate-extra-"

    /// `Impersonate-Extra-KEY: VALUE`, where the key may be percent-encoded.
    private static func extra(in headers: HTTPHeaders) -> [UserInfo.Extra] {
        var extra: [UserInfo.Extra] = []
        for (name, value) in headers where name.lowercased().hasBytePrefix(extraPrefix) {
            let coded = String(name.dropFirstBytes(extraPrefix.utf8.count)).lowercased()
            let key = coded.removingPercentEncoding ?? coded
            if let index = extra.firstIndex(where: { $0.name == key }) {
                extra[index].values.append(value)
            } else {
                extra.append(UserInfo.Extra(name: key, values: [value]))
            }
        }
        return extra
    }

    static func split(_ uri: String) -> (String, String) {
        guard let mark = uri.utf8.firstIndex(of: UInt8(ascii: "?")) else { return (uri, "") }
        return (String(uri[..<mark]), String(uri[uri.utf8.index(after: mark)...]))
    }

    private static func isYAML(_ contentType: String) -> Bool {
        guard contentType != "application/json" else { return false }
        let type = contentType.splitBytes(separator: ";").first.map { $0.lowercased() } ?? ""
        return type.hasByteSuffix("yaml")
    }
}
