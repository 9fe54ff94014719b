import APIResources
package import Base
import Objects
package import Store

/// What was found out about a request on the way to its flow. An evaluation of the same snapshot
/// goes on from there.
package struct Screening: Sendable {
    /// Nil when no FlowSchema matches.
    package var flow: FlowIdentity?
    var user: UserInfo?
    var target: RequestTarget?

    package init(flow: FlowIdentity?) { self.flow = flow }
}

/// Which flow a request belongs to; the daemon asks before it lets the request in.
extension APICore {
    /// The priority levels, when they are others than at the last call.
    package mutating func changedLevels(_ snapshot: Snapshot) -> [PriorityLevel]? {
        policies.refresh(from: snapshot)
        return policies.takeNewLevels()
    }

    /// Whether a request is served at once whatever the FlowSchemas say: an administrator's (the
    /// FlowSchema `exempt`, which nobody can take away).
    package static func isExempt(_ request: APIRequest) -> Bool {
        guard case .user(let user) = request.credential else { return false }
        return user.isMaster
    }

    /// Whether a request asks how this machine is.
    package static func isAboutHealth(_ request: APIRequest) -> Bool {
        let path = request.path
        return path.hasBytePrefix("/livez") || path.hasBytePrefix("/readyz")
            || path.hasBytePrefix("/healthz")
            || path.hasBytePrefix("/metrics/slis")
    }

    /// Whether a request is a list of so many objects that it must wait for its turn. One that may
    /// have to ask a webhook keeps its seat instead.
    package func isScan(
        _ request: APIRequest, of snapshot: Snapshot, screening: Screening? = nil
    ) -> Bool {
        guard request.method == .get,
            case .resource(let target) =
                screening?.target ?? RequestTarget(path: request.path, registry: registry),
            target.name == nil, target.definition.conversion?.webhook == nil,
            let query = try? QueryParameters(request.query),
            let filter = try? ObjectFilter(target, query, limits: configuration.limits),
            filter.onlyKey == nil,
            snapshot.count(filter.range) >= configuration.limits.scanObjectsMin
        else { return false }
        return !request.isWatch(of: target, query)
    }

    /// The flow of a request; nil when no schema chooses it.
    package func flow(
        of request: APIRequest, snapshot: Snapshot, at wall: WallTime
    ) -> FlowIdentity? {
        screen(request, snapshot: snapshot, at: wall).flow
    }

    package func screen(
        _ request: APIRequest, snapshot: Snapshot, at wall: WallTime
    ) -> Screening {
        // Nothing need be read to know an administrator's.
        if request.impersonation == nil, Self.isExempt(request),
            let exempt = policies.flows.exempt
        {
            return Screening(flow: exempt)
        }
        let evaluation = evaluation(
            of: request, snapshot: snapshot, at: wall, with: Random(seed: 0))
        // Nobody chooses for a request whose credential is refused; it costs no more than that.
        guard let user = try? authenticate(request, evaluation),
            let query = try? QueryParameters(request.query)
        else { return Screening(flow: nil) }
        let target = RequestTarget(path: request.path, registry: registry)
        var screening = Screening(
            flow: policies.flows.flow(of: Action(request, target, query), by: user))
        (screening.user, screening.target) = (user, target)
        return screening
    }
}
