import Foundation
import Testing

/// Replicated storage on an installed cluster.
extension Cluster {
    /// Runs shell commands on a node, with the time that Ceph may need on a busy host.
    @discardableResult
    func administer(_ node: String, _ script: String, failingWith text: String? = nil) async throws
        -> String
    {
        guard let process = try machine(node).pid else { throw Failed("\(node) is off") }
        let enter = "nsenter --target \(process) --mount --net --uts --ipc --pid --cgroup sh -ec"
        let result = try await Command(
            arguments: enter.components(separatedBy: " ") + ["cd /var/lib; \(script)"],
            environment: ["KUBECONFIG": "/etc/podmesh/kubeconfig"], timeout: .seconds(400)
        ).run()
        guard text.map({ !result.succeeded && "\(result)".contains($0) }) ?? result.succeeded else {
            throw Failed("\(result)")
        }
        return result.output
    }

    /// A sparse disk of the node, which `down` removes.
    func spareDisk(of node: String) async throws -> String {
        let file = "'\(state)/disks/\(node)'"
        return try await onHost(
            """
            mkdir -p '\(state)/disks'
            truncate --size 3G \(file)
            losetup --find --nooverlap --show \(file)
            """
        ).trimmed
    }

    /// On a file on machine-3, and on a disk elsewhere.
    func enableStorage(on nodes: [String]) async throws {
        for node in nodes {
            let place =
                node == "machine-3" ? "--size 2Gi" : "--device \(try await spareDisk(of: node))"
            try await administer(node, "podmesh storage enable \(place)")
        }
    }

    func waitForStorage(saying text: String = "is healthy") async throws {
        do {
            try await eventually(within: .seconds(240), "storage status says \(text)") {
                let status = try await administer("machine-1", "podmesh storage status")
                guard !status.contains(text) else { return true }
                try await Task.sleep(for: .seconds(2))
                throw Failed(status)
            }
        } catch {
            await printCephState()
            throw error
        }
    }

    /// The nodes and their logs are gone when the test has ended.
    private func printCephState() async {
        let script = """
            timeout 5 ceph daemon /run/podmesh/ceph/osd.asok status 2>&1 || true
            timeout 5 ceph --conf podmesh/ceph/ceph.conf log last 20 debug 2>&1 || true
            tail -n 20 /var/log/podmesh-ceph-*.log
            """
        for name in names {
            print("Ceph on \(name):\n\((try? await administer(name, script)) ?? "no response")")
        }
    }

    func createClaim(
        _ name: String, size: String = "32Mi", _ fields: String = "storageClassName: replicated"
    ) async throws {
        try await apply(
            """
            apiVersion: v1
            kind: PersistentVolumeClaim
            metadata: {name: \(name)}
            spec: {accessModes: [ReadWriteOnce],
              resources: {requests: {storage: \(size)}}, \(fields)}
            """)
    }

    /// Runs the body while a Pod of the PVC's name has it at /data.
    func withPod(
        using claim: String, on node: String, isBlock: Bool = false, _ body: () async throws -> Void
    ) async throws {
        let use =
            isBlock
            ? "volumeDevices: [{name: data, devicePath: /data}]"
            : "volumeMounts: [{name: data, mountPath: /data}]"
        try await apply(
            """
            apiVersion: v1
            kind: Pod
            metadata: {name: \(claim)}
            spec:
              nodeSelector: {kubernetes.io/hostname: \(node)}
              volumes: [{name: data, persistentVolumeClaim: {claimName: \(claim)}}]
              containers:
                - name: main
                  image: busybox
                  command: [sh, -c, "trap exit TERM; sleep 9999 & wait"]
                  \(use)
            """)
        try await onHost(
            "kubectl wait --for condition=Ready pod/\(claim) --timeout 150s || ! kubectl events")
        try await body()
        try await onHost("kubectl delete pod \(claim)")
    }

    func run(_ script: String, using claim: String, on node: String) async throws {
        try await withPod(using: claim, on: node) {
            try await onHost("kubectl exec \(claim) -- sh -ec '\(script)'")
        }
    }
}
