package import APIServer
package import Base
package import Identity
package import Store

/// What requests can be evaluated with beside a machine's loop, on any thread: a state of the Store
/// and the policies in it. Evaluation is a pure function of this, the request and the time; what it
/// comes to, the core decides: see ``DaemonInput/evaluated(_:_:_:)``.
///
/// The core makes a new view in every step that changes one, before the effects of that step are
/// performed. So whoever has seen the answer to a write finds it in the next view. A view never
/// changes, and is a class because each request is handed one.
package final class RequestView: Sendable {
    /// Increases with each view of a machine.
    package let number: UInt64
    package let snapshot: Snapshot
    /// The snapshot's, with which the core compares its own after every step.
    let revision: UInt64
    let standing: Standing
    var hasBeenCurrent: Bool { api.hasBeenCurrent }
    private let api: APICore
    private let seed: UInt64

    /// What may have been acknowledged elsewhere while this is the newest view of its machine.
    enum Standing {
        /// Anything.
        case following
        /// Nothing, unless the machine has been deposed and does not know yet.
        case leading
        /// Nothing: it is the only server of its cluster.
        case current
    }

    init(
        number: UInt64, snapshot: Snapshot, standing: Standing, api: APICore, seed: UInt64
    ) {
        self.number = number
        self.snapshot = snapshot
        revision = snapshot.revision.number
        self.standing = standing
        self.api = api
        self.seed = seed
    }

    /// What a request comes to.
    package enum Verdict: Sendable {
        case respond(APIResponse)
        /// A write for ``DaemonInput/evaluated(_:_:_:)``.
        case write(EvaluatedWrite)
        /// A read of the newest state, which this view may lack: evaluate it anew when a
        /// ``DaemonInput/barrier(_:)`` that is handed in from now on has passed.
        case awaitsBarrier
        /// The core must evaluate it: as ``DaemonInput/request(_:_:)``.
        case undecided
    }

    /// What chooses the request's place in the order of service; nil when nothing does.
    package func flow(of request: APIRequest, at wall: WallTime) -> FlowIdentity? {
        api.flow(of: request, snapshot: snapshot, at: wall)
    }

    /// The flow, with what this view need not find out again when it evaluates the request.
    package func screen(_ request: APIRequest, at wall: WallTime) -> Screening {
        api.screen(request, snapshot: snapshot, at: wall)
    }

    package func rights(of user: UserInfo) -> ReadRights { api.rights(of: user, in: snapshot) }

    /// A server's response to a worker that asks about a client of its kubelet.
    package func review(
        _ access: KubeletAccess, claims: TokenClaims?, for worker: MachineName, at wall: WallTime
    ) -> WorkerResult {
        api.denial(of: access, claims: claims, on: worker.text, snapshot: snapshot, at: wall)
            .map { .failure($0) } ?? .success(.done)
    }

    /// Begins the audit log of a request; nil when the policy says that it is not logged.
    package func auditTrail(
        of request: APIRequest, by policy: AuditPolicy, from origin: AuditTrail.Origin,
        at wall: WallTime
    ) -> AuditTrail? {
        api.auditTrail(of: request, by: policy, from: origin, snapshot: snapshot, at: wall)
    }

    /// - Parameters:
    ///   - ticket: that of the request. Names and UIDs are drawn from it, so it must be another one
    ///     for each request.
    ///   - flow: as ``flow(of:at:)`` says.
    ///   - screening: from this view, at the same time.
    ///   - isPastBarrier: whether the request has waited for a barrier, and this view was taken
    ///     after it passed.
    package func evaluate(
        _ ticket: Ticket, _ request: APIRequest, flow: FlowIdentity?, at wall: WallTime,
        screening: Screening? = nil, isPastBarrier: Bool = false
    ) -> Verdict {
        guard !request.isUpgrade, request.unreviewedClient == nil,
            request.query.isEmpty || !request.query.containsBytes("watch="),
            // Health is that of the loop, and so is when a machine was heard of.
            !APICore.isAboutHealth(request), !MachineContacts.matter(to: request)
        else { return .undecided }
        // An administrator's list would not wait for its turn, so it leaves only if it is costly.
        guard APICore.isExempt(request) || !api.isScan(request, of: snapshot, screening: screening)
        else { return .undecided }
        var mayRespond = true
        let isCurrent = standing == .current || isPastBarrier
        // Without a query nothing more than the newest state can be asked for.
        if !isCurrent || !request.query.isEmpty {
            switch api.requirement(of: request, screening: screening) {
            case .refused(let response): return .respond(response)
            case .anySnapshot: break
            case .consistentRead where isCurrent: break
            case .consistentRead where request.method == .get && request.body.isEmpty:
                return .awaitsBarrier
            case .consistentRead:
                // The log checks what a write rests on, so it needs no read index before. A refusal
                // never gets there, nor does what a deletion of many has not seen.
                guard standing == .leading, [.post, .put, .patch].contains(request.method) else {
                    return .undecided
                }
                mayRespond = false
            case .notOlderThan(let revision):
                guard revision <= snapshot.revision else { return .undecided }
            case .exactly(let revision):
                guard revision == snapshot.revision else { return .undecided }
            }
        }
        var random = Random(seed: seed &+ ticket.number &* 0x9E37_79B9_7F4A_7C15)
        var pace: Pace = .hurried
        let outcome = api.evaluate(
            request, snapshot: snapshot, at: wall, with: &random, screening: screening, pace: &pace)
        guard pace != .abandoned else { return .undecided }
        switch outcome {
        case .respond(let response) where mayRespond: return .respond(response)
        case .commit(let commit):
            guard !commit.mustRepeat else { return .undecided }
            return .write(EvaluatedWrite(commit: commit, flow: flow))
        default: return .undecided
        }
    }
}

/// What the evaluation of a client's write came to.
package struct EvaluatedWrite: Sendable {
    var commit: Commit
    /// Where it waits when there is more to do than can be done at once.
    var flow: FlowIdentity?
}
