import Foundation
import Testing

extension JourneyTests {
    @Suite(.serialized, .running(.rebooted)) struct Reboots {
        var cluster = Cluster.rebooted

        @Test func `reboots in turn cost no request, no name and no spread`() async throws {
            try await cluster.settle()
            try await cluster.applyExample("subdomain")
            try await cluster.apply(
                """
                apiVersion: apps/v1
                kind: Deployment
                metadata: {name: web}
                spec:
                  replicas: 6
                  selector: {matchLabels: {app: web}}
                  template:
                    metadata: {labels: {app: web}}
                    spec:
                      containers:
                        - name: httpd
                          image: busybox
                          command: [sh, -c, "trap exit TERM; httpd -f -h /etc & wait"]
                          readinessProbe: {tcpSocket: {port: 80}, periodSeconds: 1}
                """)
            try await cluster.onHost(
                "kubectl create service nodeport web --tcp 80 --node-port 30080")
            try await cluster.runningWeb()
            for (node, entry) in zip(cluster.names, ["machine-2", "machine-3", "machine-1"]) {
                let url = "\(cluster.address(of: entry)):30080/hostname"
                try await cluster.fetch(url, expecting: "web-")
                let request = "curl --silent --show-error --noproxy '*' --max-time 10 \(url) 2>&1"
                let client = try Command(
                    arguments: ["sh", "-c", "while sleep 0.05; do \(request); done"]
                ).start()
                try await cluster.perform("stop", node)
                try await cluster.settle()
                let responses = await client.stop().lines
                #expect(responses.count > 10)
                #expect(responses.filter { !$0.hasPrefix("web-") } == [])
                try await cluster.runningWeb()
            }
            try await eventually("the bare Pod has restarted, and has its name") {
                let pod = try await cluster.pod("busybox2")
                let addresses = try await cluster.dig("machine-1", ["busybox-2.default-subdomain"])
                return try addresses == [pod.address()] && pod.containers[0].restartCount == 1
            }
            try await eventually(within: .seconds(300), "each node has two replicas") {
                let nodes = try await cluster.pods("app=web").map(\.node).sorted()
                guard nodes == cluster.names.flatMap({ [$0, $0] }) else { throw Failed("\(nodes)") }
                return true
            }
        }
    }
}
