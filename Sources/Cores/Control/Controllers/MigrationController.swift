import Base
import JSON
package import Objects

/// Brings the objects that earlier releases have stored up to date, one migration after the other.
///
/// The Namespace `kube-system` records the number of the last one that found nothing left to do.
/// The record is in the Store, so a restored snapshot brings its own.
package enum MigrationController: Controller {
    package static let key: ObjectKey = ObjectKey(.namespaces, name: "kube-system")
    package static let annotation: String = "podmesh.io/migration"

    /// Proposes what is left to do, so it can be cut off and repeated. The previous release must
    /// accept the result, and must not write the old form again.
    private typealias Migration = @Sendable (ClusterState, WallTime, inout Reconciliation) -> Void

    /// Append only: a migration's number is its position, from 1.
    private static let migrations: [Migration] = [deleteMetricsAPIService, adoptLocalVolumes]

    /// The annotations of a cluster that needs no migration after this one.
    static func record(_ number: Int = migrations.count) -> JSON {
        [annotation: .string(String(number))]
    }

    package static func keys(
        affectedBy change: ObjectChange, in state: ClusterState
    ) -> [ObjectKey] {
        change.key == key ? [key] : []
    }

    package static func reconcile(
        _ key: ObjectKey, in state: ClusterState, _ context: ControlContext
    ) -> Reconciliation {
        guard let namespace = state.record(key) else { return .nothing }
        let recorded: String? = namespace.parseMetadata().annotations[annotation]
        let last: Int = max(0, recorded.flatMap { Int($0) } ?? 0)
        guard last < migrations.count else { return .nothing }
        var result: Reconciliation = Reconciliation()
        migrations[last](state, context.wall, &result)
        if result == .nothing {
            result.propose(
                .patch(key, ["metadata": ["annotations": record(last + 1)]]),
                why: "migration \(last + 1) is complete")
        } else if !result.proposals.isEmpty {
            result.proposals = Array(result.proposals.prefix(context.configuration.burstMax))
            result.requeue(after: .seconds(1))
        }
        return result
    }

    /// 1: Releases before 0.17.0 created it, which keeps Helm from installing metrics-server.
    private static func deleteMetricsAPIService(
        in state: ClusterState, at now: WallTime, _ result: inout Reconciliation
    ) {
        guard let record = state.record(ObjectKey(.apiServices, name: "v1beta1.metrics.k8s.io")),
            record.labels == [DefaultAPIServices.label: DefaultAPIServices.onStart],
            record.parseSpec()["service"] == nil, !record.isBeingDeleted
        else { return }
        result.propose(.delete(record.key, uid: record.uid), why: "metrics-server brings its own")
    }

    /// 2: A volume from before 0.17.0 was provisioned for a Pod that had been scheduled. So it
    /// counts as used, once that Pod has had time to start. Its age counts either way, since the
    /// leader's clock may be behind.
    private static func adoptLocalVolumes(
        in state: ClusterState, at now: WallTime, _ result: inout Reconciliation
    ) {
        for volume in state.records(.persistentVolumes)
        where LocalProvisioner.node(of: volume.parse()) != nil
            && volume.parseMetadata().annotations[LocalProvisioner.trackedAnnotation] == nil
        {
            guard max(now - volume.createdAt, volume.createdAt - now) > .minutes(10) else {
                result.requeue(after: .minutes(1))
                continue
            }
            var marks: JSON = [LocalProvisioner.trackedAnnotation: "true"]
            let claim: ClaimRecord? = VolumeRecord(volume).claim.flatMap(state.claim)
            if claim?.record.parseMetadata().controller?.kind != "Pod" {
                marks[LocalProvisioner.createdAnnotation] = "true"
            }
            let patch: JSON = ["metadata": ["uid": .string(volume.uid), "annotations": marks]]
            result.propose(.patch(volume.key, patch), why: "an earlier version has provisioned it")
        }
    }
}
