import APIResources
import APIServer
import Base
import Daemon
import Gossip
import Identity
import JSON
import Kubelet
import Liveness
import Objects
import Raft
import Store
import StoreViews
import Testing
import Wire

/// A server, and the test in the part of its worker `edge`.
@Suite struct WorkerFeedTests {
    private var server: OneMachine
    private let edge = Identities.name("edge")
    private var view: [Key: Document] = [:]
    private var results: [WorkerResult] = []
    private var batches: UInt64 = 0
    private var requests: UInt64 = 0
    private var incarnation: UInt64 = 0
    private let base = "/api/v1/namespaces/default"

    init() throws {
        server = try OneMachine()
        let identities = try Identities()
        let own = server.core.configuration.name
        let keyring = Keyring(clusterID: "test", first: identities.authority("1", for: [own]))
        let first = MachineRecord(name: own, certified: identities.certified(own), vaultKey: [1])
        var record = MachineRecord(name: edge, certified: identities.certified(edge), vaultKey: [])
        record.worker = WorkerProfile(address: "192.0.2.9")
        server.give(
            .bootstrap([
                .put(Keyring.key, keyring.document.bytes),
                .put(MachineRecord.key(of: own), first.document.bytes),
                .put(MachineRecord.key(of: edge), record.document.bytes),
            ]))
        for _ in 0..<10 { server.wake(after: .milliseconds(20)) }
        gossip(tags: [:])
        send(.hello(session: 1))
        send(.held(session: 1, []))
    }

    private mutating func gossip(tags: [String: String], at host: String = "192.0.2.9") {
        incarnation += 1
        let address = PeerAddress(ip: host, port: 7946)
        let member = GossipMember(
            name: edge, address: address, incarnation: incarnation,
            tags: tags.merging(["api": "6443", "raft": "7947", GossipMember.workerTag: "1"]) { $1 })
        let payload = GossipCodec.encode(GossipDatagram(.gossip, rumors: [.member(member)]))
        server.give(.workerGossip(from: edge, address: address, payload: payload))
    }

    private mutating func send(_ message: WorkerMessage) {
        server.give(.feed(from: edge, isWorker: true, frame: FeedCodec.encode(message).bytes))
        server.wake(after: .zero)
        for case .batch(_, let number, let batch) in server.feed {
            for entry in batch.entries { view[entry.key] = entry.document }
            results += batch.responses.map(\.result)
            batches = number
        }
        server.feed = []
    }

    private mutating func poll() {
        for _ in 0..<2 { send(.poll(session: 1, batches: batches, requests: requests)) }
    }

    private mutating func ask(_ request: WorkerRequest) -> Int {
        requests += 1
        send(.request(session: 1, number: requests, request))
        poll()
        guard case .failure(let error) = results.last else { return 200 }
        return error.code
    }

    /// A Pod that mounts a Secret of its name, or else that volume.
    private mutating func run(_ name: String, on node: String, _ source: String? = nil) throws
        -> Pod
    {
        server.request(.post, "\(base)/secrets", body: #"{"metadata":{"name":"\#(name)"}}"#)
        let ticket = server.request(
            .post, "\(base)/pods",
            body: """
                {"metadata":{"name":"\(name)"},"spec":{"nodeName":"\(node)",
                 "containers":[{"name":"c","image":"i","env":[{"name":"A","value":"private"}],
                  "volumeMounts":[{"name":"s","mountPath":"/s"}]}],
                 "volumes":[{"name":"s",\(source ?? #""secret":{"secretName":"\#(name)"}"#)}]}}
                """)
        poll()
        return Pod(try JSON(parsing: try #require(server.responses[ticket]).body))
    }

    private func names(of resource: String) -> [String] {
        view.keys.filter { $0.resource == resource }.map(\.name).sorted()
    }

    @Test(arguments: [("192.0.2.7", true, 7), ("192.0.2.7", false, 9), ("192.0.2.8", true, 9)])
    mutating func `it gets only an address that it claims, and at which it has responded`(
        probed: String, isThere: Bool, host: Int
    ) {
        gossip(tags: [:], at: "192.0.2.7")
        server.give(.workerProbed(edge, address: probed, isThere: isThere))
        #expect(server.core.identities.worker(edge)?.address == "192.0.2.\(host)")
    }

    @Test(arguments: [(1, true), (300, false)] as [(Int64, Bool)])
    mutating func `its certificates are renewed by the server's clock`(
        days: Int64, isRejected: Bool
    ) throws {
        let certified = try #require(server.core.identities.records[edge]).certified
        server.give(.wallTime(certified.issuedAt + .seconds(days * 86_400)))
        let code = ask(.certify(.init(tlsPEM: "", gossip: [], serial: certified.serial)))
        #expect((code == 409) == isRejected)
    }

    @Test mutating func `it has a Secret only while its Pod uses it, and never the CA's keys`()
        throws
    {
        _ = try run("foreign", on: "machine-1")
        _ = try run("mine", on: "edge")
        #expect(names(of: "secrets") == ["mine"] && names(of: "pods") == ["mine"])
        let bytes = try #require(view[Keyring.key]).bytes
        let keyring = try #require(Keyring(JSON(parsing: bytes)))
        #expect(keyring.authorities.map(\.vault) == [Vault(ciphertext: [], keys: [:])])
        server.request(.delete, "\(base)/pods/mine", query: "gracePeriodSeconds=0")
        poll()
        #expect(names(of: "secrets").isEmpty && names(of: "pods").isEmpty)
    }

    @Test mutating func `a name that no object can have does not break the feed`() throws {
        let name = String(repeating: "x", count: 100_000)
        _ = try run("odd", on: "edge", #""secret":{"secretName":"\#(name)"}"#)
        #expect(names(of: "pods") == ["odd"])
    }

    @Test mutating func `a PVC that names another's volume gets it none of that's Secrets`() throws
    {
        _ = try run("foreign", on: "machine-1")
        let size = #""accessModes":["ReadWriteOnce"],"storageClassName":"""#
        server.request(
            .post, "/api/v1/persistentvolumes",
            body: """
                {"metadata":{"name":"disk"},"spec":{\(size),"capacity":{"storage":"1Mi"},
                 "claimRef":{"namespace":"default","name":"owner"},
                 "csi":{"driver":"example.com","volumeHandle":"1",
                  "nodeStageSecretRef":{"namespace":"default","name":"foreign"}}}}
                """)
        for (claim, secrets) in [("thief", []), ("owner", ["foreign"])] {
            server.request(
                .post, "\(base)/persistentvolumeclaims",
                body: """
                    {"metadata":{"name":"\(claim)"},"spec":{\(size),"volumeName":"disk",
                     "resources":{"requests":{"storage":"1Mi"}}}}
                    """)
            _ = try run(claim, on: "edge", #""persistentVolumeClaim":{"claimName":"\#(claim)"}"#)
            #expect(names(of: "secrets") == secrets)
        }
    }

    @Test mutating func `a mirror Pod gets it nothing that it names`() throws {
        server.request(
            .post, "\(base)/pods",
            body: """
                {"metadata":{"name":"static-edge",
                  "annotations":{"kubernetes.io/config.mirror":"1"}},
                 "spec":{"nodeName":"edge","containers":[{"name":"c","image":"i",
                  "envFrom":[{"configMapRef":{"name":"kube-root-ca.crt"}}]}]}}
                """)
        poll()
        #expect(names(of: "pods") == ["static-edge"])
        #expect(!names(of: "configmaps").contains("kube-root-ca.crt"))
    }

    @Test mutating func `claiming to hold a Secret gets it nothing`() throws {
        _ = try run("foreign", on: "machine-1")
        let key = Key(ObjectKey(.secrets, namespace: "default", name: "foreign"))
        send(.hello(session: 1))
        send(.held(session: 1, [HeldDocument(key: key, digest: 0)]))
        #expect(batches == 1 && view[key] == nil)
    }

    @Test mutating func `NetworkPolicies add other Pods' addresses, and nothing of their spec`()
        throws
    {
        _ = try run("foreign", on: "machine-2")
        let status = #"{"metadata":{"name":"foreign"},"status":{"podIP":"10.244.1.2"}}"#
        server.request(.put, "\(base)/pods/foreign/status", body: status)
        let policies = "/apis/networking.k8s.io/v1/namespaces/default/networkpolicies"
        server.request(
            .post, policies, body: #"{"metadata":{"name":"a"},"spec":{"podSelector":{}}}"#)
        server.wake(after: .milliseconds(1))
        poll()
        let pod = try #require(view.first { $0.key.resource == "pods" })
        let text = String(decoding: pod.value.bytes, as: UTF8.self)
        #expect(text.contains("10.244.1.2") && !text.contains("private"))
        server.request(.delete, "\(policies)/a")
        server.wake(after: .milliseconds(1))
        poll()
        #expect(names(of: "pods").isEmpty)
    }

    @Test mutating func `it loses the Secret of a Pod that ends as the first policy comes`() throws
    {
        _ = try run("mine", on: "edge")
        server.request(
            .post, "/apis/networking.k8s.io/v1/namespaces/default/networkpolicies",
            body: #"{"metadata":{"name":"a"},"spec":{"podSelector":{}}}"#)
        server.request(.delete, "\(base)/pods/mine", query: "gracePeriodSeconds=0")
        server.wake(after: .milliseconds(1))
        poll()
        #expect(names(of: "secrets").isEmpty && names(of: "pods").isEmpty)
    }

    @Test mutating func `it gets no token for another node's Pod`() throws {
        let pod = try run("foreign", on: "machine-1")
        for account in ["default", "../../kube-system/serviceaccounts/default"] {
            let request = TokenRequest(
                namespace: "default", serviceAccount: account, audience: "",
                expirationSeconds: 3_600, podName: pod.name, podUID: pod.uid)
            #expect(ask(.token(request)) >= 400)
        }
        #expect(results.count == 2)
    }

    @Test(arguments: [true, false, nil])
    mutating func `a webhook can deny its token, but not by being down`(allows: Bool?) throws {
        let pod = try run("own", on: "edge")
        server.request(
            .post, "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations",
            body: """
                {"metadata":{"name":"a"},"webhooks":[{"name":"a.example.com","sideEffects":"None",
                 "admissionReviewVersions":["v1"],"clientConfig":{"url":"https://a.example.com"},
                 "rules":[{"apiGroups":[""],"apiVersions":["v1"],"operations":["CREATE"],
                  "resources":["serviceaccounts/token"]}]}]}
                """)
        let request = TokenRequest(
            namespace: "default", serviceAccount: "default", audience: "",
            expirationSeconds: 3_607, podName: pod.name, podUID: pod.uid)
        _ = ask(.token(request))
        let (number, call) = try #require(server.webhookCalls.first)
        #expect(server.workerTokens.isEmpty && call.timeout < DaemonLimits().writeTimeout)
        let review: JSON = [
            "apiVersion": "admission.k8s.io/v1", "kind": "AdmissionReview",
            "response": ["uid": .string(call.uid), "allowed": .bool(allows == true)],
        ]
        let answer: WebhookAnswer =
            allows == nil ? .failed("timeout") : .answered(code: 200, body: review.bytes)
        server.give(.webhookAnswered(number, uid: call.uid, answer))
        poll()
        #expect(
            [server.workerTokens.count, results.count] == (allows == false ? [0, 1] : [1, 0]))
    }

    @Test mutating func `a flood is throttled, and served again later`() {
        let codes = (0..<DaemonLimits().workerBurst + 10).map { _ in ask(.barrier) }
        #expect(codes.first == 200 && codes.last == 429)
        server.wake(after: .milliseconds(100))
        #expect(ask(.barrier) == 200)
    }

    private func event(_ name: String, bytes: Int = 15_000, host: JSON = "edge") -> JSON {
        [
            "metadata": ["name": .string(name), "namespace": "default"], "source": ["host": host],
            "involvedObject": ["kind": "Node", "name": "edge"],
            "message": .string(String(repeating: "x", count: bytes)),
        ]
    }

    @Test mutating func `its Events end at a quota, which no new session renews`() {
        createNode()
        let codes = (0..<600).map { ask(.write(.create(.events, event("e\($0)")))) }
        #expect(codes[500] == 200 && codes.last == 403)
        let stored = server.core.store.snapshot.documents(.events)
        #expect(stored.map(\.bytes.count).reduce(0, +) < WorkerQuota.bytesMax + 50_000)
        #expect(stored.contains { $0.parseObject()?["reason"] == "WorkerQuotaExceeded" })
        requests = 0
        send(.hello(session: 1))
        send(.held(session: 1, []))
        #expect(ask(.write(.create(.events, event("late")))) == 403)
        let first = ObjectKey(.events, namespace: "default", name: "e0")
        #expect(ask(.write(.patch(first, ["reason": "Longer"]))) == 403)
        for name in ["e0", "e1"] { server.request(.delete, "\(base)/events/\(name)") }
        #expect(ask(.write(.create(.events, event("late")))) == 200)
    }

    @Test mutating func `no Event of its own escapes the quota`() {
        server.request(.post, "\(base)/events", body: event("foreign", host: "core").text)
        #expect(ask(.write(.create(.events, event("own")))) == 200)
        let own = ObjectKey(.events, namespace: "default", name: "own")
        let writes: [ObjectWrite] = [
            .create(.events, event("large", bytes: 20_000)),
            .create(.events, event("posed", host: "core")), .update(.events, event("foreign")),
            .patch(own, ["source": ["host": "core"]]),
            .patch(own, ["metadata": ["finalizers": ["example.com/stay"]]]),
        ]
        #expect(writes.map { ask(.write($0)) } == [403, 403, 403, 403, 403])
        #expect(ask(.write(.patch(own, ["count": 2]))) == 200)
    }

    @Test(arguments: [true, false])
    mutating func `large Pods end at a quota, and ordinary statuses go on`(isMirror: Bool) throws {
        createNode()
        let node = try #require(
            server.core.store.snapshot[ObjectKey(.nodes, name: "edge")]?.parseObject())
        let owner: JSON = [
            "apiVersion": "v1", "kind": "Node", "name": "edge", "controller": true,
            "uid": .string(Node(node).uid),
        ]
        let text = JSON.string(String(repeating: "x", count: 1_000_000))
        func status(_ pod: Pod, _ message: JSON) -> ObjectWrite {
            .patch(pod.key, ["status": ["message": message]], subresource: "status")
        }
        var codes: [Int] = []
        for number in 0..<10 {
            let metadata: JSON = [
                "name": .string("p\(number)-edge"), "namespace": "default",
                "ownerReferences": [owner], "annotations": ["kubernetes.io/config.mirror": "1"],
            ]
            let spec: JSON = [
                "nodeName": "edge", "containers": [["name": "c", "image": "i", "args": [text]]],
            ]
            let write: ObjectWrite =
                isMirror
                ? .create(.pods, ["metadata": metadata, "spec": spec])
                : status(try run("p\(number)", on: "edge"), text)
            codes.append(ask(.write(write)))
        }
        #expect(codes == Array(repeating: 200, count: 9) + [403])
        let plain = try run("plain", on: "edge")
        #expect(ask(.write(status(plain, "short"))) == 200)
    }

    @Test mutating func `the status of a PVC cannot be large`() throws {
        server.request(
            .post, "\(base)/persistentvolumeclaims",
            body: """
                {"metadata":{"name":"data"},"spec":{"accessModes":["ReadWriteOnce"],
                 "resources":{"requests":{"storage":"1Mi"}}}}
                """)
        _ = try run("mine", on: "edge", #""persistentVolumeClaim":{"claimName":"data"}"#)
        let key = ObjectKey(.persistentVolumeClaims, namespace: "default", name: "data")
        for (bytes, code) in [(100, 200), (20_000, 403)] {
            let text = JSON.string(String(repeating: "x", count: bytes))
            let condition: JSON = ["type": "NodeResizeError", "status": "True", "message": text]
            let patch: JSON = ["status": ["conditions": [condition]]]
            #expect(ask(.write(.patch(key, patch, subresource: "status"))) == code)
        }
    }

    @Test mutating func `its tags get it neither a vote nor the virtual address`() {
        for _ in 0..<20 {
            gossip(tags: ["vip": "99", "lease": "\(Int64.max)"])
            server.wake(after: .milliseconds(100))
            #expect(server.holdsVirtualAddress)
        }
        #expect(server.raft.membership.members == [server.core.configuration.name])
    }

    private mutating func pass(seconds: Int, tags: [String: String] = [:], renewing: Bool = true) {
        for _ in 0..<seconds * 10 {
            gossip(tags: tags)
            let response = LeaseCodec.encode(.response(stamp: incarnation)).bytes
            if renewing { server.give(.feed(from: edge, isWorker: true, frame: response)) }
            server.wake(after: .milliseconds(100))
        }
    }

    private mutating func createNode() {
        let node = #"{"metadata":{"name":"edge","labels":{"podmesh.io/worker":"true"}}}"#
        server.request(.post, "/api/v1/nodes", body: node)
    }

    @Test mutating func `its offer takes no LoadBalancer address until it is labelled`() throws {
        createNode()
        server.give(.subnets([try #require(IPv4Network("192.0.2.0/24"))]))
        server.request(
            .post, "/api/v1/namespaces/kube-system/configmaps",
            body: """
                {"metadata":{"name":"podmesh-settings"},
                 "data":{"loadBalancer.addresses":"192.0.2.128/28"}}
                """)
        for number in 0..<10 {
            server.request(
                .post, "\(base)/services",
                body: """
                    {"metadata":{"name":"s\(number)"},
                     "spec":{"type":"LoadBalancer","ports":[{"port":80}]}}
                    """)
        }
        // It claims every address, as a node does that has been alone.
        let claim = Base64.encode([UInt8](repeating: 255, count: 33))
        let offer = ["lb": "192.0.2.0/24", "held": claim]
        pass(seconds: 3, tags: offer)
        #expect(server.announced.count == 10)
        let labels = #"{"podmesh.io/worker":"true","podmesh.io/load-balancer":"true"}"#
        server.request(
            .put, "/api/v1/nodes/edge", body: #"{"metadata":{"name":"edge","labels":\#(labels)}}"#)
        pass(seconds: 1, tags: offer)
        #expect((1..<10).contains(server.announced.count))
    }

    @Test mutating func `silence on its lease fails it, whoever responds to its probes`() throws {
        createNode()
        func isUnreachable() throws -> Bool {
            let node = try #require(
                server.core.store.snapshot[Key(ObjectKey(.nodes, name: "edge"))])
            return String(decoding: node.bytes, as: UTF8.self).contains("unreachable")
        }
        pass(seconds: 10)
        #expect(try !isUnreachable())
        pass(seconds: 6, renewing: false)
        #expect(try isUnreachable())
    }

    @Test func `a long lease puts off the failover of its Pods by five minutes at most`() {
        var liveness = NodeLiveness(server.core.configuration, at: server.now)
        let tags = [
            "api": "6443", "raft": "7947", GossipMember.workerTag: "1", "lease": "\(Int64.max)",
        ]
        let address = PeerAddress(ip: "192.0.2.9", port: 7946)
        _ = liveness.beginLeading(at: server.now)
        _ = liveness.onGossip(
            GossipMember(name: edge, address: address, incarnation: 1, tags: tags), at: server.now)
        var contacts: [Instant] = []
        let later = server.now + .seconds(10)
        let survey = server.raft.survey(at: later)
        for case .shun(edge, let ticket) in liveness.wake(survey, nodes: { [] }) {
            let effects = liveness.onShunned(edge, ticket, contact: survey.contact(of: edge))
            for case .shunned(edge, let contact) in effects { contacts.append(contact) }
        }
        #expect(contacts.map { ($0 - server.now).milliseconds / 60_000 } == [4])
    }

    @Test mutating func `it holds up a phase of a hurried CA rotation for 30 s at most`() throws {
        #expect(ask(.acknowledge(generation: 1)) == 200)
        let next = try Identities().authority("2", for: [server.core.configuration.name])
        server.give(.identity(Ticket(1), .rotate(next, keepOld: .zero)))
        server.give(.identity(Ticket(2), .hurry))
        for (seconds, isHeldUp) in [(28, true), (4, false)] {
            pass(seconds: seconds)
            #expect((server.core.identities.keyring?.phase == .introducing) == isHeldUp)
        }
    }

    @Test mutating func `a worker that has left is served no more`() throws {
        requests += 1
        send(.request(session: 1, number: requests, .leave))
        #expect(server.core.identities.isRemoved(edge))
        _ = try run("mine", on: "edge")
        send(.hello(session: 2))
        send(.held(session: 2, []))
        #expect(names(of: "secrets").isEmpty)
    }
}
