import APIServer
import Base
import JSON
import Objects
import Store
import Testing

@Suite struct LeaseRenewalTests {
    private var api: VerbsHarness
    private var tokens: [String: Credential] = [:]
    private var lease = Lease(["metadata": ["name": "lock"], "spec": ["leaseDurationSeconds": 60]])
    private var renewer: String? { lease.currentRenewal?.pod.name }

    init() throws {
        api = try VerbsHarness()
        let (home, rbac) = ("/api/v1/namespaces/default", "/apis/rbac.authorization.k8s.io/v1")
        let metadata: JSON = ["name": "default"]
        try api.expect(.post, "\(home)/serviceaccounts", ["metadata": metadata], code: 201)
        let rule: JSON = ["apiGroups": ["*"], "resources": ["*"], "verbs": ["*"]]
        try api.expect(
            .post, "\(rbac)/clusterroles", ["metadata": metadata, "rules": [rule]], code: 201)
        let binding: JSON = [
            "metadata": metadata, "roleRef": ["kind": "ClusterRole", "name": "default"],
            "subjects": [["kind": "Group", "name": "system:authenticated"]],
        ]
        try api.expect(.post, "\(rbac)/clusterrolebindings", binding, code: 201)
        for name in ["a", "b"] {
            var pod = Sample.pod(name)
            pod["spec"]?["nodeName"] = .string("node-\(name)")
            try api.expect(.post, "\(home)/pods", pod, code: 201)
            let request = api.request(
                .post, "\(home)/serviceaccounts/default/token",
                ["spec": ["boundObjectRef": ["kind": "Pod", "name": .string(name)]]])
            let outcome = api.api.handle(request, snapshot: api.store.snapshot, at: api.wall)
            guard case .issueToken(let issue) = outcome else {
                throw HarnessError(what: "no token")
            }
            tokens[name] = .token(claims: issue.claims.bytes)
        }
    }

    /// - Parameter pod: nil for an administrator.
    private mutating func put(by pod: String?, as other: Impersonation? = nil) throws {
        var request = api.request(
            .put, "/apis/coordination.k8s.io/v1/namespaces/default/leases/lock", lease.json)
        if let pod { request.credential = try #require(tokens[pod]) }
        request.impersonation = other
        let response = try api.run(request)
        try #require(response.code < 300, "\(String(decoding: response.body, as: UTF8.self))")
        let spec = lease.json["spec"]
        lease = Lease(try JSON(parsing: response.body))
        #expect(lease.json["spec"] == spec)
    }

    private mutating func renew(_ holder: JSON, by pod: String?, as other: Impersonation? = nil)
        throws
    {
        api.wall = api.wall + .milliseconds(1_001)
        lease.json["spec"]?["holderIdentity"] = holder
        lease.json["spec"]?["renewTime"] = .string(api.wall.rfc3339Micro)
        try put(by: pod, as: other)
    }

    @Test mutating func `the record follows the holder, and no field manager owns it`() throws {
        try renew("a_1234", by: "a")
        #expect(renewer == "a")
        try renew("b", by: "b")
        #expect(renewer == "b")
        #expect(lease.metadata.json["managedFields"]?.text.contains("renewed-by") == false)
        let released = Lease(try api.write(lease.release(at: api.wall)).get())
        #expect(released.holder == "" && released.metadata.json["annotations"] == nil)
    }

    @Test mutating func `a Pod that writes for another holder is not the holder`() throws {
        try renew("uuid", by: "b")
        #expect(renewer == nil)
        try renew("uuid", by: "a")
        #expect(renewer == "a")
        lease.metadata.json["labels"] = ["seen": "yes"]
        try put(by: "b")
        #expect(renewer == "a")
        for _ in 1...2 { try renew("uuid", by: "b") }
        #expect(renewer == nil)
        try renew("uuid", by: "a")
        #expect(renewer == "a")
    }

    @Test mutating func `no client sets or removes the record`() throws {
        try renew("a", by: "a")
        let forged = LeaseRenewal(by: Pod(Sample.pod("b")), holder: "a", at: api.wall)
        for record in [forged, nil] {
            lease.recordedRenewal = record
            try put(by: nil)
            #expect(renewer == "a")
        }
        try renew("a", by: nil)
        #expect(lease.recordedRenewal == nil)
        try renew("a", by: "a", as: Impersonation(user: "somebody"))
        #expect(lease.recordedRenewal == nil)
    }

    @Test mutating func `a release fails after a renewal`() throws {
        try renew("a", by: "a")
        let release = lease.release(at: api.wall)
        try renew("a", by: "a")
        let result = try api.write(release)
        #expect(throws: StatusError.conflict(.leases, "lock")) { try result.get() }
    }

    @Test mutating func `only its own node ends a Pod, whose token then records nothing`() throws {
        let end = ObjectWrite.patch(
            ObjectKey(.pods, namespace: "default", name: "a"), ["status": ["phase": "Failed"]],
            subresource: "status")
        let foreign = try api.write(end, as: .machine("node-b"))
        #expect(throws: StatusError.self) { try foreign.get() }
        _ = try api.write(end, as: .machine("node-a")).get()
        try renew("a", by: "a")
        #expect(lease.recordedRenewal == nil)
    }

    @Test mutating func `a Lease that never expires is not recorded`() throws {
        lease.json["spec"] = [:]
        try renew("a", by: "a")
        #expect(lease.recordedRenewal == nil)
    }
}
