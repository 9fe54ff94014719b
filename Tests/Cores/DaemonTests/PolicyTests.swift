import APIServer
import Base
import Daemon
import Services
import Testing

/// A machine makes rules of the cluster's NetworkPolicies while there are any.
@Suite struct PolicyTests {
    private static let pods = "/api/v1/namespaces/default/pods"
    private static let policies =
        "/apis/networking.k8s.io/v1/namespaces/default/networkpolicies"

    private var machine: OneMachine

    init() throws { machine = try OneMachine() }

    private mutating func request(
        _ method: APIRequest.Method, _ path: String, _ body: String = ""
    ) {
        let ticket = machine.request(method, path, body: body)
        machine.wake(after: .milliseconds(20))
        let response = machine.responses[ticket]
        let text = String(decoding: response?.body ?? [], as: UTF8.self)
        #expect((200..<300).contains(response?.code ?? 0), "\(path): \(text)")
    }

    /// A Pod with an address, as its kubelet reports it.
    private mutating func createPod(_ name: String, on node: String, _ address: String) {
        let head = #"{"metadata":{"name":"\#(name)","labels":{"app":"\#(name)"}},"#
        let spec = #""spec":{"nodeName":"\#(node)","containers":[{"name":"c","image":"i"}]}"#
        request(.post, Self.pods, head + spec + "}")
        let status =
            #","status":{"phase":"Running","podIP":"\#(address)","podIPs":[{"ip":"\#(address)"}]}}"#
        request(.put, Self.pods + "/\(name)/status", head + spec + status)
    }

    /// All addresses in the sets that rules refer to.
    private var listed: [String] {
        let script = machine.policyRules.last?.script(replacing: nil) ?? ""
        return script.split(separator: "\n").filter { $0.contains("elements") }.map(String.init)
    }

    private static let fromClient = """
        {"metadata": {"name": "p"},
         "spec": {"podSelector": {"matchLabels": {"app": "web"}}, "ingress": [
           {"from": [{"podSelector": {"matchLabels": {"app": "client"}}}]}]}}
        """

    @Test mutating func `rules follow the documents, and go with the last policy`() throws {
        createPod("web", on: "machine-1", "10.244.0.5")
        createPod("client", on: "machine-2", "10.244.1.6")
        // Rules of an earlier run go, and without policies nothing more is said.
        #expect(machine.policyRules.map(\.isEmpty) == [true])
        #expect(machine.policyRules.last?.isProvisional == false)

        request(.post, Self.policies, Self.fromClient)
        #expect(machine.policyRules.count == 2)
        #expect(machine.policyRules.last?.chains.count == 1)
        #expect(listed == ["    elements = { 10.244.1.6 }"])

        createPod("stranger", on: "machine-2", "10.244.1.7")
        #expect(machine.policyRules.count == 2, "a Pod that nobody selects is no news")
        request(.delete, Self.pods + "/client", #"{"gracePeriodSeconds":0}"#)
        #expect(listed == [])

        request(.delete, Self.policies + "/p")
        #expect(machine.policyRules.last?.isEmpty == true)
        let count = machine.policyRules.count
        createPod("other", on: "machine-1", "10.244.0.8")
        #expect(machine.policyRules.count == count)
    }

    @Test mutating func `many Pods are read in parts, and rules wait for all of them`() throws {
        machine = try OneMachine { $0.limits.policyLoadMax = 2 }
        createPod("web", on: "machine-1", "10.244.0.5")
        for number in 1...4 { createPod("client-\(number)", on: "machine-2", "10.244.1.\(number)") }
        request(
            .post, Self.policies,
            Self.fromClient.replacing(
                #""matchLabels": {"app": "client"}"#,
                with: #""matchExpressions": [{"key": "app", "operator": "Exists"}]"#))
        for _ in 0..<4 { machine.wake(after: .milliseconds(1)) }
        #expect(machine.policyRules.count == 2)
        #expect(
            listed == [
                "    elements = { 10.244.0.5, 10.244.1.1, 10.244.1.2, 10.244.1.3, 10.244.1.4 }"
            ])
    }
}
