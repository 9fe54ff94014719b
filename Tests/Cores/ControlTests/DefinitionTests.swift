import Base
import Control
import JSON
import Objects
import Testing

/// CustomResourceDefinitions, and what controllers do with the objects that they define.
@Suite struct DefinitionTests {
    private static let names: JSON = [
        "plural": "widgets", "singular": "widget", "shortNames": ["wd", "wdg"], "kind": "Widget",
        "listKind": "WidgetList",
    ]
    private let key = ObjectKey(.customResourceDefinitions, name: "widgets.example.com")
    static let widgets = Resource(
        group: "example.com", version: "*", plural: "widgets", kind: "Widget", isNamespaced: true)

    /// - Parameter changes: of the names of Widgets.
    static func definition(
        _ changes: [String: JSON] = [:], group: String = "example.com", annotations: JSON = [:]
    ) -> JSON {
        var names = names
        for (name, value) in changes { names[name] = value }
        return [
            "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
            "metadata": [
                "name": .string("\(names["plural"]?.string ?? "").\(group)"),
                "annotations": annotations,
            ],
            "spec": [
                "group": .string(group), "names": names, "scope": "Namespaced",
                "versions": [
                    [
                        "name": "v1", "served": true, "storage": true,
                        "subresources": [
                            "scale": [
                                "specReplicasPath": ".spec.replicas",
                                "statusReplicasPath": ".status.replicas",
                                "labelSelectorPath": ".status.selector",
                            ]
                        ],
                    ],
                    ["name": "v1beta1", "served": true, "storage": false],
                    ["name": "v1alpha1", "served": false, "storage": false],
                ],
            ],
            "status": ["acceptedNames": ["kind": "", "plural": ""], "storedVersions": ["v1"]],
        ]
    }

    /// A cluster that knows Widgets.
    private func cluster() -> ControlHarness {
        var cluster = ControlHarness.cluster(machines: 1)
        cluster.user { $0.must(.create(.customResourceDefinitions, Self.definition())) }
        cluster.settle()
        return cluster
    }

    private func widget(_ name: String, in namespace: String = "default") -> ObjectKey {
        ObjectKey(Self.widgets, namespace: namespace, name: name)
    }

    private func document(
        _ name: String, in namespace: String = "default", with metadata: [String: JSON] = [:]
    ) -> JSON {
        var document: JSON = [
            "apiVersion": "example.com/v1", "kind": "Widget",
            "metadata": ["name": .string(name), "namespace": .string(namespace)],
        ]
        for (name, value) in metadata { document["metadata"]?[name] = value }
        return document
    }

    // MARK: Names

    @Test func aDefinitionIsEstablishedByOneWrite() {
        let cluster = cluster()
        #expect(cluster.condition("NamesAccepted", of: key)?.reason == "NoConflicts")
        #expect(cluster.condition("Established", of: key)?.isTrue == true)
        #expect(cluster.condition("Established", of: key)?.reason == "InitialNamesAccepted")
        #expect(cluster.api[key]?["status"]?["acceptedNames"] == Self.names)
        #expect(cluster.api[key]?["status"]?["storedVersions"] == ["v1"])
        let writes = cluster.writes.filter {
            if case .update(.customResourceDefinitions, _, _) = $0 { true } else { false }
        }
        #expect(writes.count == 1)
    }

    @Test(arguments: [
        (["singular": "widget"], "SingularConflict", #""widget" is already in use"#),
        (["shortNames": ["g", "wd"]], "ShortNamesConflict", #""wd" is already in use"#),
        (
            ["shortNames": ["wd", "widgets"]], "ShortNamesConflict",
            #"["wd" is already in use, "widgets" is already in use]"#
        ),
        (["kind": "WidgetList"], "KindConflict", #""WidgetList" is already in use"#),
        (["listKind": "Widget"], "ListKindConflict", #""Widget" is already in use"#),
    ] as [([String: JSON], String, String)])
    func aNameBelongsToWhoHadItFirst(
        _ changes: [String: JSON], _ reason: String, _ message: String
    ) {
        var cluster = cluster()
        var names: [String: JSON] = [
            "plural": "gadgets", "singular": "gadget", "shortNames": ["gd"], "kind": "Gadget",
            "listKind": "GadgetList",
        ]
        names.merge(changes) { $1 }
        let second = ObjectKey(.customResourceDefinitions, name: "gadgets.example.com")
        cluster.user { $0.must(.create(.customResourceDefinitions, Self.definition(names))) }
        cluster.settle()
        #expect(cluster.condition("NamesAccepted", of: second)?.reason == reason)
        #expect(cluster.condition("NamesAccepted", of: second)?.message == message)
        #expect(cluster.condition("Established", of: second)?.reason == "NotAccepted")
        #expect(cluster.condition("Established", of: key)?.isTrue == true)

        cluster.user { $0.must(.delete(key)) }
        cluster.settle()
        #expect(cluster.condition("NamesAccepted", of: second)?.isTrue == true)
        #expect(cluster.condition("Established", of: second)?.isTrue == true)
    }

    @Test func resourcesOfKubernetesKeepTheirNames() {
        var cluster = ControlHarness.cluster(machines: 1)
        let names: [String: JSON] = [
            "plural": "deployments", "singular": "deployment", "shortNames": [],
            "kind": "Deployment", "listKind": "DeploymentList",
        ]
        cluster.user { api in
            for group in ["apps", "example.com"] {
                api.must(.create(.customResourceDefinitions, Self.definition(names, group: group)))
            }
        }
        cluster.settle()
        func isEstablished(_ name: String) -> Bool? {
            cluster.condition("Established", of: ObjectKey(.customResourceDefinitions, name: name))?
                .isTrue
        }
        #expect(isEstablished("deployments.apps") == false)
        #expect(isEstablished("deployments.example.com") == true)
    }

    @Test(arguments: [
        ("https://example.com/1", "ApprovedAnnotation", "approved in https://example.com/1"),
        ("unapproved, a test", "UnapprovedAnnotation", #"not approved: "unapproved, a test""#),
    ])
    func groupsOfKubernetesSayWhoAgreed(_ text: String, _ reason: String, _ message: String) {
        var cluster = ControlHarness.cluster(machines: 1)
        let definition = Self.definition(
            group: "x.k8s.io", annotations: ["api-approved.kubernetes.io": .string(text)])
        cluster.user { $0.must(.create(.customResourceDefinitions, definition)) }
        cluster.settle()
        let condition = cluster.condition(
            "KubernetesAPIApprovalPolicyConformant",
            of: ObjectKey(.customResourceDefinitions, name: "widgets.x.k8s.io"))
        #expect(condition?.reason == reason)
        #expect(condition?.message == message)
    }

    // MARK: Objects

    @Test func aDefinitionGoesAfterItsObjects() {
        var cluster = cluster()
        cluster.user { api in
            for name in ["a", "b"] { api.must(.create(Self.widgets, document(name))) }
            let held = document("held", with: ["finalizers": ["example.com/x"]])
            api.must(.create(Self.widgets, held))
        }
        cluster.settle()
        cluster.user { $0.must(.delete(key)) }
        cluster.settle()
        #expect(cluster.api.all(Self.widgets).map { $0["metadata"]?["name"] } == ["held"])
        #expect(
            cluster.condition("Terminating", of: key)?.reason == "InstanceDeletionInProgress")
        cluster.user {
            let patch: JSON = ["$deleteFromPrimitiveList/finalizers": ["example.com/x"]]
            $0.must(.patch(widget("held"), ["metadata": patch]))
        }
        cluster.settle()
        #expect(cluster.api.all(Self.widgets).isEmpty)
        #expect(cluster.api[key] == nil)
    }

    @Test func aDefinitionThatWasNeverEstablishedGoesAtOnce() {
        var cluster = cluster()
        let second = ObjectKey(.customResourceDefinitions, name: "gadgets.example.com")
        cluster.user {
            $0.must(.create(.customResourceDefinitions, Self.definition(["plural": "gadgets"])))
        }
        cluster.settle()
        cluster.user { $0.must(.delete(second)) }
        cluster.settle()
        #expect(cluster.api[second] == nil)
        #expect(cluster.api[key] != nil)
    }

    @Test func aNamespaceTakesThemAlong() {
        var cluster = cluster()
        cluster.user { api in
            api.must(.create(.namespaces, ["metadata": ["name": "shop"]]))
            api.must(.create(Self.widgets, document("a", in: "shop")))
            api.must(.create(Self.widgets, document("b")))
        }
        cluster.settle()
        cluster.user { $0.must(.delete(ObjectKey(.namespaces, name: "shop"))) }
        cluster.run(for: .seconds(5))
        cluster.settle()
        #expect(cluster.api[ObjectKey(.namespaces, name: "shop")] == nil)
        #expect(cluster.api.all(Self.widgets).map { $0["metadata"]?["name"] } == ["b"])
    }

    @Test func aQuotaCountsThem() {
        var cluster = cluster()
        let quota = ObjectKey(.resourceQuotas, namespace: "default", name: "q")
        cluster.user { api in
            let spec: JSON = ["hard": ["count/widgets.example.com": "5"]]
            api.must(
                .create(
                    .resourceQuotas,
                    ["metadata": ["name": "q", "namespace": "default"], "spec": spec]))
            for name in ["a", "b"] { api.must(.create(Self.widgets, document(name))) }
        }
        cluster.settle()
        #expect(cluster.api[quota]?["status"]?["used"] == ["count/widgets.example.com": "2"])
        cluster.user { $0.must(.delete(widget("a"))) }
        cluster.settle()
        #expect(cluster.api[quota]?["status"]?["used"] == ["count/widgets.example.com": "1"])
    }

    // MARK: Owners

    /// Creates the Widget `owner` and returns its UID.
    private func makeOwner(_ cluster: inout ControlHarness) -> JSON {
        var uid: JSON = ""
        cluster.user { api in
            uid = api.must(.create(Self.widgets, document("owner")))["metadata"]?["uid"] ?? ""
        }
        return uid
    }

    /// Creates a Secret that a Widget owns.
    private func own(
        _ name: String, by uid: JSON, as version: String, _ cluster: inout ControlHarness
    ) -> ObjectKey {
        let reference: JSON = [
            "apiVersion": .string("example.com/\(version)"), "kind": "Widget", "name": "owner",
            "uid": uid, "blockOwnerDeletion": true,
        ]
        let metadata: JSON = [
            "name": .string(name), "namespace": "default", "ownerReferences": [reference],
        ]
        cluster.user { $0.must(.create(.secrets, ["metadata": metadata])) }
        return ObjectKey(.secrets, namespace: "default", name: name)
    }

    /// Whoever names a version that nobody serves may mean something else.
    @Test func dependentsFollowAnOwnerOfAnyServedVersion() {
        var cluster = cluster()
        let uid = makeOwner(&cluster)
        let secrets = ["v1", "v1beta1", "v1alpha1"].map { own($0, by: uid, as: $0, &cluster) }
        cluster.settle()
        #expect(secrets.allSatisfy { cluster.api[$0] != nil })
        cluster.user { $0.must(.delete(widget("owner"))) }
        cluster.settle()
        #expect(secrets.map { cluster.api[$0] == nil } == [true, true, false])
    }

    @Test(arguments: [PropagationPolicy.foreground, .orphan])
    func anOwnerWaitsForItsDependents(_ propagation: PropagationPolicy) {
        var cluster = cluster()
        let uid = makeOwner(&cluster)
        let secret = own("a", by: uid, as: "v1", &cluster)
        cluster.settle()
        cluster.user { $0.must(.delete(widget("owner"), propagation: propagation)) }
        cluster.settle()
        #expect(cluster.api[widget("owner")] == nil)
        #expect((cluster.api[secret] != nil) == (propagation == .orphan))
        let references = cluster.api[secret]?["metadata"]?["ownerReferences"]?.array ?? []
        #expect(references.isEmpty)
    }

    @Test func anOwnerIsMissedOnceItsKindIsServed() {
        var cluster = ControlHarness.cluster(machines: 1)
        let secret = own("a", by: "gone", as: "v1", &cluster)
        cluster.settle()
        #expect(cluster.api[secret] != nil)
        cluster.user { $0.must(.create(.customResourceDefinitions, Self.definition())) }
        cluster.settle()
        #expect(cluster.api[secret] == nil)
    }

    @Test func eventsNameAnObjectByItsVersion() throws {
        var cluster = cluster()
        cluster.user { api in
            let owner = api.must(
                .create(.configMaps, ["metadata": ["name": "o", "namespace": "kube-public"]]))
            let reference: JSON = [
                "apiVersion": "v1", "kind": "ConfigMap", "name": "o",
                "uid": owner["metadata"]?["uid"] ?? "",
            ]
            api.must(.create(Self.widgets, document("a", with: ["ownerReferences": [reference]])))
        }
        cluster.settle()
        let event = try #require(
            cluster.api.all(.events).first { $0["reason"] == "OwnerRefInvalidNamespace" })
        #expect(event["involvedObject"]?["apiVersion"] == "example.com/v1")
        #expect(event["involvedObject"]?["kind"] == "Widget")
    }

    @Test func aBudgetAsksThemHowManyPodsThereShouldBe() {
        var cluster = cluster()
        cluster.user { api in
            var owner = document("owner")
            owner["spec"] = ["replicas": 3]
            let uid = api.must(.create(Self.widgets, owner))["metadata"]?["uid"]
            for name in ["a", "b"] {
                let metadata: JSON = [
                    "name": .string(name), "namespace": "default", "labels": ["app": "x"],
                    "ownerReferences": ControlHarness.controller(
                        "Widget", in: "example.com/v1", "owner", uid: uid),
                ]
                api.must(.create(.pods, ["metadata": metadata, "spec": ["containers": []]]))
            }
            let spec: JSON = ["maxUnavailable": 1, "selector": ["matchLabels": ["app": "x"]]]
            api.must(
                .create(
                    .podDisruptionBudgets,
                    ["metadata": ["name": "x", "namespace": "default"], "spec": spec]))
        }
        cluster.settle()
        let budget = ObjectKey(.podDisruptionBudgets, namespace: "default", name: "x")
        #expect(cluster.api[budget]?["status"]?["expectedPods"] == 3)
        cluster.user { $0.must(.patch(widget("owner"), ["spec": ["replicas": 2]])) }
        cluster.settle()
        #expect(cluster.api[budget]?["status"]?["expectedPods"] == 2)
    }
}
