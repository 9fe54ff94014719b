import Foundation
import Testing

extension Cluster {
    /// Sets a daemon's wall clock off by so many days. The first call needs a restart.
    fileprivate func setClock(of node: String, days: Int) async throws {
        // libfaketime shifts timerfd deadlines also on the monotonic clock. The kernel rejects
        // them, and a Task.sleep then ends only if something else happens to wake Dispatch.
        let shim = path("/etc/podmesh/timerfd.so", on: node)
        try await onHost(
            """
            [ -e \(shim) ] || gcc -shared -fPIC -x c -o \(shim) - <<END
            #include <sys/syscall.h>
            #include <unistd.h>
            int timerfd_settime(int file, int flags, void *new, void *old) {
                return syscall(SYS_timerfd_settime, file, flags, new, old);
            }
            END
            """)
        let files = [
            "clock": "\(days < 0 ? "" : "+")\(days)d\n",
            "environment": """
            export LD_PRELOAD='/etc/podmesh/timerfd.so /usr/$LIB/faketime/libfaketimeMT.so.1'
            export FAKETIME_TIMESTAMP_FILE=/etc/podmesh/clock FAKETIME_CACHE_DURATION=1
            export FAKETIME_DONT_FAKE_MONOTONIC=1 FAKETIME_FORCE_MONOTONIC_FIX=0 NO_FAKE_STAT=1
            """,
        ]
        for (name, text) in files {
            try text.write(
                toFile: path("/etc/podmesh/\(name)", on: node), atomically: true, encoding: .utf8)
        }
    }

    fileprivate func renewals(of node: String) throws -> Int {
        try log(of: node).ranges(of: "renewed the certificates").count
    }

    fileprivate func startPod(_ name: String, on node: String) async throws {
        try await waitUntil(
            """
            kubectl get pod \(name) || kubectl run \(name) --image busybox \
                --overrides '{"spec": {"nodeName": "\(node)"}}' -- sleep 3600
            kubectl wait --for condition=Ready pod/\(name) node/\(node) --timeout 10s
            """)
    }
}

extension JourneyTests {
    @Suite(.serialized, .running(.shared)) struct WrongClocks {
        let cluster = Cluster.shared

        init() async throws { try await cluster.waitForVoters() }

        private func reboot(_ node: String, days: Int) async throws {
            try await cluster.perform("kill", node)
            try await cluster.setClock(of: node, days: days)
            try await cluster.perform("start", node)
        }

        @Test func `a clock that was 300 days ahead leaves its node Ready`() async throws {
            try await reboot("machine-3", days: 300)
            // A worker's certificates go by its server's clock.
            let (count, line) = cluster.role == .server ? (1, "renewed the") : (0, "not due")
            try await eventually(line) { try cluster.log(of: "machine-3").contains(line) }
            #expect(try cluster.renewals(of: "machine-3") == count)
            try await reboot("machine-3", days: 0)
            try await cluster.startPod("corrected", on: "machine-3")
            try await eventually("it renews again") {
                try cluster.renewals(of: "machine-3") == 2 * count
            }
            #expect(try await cluster.exec("corrected", "true").succeeded)
        }

        @Test func `a node that boots in the past starts Pods, and renews their tokens later`()
            async throws
        {
            try await reboot("machine-2", days: -3_000)
            try await cluster.startPod("past", on: "machine-2")
            try await cluster.waitForDoctor(on: "machine-2", saying: "but the clock says")
            for days in cluster.role == .worker ? [-3_000, 400] : [] {
                try await cluster.setClock(of: "machine-2", days: days)
                try await cluster.waitUntil("sleep 2; kubectl exec past -- true")
            }
            try await cluster.setClock(of: "machine-2", days: 0)
            try await cluster.waitUntil(useToken(of: "past"))
            try await cluster.waitForDoctor(on: "machine-2", saying: "ok       certificates")
        }

        /// Workers depend on that clock for their tokens.
        func outlastWrongClockOfOnlyServer() async throws {
            for days in [-3_000, 100] {
                try await reboot("machine-1", days: days)
                try await eventually("the worker has the server back") {
                    try await cluster.shell("machine-1", "podmesh members | grep '3 .*alive'")
                    return try await cluster.status(of: "machine-3").raft.server != nil
                }
            }
            try await cluster.startPod("future", on: "machine-3")
            try await cluster.setClock(of: "machine-1", days: 0)
            try await cluster.waitForDoctor(on: "machine-3", saying: "ok       clock")
            try await cluster.waitUntil(useToken(of: "future"))
        }

        private func useToken(of pod: String) -> String {
            """
            jwt=$(kubectl exec \(pod) -- cat /var/run/secrets/kubernetes.io/serviceaccount/token)
            curl -sfk --noproxy '*' -H "Authorization: Bearer $jwt" \
                https://\(cluster.address(of: "machine-1")):6443/api
            """
        }
    }

    @Suite(.running(.shared)) struct Expiry {
        let cluster = Cluster.shared
        let majority = ["machine-1", "machine-2"]

        @Test func `a cluster starts after its certificates expired, and so does a late node`()
            async throws
        {
            try await cluster.waitForVoters()
            let kubeconfig = cluster.path("/etc/podmesh/kubeconfig", on: "machine-1")
            try await cluster.onHost(
                "mv $KUBECONFIG \(kubeconfig); ln -s \(kubeconfig) $KUBECONFIG")
            for node in cluster.names { try await cluster.perform("kill", node) }
            for node in majority { try await cluster.setClock(of: node, days: 370) }
            try await cluster.perform("start", "machine-2")
            try await cluster.waitForDoctor(on: "machine-2", saying: "but the clock says")
            try await cluster.perform("start", "machine-1")
            try await cluster.startPod("second-year", on: "machine-2")

            for node in cluster.names { try await cluster.setClock(of: node, days: 740) }
            try await eventually("both renew again") {
                try majority.map(cluster.renewals) == [2, 2]
            }
            // By then, gossip has forgotten the third node.
            for node in majority {
                let file = cluster.path("/var/lib/podmesh/peers.json", on: node)
                try await cluster.perform("kill", node)
                let peers = try JSONSerialization.jsonObject(
                    with: Data(contentsOf: URL(filePath: file)))
                let kept = try #require(peers as? [[String: Any]])
                    .filter { $0["name"] as? String != "machine-3" }
                try JSONSerialization.data(withJSONObject: kept).write(to: URL(filePath: file))
            }
            try await cluster.onHost("start machine-1 machine-2 machine-3")
            try await cluster.startPod("third-year", on: "machine-3")
        }
    }

    @Suite(.running(.shared)) struct RemovedNode {
        let cluster = Cluster.shared

        @Test func `a restarted node without a quorum rejects it, expired or not`() async throws {
            try await cluster.waitForVoters()
            try await cluster.perform("kill", "machine-3")
            try await cluster.shell("machine-2", "podmesh members remove machine-3 --yes")
            for days in [0, 400] {
                for node in cluster.names where try cluster.machine(node).pid != nil {
                    try await cluster.perform("kill", node)
                }
                try await cluster.setClock(of: "machine-2", days: days)
                try await cluster.onHost("start machine-2 machine-3")
                try await eventually("its datagrams are dropped") {
                    try await cluster.status(of: "machine-2").mesh.datagramsDropped > 3
                }
                let status = try await cluster.shell("machine-2", "podmesh status")
                #expect(status.output.contains(/"datagramsOpened" ?: ?0\b/), "\(status)")
            }
        }
    }
}
