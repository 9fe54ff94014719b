import Foundation
import Testing

extension JourneyTests {
    /// The flags, files and manifests that users bring from k3s.
    @Suite(.serialized, .running(.migrated)) struct K3sHabits {
        let cluster = Cluster.migrated
        private var network: String { cluster.networks[0] }

        init() async throws {
            try await cluster.settle()
            try await cluster.shell("machine-2", "ip address replace \(network).60/32 dev lo")
        }

        private func startPod(
            _ name: String, image: String = "busybox", _ place: String, container: String = ""
        )
            async throws
        {
            try await cluster.apply(
                """
                apiVersion: v1
                kind: Pod
                metadata: {name: \(name), labels: {app: \(name)}}
                spec: {\(place), terminationGracePeriodSeconds: 1,
                  containers: [{name: a, image: "\(image)", command: [sleep, 1h], \(container)}]}
                """)
            try await cluster.onHost(
                "kubectl wait --for condition=Ready pod/\(name) --timeout 120s || ! kubectl events")
        }

        @Test func `a node joins with names, labels, taints and an external address`() async throws
        {
            try await cluster.administer("machine-2", "podmesh reset --yes")
            // A token from before the node's removal would be rejected.
            let join = try await cluster.shell("machine-1", "podmesh up").trimmed
            try await cluster.administer(
                "machine-2",
                """
                rm /etc/podmesh/config.yaml
                podmesh up --never-vote 2>&1 | grep 'would be the only voter'
                \(join) --never-vote --node-ip \(network).12 --node-external-ip \(network).60 \
                    --tls-san API.test,*.lab.test --node-label disk=ssd --node-taint gpu:NoSchedule
                """)
            try await cluster.shell("machine-1", "podmesh members | grep learner,never-vote")
            for name in ["\(network).60", "api.test", "any.lab.test"] {
                try await cluster.waitUntil(
                    "kubectl --server https://\(network).60:6443 --tls-server-name \(name) "
                        + "get nodes --selector disk=ssd --output wide | grep '\(network).60 '")
            }
            try await cluster.onHost("kubectl taint node machine-2 gpu:NoSchedule-")
            try await startPod(
                "on-server", #"nodeSelector: {node-role.kubernetes.io/control-plane: "true"}"#)
        }

        @Test func `the kubeconfig has an EC key, and uploads by exec arrive`() async throws {
            try await cluster.onHost(
                """
                key=$(sed -n 's/ *client-key-data: //p' "$KUBECONFIG" | base64 --decode)
                test "$(echo "$key" | openssl ec)" = "$key"
                """)
            try await cluster.passChecks(of: "uploads")
            try await cluster.passChecks(of: "whole")
        }

        @Test func `the usual policy for DNS lets every query reach kube-dns`() async throws {
            try await cluster.apply(
                """
                apiVersion: networking.k8s.io/v1
                kind: NetworkPolicy
                metadata: {name: dns-only}
                spec:
                  podSelector: {matchLabels: {app: resolver}}
                  policyTypes: [Egress]
                  egress:
                    - to: [{namespaceSelector: {}, podSelector: {matchLabels: {k8s-app: kube-dns}}}]
                      ports: [{port: 53, protocol: UDP}, {port: 53}]
                """)
            try await startPod("resolver", "nodeName: machine-1")
            let query = "nslookup -type=a kubernetes.default.svc.cluster.local 10.96.0.10"
            try await cluster.onHost(
                "kubectl exec resolver -- sh -ec 'for _ in $(seq 18); do \(query); done'")
        }

        @Test func `a device plugin serves Pods, also after a restart of the daemon`() async throws
        {
            try await cluster.shell(
                "machine-2",
                "setsid --fork /usr/bin/python3 '\(cluster.root)/Tests/JourneyTests/Clients/"
                    + "device_plugin.py' </dev/null >/var/log/device-plugin.log 2>&1")
            for name in ["before", "after"] {
                if name == "after" {
                    try await cluster.shell(
                        "machine-2", "while pkill -f '^podmesh run'; do sleep 0.2; done; podmesh up"
                    )
                }
                try await startPod(
                    name, "restartPolicy: Never",
                    container: "resources: {limits: {example.com/stick: 1}}")
                try await cluster.onHost(
                    """
                    kubectl exec \(name) -- sh -ec 'test "$STICK $(cat /prepared)" = "good good"
                        head -c 1 /dev/stick'
                    kubectl delete pod \(name)
                    """)
            }
        }

        @Test func `a local PV's device is formatted only if it is blank`() async throws {
            let disk = try await cluster.spareDisk(of: "machine-1")
            let write = "dd of=\(disk) bs=1 count=4 seek=70000 conv=fsync"
            try await cluster.onHost("echo data | \(write)")
            try await cluster.apply(
                """
                apiVersion: v1
                kind: PersistentVolume
                metadata: {name: disk}
                spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce],
                  storageClassName: disk, local: {path: \(disk)},
                  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [
                    {key: kubernetes.io/hostname, operator: In, values: [machine-1]}]}]}}}
                """)
            try await cluster.createClaim("disk", "storageClassName: disk")
            async let first: Void = cluster.run("touch /data/file", using: "disk", on: "machine-1")
            try await cluster.waitForEvent("FailedMount", saying: "if its data may go, run")
            try await cluster.onHost("head -c 99999 \(disk) | grep -a data; \(write) </dev/zero")
            try await first
            try await cluster.run(
                "ls /data/file /data/lost+found && grep ^\(disk) /proc/mounts", using: "disk",
                on: "machine-1")
            try await cluster.shell("machine-1", "! grep '^\(disk) ' /proc/mounts")
        }

        @Test func `volumes are at the kubelet's paths, and their data outlives them`() async throws
        {
            try await cluster.apply(
                """
                apiVersion: v1
                kind: PersistentVolumeClaim
                metadata: {name: data}
                spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}
                """)
            try await startPod(
                "saved",
                "nodeSelector: {kubernetes.io/hostname: machine-1}, volumes: "
                    + "[{name: e, emptyDir: {}}, "
                    + "{name: d, persistentVolumeClaim: {claimName: data}}]",
                container: "volumeMounts: [{name: e, mountPath: /e}, {name: d, mountPath: /d}]")
            let pod = try await cluster.onHost(
                """
                kubectl exec saved -- touch /e/file /d/file
                kubectl get pod saved --output 'jsonpath=/var/lib/kubelet/pods/{.metadata.uid}'
                """
            ).trimmed
            try await cluster.shell("machine-1", "cd \(pod)/volumes; ls */e/file */pvc-*/file")
            try await cluster.onHost("kubectl delete pod saved")
            try await cluster.shell(
                "machine-1", "ls /var/lib/podmesh/volumes/*/file; test ! -e \(pod)")
        }

        @Test func `monitoring charts find their series, and no APIService in their way`()
            async throws
        {
            try await startPod("measured", "nodeName: machine-1")
            try await cluster.onHost(
                """
                for name in pod_start runtime_operations pleg_relist cgroup_manager; do
                    kubectl get --raw /api/v1/nodes/machine-1/proxy/metrics |
                        grep "^kubelet_${name}_duration_seconds_count.* [1-9]"
                done
                kubectl get apiservice v1beta1.metrics.k8s.io 2>&1 | grep NotFound
                """)
            try await cluster.waitUntil("kubectl top node machine-1")
        }

        @Test func `containerd takes extra settings, and survives bad ones`() async throws {
            let handler = #"plugins."io.containerd.grpc.v1.cri".containerd.runtimes.extra"#
            try await cluster.apply(
                "---\n{apiVersion: node.k8s.io/v1, kind: RuntimeClass, "
                    + "metadata: {name: x}, handler: extra}"
            )
            for type in [#""io.containerd.runc.v2""#, "[1]"] {
                try await cluster.shell(
                    "machine-2",
                    "echo 'version = 2\n[\(handler)]\nruntime_type = \(type)' "
                        + ">/etc/podmesh/containerd.toml"
                )
                try await restartRuntime(
                    withRegistries:
                        #"mirrors: {docker.io: {endpoint: ["http://\#(network).1:5000"]}}"#)
            }
            try await cluster.administer(
                "machine-2", "podmesh validate", failingWith: "containerd.toml")
            try await startPod("extra", "nodeName: machine-2, runtimeClassName: x")
        }

        /// The cluster's registry once more, on machine-2 and only for clients with a certificate.
        private func startSecureRegistry() async throws {
            try await cluster.administer(
                "machine-2",
                """
                openssl req -x509 -newkey rsa:2048 -nodes -keyout tls.key -out tls.crt \
                    -subj /CN=registry -addext subjectAltName=IP:\(network).60
                cat >registry.yaml <<END
                version: 0.1
                storage: {filesystem: {rootdirectory: /run/podmesh/state/registry/images}}
                http: {addr: ":5443", tls: {certificate: tls.crt, key: tls.key,
                  clientcas: [tls.crt]}}
                END
                OTEL_TRACES_EXPORTER=none setsid --fork \
                    '\(cluster.root)/.build/newer-runtime/usr/bin/docker-registry' \
                    serve registry.yaml </dev/null >registry.log 2>&1
                """)
        }

        private func restartRuntime(withRegistries text: String) async throws {
            try await cluster.administer(
                "machine-2",
                """
                echo '\(text)' >/etc/podmesh/registries.yaml
                while pkill --full '^containerd --config /run/podmesh'; do sleep 0.2; done
                setsid --fork podmesh containerd </dev/null >>/var/log/podmesh-containerd.log 2>&1
                until pgrep --full '^containerd --config /run/podmesh.*toml$'; do sleep 0.2; done
                """)
        }

        @Test func `every form of a mirror serves images, also after a bad edit`() async throws {
            try await startSecureRegistry()
            let client = "cert_file: /var/lib/tls.crt, key_file: /var/lib/tls.key"
            try await restartRuntime(
                withRegistries: """
                    mirrors:
                      docker.io: {endpoint: ["http://\(network).1:5000"]}
                      path.test: {endpoint: ["http://\(network).1:5000/v2/library"]}
                      secure.test: {endpoint: ["\(network).60:5443"], rewrite: {(.*): library/$1}}
                    configs:
                      docker.io: {auth: {auth: dTpw}}
                      registry-1.docker.io: {auth: {identity_token: t}}
                      "\(network).60:5443": {tls: {ca_file: /var/lib/tls.crt, \(client)}}
                      "*": {tls: {insecure_skip_verify: true, \(client)}}
                    """)
            let place = "nodeName: machine-2"
            try await startPod("secure", image: "secure.test/busybox", place)
            try await startPod("wildcard", image: "\(network).12:5443/library/busybox", place)
            try await restartRuntime(withRegistries: "mirror: {}")
            try await cluster.administer(
                "machine-2", "podmesh validate", failingWith: "registries.yaml:1:1: unknown field")
            try await cluster.onHost("stop machine-2; start machine-2")
            try await startPod("path", image: "path.test/busybox", place)
            try await cluster.administer(
                "machine-2",
                """
                podmesh doctor | grep 'registries.yaml:1:1: .* last valid version stays in use'
                mv podmesh/last-valid/registries.yaml .
                timeout 20 podmesh containerd 2>&1 | grep 'no valid version of registries.yaml'
                mv registries.yaml /etc/podmesh
                """)
        }

        @Test func `a name that the host's resolver takes for loopback is the node`() async throws {
            try await cluster.administer(
                "machine-1",
                """
                printf '127.0.1.1 mine.lan\\n192.0.2.20 nas.lan\\n' >/run/hosts
                dnsmasq --conf-file=/dev/null --no-resolv --bind-interfaces --no-hosts \
                    --addn-hosts=/run/hosts --listen-address=127.0.0.53 --pid-file=/run/dnsmasq.pid
                echo 'nameserver 127.0.0.53' >/run/resolv.conf
                mount --bind /run/resolv.conf /etc/resolv.conf
                """)
            try await eventually("the host's resolver is asked") {
                try await cluster.dig("machine-1", ["nas.lan"]) == ["192.0.2.20"]
            }
            let found = try await cluster.exec("on-server", "nslookup", "-type=a", "mine.lan")
            #expect(found.output.contains("mine.lan\nAddress: \(network).11\n"), "\(found)")
            try await cluster.administer(
                "machine-1", "umount /etc/resolv.conf; kill $(cat /run/dnsmasq.pid)")
        }

        @Test func `an upgrade of containerd takes effect, and restarts no container`() async throws
        {
            let place = "nodeName: machine-2"
            try await startPod("older", place)
            // The daemon has not restarted a containerd that is the installed one.
            try await cluster.administer(
                "machine-1", "pgrep --parent 1 --full '^containerd --config /run/podmesh'")
            let sleepers = "pgrep --full '^sleep 1h'"
            let before = try await cluster.administer("machine-2", sleepers)
            try await cluster.administer(
                "machine-2",
                """
                cp --remove-destination \(cluster.root)/.build/newer-runtime/usr/bin/containerd* \
                    /usr/bin
                """)
            try await eventually("the new containerd runs") {
                try await cluster.shell(
                    "machine-2", "ctr --address /run/podmesh/containerd/containerd.sock version"
                ).output.contains(/Server:\s+Version:\s+v?2\./)
            }
            try await startPod("newer", place)
            let after = try await cluster.administer("machine-2", sleepers)
            #expect(Set(before.split(separator: "\n")).isSubset(of: after.split(separator: "\n")))
            try await cluster.administer(
                "machine-2", "test $(ps -o nice= -p $(pgrep --newest --full '^sleep 1h')) -ge 0")
            try await cluster.onHost(
                "kubectl exec older -- true; kubectl delete pod older --timeout 60s")
        }
    }
}
