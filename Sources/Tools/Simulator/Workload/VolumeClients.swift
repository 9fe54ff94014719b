import APIServer
import Base
import JSON
import Objects

/// The external-attacher of ``VirtualStorage``. It polls, where the real one watches.
struct Attacher: Client {
    private static let path: String = "/apis/storage.k8s.io/v1/volumeattachments"

    private let storage: VirtualStorage
    private(set) var violation: String?

    init(_ storage: VirtualStorage) { self.storage = storage }

    mutating func on(_ signal: ClientSignal, _ context: inout ClientContext) -> ClientAction {
        let pause: ClientAction = .pause(.milliseconds(Int64(50 + context.random.below(200))))
        switch signal {
        case .resumed: return .send(Requests.get(Self.path))
        case .lost, .streamBegan, .streamBytes: return pause
        case .response(let response):
            guard response.code == 200, let json = try? JSON(parsing: response.body) else {
                return pause
            }
            guard let items = json["items"]?.array else { return .send(Requests.get(Self.path)) }
            let next: VolumeAttachment? = items.map(VolumeAttachment.init)
                .first { $0.isBeingDeleted || !$0.isAttached }
            return next.map { .send(serve($0)) } ?? pause
        }
    }

    private mutating func serve(_ attachment: VolumeAttachment) -> APIRequest {
        // Each disk has the name of its PersistentVolume.
        let handle: String = attachment.persistentVolumeName ?? ""
        let node: String = attachment.nodeName
        var path: String = "\(Self.path)/\(attachment.name)"
        var patch: JSON = [
            "metadata": ["resourceVersion": .string(attachment.metadata.resourceVersion)]
        ]
        if attachment.isBeingDeleted {
            if storage.attachments[handle] == node { storage.attachments[handle] = nil }
            patch["metadata"]?["finalizers"] = []
        } else if attachment.metadata.finalizers.isEmpty {
            patch["metadata"]?["finalizers"] = ["external-attacher/disk"]
        } else {
            if let other = storage.attachments.updateValue(node, forKey: handle), other != node {
                violation = "\(handle) is attached to \(other) and to \(node)"
            }
            path += "/status"
            patch["status"] = ["attached": true]
        }
        return Requests.write(.patch, path, patch, contentType: "application/merge-patch+json")
    }
}

/// Deletes the Pods of these applications now and then, so that their volumes move.
struct PodDeleter: Client {
    let applications: [String]
    let isOver: () -> Bool
    var violation: String? { nil }

    mutating func on(_ signal: ClientSignal, _ context: inout ClientContext) -> ClientAction {
        guard !isOver() else { return .stop }
        guard case .resumed = signal else {
            return .pause(.milliseconds(Int64(500 + context.random.below(6_000))))
        }
        let name: String = applications[context.random.below(applications.count)]
        return .send(Requests.delete(Requests.pods, query: "labelSelector=app%3D\(name)"))
    }
}

extension SimulatedCluster {
    /// A StatefulSet and a Deployment, each with a disk of its own name.
    package static let volumeApplications: [String] = ["csi-set", "csi-deployment"]

    /// Starts a CSI driver on all machines, and the ``volumeApplications``.
    ///
    /// - Parameters:
    ///   - trouble: the chance for each call to the driver to fail, and to hang.
    ///   - revokesAccess: what the administrator says of the driver. Without it, no volume fails
    ///     over.
    package func startVolumeLoad(trouble: Double, revokesAccess: Bool = true) {
        let storage: VirtualStorage = VirtualStorage(trouble: trouble)
        world.storage = storage
        for machine in world.machines { world.startDriver(on: machine) }
        world.add(Attacher(storage))
        var driver: JSON = ["metadata": ["name": .string(VirtualStorage.driver)], "spec": [:]]
        driver[path: ["metadata", "annotations", CSIDriver.revokesAccessAnnotation]] =
            .string(String(revokesAccess))
        var objects: [(path: String, body: JSON)] = [
            namespaceObject, ("/apis/storage.k8s.io/v1/csidrivers", driver),
        ]
        for name in Self.volumeApplications {
            let isSet: Bool = name == Self.volumeApplications[0]
            var workload: JSON =
                isSet
                ? Requests.statefulSet(name, replicas: 1)
                : Requests.deployment(name, replicas: 1, image: "busybox")
            workload[path: ["spec", "template", "spec", "volumes"]] = [
                ["name": "data", "persistentVolumeClaim": ["claimName": .string(name)]]
            ]
            workload[path: ["spec", "template", "spec", "containers"]] = [
                [
                    "name": "main", "image": "busybox", "command": ["sh", "-c", "httpd -f"],
                    "volumeMounts": [["name": "data", "mountPath": "/data"]],
                ]
            ]
            objects += Self.disk(name)
            objects.append((isSet ? Requests.statefulSets : Requests.deployments, workload))
        }
        create(objects)
    }

    private static func disk(_ name: String) -> [(path: String, body: JSON)] {
        let metadata: JSON = ["name": .string(name)]
        let volume: JSON = [
            "accessModes": ["ReadWriteOnce"], "capacity": ["storage": "1Gi"],
            "csi": ["driver": .string(VirtualStorage.driver), "volumeHandle": .string(name)],
        ]
        let claim: JSON = [
            "accessModes": ["ReadWriteOnce"], "resources": ["requests": ["storage": "1Gi"]],
            "volumeName": .string(name), "storageClassName": "",
        ]
        return [
            ("/api/v1/persistentvolumes", ["metadata": metadata, "spec": volume]),
            (
                "/api/v1/namespaces/\(Requests.namespace)/persistentvolumeclaims",
                ["metadata": metadata, "spec": claim]
            ),
        ]
    }
}
