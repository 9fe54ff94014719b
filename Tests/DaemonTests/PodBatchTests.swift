import APIServer
import Base
import Daemon
import Kubelet
import Objects
import Testing

@Suite struct PodBatchTests {
    @Test func `the kubelet keeps no Pod that is created and deleted within one step`() throws {
        var machine = try OneMachine()
        for _ in 0..<20 { machine.wake(after: .milliseconds(100)) }
        let path = "/api/v1/namespaces/default/pods"
        machine.isDiskAnswering = false
        for name in ["brief", "lasting"] {
            let pod = """
                {"metadata":{"name":"\(name)"},"spec":{"nodeName":"machine-1",
                "containers":[{"name":"a","image":"b"}]}}
                """
            machine.request(.post, path, body: pod)
        }
        let deletion = machine.request(.delete, path + "/brief", query: "gracePeriodSeconds=0")
        machine.answerDisk()
        #expect(machine.responses[deletion]?.code == 200)
        #expect(
            machine.core.kubelet.hasPod(ObjectKey(.pods, namespace: "default", name: "lasting")))
        #expect(!machine.core.kubelet.hasPod(ObjectKey(.pods, namespace: "default", name: "brief")))
    }
}
