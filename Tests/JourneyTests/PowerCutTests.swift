import Foundation
import Testing

extension JourneyTests {
    /// Cuts the power just after each kind of write, on disks that lose what was not synced.
    @Suite(.serialized, .running(.unsynced)) struct PowerCuts {
        let cluster = Cluster.unsynced
        let server = "machine-1"
        let worker = "machine-2"

        /// The host's containerd and containerd 2, unless the environment names another.
        static let runtimes =
            ProcessInfo.processInfo.environment["PODMESH_RUNTIME"].map { [$0] }
            ?? ["", "\(Cluster.unsynced.root)/.build/newer-runtime"]

        init() async throws {
            try await cluster.onHost("registry throttle off")
            try await cluster.settle()
            try await cluster.removePods()
        }

        private func content(_ path: String, on node: String) -> Data? {
            FileManager.default.contents(atPath: cluster.path(path, on: node))
        }

        @Test func `what up has written survives, and what nobody has synced does not`()
            async throws
        {
            try await cluster.shell(server, "rm /etc/podmesh/kubeconfig; podmesh up")
            try await cluster.change("create", "configmap", "acknowledged")
            try await cluster.shell(server, "echo lost >/etc/unsynced")
            try await cluster.cutPower(of: server, worker, losing: .contents)
            #expect(content("/etc/unsynced", on: server) == Data())
            for node in cluster.names {
                for file in ["/etc/podmesh/config.yaml", "/var/lib/podmesh/peers.json"] {
                    #expect(content(file, on: node)?.isEmpty == false, "\(file) of \(node)")
                }
            }
            #expect(content("/etc/podmesh/kubeconfig", on: server)?.isEmpty == false)
            for node in cluster.names { try await cluster.boot(node) }
            try await cluster.change("delete", "configmap", "acknowledged")
            // These need the CNI configuration and the imported pause image.
            for node in cluster.names {
                #expect(try await cluster.runs("busybox", on: node, pull: "Always", "true"))
            }
        }

        @Test(arguments: Cluster.Loss.allCases)
        func `a new Pod gets its files back, and its deleted volume stays gone`(loss: Cluster.Loss)
            async throws
        {
            try await cluster.apply(
                "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: files}\ndata: {key: value}")
            try await cluster.createClaim("files", "storageClassName: local")
            try await cluster.createPod(
                "files", on: worker,
                running: "echo start | dd of=$(mktemp -p /data) conv=fsync; echo up; sleep 999",
                spec: """
                    volumes: [{name: a, configMap: {name: files}}, {name: b, emptyDir: {}}, \
                    {name: c, persistentVolumeClaim: {claimName: files}}]
                    """,
                container: """
                    volumeMounts: [{name: a, mountPath: /map}, {name: b, mountPath: /empty}, \
                    {name: a, mountPath: /key, subPath: key}, {name: c, mountPath: /data}]
                    """)
            try await cluster.waitUntil("kubectl logs files | grep -x up")
            try await cluster.cutPower(of: worker, losing: loss)
            try await cluster.boot(worker)
            try await cluster.waitUntil(
                """
                kubectl logs files | grep -x up
                kubectl exec files -- sh -exc 'test $(cat /map/key /key) = valuevalue
                    grep files /etc/hosts; grep nameserver /etc/resolv.conf; touch /empty/file
                    test -s /var/run/secrets/kubernetes.io/serviceaccount/token
                    test $(cat /data/* | grep -c start) = 2'
                """)

            let directory = try await cluster.directory(of: "files")
            #expect(FileManager.default.fileExists(atPath: directory))
            try await cluster.change("delete", "pod/files", "pvc/files")
            try await cluster.waitUntil(#"left=$(kubectl get pv --output name); test -z "$left""#)
            try await cluster.cutPower(of: worker, losing: .names)
            #expect(!FileManager.default.fileExists(atPath: directory))
            try await cluster.boot(worker)
            try await waitUntilWorkerIsEmpty()
        }

        func waitUntilWorkerIsEmpty() async throws {
            try await eventually("containerd has no container of a deleted Pod") {
                let filter = #"'labels."io.kubernetes.pod.namespace"==default'"#
                return try await cluster.shell(worker, "\(Cluster.ctr) containers ls -q \(filter)")
                    .lines.isEmpty
            }
        }

        @Test func `a container whose status file is lost leaves nothing behind`() async throws {
            try await cluster.createPod("lost", on: worker, running: "sleep 999")
            try await cluster.waitUntil("kubectl exec lost -- true")
            try await cluster.cutPower(of: worker, losing: .names)
            // A cut between its creation and its start does this, but that lasts milliseconds.
            let root = cluster.path("/var/lib/podmesh/containerd", on: worker)
            try await cluster.onHost("rm '\(root)'/io.containerd.grpc.v1.cri/containers/*/status")
            try await cluster.boot(worker)
            try await cluster.waitUntil("kubectl exec lost -- true")
            try await cluster.removePods()
            try await waitUntilWorkerIsEmpty()
        }

        @Test func `a worker keeps the view that it has just saved`() async throws {
            let view = "/var/lib/podmesh/view"
            let before = content(view, on: worker)
            // This Pod never starts, so containerd syncs nothing meanwhile.
            try await cluster.createPod(
                "waiting", on: worker, running: "true",
                spec: "volumes: [{name: a, configMap: {name: missing}}]",
                container: "volumeMounts: [{name: a, mountPath: /a}]")
            try await eventually("the view is saved") { content(view, on: worker) != before }
            try await cluster.cutPower(of: worker, losing: .names)
            #expect(![before, nil, Data()].contains(content(view, on: worker)))
            try await cluster.boot(worker)
        }

        @Test func `a reset and a new join each survive`() async throws {
            for name in ["identity", "containerd"] {
                let path = cluster.path("/var/lib/podmesh/\(name)", on: worker)
                #expect(FileManager.default.fileExists(atPath: path))
            }
            try await cluster.shell(worker, "podmesh reset --yes")
            try await cluster.cutPower(of: worker, losing: .names)
            for name in ["identity", "old", "containerd"] {
                let path = cluster.path("/var/lib/podmesh/\(name)", on: worker)
                #expect(!FileManager.default.fileExists(atPath: path))
            }
            // These machines run `podmesh up` at boot if they have a configuration.
            try await cluster.onHost(
                "rm '\(cluster.path("/etc/podmesh/config.yaml", on: worker))'; start \(worker)")
            let join = try await cluster.shell(server, "podmesh token create --worker").trimmed
            try await cluster.shell(worker, join)
            try await cluster.cutPower(of: worker, losing: .contents)
            try await cluster.boot(worker)
            #expect(try await cluster.runs("busybox", on: worker, pull: "Always", "true"))
        }
    }
}

extension JourneyTests.PowerCuts {
    /// Only `test --all` runs these.
    @Suite struct Slow {
        let cluster = Cluster.unsynced
        let server = "machine-1"

        @Test func `acknowledged writes and saved snapshots survive`() async throws {
            // So many bytes make Raft replace its WAL with a snapshot.
            try await cluster.onHost(
                """
                until [ -e '\(cluster.path("/var/lib/podmesh/snapshot", on: server))' ]; do
                    for _ in $(seq 12); do
                        printf '{"apiVersion": "v1", "kind": "ConfigMap", "data": {"a": "%s"},
                            "metadata": {"generateName": "large-", "labels": {"large": ""}}}' \
                            $(head -c 750000 /dev/urandom | base64 -w 0)
                    done | kubectl create --validate=false --filename -
                    kubectl delete --raw \
                        '/api/v1/namespaces/default/configmaps?labelSelector=large' >/dev/null
                done
                """)
            try await cluster.shell(server, "podmesh snapshot save /var/lib/saved")
            try await cluster.change("create", "configmap", "last")
            try await cluster.cutPower(of: server, losing: .names)
            try await cluster.boot(server)
            try await cluster.change("delete", "configmap", "last")
            try await cluster.shell(server, "podmesh snapshot status /var/lib/saved")
        }

        @Test func `the records of a CSI volume survive, so that it is unmounted later`()
            async throws
        {
            try await TestDriver.$cluster.withValue(.unsyncedStorage) {
                try await TestDriver.withCluster { driver in
                    let cluster = TestDriver.cluster
                    try await cluster.createClaim("disk", "storageClassName: loop")
                    try await cluster.createPod(
                        "disk", on: server, running: "sleep 999",
                        spec: "volumes: [{name: a, persistentVolumeClaim: {claimName: disk}}]",
                        container: "volumeMounts: [{name: a, mountPath: /data}]")
                    try await eventually("the volume is published") {
                        try driver.events().contains { $0.action == "publish" }
                    }
                    try await cluster.cutPower(of: server, losing: .names)
                    let records = try await cluster.onHost(
                        "find '\(cluster.path("/var", on: server))' -name vol_data.json -size +0"
                    )
                    #expect(records.lines.count == 2)
                    try await cluster.boot(server)
                    try await cluster.waitUntil("kubectl exec disk -- touch /data/file")
                    try await cluster.change("delete", "pod", "disk")
                    try await driver.waitUntilDetached()
                    try await driver.waitUntilClean(server)
                    // This node was made by `podmesh init`.
                    try await cluster.shell(server, "test -s /etc/podmesh/kubeconfig")
                }
            }
        }
    }
}
