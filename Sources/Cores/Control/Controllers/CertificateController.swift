import Base
import JSON
package import Objects

/// Has approved requests for certificates signed, and removes old ones
/// (`csrsigning`, `csrcleaner`).
///
/// Machines get their certificates when they join, so requests of kubelets are left to others.
package enum CertificateController: Controller {
    private static let signer = "kubernetes.io/kube-apiserver-client"

    /// So long a request stays that has its answer, and one that still waits for it.
    private static let answeredLifetime = Span.minutes(60)
    private static let pendingLifetime = Span.minutes(24 * 60)

    package static func keys(
        affectedBy change: ObjectChange, in state: ClusterState
    ) -> [ObjectKey] {
        change.key.resource == .certificateSigningRequests ? [change.key] : []
    }

    package static func reconcile(
        _ key: ObjectKey, in state: ClusterState, _ context: ControlContext
    ) -> Reconciliation {
        guard let request = state.record(key), !request.isBeingDeleted else { return .nothing }
        var result = Reconciliation()
        let due = expiry(of: request)
        guard context.wall < due else {
            result.propose(.delete(key, uid: request.uid), why: "nobody needs it any more")
            return result
        }
        result.requeue(after: due - context.wall)
        sign(request, context, &result)
        return result
    }

    private static func expiry(of request: ObjectRecord) -> WallTime {
        let conditions = request.parseStatus()["conditions"]?.array ?? []
        let ends = conditions.compactMap { condition -> WallTime? in
            let time = (condition["lastUpdateTime"] ?? condition["lastTransitionTime"]).time
            let isPending = condition["type"] == "Approved" && !isIssued(request)
            return time.map { $0 + (isPending ? pendingLifetime : answeredLifetime) }
        }
        return ends.min() ?? request.createdAt + pendingLifetime
    }

    private static func isIssued(_ request: ObjectRecord) -> Bool {
        !(request.parseStatus()["certificate"]?.string ?? "").isEmpty
    }

    private static func sign(
        _ request: ObjectRecord, _ context: ControlContext, _ result: inout Reconciliation
    ) {
        guard request.parseSpec()["signerName"]?.string == signer,
            request.trueCondition("Approved") != nil, request.trueCondition("Failed") == nil,
            !isIssued(request)
        else { return }
        let wanted = SigningRequest.certificate(request.parseSpec())
        guard let answer = context.answer(to: wanted) else {
            result.signing = wanted
            result.requeue(after: SignatureMemory.answerTimeMax)
            return
        }
        var status = request.parseStatus()
        switch answer {
        case .success(let certificate):
            status["certificate"] = .string(Base64.encode(Array(certificate.utf8)))
        case .failure(let refusal):
            let now = JSON.string(context.wall.rfc3339)
            let condition: JSON = [
                "type": "Failed", "status": "True", "reason": "SignerValidationFailure",
                "message": .string(refusal.message), "lastUpdateTime": now,
                "lastTransitionTime": now,
            ]
            status["conditions"] = .array((status["conditions"]?.array ?? []) + [condition])
        }
        result.proposeStatus(status, of: request, why: "the authority has answered")
    }
}
