import Base
import Control
import JSON
import Objects
import Testing

/// The failover class by owner, volume, access modes, constraints and annotation.
@Suite struct FailoverClassTests {
    enum Owner: CaseIterable {
        case rolling, recreate, statefulSet, job, daemonSet, bare
    }

    /// A volume, and the class that it gives to a replica of a rolling Deployment.
    struct Volume: Sendable {
        let source: JSON
        /// Empty for an inline volume.
        var modes: JSON = []
        var isReadOnly = false
        let rolling: FailoverPolicy
        /// Whether a Pod that must not run twice waits, although a replica would move.
        var holdsOneWriter = false
    }

    private static let csi: JSON = [
        "csi": ["driver": .string(ControlHarness.driver), "volumeHandle": "one"]
    ]
    private static let nfs: JSON = ["nfs": ["server": "files", "path": "/"]]
    private static func host(_ path: JSON) -> JSON { ["hostPath": ["path": path]] }

    static let volumes: [Volume] = [
        Volume(source: ["emptyDir": [:]], rolling: .replace),
        Volume(source: host("/srv/db"), rolling: .wait),
        Volume(source: csi, modes: ["ReadWriteOnce"], rolling: .fence),
        Volume(source: host("/etc/localtime"), isReadOnly: true, rolling: .replace),
        Volume(source: host("/etc/ssl/certs/"), isReadOnly: true, rolling: .replace),
        Volume(source: host("/etc/ssl/certs/"), rolling: .wait),
        Volume(source: host("/var/run/app.sock"), rolling: .replace),
        Volume(source: host("/run/media/disk"), rolling: .wait),
        Volume(source: host("/system"), rolling: .wait),
        Volume(source: host("/mnt/films"), isReadOnly: true, rolling: .wait),
        Volume(source: host("/dev/ttyUSB0"), rolling: .wait),
        Volume(source: host("/srv/db"), modes: ["ReadWriteOnce"], rolling: .wait),
        Volume(source: host("/srv/db"), modes: ["ReadWriteMany"], rolling: .wait),
        Volume(source: ["local": ["path": "/mnt/a"]], modes: ["ReadWriteOnce"], rolling: .wait),
        Volume(source: nfs, rolling: .replace, holdsOneWriter: true),
        Volume(source: nfs, modes: ["ReadWriteMany"], rolling: .replace, holdsOneWriter: true),
        Volume(source: nfs, modes: ["ReadWriteOnce"], rolling: .wait),
        Volume(source: csi, modes: ["ReadWriteOncePod"], rolling: .fence),
        Volume(source: csi, modes: ["ReadWriteOnce", "ReadOnlyMany"], rolling: .fence),
        Volume(
            source: csi, modes: ["ReadWriteOnce", "ReadOnlyMany"], isReadOnly: true,
            rolling: .replace),
        Volume(source: csi, modes: ["ReadOnlyMany"], rolling: .replace),
        Volume(source: csi, modes: ["ReadWriteOnce", "ReadWriteMany"], rolling: .replace),
        Volume(source: nfs, modes: ["ReadWriteOnce"], isReadOnly: true, rolling: .fence),
        Volume(source: nfs, isReadOnly: true, rolling: .replace),
    ]

    private func running(
        _ owner: Owner, _ volume: Volume, _ constraint: JSON = [:], annotation: JSON? = nil
    ) -> ControlHarness {
        var cluster = ControlHarness.withDriver()
        var source = volume.source
        if volume.modes != [] {
            (source["accessModes"], source["capacity"]) = (volume.modes, ["storage": "1Gi"])
            cluster.must(
                .create(.persistentVolumes, ["metadata": ["name": "one"], "spec": source]))
            let spec: JSON = ["accessModes": volume.modes, "storageClassName": ""]
            let metadata: JSON = ["name": "one", "namespace": "default"]
            cluster.must(.create(.persistentVolumeClaims, ["metadata": metadata, "spec": spec]))
            source = ["persistentVolumeClaim": ["claimName": "one"]]
        }
        source["name"] = "v"
        var pod: JSON = ["metadata": ["labels": ["app": "web"]], "spec": constraint]
        if let annotation { pod["metadata"]?["annotations"] = ["podmesh.io/failover": annotation] }
        pod["spec"]?["volumes"] = [source]
        pod["spec"]?["containers"] = [
            ["name": "c", "volumeMounts": [["name": "v", "readOnly": .bool(volume.isReadOnly)]]]
        ]
        let resource: Resource =
            switch owner {
            case .rolling, .recreate: .deployments
            case .statefulSet: .statefulSets
            case .job: .jobs
            case .daemonSet: .daemonSets
            case .bare: .pods
            }
        var object = ControlHarness.workload(resource, replicas: 1, with: [("template", pod)])
        if owner == .recreate { object["spec"]?["strategy"] = ["type": "Recreate"] }
        if owner == .bare {
            object = pod
            object["metadata"]?["name"] = "web"
            object["metadata"]?["namespace"] = "default"
        }
        cluster.must(.create(resource, object))
        cluster.settle()
        return cluster
    }

    private func policy(in cluster: ControlHarness) throws -> FailoverPolicy {
        let state = cluster.core.state
        let pod = try #require(cluster.pods().first(where: \.isReady).flatMap { state.pod($0.key) })
        let failover = FailoverClass(of: pod, in: state)
        let policy = failover.obstacle(in: state) == nil ? failover.policy : .wait
        #expect((pod.parse().fencedAfter != nil) == (policy == .fence), "the kubelet agrees")
        return policy
    }

    @Test(arguments: Owner.allCases, volumes)
    func `owner and volume decide, unless a constraint pins`(owner: Owner, volume: Volume) throws {
        let expected: FailoverPolicy =
            switch owner {
            case .rolling: volume.rolling
            case .recreate, .statefulSet:
                volume.rolling == .wait || volume.holdsOneWriter ? .wait : .fence
            case .job, .daemonSet, .bare: .wait
            }
        #expect(try policy(in: running(owner, volume)) == expected)
        let constraints: [JSON] = [
            ["nodeName": "machine-2"], ["nodeSelector": ["kubernetes.io/hostname": "machine-2"]],
        ]
        for constraint in constraints {
            #expect(try policy(in: running(owner, volume, constraint)) == .wait)
        }
    }

    @Test(
        arguments: [
            (.rolling, 0, .wait, .wait), (.rolling, 0, .fence, .fence),
            (.rolling, 1, .replace, .replace), (.rolling, 2, .replace, .fence),
            (.recreate, 0, .replace, .replace), (.recreate, 0, .wait, .wait),
            (.statefulSet, 1, .fence, .fence), (.statefulSet, 0, .replace, .fence),
            (.statefulSet, 2, .wait, .wait), (.job, 0, .fence, .fence), (.bare, 0, .fence, .wait),
            (.job, 0, .replace, .fence),
        ] as [(Owner, Int, FailoverPolicy, FailoverPolicy)])
    func `the annotation overrides the class, or an Event says why not`(
        owner: Owner, volume: Int, wanted: FailoverPolicy, expected: FailoverPolicy
    ) throws {
        let cluster = running(owner, Self.volumes[volume], annotation: .string(wanted.rawValue))
        #expect(try policy(in: cluster) == expected)
        #expect(cluster.events("FailoverOverrideIgnored").isEmpty == (wanted == expected))
    }

    @Test func `an NFS volume for one writer moves on request`() throws {
        let volume = Volume(source: Self.nfs, modes: ["ReadWriteOnce"], rolling: .wait)
        #expect(try policy(in: running(.statefulSet, volume, annotation: "fence")) == .fence)
    }

    @Test(arguments: [true, false])
    func `a volume for one writer is attached twice only for readers`(isReadOnly: Bool) {
        let volume = Volume(
            source: Self.csi, modes: ["ReadWriteOnce", "ReadOnlyMany"], isReadOnly: isReadOnly,
            rolling: .wait)
        #expect(running(.daemonSet, volume).attachedNodes.count == (isReadOnly ? 3 : 1))
    }
}
