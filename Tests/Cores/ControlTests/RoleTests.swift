import Base
import Control
import JSON
import Objects
import Testing

/// The roles that every cluster has, and those that are made of others.
@Suite struct RoleTests {
    private func rules(_ cluster: ControlHarness, _ name: String) -> [JSON] {
        cluster.api[ObjectKey(.clusterRoles, name: name)]?["rules"]?.array ?? []
    }

    @Test func everyClusterHasTheDefaultRoles() {
        let cluster = ControlHarness.cluster(machines: 1)
        for name in [
            "admin", "cluster-admin", "edit", "view", "system:auth-delegator", "system:discovery",
            "system:kube-scheduler", "system:node", "system:node-proxier",
            "system:certificates.k8s.io:certificatesigningrequests:nodeclient",
            "system:certificates.k8s.io:kubelet-serving-approver",
        ] {
            #expect(!rules(cluster, name).isEmpty, "\(name)")
        }
        let reader = ObjectKey(
            .roles, namespace: "kube-system", name: "extension-apiserver-authentication-reader")
        #expect(
            cluster.api[reader]?["rules"]?[0]?["resourceNames"]
                == ["extension-apiserver-authentication"])
        let binding = ObjectKey(
            .roleBindings, namespace: "kube-system",
            name: "system::extension-apiserver-authentication-reader")
        #expect(cluster.api[binding]?["roleRef"]?["name"]?.string == reader.name)
        #expect(
            cluster.api[ObjectKey(.clusterRoleBindings, name: "cluster-admin")]?["roleRef"]?["name"]
                == "cluster-admin")
        let proxier = ObjectKey(.clusterRoleBindings, name: "system:node-proxier")
        #expect(cluster.api[proxier]?["subjects"]?[0]?["name"] == "system:kube-proxy")
    }

    @Test func editorsWriteEventsOfBothGroups() {
        let cluster = ControlHarness.cluster(machines: 1)
        let events = rules(cluster, "edit").filter { $0["resources"] == ["events"] }
        #expect(events.count == 2)
        #expect(events.allSatisfy { $0["apiGroups"] == ["", "events.k8s.io"] })
    }

    @Test(arguments: [
        ("view", "extensions", "ingresses", "get list watch"),
        ("view", "resource.k8s.io", "resourceclaims/status", "get list watch"),
        (
            "edit", "extensions", "deployments/rollback",
            "create delete deletecollection patch update"
        ),
        (
            "admin", "resource.k8s.io", "resourceclaims",
            "create delete deletecollection get list patch update watch"
        ),
        ("system:kube-scheduler", "", "pods/finalizers", "update"),
        ("system:kube-scheduler", "resource.k8s.io", "resourceslices", "get list watch"),
        ("system:kube-scheduler", "resource.k8s.io", "resourceclaims/binding", "patch update"),
        (
            "system:kube-scheduler", "resource.k8s.io", "resourceclaims",
            "create delete get list patch update watch"
        ),
        (
            "system:kube-scheduler", "coordination.k8s.io", "leasecandidates",
            "create delete deletecollection get list patch update watch"
        ),
    ])
    func rolesNameWhatIsNotServedToo(
        _ role: String, _ group: String, _ resource: String, _ verbs: String
    ) {
        func texts(_ list: JSON?) -> [String] { (list?.array ?? []).compactMap(\.string) }
        let found = rules(ControlHarness.cluster(machines: 1), role).filter {
            texts($0["apiGroups"]).contains(group) && texts($0["resources"]).contains(resource)
        }
        #expect(found.flatMap { texts($0["verbs"]) }.sorted().joined(separator: " ") == verbs)
    }

    @Test func schedulersMayElectALeaderAndNobodyHasTheRoleOfNodes() {
        let cluster = ControlHarness.cluster(machines: 1)
        let name = "system::leader-locking-kube-scheduler"
        let role = cluster.api[ObjectKey(.roles, namespace: "kube-system", name: name)]
        #expect(role?["rules"]?[2]?["resources"] == ["leasecandidates", "leases"])
        let binding = cluster.api[ObjectKey(.roleBindings, namespace: "kube-system", name: name)]
        #expect(binding?["roleRef"]?["name"]?.string == name)
        #expect(
            binding?["subjects"]?.array?.compactMap { $0["name"]?.string }
                == ["system:kube-scheduler", "kube-scheduler"])
        let nodes = cluster.api[ObjectKey(.clusterRoleBindings, name: "system:node")]
        #expect(nodes?["subjects"] == [])
    }

    @Test func aRoleContainsThoseThatItIsMadeOf() {
        let cluster = ControlHarness.cluster(machines: 1)
        let view = rules(cluster, "view")
        let edit = rules(cluster, "edit")
        let admin = rules(cluster, "admin")
        #expect(view.allSatisfy { edit.contains($0) })
        #expect(edit.allSatisfy { admin.contains($0) })
        #expect(view.count < edit.count)
        #expect(edit.count < admin.count)
    }

    @Test func aRoleThatSomebodyAddsBecomesPartOfTheWhole() {
        var cluster = ControlHarness.cluster(machines: 1)
        let rule: JSON = ["verbs": ["get"], "apiGroups": ["example.com"], "resources": ["things"]]
        cluster.user {
            $0.must(
                .create(
                    .clusterRoles,
                    [
                        "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRole",
                        "metadata": [
                            "name": "things",
                            "labels": ["rbac.authorization.k8s.io/aggregate-to-view": "true"],
                        ],
                        "rules": [rule],
                    ]))
        }
        cluster.settle()
        for name in ["admin", "edit", "view"] { #expect(rules(cluster, name).contains(rule)) }
        cluster.user { $0.must(.delete(ObjectKey(.clusterRoles, name: "things"))) }
        cluster.settle()
        for name in ["admin", "edit", "view"] { #expect(!rules(cluster, name).contains(rule)) }
    }

    @Test func aDefaultRoleThatIsDeletedComesBack() {
        var cluster = ControlHarness.cluster(machines: 1)
        cluster.user { $0.must(.delete(ObjectKey(.clusterRoles, name: "system:discovery"))) }
        cluster.settle()
        #expect(!rules(cluster, "system:discovery").isEmpty)
    }
}
