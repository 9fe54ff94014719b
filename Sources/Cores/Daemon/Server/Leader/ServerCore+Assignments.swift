import Base
import Control
import Gossip
import Objects
import Services
import Store

/// What this node publishes in the assignment table.
extension ServerCore {
    /// A new leader repeats what the table should say; rows that it says already are no news.
    mutating func republishAssignments(at now: Instant) {
        rowReview.begin(node.assignments.liveKeys + publisher.keys)
        reviewRows(at: now)
    }

    mutating func reviewRows(at now: Instant) {
        guard !rowReview.isDone else { return }
        let revision: UInt64 = node.store.snapshot.revision.number
        var review: RowReview = rowReview
        rowReview = RowReview()
        let keys: Set<AssignmentKey> = review.checkPage(limit: configuration.limits.rowReviewMax) {
            isNotable(publisher.entry(of: $0, revision: revision))
        }
        rowReview = review
        publish(keys.map { publisher.entry(of: $0, revision: revision) }, at: now)
    }

    private func isNotable(_ row: AssignmentEntry) -> Bool {
        node.assignments[row.key]?.value != row.value || publisher.omittedEndpoints(of: row) > 0
    }

    /// A row that others still held may reach the leader only after it compared its own table with
    /// the Store. What the Store says otherwise is said again.
    mutating func contradict(_ row: AssignmentEntry, at now: Instant) {
        guard leadership.isControlling, !leadership.isLoading else { return }
        let wanted: AssignmentEntry = publisher.entry(
            of: row.key, revision: node.store.revision.number)
        guard wanted.value != row.value, wanted.revision > row.revision else { return }
        node.stepGossip(.publish(wanted))
    }

    /// Gossips the rows that say something new, in the order of their keys.
    mutating func publish(_ rows: [AssignmentEntry], at now: Instant) {
        let notable: [AssignmentEntry] = rows.filter { isNotable($0) }
        for row in notable.sorted(by: { $0.key < $1.key }) {
            if node.assignments[row.key]?.value != row.value {
                node.stepGossip(.publish(row))
            }
            let omitted: Int = publisher.omittedEndpoints(of: row)
            guard omitted > 0 else { continue }
            warn(
                about: row.key, "EndpointsTruncated",
                "\(omitted) endpoints get no DNS records or traffic, because they exceed the "
                    + "limit of \(publisher.rowBytesMax) bytes for one Service; split the Service",
                at: now)
        }
    }

    mutating func onPublishRejected(
        _ key: AssignmentKey, _ verdict: AssignmentVerdict, at now: Instant
    ) {
        let cause: String
        switch verdict {
        case .newer, .known, .kindMismatch: return
        case .tooLarge(let bytes):
            cause =
                "its \(bytes) bytes exceed \(GossipLimits.entryBytesMax); use fewer ports, "
                + "addresses or Services"
        case .tableFull:
            cause =
                "there are \(GossipLimits.tableEntriesMax) Pods and Services, counting those "
                + "deleted in the last 10 minutes; delete some, then update this object"
        }
        warn(
            about: key, "FailedPublish", "DNS and Service rules miss this object: \(cause)", at: now
        )
    }

    mutating func warn(
        about key: AssignmentKey, _ reason: String, _ message: String, at now: Instant
    ) {
        let object: ObjectKey = ObjectKey(
            key.kind == .pod ? .pods : .services, namespace: key.namespace, name: key.name)
        stepControl(.warning(object, reason: reason, message: message), at: now)
    }

    mutating func recoverServices(at now: Instant) {
        // Where nobody speaks of Services, an old Store is better than none.
        if wakeServices(at: now), node.observed.hasStarted || !node.services.areServicesKnown {
            node.services.recovery = AssignmentRecovery(node.store.snapshot)
        }
        publishMissingAssignments(at: now)
    }

    /// Adds the rows that the Store has and the table lacks: those who know them may be away, and
    /// after a restart of all machines there may be more than rumors carry in time.
    private mutating func publishMissingAssignments(at now: Instant) {
        guard var recovery = node.services.recovery.take(), !leadership.isControlling else {
            return
        }
        let limit: Int = configuration.limits.controlLoadMax
        for row in recovery.nextRows(missingFrom: node.assignments, limit: limit) {
            node.stepGossip(.publish(row))
        }
        if !recovery.isDone { node.services.recovery = recovery }
    }

    mutating func warn(of review: AddressAnnouncer.Review, at now: Instant) {
        guard leadership.isControlling else { return }
        for balanced in review.unreachable {
            warn(
                about: balanced.service, "AddressNotAnnounced",
                "no live node has an interface in the subnet of \(balanced.address); correct "
                    + "loadBalancer.addresses in the configuration, or label a worker that has one "
                    + "\(Node.loadBalancerLabel)=true", at: now)
        }
    }
}
