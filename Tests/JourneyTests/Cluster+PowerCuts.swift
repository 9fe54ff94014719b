import Foundation

/// Power cuts of machines whose disks are loop devices.
extension Cluster {
    /// What becomes of files that nobody has synced.
    enum Loss: CaseIterable {
        /// They are gone, as after a cut at once.
        case names
        /// They are empty, as after a cut that follows the next commit of ext4's journal.
        case contents
    }

    static let ctr = "ctr --address /run/podmesh/containerd/containerd.sock --namespace k8s.io"

    func cutPower(of nodes: String..., losing loss: Loss) async throws {
        // The sync of a new file commits the journal, and writes no other file's data.
        let commits = nodes.map { "sync \"$(mktemp -p '\(path("/var/log", on: $0))')\"; " }
        try await onHost(
            (loss == .contents ? commits.joined() : "")
                + "docker-compose-free-scripts/kill \(nodes.joined(separator: " "))")
    }

    /// Waits for the node's own report, because its Node may still be Ready from before the cut.
    func boot(_ node: String, runtime: String = "") async throws {
        try await onHost("PODMESH_RUNTIME='\(runtime)' start \(node)")
        let id = try await shell(node, "cat /proc/sys/kernel/random/boot_id").trimmed
        try await waitUntil(
            """
            kubectl get node \(node) --request-timeout 2s --output \
                'jsonpath={..bootID} {..conditions[?(@.type=="Ready")].status}' | grep '\(id) True'
            """)
    }

    /// Pushes the last image of ``pushImage`` with a second layer, which adds /added and deletes
    /// /ballast.
    func pushDerivedImage(_ name: String) async throws {
        try await onHost(
            """
            . docker-compose-free-scripts/lib/images/oci.sh
            cd "$(mktemp -d -p '\(folder)/work')"
            tar -xf ../busybox.tar
            base=$(ls -S blobs/sha256 | head -n 1) type=application/vnd.oci.image
            digest=$base size=$(stat -c %s blobs/sha256/$base)
            layers=$(descriptor $type.layer.v1.tar)}
            echo \(name) >added; touch .wh.ballast; tar -cf layer added .wh.ballast
            top=$(sha256sum <layer | cut -c -64)
            gzip layer; add_blob . layer.gz
            layers=$layers,$(descriptor $type.layer.v1.tar+gzip)}
            printf '{"architecture": "%s", "os": "linux", "config": {"Env": ["PATH=/bin"]},
                "rootfs": {"type": "layers", "diff_ids": ["sha256:%s", "sha256:%s"]}}' \
                $(dpkg --print-architecture) $base $top >config
            add_blob . config
            printf '{"schemaVersion": 2, "config": %s}, "layers": [%s]}' \
                "$(descriptor $type.config.v1+json)" "$layers" >manifest
            add_blob . manifest
            printf '{"schemaVersion": 2, "manifests": [%s}]}' \
                "$(descriptor $type.manifest.v1+json)" >index.json
            tar -cf ../derived.tar blobs index.json oci-layout
            registry push ../derived.tar \(name)
            rm -r "$PWD"
            """)
    }

    /// Creates a Pod with one container. The fields are in flow style.
    func createPod(
        _ name: String, on node: String, image: String = "busybox", running script: String,
        spec: String = "", container: String = "imagePullPolicy: IfNotPresent"
    ) async throws {
        try await apply(
            """
            apiVersion: v1
            kind: Pod
            metadata: {name: \(name), labels: {app: \(name)}}
            spec: {nodeSelector: {kubernetes.io/hostname: \(node)},
              terminationGracePeriodSeconds: 0, tolerations: [{operator: Exists}],
              containers: [{name: main, image: "\(image)", command: [sh, -ec, "\(script)"],
                \(container)}], \(spec)}
            """)
    }

    /// Runs a Pod to its end, and returns whether it has succeeded.
    func runs(
        _ image: String, on node: String, pull: String = "Never",
        _ script: String = "test -s /ballast"
    ) async throws -> Bool {
        let name = "check-\(UInt32.random(in: 0...(.max)))"
        try await createPod(
            name, on: node, image: image, running: script, spec: "restartPolicy: Never",
            container: "imagePullPolicy: \(pull)")
        try await waitUntil(
            within: .seconds(60),
            """
            kubectl get pod \(name) --output jsonpath={.status} | tee /dev/stderr |
                grep -E '"phase":"(Succeeded|Failed)"'
            """)
        let phase = try await pod(name).status.phase
        try await change("delete", "pod", name, "--wait=false")
        return phase == "Succeeded"
    }
}
