package import Base
import JSON
package import Objects

/// The controllers in the order in which their work is done within a step: what frees or makes
/// Pods comes before what places them, so that a failure is answered in one step.
package enum ControllerName: Int, CaseIterable, Comparable, Hashable, Sendable {
    case bootstrap
    case nodeAddresses
    /// Before a fenced Pod's removal, after which a new leader would not know that it has stopped.
    case leaseRelease
    case nodeLifecycle
    case nodeLeases
    case podGarbage
    case relocation
    case deployment
    case replicaSet
    case replication
    case statefulSet
    case daemonSet
    case job
    case cronJob
    case ephemeralClaims
    case claims
    case volumes
    case storageProtection
    case scheduler
    case detach
    case attach
    case endpoints
    case connectionResets
    case endpointMirrors
    case drain
    case volumeUse
    case mobility
    case warmImages
    case disruption
    case autoscaler
    case serviceAccount
    case accountTokens
    case certificates
    case serviceAddresses
    case loadBalancers
    case encryption
    case roleAggregation
    case flowSchemas
    case quota
    case namespace
    case garbage
    case stuckDeletions
    case definitions
    case apiServices
    case eventExpiry
    case migrations

    package static func < (left: ControllerName, right: ControllerName) -> Bool {
        left.rawValue < right.rawValue
    }
}

/// One key of one controller.
package struct WorkItem: Hashable, Comparable, Sendable {
    package var controller: ControllerName
    package var key: ObjectKey

    package init(_ controller: ControllerName, _ key: ObjectKey) {
        self.controller = controller
        self.key = key
    }

    package static func < (left: WorkItem, right: WorkItem) -> Bool {
        left.controller != right.controller
            ? left.controller < right.controller : left.key < right.key
    }
}

/// A write that a controller wants, and why.
package struct Proposal: Sendable, Equatable {
    package var write: ObjectWrite
    /// The reason in words, for people who ask what the cluster is doing.
    package var why: String
    /// Recorded when the write succeeds.
    package var event: EventDraft?
    /// Recorded when the write is refused.
    package var failureEvent: EventDraft?
    /// Of a Pod's deletion: what its controller is to tell the next Pod that it creates.
    var successor: PodOrigin?

    package init(
        _ write: ObjectWrite, why: String, event: EventDraft? = nil,
        failureEvent: EventDraft? = nil
    ) {
        self.write = write
        self.why = why
        self.event = event
        self.failureEvent = failureEvent
    }
}

/// What a controller makes of one key: writes, or an explanation why there are none.
package struct Reconciliation: Sendable, Equatable {
    package var proposals: [Proposal] = []
    package var events: [EventDraft] = []
    /// Look at the key again after this time even when nothing changes.
    package var requeueAfter: Span?
    /// Changes within this time are looked at together at its end.
    var rest: Span?
    /// Why something wanted is not done.
    package var explanation: String?
    /// All that is written tells people why something is not done, so it may wait for its turn.
    package var isReport = false
    /// The Pod fits nowhere, but might if others left their Node.
    var lacksRoom: Bool = false
    /// The Pods' use must be measured anew before there is anything to decide.
    package var needsUsage = false
    /// What the authority must sign before there is anything to write.
    package var signing: SigningRequest?
    /// What the key must know of another server; the answer brings the key back.
    var probe: ExtensionProbe?
    /// What an autoscaler must know the next time.
    package var scaling: ScalingHistory?

    package init() {}

    package static let nothing = Reconciliation()

    package static func refused(_ explanation: String) -> Reconciliation {
        var result = Reconciliation()
        result.explanation = explanation
        return result
    }

    package mutating func propose(
        _ write: ObjectWrite, why: String, event: EventDraft? = nil,
        failureEvent: EventDraft? = nil
    ) {
        proposals.append(
            Proposal(write, why: why, event: event, failureEvent: failureEvent))
    }

    /// Keeps the earlier of this and an already wanted time.
    package mutating func requeue(after span: Span) {
        requeueAfter = min(requeueAfter ?? span, span)
    }
}

/// What a reconciliation may know besides the objects.
package struct ControlContext: Sendable {
    package var configuration: ControlConfiguration
    package var now: Instant
    package var wall: WallTime
    /// How often in a row the writes of this key were refused.
    package var refusals: Int
    /// What the last refusal said.
    package var refusal: String
    /// What the Pods use; nil when it was not measured yet.
    var usage: NumberedUsage?
    /// What a server that extends the API was asked for the key, and what it has answered.
    var extensionAnswer: (probe: ExtensionProbe, answer: ProbeMemory.Answer?)?
    /// What the authority has signed for the key.
    var signature: (request: SigningRequest, answer: SigningResult)?
    /// The names of all autoscalers, by the Pods that they are for.
    var autoscalers: [String: [String]] = [:]
    /// What the key's autoscaler did of late.
    var scaling: ScalingHistory?

    package init(
        configuration: ControlConfiguration, now: Instant, wall: WallTime, refusals: Int = 0,
        refusal: String = ""
    ) {
        self.configuration = configuration
        self.now = now
        self.wall = wall
        self.refusals = refusals
        self.refusal = refusal
    }
}

/// A controller has no state: what it knows is in the objects.
package protocol Controller {
    /// The keys to reconcile when an object changed.
    static func keys(affectedBy change: ObjectChange, in state: ClusterState) -> [ObjectKey]
    /// Compares what is with what should be.
    static func reconcile(
        _ key: ObjectKey, in state: ClusterState, _ context: ControlContext
    ) -> Reconciliation
}

/// An object before and after a change; nil where it did not or does not exist.
package struct ObjectChange: Sendable {
    package var key: ObjectKey
    package var old: ObjectRecord?
    package var new: ObjectRecord?
    /// What was known of it before, when it is a Pod.
    package var oldPod: PodRecord?

    package init(
        key: ObjectKey, old: ObjectRecord?, new: ObjectRecord?, oldPod: PodRecord? = nil
    ) {
        self.key = key
        self.old = old
        self.new = new
        self.oldPod = oldPod
    }

    /// The newest that is known of the object.
    package var record: ObjectRecord? { new ?? old }
}
