import APIServer
import Base
import Daemon
import Kubelet
import Liveness
import Objects
import Raft
import Testing

@Suite struct PodBatchTests {
    @Test func `the kubelet keeps no Pod that is created and deleted within one step`() throws {
        var machine = try OneMachine()
        for _ in 0..<20 { machine.wake(after: .milliseconds(100)) }
        let path = "/api/v1/namespaces/default/pods"
        var leader = machine
        for name in ["brief", "lasting"] {
            let pod = """
                {"metadata":{"name":"\(name)"},"spec":{"nodeName":"machine-1",
                "containers":[{"name":"a","image":"b"}]}}
                """
            leader.request(.post, path, body: pod)
        }
        leader.request(.delete, path + "/brief", query: "gracePeriodSeconds=0")
        // The node has fallen behind, and hears all of that from a new leader in one message.
        let (known, last) = (machine.raft.lastIndex, leader.raft.lastIndex)
        let term = machine.raft.term
        let append = RaftAppend(
            term: term + 1, previousIndex: known, previousTerm: term,
            entries: (known + 1...last).compactMap { leader.raft.entry(at: $0) }, commit: last)
        machine.give(.raft(from: try #require(MachineName("machine-2")), .append(append)))
        #expect(
            machine.core.kubelet.hasPod(ObjectKey(.pods, namespace: "default", name: "lasting")))
        #expect(!machine.core.kubelet.hasPod(ObjectKey(.pods, namespace: "default", name: "brief")))
    }
}
