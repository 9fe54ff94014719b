package import APIResources
package import Base
import JSON
package import Objects
package import Store

/// The API server's decisions: a request and a snapshot of the Store go in, an answer or a
/// transaction comes out. It does no I/O and remembers nothing between requests but its random
/// state, and the resources and roles that it has read, so the daemon may evaluate a request again
/// whenever its transaction meets a conflict.
///
/// For each request the daemon asks ``requirement(of:)``, gets a fitting snapshot, and calls
/// ``handle(_:snapshot:at:)``. Writes of controllers, the scheduler and kubelets take
/// ``handle(_:by:snapshot:at:)`` with a snapshot after a read index.
package struct APICore: Sendable {
    package let configuration: APIConfiguration
    private var served: ServedResources
    var policies = PolicyIndex()
    private var webhooks = WebhookIndex()
    private var admission = AdmissionPolicyIndex()
    private let indexes = SelectorIndexes()
    /// Told before a request that ``MachineContacts/matter(to:)``.
    package var contacts = MachineContacts()
    /// Known to the leader, whose controllers replace their Pods before their endpoints are gone.
    package var lostNodes: Set<String> = []
    /// Whether this machine knows who leads the log; told before a request that
    /// ``isAboutHealth(_:)``.
    package var hasLeader = true
    /// Whether this machine's state has been current since its start. Before, it is that of the
    /// last snapshot, or empty, and nobody who takes any state means that.
    package var hasBeenCurrent = true
    /// When this machine's server began.
    package var startedAt = WallTime(seconds: 0)
    var random: Random

    package init(
        configuration: APIConfiguration, random: Random,
        registry: ResourceRegistry = .builtIn
    ) {
        self.configuration = configuration
        self.random = random
        served = ServedResources(registry)
    }

    package var registry: ResourceRegistry { served.registry }
    var openAPI: OpenAPIDocuments { served.openAPI }
    var aggregatedDiscovery: AggregatedDiscovery { served.aggregatedDiscovery }

    /// Brings what is kept of a Store up to date, so that evaluations judge by the roles and the
    /// resources of that state.
    package mutating func refresh(from snapshot: Snapshot) {
        refresh(from: snapshot, needsRoles: true)
    }

    /// - Parameter needsRoles: whether somebody asks for them besides admission.
    private mutating func refresh(from snapshot: Snapshot, needsRoles: Bool) {
        served.refresh(from: snapshot)
        webhooks.refresh(from: snapshot)
        admission.refresh(from: snapshot)
        if needsRoles || hasDynamicAdmission { policies.refresh(from: snapshot) }
    }

    /// Hears of the changes that led from one revision to another.
    package mutating func follow(_ changes: [Change], from: Revision, to: Revision) {
        served.follow(changes, from: from, to: to)
        policies.follow(changes, from: from, to: to)
        webhooks.follow(changes, from: from, to: to)
        admission.follow(changes, from: from, to: to)
    }

    package static let justStarted = StatusError(
        .serviceUnavailable, "this node has just started, please try again",
        retryAfterSeconds: 1)

    /// What must be done before the request is evaluated. Cheap: it looks at method, path and
    /// query only.
    package func requirement(
        of request: APIRequest, screening: Screening? = nil
    ) -> APIRequirement {
        guard request.body.count <= configuration.limits.bodyBytesMax else {
            return .refused(.status(bodyTooLarge))
        }
        // Who is not known gets no read index: it would cost the cluster a round trip.
        if request.credential == Credential.none || request.credential == .invalid {
            return .anySnapshot
        }
        // Most writes are about resources; only reviews, which write nothing, look like them.
        if request.method != .get, request.method != .head, request.isAboutResources {
            return .consistentRead
        }
        let named = screening?.target ?? RequestTarget(path: request.path, registry: registry)
        // Somebody may have defined it just now, on another machine.
        if case .unknownResource = named { return .consistentRead }
        guard case .resource(let target) = named else { return .anySnapshot }
        guard request.method == .get || request.method == .head else { return .consistentRead }
        do throws(StatusError) {
            let query = try QueryParameters(request.query)
            if target.subresource != nil {
                // A kubelet tells of itself also while the cluster has no leader.
                let isOfKubelet = Action(ofKubeletPage: request, .resource(target)) != nil
                return isOfKubelet && hasBeenCurrent ? .anySnapshot : .consistentRead
            }
            let requirement =
                if request.isWatch(of: target, query) {
                    try WatchOptions(query, configuration).requirement
                } else if target.name != nil {
                    try ReadOptions.get(query).requirement
                } else {
                    try ReadOptions.list(query).requirement
                }
            return switch requirement {
            case .anySnapshot, .notOlderThan: hasBeenCurrent ? requirement : .consistentRead
            default: requirement
            }
        } catch {
            // Evaluation finds the same fault, after it has judged who asks.
            return .anySnapshot
        }
    }

    /// Evaluates a request, however long that takes.
    package mutating func handle(
        _ request: APIRequest, snapshot: Snapshot, at wall: WallTime,
        after answers: WebhookAnswers? = nil
    ) -> APIOutcome {
        var pace: Pace = .unhurried
        return handle(request, snapshot: snapshot, at: wall, after: answers, pace: &pace)
    }

    /// Evaluates a request. The random state moves on, so a second try draws other names, unless
    /// webhooks have answered about the first.
    ///
    /// - Parameter deletedThrough: ``Commit/deletedThrough`` of the request's last transaction.
    package mutating func handle(
        _ request: APIRequest, snapshot: Snapshot, at wall: WallTime,
        after answers: WebhookAnswers?, deletedThrough: Key? = nil, pace: inout Pace
    ) -> APIOutcome {
        refresh(from: snapshot, needsRoles: request.needsRoles)
        guard mayAsk else {
            var random = random
            defer { self.random = random }
            return evaluate(
                request, snapshot: snapshot, at: wall, with: &random,
                deletedThrough: deletedThrough, pace: &pace)
        }
        let answers = answers ?? WebhookAnswers(seed: random.next(), at: wall)
        var random = answers.random
        return evaluate(
            request, snapshot: snapshot, at: answers.wall, with: &random, after: answers,
            deletedThrough: deletedThrough, pace: &pace)
    }

    /// A copy for another thread, which draws other names.
    package mutating func fork(at snapshot: Snapshot) -> APICore {
        refresh(from: snapshot)
        let seed: UInt64 = random.next()
        var fork: APICore = self
        fork.random = Random(seed: seed)
        return fork
    }

    /// Evaluates a request by the policies that were read last: a pure function, which any thread
    /// may call.
    package func evaluate(
        _ request: APIRequest, snapshot: Snapshot, at wall: WallTime, with random: inout Random,
        after answers: WebhookAnswers? = nil, screening: Screening? = nil,
        deletedThrough: Key? = nil, pace: inout Pace
    ) -> APIOutcome {
        var evaluation = evaluation(of: request, snapshot: snapshot, at: wall, with: random)
        (evaluation.pace, evaluation.deletedThrough) = (pace, deletedThrough)
        defer { (random, pace) = (evaluation.random, evaluation.pace) }
        if !webhooks.isEmpty { evaluation.webhooks = webhooks.all }
        if mayAsk {
            evaluation.inquiry = WebhookInquiry(answers ?? WebhookAnswers(seed: 0, at: wall))
        }
        var outcome: APIOutcome
        do throws(StatusError) {
            outcome = try route(request, screening, &evaluation)
        } catch {
            var response = APIResponse.status(error)
            response.headers += APIResponse.warningHeaders(
                evaluation.decodingWarnings + evaluation.admissionWarnings)
            outcome = .respond(response)
        }
        if var inquiry = evaluation.inquiry, inquiry.isOpen {
            return .ask(inquiry.close(), inquiry.answers)
        }
        if !evaluation.auditAnnotations.isEmpty { outcome.note(evaluation.auditAnnotations) }
        return outcome
    }

    func evaluation(
        of request: APIRequest, snapshot: Snapshot, at wall: WallTime, with random: Random
    ) -> Evaluation {
        var evaluation = Evaluation(
            registry: registry, configuration: configuration, snapshot: snapshot, wall: wall,
            random: random)
        evaluation.contacts = contacts
        evaluation.lostNodes = lostNodes
        evaluation.indexes = indexes
        evaluation.admissionPolicies = admission.all
        if request.needsRoles || hasDynamicAdmission {
            evaluation.authorizer = Authorizer(roles: policies.roles, snapshot: snapshot)
        }
        return evaluation
    }

    /// Who proved to be himself; nil when nobody did.
    package func user(
        of credential: Credential, snapshot: Snapshot, at wall: WallTime
    ) -> UserInfo? {
        let evaluation = Evaluation(
            registry: registry, configuration: configuration, snapshot: snapshot, wall: wall,
            random: random)
        return try? identify(credential, evaluation)
    }

    /// Evaluates a write of a part of podmesh itself, however long that takes.
    package mutating func handle(
        _ write: ObjectWrite, by user: UserInfo, appearingAs apparent: UserInfo? = nil,
        worker: WorkerProfile? = nil, exhaustedQuotas: Set<WorkerQuota> = [], snapshot: Snapshot,
        at wall: WallTime, after answers: WebhookAnswers? = nil
    ) -> WriteOutcome {
        var pace: Pace = .unhurried
        return handle(
            write, by: user, appearingAs: apparent, worker: worker,
            exhaustedQuotas: exhaustedQuotas, snapshot: snapshot, at: wall, after: answers,
            pace: &pace)
    }

    /// Evaluates a write of a part of podmesh itself.
    ///
    /// - Parameters:
    ///   - apparent: whom policies and webhooks see instead of the user.
    ///   - worker: what the cluster has fixed of the user, if that is a worker's kubelet.
    package mutating func handle(
        _ write: ObjectWrite, by user: UserInfo, appearingAs apparent: UserInfo?,
        worker: WorkerProfile?, exhaustedQuotas: Set<WorkerQuota>, snapshot: Snapshot,
        at wall: WallTime, after answers: WebhookAnswers?, pace: inout Pace
    ) -> WriteOutcome {
        refresh(from: snapshot, needsRoles: false)
        var evaluation = Evaluation(
            registry: registry, configuration: configuration, snapshot: snapshot,
            wall: answers?.wall ?? wall, random: random)
        evaluation.pace = pace
        defer { pace = evaluation.pace }
        evaluation.user = user
        evaluation.apparentUser = apparent
        evaluation.worker = worker.map {
            WorkerRestriction(
                name: NodeAuthorizer.node(of: user) ?? "", profile: $0,
                exhaustedQuotas: exhaustedQuotas)
        }
        evaluation.lostNodes = lostNodes
        evaluation.options = WriteOptions(manager: user.managerName)
        if hasDynamicAdmission {
            evaluation.admissionPolicies = admission.all
            evaluation.authorizer = Authorizer(roles: policies.roles, snapshot: snapshot)
        }
        guard mayAsk else {
            defer { random = evaluation.random }
            return Self.outcome(of: write, &evaluation)
        }
        let answers = answers ?? WebhookAnswers(seed: random.next(), at: wall)
        evaluation.random = answers.random
        if !webhooks.isEmpty { evaluation.webhooks = webhooks.all }
        evaluation.inquiry = WebhookInquiry(answers)
        let outcome = Self.outcome(of: write, &evaluation)
        guard var inquiry = evaluation.inquiry, inquiry.isOpen else { return outcome }
        return .ask(inquiry.close(), inquiry.answers)
    }

    private static func outcome(
        of write: ObjectWrite, _ evaluation: inout Evaluation
    ) -> WriteOutcome {
        do throws(StatusError) {
            try evaluation.authorize(write)
            switch try evaluation.plan(write) {
            case .answer(let response, let revision):
                return .done(response.result(at: revision))
            case .commit(let commit):
                return .commit(commit)
            }
        } catch {
            return .done(.failure(error))
        }
    }

    private var hasDynamicAdmission: Bool { !webhooks.isEmpty || !admission.isEmpty }
    /// Whether an evaluation may be suspended, for a webhook or between policies.
    private var mayAsk: Bool { hasDynamicAdmission || registry.hasConverters }

    var bodyTooLarge: StatusError {
        StatusError(
            .requestEntityTooLarge,
            "Request entity too large: limit is \(configuration.limits.bodyBytesMax)")
    }
}

extension APIRequest {
    /// Whether the path can only be that of a resource, by its beginning.
    fileprivate var isAboutResources: Bool {
        path.hasBytePrefix("/api/v1/")
            || path.hasBytePrefix("/apis/") && !path.hasBytePrefix("/apis/auth")
    }

    /// Whether roles can matter: an administrator who acts as himself and asks about nobody else
    /// needs none.
    fileprivate var needsRoles: Bool {
        guard case .user(let user) = credential, user.isMaster, impersonation == nil else {
            return true
        }
        return path.hasBytePrefix("/apis/authorization.k8s.io/")
    }
}

extension UserInfo {
    /// The name under which its writes own fields.
    fileprivate var managerName: String {
        if isMachine { return "kubelet" }
        return name.hasBytePrefix("system:") ? String(name.dropFirstBytes(7)) : name
    }
}
