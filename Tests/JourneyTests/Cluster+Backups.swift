import Foundation
import Testing

/// A local PVC with every kind of file, for the tests of backups.
extension Cluster {
    /// Runs an example of the backup guide. These machines have no systemd, and share /root.
    @discardableResult
    func followBackupGuide(
        _ text: String, on node: String = "machine-1",
        _ changes: KeyValuePairs<String, String> = [:]
    ) async throws -> String {
        let example = try changes.reduce(example(in: "backup", containing: text)) {
            $0.replacing($1.key, with: $1.value)
        }
        return try await administer(
            node,
            """
            PATH=/run/podmesh/bin:$PATH
            apt() { :; }
            systemctl() { while pkill --full '^podmesh run'; do sleep 0.5; done; podmesh up; }
            \(example.replacing("/root/", with: "/var/lib/"))
            """)
    }

    func deployFiles(on node: String, annotations: String = "{}") async throws {
        try await createClaim("files", "storageClassName: local")
        try await change("annotate", "pvc", "files", "volume.kubernetes.io/selected-node=\(node)")
        try await apply(
            """
            apiVersion: apps/v1
            kind: StatefulSet
            metadata: {name: files}
            spec:
              selector: {matchLabels: {app: files}}
              template:
                metadata: {labels: {app: files}, annotations: \(annotations)}
                spec:
                  terminationGracePeriodSeconds: 0
                  volumes: [{name: data, persistentVolumeClaim: {claimName: files}}]
                  containers:
                    - name: main
                      image: busybox
                      command: [sh, -c, "ls /data >/seen; sleep 9999"]
                      volumeMounts: [{name: data, mountPath: /data}]
            """)
        try await waitUntil("kubectl exec files-0 -- true")
        try await onHost(
            """
            cd '\(try await directory(of: "files"))'
            head -c 20M /dev/urandom >random
            truncate --size 64M sparse; echo end >>sparse
            ln random hard; ln -s /etc/shadow out; mkfifo pipe; mkdir -m 2750 empty
            touch "$(printf 'a\\nb\\377')"
            chown -h 1234:5678 . random out; chmod 4711 random; chmod 750 .
            python3 -c 'import os; os.setxattr("random", "user.tag", b"kept")'
            """)
    }

    /// Where the host sees a local PVC.
    func directory(of claim: String) async throws -> String {
        let fields = "{.spec.local.path} {.spec.nodeAffinity..values[0]}"
        let words = try await onHost(
            """
            volume=$(kubectl get pvc \(claim) --output jsonpath={.spec.volumeName})
            kubectl get pv $volume --output 'jsonpath=\(fields)'
            """
        ).trimmed.components(separatedBy: " ")
        return path(words[0], on: words[words.count - 1].replacing("new", with: "machine"))
    }

    /// Names, types, owners, modes, times, links, contents, attributes, and whether it is sparse.
    func fingerprint(of claim: String) async throws -> String {
        try await onHost(
            """
            cd '\(try await directory(of: claim))'
            find . -printf '%p %y %U:%G %m %T@ %l\\n' | sort | od -An -c
            stat --format %h random; sha256sum random sparse
            python3 -c 'import os; print(os.getxattr("random", "user.tag"))'
            test $(du -k sparse | cut -f 1) -lt 8192
            """
        ).output
    }
}
