import APISchema
package import JSON

/// The Secrets, ConfigMaps and PVCs that a Pod names. Its kubelet reads them, its node is
/// authorized for them, and a worker is sent them.
package struct PodReferences {
    package private(set) var keys: Set<ObjectKey> = []
    private let pod: Pod

    /// - Parameter volumes: those that count; all by default.
    package init(_ pod: Pod, volumes: [JSON]? = nil) {
        self.pod = pod
        for container in pod.initContainers + pod.containers + pod.ephemeralContainers {
            for group in container.json["envFrom"]?.array ?? [] {
                add(.configMaps, group["configMapRef"]?["name"]?.string)
                add(.secrets, group["secretRef"]?["name"]?.string)
            }
            for entry in container.json["env"]?.array ?? [] {
                add(.configMaps, entry["valueFrom"]?["configMapKeyRef"]?["name"]?.string)
                add(.secrets, entry["valueFrom"]?["secretKeyRef"]?["name"]?.string)
            }
        }
        for secret in pod.spec["imagePullSecrets"]?.array ?? [] {
            add(.secrets, secret["name"]?.string)
        }
        for volume in volumes ?? pod.volumes {
            add(.persistentVolumeClaims, pod.claimName(of: volume))
            add(.configMaps, volume["configMap"]?["name"]?.string)
            add(.secrets, volume["secret"]?["secretName"]?.string)
            add(.secrets, volume["csi"]?["nodePublishSecretRef"]?["name"]?.string)
            for source in volume.members {
                add(.secrets, source.value["secretRef"]?["name"]?.string)
            }
            for source in volume["projected"]?["sources"]?.array ?? [] {
                add(.configMaps, source["configMap"]?["name"]?.string)
                add(.secrets, source["secret"]?["name"]?.string)
            }
        }
    }

    private mutating func add(_ resource: Resource, _ name: String?) {
        guard let name, !name.isEmpty else { return }
        keys.insert(ObjectKey(resource, namespace: pod.namespace, name: name))
    }

    /// Also of `serviceaccounts`.
    package func names(of resource: String) -> Set<String> {
        guard resource != Resource.serviceAccounts.plural else { return [pod.serviceAccountName] }
        return Set(keys.filter { $0.resource.plural == resource }.map(\.name))
    }
}

extension Pod {
    /// The PVC behind one of its volumes, also a generic ephemeral one.
    package func claimName(of volume: JSON) -> String? {
        if volume["ephemeral"] != nil { return volume["name"]?.string.map { "\(name)-\($0)" } }
        return volume["persistentVolumeClaim"]?["claimName"]?.string
    }
}
