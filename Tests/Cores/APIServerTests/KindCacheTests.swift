import APIServer
import Base
import JSON
import Objects
import Store
import Testing

/// What the API keeps of roles, policies and webhooks.
@Suite struct KindCacheTests {
    private static let rbac = "/apis/rbac.authorization.k8s.io/v1"
    private static let maps = "/api/v1/namespaces/default/configmaps"
    private let kim = UserInfo(name: "kim", groups: [UserInfo.authenticated])
    private var harness: VerbsHarness

    init() throws {
        harness = try VerbsHarness()
        try harness.expect(.post, "\(Self.rbac)/clusterroles", Self.role("r"), code: 201)
    }

    private static func role(_ name: JSON) -> JSON {
        [
            "metadata": ["name": name],
            "rules": [["apiGroups": [""], "resources": ["configmaps"], "verbs": ["*"]]],
        ]
    }

    private mutating func bind(_ name: JSON, to user: JSON) throws {
        let binding: JSON = [
            "metadata": ["name": name], "roleRef": ["kind": "ClusterRole", "name": "r"],
            "subjects": [["kind": "User", "name": user]],
        ]
        try harness.expect(
            .post, "\(Self.rbac)/namespaces/default/rolebindings", binding, code: 201)
    }

    /// Puts a Store behind the API in which the object that `write` makes has another text under
    /// the same revision. Only an API that reads that object again can notice.
    private mutating func swapUnnoticed(_ write: (inout Self, _ isFirst: Bool) throws -> Void)
        throws
    {
        var other = self
        try write(&self, true)
        try write(&other, false)
        harness.api.refresh(from: harness.store.snapshot)
        harness.store = other.harness.store
    }

    @Test mutating func `a write of one binding does not read the others`() throws {
        try swapUnnoticed { try $0.bind("a", to: $1 ? "kim" : "lee") }
        try bind("b", to: "max")
        try harness.expect(.post, "\(Self.rbac)/clusterroles", Self.role("s"), code: 201)
        try harness.expect(.get, Self.maps, code: 200, user: kim)
    }

    @Test mutating func `a write of one policy does not compile the others`() throws {
        try swapUnnoticed { try $0.harness.require($1 ? "false" : "true", on: Hook.rule("*")) }
        try harness.enforce(
            ["validations": [["expression": "true"]]], on: Hook.rule("secrets"), name: "q")
        try harness.expect(.post, Self.maps, Sample.configMap("a"), code: 422)
    }

    @Test(arguments: [true, false])
    mutating func `a role is held until its last binding is gone`(isFollowed: Bool) throws {
        for name: JSON in ["a", "b"] { try bind(name, to: "kim") }
        for name in ["a", "b"] {
            try harness.expect(.get, Self.maps, code: 200, user: kim)
            let before = harness.store.revision
            try harness.expect(
                .delete, "\(Self.rbac)/namespaces/default/rolebindings/\(name)", code: 200)
            guard isFollowed,
                case .changes(let changes, let through) =
                    harness.store.changes(after: before, in: .everything, limit: .max)
            else { continue }
            harness.api.follow(changes, from: before, to: through)
        }
        try harness.expect(.get, Self.maps, code: 403, user: kim)
    }

    @Test mutating func `a list of an old revision is authorized by the present roles`() throws {
        try bind("a", to: "kim")
        let revision = harness.store.revision
        let path = "\(Self.maps)?resourceVersionMatch=Exact&resourceVersion=\(revision)"
        try harness.expect(.get, path, code: 200, user: kim)
        try harness.expect(.delete, "\(Self.rbac)/namespaces/default/rolebindings/a", code: 200)
        harness.api.refresh(from: harness.store.snapshot)
        try harness.expect(.get, path, code: 403, user: kim)
    }
}
