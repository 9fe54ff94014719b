package import Base
package import JSON

/// A view of `coordination.k8s.io/v1` Lease.
package struct Lease: KubernetesObject {
    package static var resource: Resource { .leases }
    /// The text of a ``LeaseRenewal``. Only the API server writes it.
    package static let renewalAnnotation: String = "podmesh.io/renewed-by"
    package var json: JSON

    package init(_ json: JSON) { self.json = json }

    /// Empty when the Lease is free.
    package var holder: String { json["spec"]?["holderIdentity"]?.string ?? "" }
    package var renewTime: WallTime? { (json["spec"]?["renewTime"]).time }
    package var durationSeconds: Int64? { json["spec"]?["leaseDurationSeconds"]?.integer }

    /// The last renewal that was recorded, which need not be the last one.
    package var recordedRenewal: LeaseRenewal? {
        get {
            json["metadata"]?["annotations"]?[Self.renewalAnnotation]?.string
                .flatMap { LeaseRenewal($0) }
        }
        set {
            var annotations: JSON = json["metadata"]?["annotations"] ?? [:]
            guard newValue != nil || annotations[Self.renewalAnnotation] != nil else { return }
            annotations[Self.renewalAnnotation] = newValue.map { JSON.string($0.text) }
            json[path: ["metadata", "annotations"]] = annotations == [:] ? JSON?.none : annotations
        }
    }

    /// Nil unless the record is of the last renewal. A server older than 0.17 keeps the annotation
    /// whoever renews the Lease or takes it over.
    package var currentRenewal: LeaseRenewal? {
        recordedRenewal.flatMap { $0.holder.isExactly(holder) && $0.time == renewTime ? $0 : nil }
    }

    /// Frees the Lease as client-go's leader election does, unless it has changed meanwhile.
    package func release(at wall: WallTime) -> ObjectWrite {
        let time: JSON = .string(wall.rfc3339Micro)
        let spec: JSON = [
            "holderIdentity": "", "leaseDurationSeconds": 1, "acquireTime": time, "renewTime": time,
        ]
        let version: JSON = .string(metadata.resourceVersion)
        return .patch(key, ["metadata": ["resourceVersion": version], "spec": spec])
    }
}

/// Which Pod's token has renewed a Lease, and what it wrote.
package struct LeaseRenewal: Sendable, Equatable {
    package let pod: ObjectKey
    package let podUID: String
    package let holder: String
    package let time: WallTime

    package init(by pod: Pod, holder: String, at time: WallTime) {
        (self.pod, podUID, self.holder, self.time) = (pod.key, pod.uid, holder, time)
    }

    fileprivate init?(_ text: String) {
        guard let json = try? JSON(parsing: Array(text.utf8)), let name = json["name"]?.string,
            let namespace = json["namespace"]?.string, let uid = json["uid"]?.string,
            let holder = json["holderIdentity"]?.string, let time = json["renewTime"].time
        else { return nil }
        pod = ObjectKey(.pods, namespace: namespace, name: name)
        (podUID, self.holder, self.time) = (uid, holder, time)
    }

    fileprivate var text: String {
        let json: JSON = [
            "namespace": .string(pod.namespace), "name": .string(pod.name), "uid": .string(podUID),
            "holderIdentity": .string(holder), "renewTime": .string(time.rfc3339Micro),
        ]
        return json.text
    }
}
