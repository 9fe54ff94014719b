import Foundation
import Testing

extension JourneyTests.PowerCuts {
    private var layers: String {
        cluster.path(
            "/var/lib/podmesh/containerd/io.containerd.snapshotter.v1.overlayfs", on: worker)
    }

    /// Pushes an image whose only layer no node has.
    private func newImage() async throws -> String {
        let name = "image-\(UInt32.random(in: 0...(.max))):1"
        try await cluster.pushImage(name, megabytes: 1)
        return name
    }

    private func emptyFiles() async throws -> [String] {
        try await cluster.onHost("find '\(layers)'/snapshots/*/fs/ballast -empty").lines
    }

    private func repair(_ image: String = "") async throws -> CommandResult {
        try await cluster.inside(worker, "sh", "-c", "podmesh images repair \(image)")
    }

    /// Leaves the worker without images, because containerd cannot go back to an older version.
    private func use(_ runtime: String, _ body: () async throws -> Void) async throws {
        guard !runtime.isEmpty else { return try await body() }
        try await cluster.cutPower(of: worker, losing: .names)
        try await cluster.boot(worker, runtime: runtime)
        try await body()
        try await cluster.cutPower(of: worker, losing: .names)
        try await cluster.onHost(
            "rm -r '\(cluster.path("/var/lib/podmesh/containerd", on: worker))'")
        try await cluster.boot(worker)
    }

    @Test(arguments: runtimes)
    func `images survive a cut at any step, and damaged ones can be repaired`(runtime: String)
        async throws
    {
        try await use(runtime) {
            try await cutAfterPull(runtime)
            try await cutAfterWarming(runtime)
            for loss in Cluster.Loss.allCases { try await cutBeforeSync(runtime, losing: loss) }
            try await repairSharedLayer()
        }
    }

    private func cutAfterPull(_ runtime: String) async throws {
        let image = try await newImage()
        try await cluster.createPod("pulled", on: worker, image: image, running: "sleep 999")
        try await cluster.waitForEvent("Pulled", saying: image)
        try await cluster.cutPower(of: worker, losing: .contents)
        #expect(try await emptyFiles() == [])
        try await cluster.boot(worker, runtime: runtime)
        try await cluster.waitUntil("kubectl exec pulled -- test -s /ballast")
        try await cluster.removePods()
    }

    private func cutAfterWarming(_ runtime: String) async throws {
        let image = try await newImage()
        try await cluster.apply(
            """
            apiVersion: apps/v1
            kind: Deployment
            metadata: {name: warm}
            spec:
              selector: {matchLabels: {app: warm}}
              template:
                metadata: {labels: {app: warm}}
                spec:
                  terminationGracePeriodSeconds: 0
                  containers: [{name: main, image: "\(image)", command: [sleep, "999"]}]
                  affinity:
                    nodeAffinity:
                      preferredDuringSchedulingIgnoredDuringExecution:
                        - weight: 100
                          preference:
                            matchFields: [{key: metadata.name, operator: In, values: [\(server)]}]
            """)
        try await cluster.waitUntil(
            "kubectl get node \(worker) --output jsonpath={.status.images} | grep \(image)")
        #expect(try await cluster.pods("app=warm").map(\.node) == [server])
        try await cluster.cutPower(of: worker, losing: .contents)
        #expect(try await emptyFiles() == [])
        try await cluster.boot(worker, runtime: runtime)
        #expect(try await cluster.runs(image, on: worker))
        try await cluster.removePods()
    }

    /// The daemon is frozen while containerd finishes its pull.
    private func cutBeforeSync(_ runtime: String, losing loss: Cluster.Loss) async throws {
        let image = try await newImage()
        try await cluster.onHost("registry throttle 1")
        try await cluster.createPod("torn", on: worker, image: image, running: "sleep 999")
        try await cluster.shell(
            worker,
            """
            until \(Cluster.ctr) content active | grep -q layer-; do sleep 0.1; done
            pkill -STOP --full '^podmesh run'
            """)
        try await cluster.onHost("registry throttle off")
        try await cluster.shell(
            worker, "until \(Cluster.ctr) images ls -q | grep -q \(image); do sleep 0.1; done")
        try await cluster.cutPower(of: worker, losing: loss)
        try await cluster.boot(worker, runtime: runtime)
        try await cluster.waitUntil("kubectl exec torn -- test -s /ballast")
        #expect(try await emptyFiles() == [])
        try await cluster.removePods()
    }

    private func repairSharedLayer() async throws {
        let base = try await newImage()
        let derived = "derived-\(base)"
        try await cluster.pushDerivedImage(derived)
        try await cluster.createPod("bystander", on: worker, image: derived, running: "sleep 999")
        let before = try await cluster.runningContainers("app=bystander", count: 1)
        try await cluster.onHost(
            """
            cd '\(layers)'/snapshots
            find */fs/ballast */fs/added -type f -exec truncate -s 0 {} +
            """)
        #expect(try await !cluster.runs(base, on: worker, pull: "Always"))

        let result = try await repair()
        #expect(result.succeeded && result.output.contains("pause:1: ok"), "\(result)")
        #expect(result.lines.count { $0.hasSuffix("\(base): repaired") } == 2, "\(result)")
        #expect(try await cluster.runs(base, on: worker))
        #expect(try await cluster.runs(derived, on: worker, "test -s /added -a ! -e /ballast"))
        #expect(try await cluster.exec("bystander", "cat", "/etc/passwd").succeeded)
        #expect(try await cluster.runningContainers("app=bystander", count: 1) == before)
        #expect(try await repair(derived).lines.map { $0.hasSuffix(": ok") } == [true, true])
        #expect(try await repair("unknown").errors.contains("no such image"))

        // Without the download, the layer can only be removed, and only once it is unused.
        try await cluster.shell(
            worker,
            """
            cd /var/lib/podmesh/containerd/io.containerd.content.v1.content/blobs/sha256
            truncate -s 100000 $(ls -t $(find . -type f -size +900k) | head -n 1)
            """)
        let refused = try await repair(base)
        #expect(refused.status == 1 && refused.output.contains("drain"), "\(refused)")
        try await cluster.removePods()
        try await waitUntilWorkerIsEmpty()
        try await leaseAllLayers()
        try await eventually("both images are removed") {
            try await repair(base).lines.count { $0.contains("\(base): removed") } == 2
        }
        #expect(try await cluster.runs(base, on: worker, pull: "IfNotPresent"))
    }

    /// As an interrupted pull does. `ctr` has no command for that.
    private func leaseAllLayers() async throws {
        let program = """
            import grpc, sys
            def field(number, value): return bytes([number << 3 | 2, len(value)]) + value
            add = grpc.insecure_channel("unix:/run/podmesh/containerd/containerd.sock").unary_unary(
                "/containerd.services.leases.v1.Leases/AddResource")
            for name in sys.stdin.buffer.read().split():
                layer = field(1, name) + field(2, b"snapshots/overlayfs")
                space = [("containerd-namespace", "k8s.io")]
                add(field(1, b"pull") + field(2, layer), metadata=space)
            """
        try await cluster.shell(
            worker,
            """
            \(Cluster.ctr) leases create --id pull
            \(Cluster.ctr) snapshots ls | grep -o '^sha256:[0-9a-f]*' |
                /usr/bin/python3 -c '\(program)'
            """)
    }

    @Test func `an image imported by hand just before a cut needs no registry`() async throws {
        _ = try await newImage()
        let name = "docker.io/library/imported:1"
        try await cluster.onHost(
            """
            skopeo copy --quiet 'oci-archive:\(cluster.folder)/work/busybox.tar' \
                'docker-archive:\(cluster.path("/var/lib/imported.tar", on: worker)):\(name)'
            """)
        try await cluster.shell(
            worker,
            "pkill -STOP --full '^podmesh run'; \(Cluster.ctr) images import /var/lib/imported.tar")
        try await cluster.cutPower(of: worker, losing: .contents)
        try await cluster.boot(worker)
        #expect(try await cluster.runs(name, on: worker))
    }
}
