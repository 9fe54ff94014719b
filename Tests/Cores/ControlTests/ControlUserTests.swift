import Base
import Control
import JSON
import Objects
import Testing

@Suite struct ControlUserTests {
    @Test func `every controller's ServiceAccount is bound to its role`() {
        let cluster = ControlHarness.cluster(machines: 1)
        for account in ControllerAccount.allCases {
            let name = "system:controller:\(account.rawValue)"
            let binding = cluster.api[ObjectKey(.clusterRoleBindings, name: name)]
            #expect(binding?["subjects"]?[0]?["name"]?.string == account.rawValue)
            #expect(cluster.api[ObjectKey(.clusterRoles, name: name)]?["rules"]?.array != nil)
        }
    }

    @Test func `a failover is written by the users that Kubernetes has for it`() throws {
        var cluster = ControlHarness.cluster()
        cluster.user {
            $0.must(.create(.statefulSets, ControlHarness.workload(.statefulSets, replicas: 1)))
        }
        cluster.settle()
        let start = cluster.writes.count
        cluster.fail(try #require(cluster.pods().first?.nodeName))
        cluster.run(for: .seconds(10))
        let users = zip(cluster.writes, cluster.users).dropFirst(start).filter { write, _ in
            switch write {
            case .create(.pods, _), .bind: true
            case .delete(let key, _, _, _): key.resource == .pods
            default: false
            }
        }.map(\.1)
        #expect(users == [.account(.podGarbageCollector), .account(.statefulSet), .scheduler])
    }
}
