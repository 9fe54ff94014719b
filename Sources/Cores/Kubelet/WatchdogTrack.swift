package import Base
import JSON
package import Leases
import Objects

/// What to do with the watchdog now.
package enum WatchdogAction: Sendable, Equatable {
    /// Nothing is mounted that could go to another node.
    case disarm
    case keepAlive
    /// The machine resets after ``Fencing/watchdogTimeout``, unless its lease is renewed first.
    case letExpire

    package init(guarding mounts: [GuardDeadline], among mountPoints: [String], at now: Instant) {
        let ends: [Instant] = mounts.filter { mount in
            mountPoints.contains { ($0 + "/").contains(mount.path) }
        }.map(\.end)
        self = ends.min().map { $0 <= now ? .letExpire : .keepAlive } ?? .disarm
    }
}

/// Which volumes the watchdog of this machine guards: the exclusive CSI volumes that it uses,
/// unless a Pod that is not fenced holds them here. For those the leader would wait.
struct WatchdogTrack: Sendable {
    private struct Volume: Sendable {
        /// As in the Node's `status.volumesInUse`.
        var name: String
        var claim: ObjectKey
        /// Parts of its staging path and of its target paths, as a file system and as a device.
        var paths: [String]
    }

    private var volumes: [ObjectKey: Volume] = [:]

    mutating func onVolumesChanged(_ changes: [(ObjectKey, JSON?)]) {
        for (key, json) in changes { volumes[key] = json.flatMap { Self.volume(key.name, $0) } }
    }

    private static func volume(_ name: String, _ json: JSON) -> Volume? {
        guard let spec = json["spec"], let source = spec["csi"].map(CSIVolumeSource.init),
            !AccessModes.areShared(spec["accessModes"].strings)
        else { return nil }
        let digest: String = SHA2.digest256(Array(source.handle.utf8))
            .map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
        return Volume(
            name: Node.volumeName(driver: source.driver, handle: source.handle),
            claim: ObjectKey(
                .persistentVolumeClaims, namespace: spec["claimRef"]?["namespace"]?.string ?? "",
                name: spec["claimRef"]?["name"]?.string ?? ""),
            paths: [
                "/\(source.driver)/\(digest)/", "/kubernetes.io~csi/\(name)/",
                "/volumeDevices/staging/\(name)/", "/volumeDevices/publish/\(name)/",
            ])
    }

    /// - Parameter span: how long a lease with this toleration lasts.
    func mounts(of pods: [Pod], on node: Node?, span: (Span) -> Span) -> [GuardOrders.Order] {
        var users: [ObjectKey: [Pod]] = [:]
        for pod in pods where !pod.isFinished {
            for name in pod.volumes.compactMap({ pod.claimName(of: $0) }) {
                let claim = ObjectKey(.persistentVolumeClaims, namespace: pod.namespace, name: name)
                users[claim, default: []].append(pod)
            }
        }
        let inUse: Set<String> = Set(node?.volumesInUse ?? [])
        let present: [Volume] = volumes.values.filter {
            users[$0.claim] != nil || inUse.contains($0.name)
        }
        return Dictionary(grouping: present, by: \.name).values.flatMap {
            same -> [GuardOrders.Order] in
            let delays: [Span?] = same.flatMap { users[$0.claim] ?? [] }.map(\.fencedAfter)
            guard !delays.contains(nil) else { return [] }
            let span: Span = span(delays.compactMap { $0 }.max() ?? .zero)
            return same.flatMap(\.paths).map { GuardOrders.Order(id: $0, path: $0, span: span) }
        }.sorted { ($0.path, $0.span) < ($1.path, $1.span) }
    }
}
