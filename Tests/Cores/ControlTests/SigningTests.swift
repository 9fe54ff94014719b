import Base
import Control
import JSON
import Objects
import Testing

@Suite struct SigningTests {
    private static let requestKey = ObjectKey(.certificateSigningRequests, name: "jane")
    private static let secretKey = ObjectKey(.secrets, namespace: "default", name: "robot")
    private static let accountKey = ObjectKey(
        .serviceAccounts, namespace: "default", name: "robot")

    private static func request(
        _ decision: String?, signer: String = "kubernetes.io/kube-apiserver-client"
    ) -> JSON {
        let conditions = decision.map { type -> JSON in
            [["type": .string(type), "status": "True"]]
        }
        return [
            "apiVersion": "certificates.k8s.io/v1", "kind": "CertificateSigningRequest",
            "metadata": ["name": "jane"],
            "spec": ["signerName": .string(signer), "request": "cmVxdWVzdA=="],
            "status": ["conditions": conditions ?? []],
        ]
    }

    private static func cluster(
        with documents: [(Resource, JSON)], sign: SigningResult = .success("signed")
    ) -> ControlHarness {
        var cluster = ControlHarness.cluster()
        cluster.sign = { _ in sign }
        cluster.user { api in
            for (resource, document) in documents { api.must(.create(resource, document)) }
        }
        cluster.settle()
        return cluster
    }

    @Test func anApprovedRequestGetsItsCertificate() {
        let cluster = Self.cluster(
            with: [(.certificateSigningRequests, Self.request("Approved"))])
        #expect(cluster.api[Self.requestKey]?["status"]?["certificate"] == "c2lnbmVk")
    }

    @Test(arguments: [
        request(nil), request("Denied"),
        request("Approved", signer: "kubernetes.io/kubelet-serving"),
    ])
    func othersGetNone(_ request: JSON) {
        let cluster = Self.cluster(with: [(.certificateSigningRequests, request)])
        #expect(cluster.api[Self.requestKey]?["status"]?["certificate"] == nil)
    }

    @Test func aRequestThatCannotBeSignedHasFailed() {
        let cluster = Self.cluster(
            with: [(.certificateSigningRequests, Self.request("Approved"))],
            sign: .failure(SigningRefusal("no such usage")))
        let status = cluster.api[Self.requestKey]?["status"]
        #expect(status?["certificate"] == nil)
        #expect(status?["conditions"]?[1]?["type"] == "Failed")
        #expect(status?["conditions"]?[1]?["reason"] == "SignerValidationFailure")
        #expect(status?["conditions"]?[1]?["message"] == "no such usage")
    }

    @Test func requestsGoAfterADay() {
        var cluster = Self.cluster(with: [(.certificateSigningRequests, Self.request(nil))])
        cluster.run(for: .minutes(23 * 60))
        #expect(cluster.api[Self.requestKey] != nil)
        cluster.run(for: .minutes(61))
        #expect(cluster.api[Self.requestKey] == nil)
    }

    /// One that is approved waits a day for its certificate, too.
    @Test(arguments: [("Approved", 24 as Int64), ("Denied", 1), ("Failed", 1)])
    func requestsStayUntilTheyHaveTheirAnswer(_ decision: String, _ hours: Int64) {
        var cluster = ControlHarness.cluster()
        var request = Self.request(decision, signer: "example.com/signer")
        request["status"] = [
            "conditions": [
                [
                    "type": .string(decision), "status": "True",
                    "lastUpdateTime": .string(cluster.wall.rfc3339),
                ]
            ]
        ]
        cluster.user { $0.must(.create(.certificateSigningRequests, request)) }
        cluster.run(for: .minutes(hours * 60 - 1))
        #expect(cluster.api[Self.requestKey] != nil)
        cluster.run(for: .minutes(2))
        #expect(cluster.api[Self.requestKey] == nil)
    }

    private static func account() -> JSON {
        [
            "apiVersion": "v1", "kind": "ServiceAccount",
            "metadata": ["name": "robot", "namespace": "default"],
        ]
    }

    private static func secret(type: String = "kubernetes.io/service-account-token") -> JSON {
        [
            "apiVersion": "v1", "kind": "Secret", "type": .string(type),
            "metadata": [
                "name": "robot", "namespace": "default",
                "annotations": ["kubernetes.io/service-account.name": "robot"],
            ],
        ]
    }

    @Test func aSecretHoldsTheTokenOfItsAccountAndGoesWithIt() {
        var cluster = Self.cluster(
            with: [(.serviceAccounts, Self.account()), (.secrets, Self.secret())])
        let secret = cluster.api[Self.secretKey]
        #expect(
            secret?["data"] == [
                "ca.crt": "UEVN", "namespace": "ZGVmYXVsdA==", "token": "c2lnbmVk",
            ])
        #expect(
            secret?["metadata"]?["annotations"]?["kubernetes.io/service-account.uid"]
                == cluster.api[Self.accountKey]?["metadata"]?["uid"])
        cluster.user { $0.must(.delete(Self.accountKey, uid: nil)) }
        cluster.settle()
        #expect(cluster.api[Self.secretKey] == nil)
    }

    @Test func aTokenIsSignedAnewForOtherAuthorities() {
        var cluster = Self.cluster(
            with: [(.serviceAccounts, Self.account()), (.secrets, Self.secret())])
        cluster.sign = { _ in .success("renewed") }
        cluster.feed(.authorities("NEW"))
        cluster.settle()
        #expect(
            cluster.api[Self.secretKey]?["data"] == [
                "ca.crt": "TkVX", "namespace": "ZGVmYXVsdA==", "token": "cmVuZXdlZA==",
            ])
    }

    @Test func anAccountListsNoTokenThatIsGone() {
        var account = Self.account()
        account["secrets"] = [["name": "robot"], ["name": "other"]]
        var cluster = Self.cluster(
            with: [(.serviceAccounts, account), (.secrets, Self.secret())])
        #expect(cluster.api[Self.accountKey]?["secrets"] == account["secrets"])
        cluster.user { $0.must(.delete(Self.secretKey)) }
        cluster.settle()
        #expect(cluster.api[Self.accountKey]?["secrets"] == [["name": "other"]])
    }

    @Test func otherSecretsStayAsTheyAre() {
        let cluster = Self.cluster(with: [(.secrets, Self.secret(type: "Opaque"))])
        #expect(cluster.api[Self.secretKey] != nil)
        #expect(cluster.api[Self.secretKey]?["data"] == nil)
    }
}
