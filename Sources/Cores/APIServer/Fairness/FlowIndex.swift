import APIResources
import APISchema
import Base
import JSON
import Objects

/// The flow that a request belongs to and the priority level at which it waits
/// (KEP-1040).
package struct FlowIdentity: Sendable, Hashable {
    /// The FlowSchema that chose the request.
    package var schema: String
    package var level: String
    /// The user or the namespace, as the schema distinguishes; empty when it does not.
    package var distinguisher: String
    /// By which clients are told what chose their request.
    package var schemaUID: String
    package var levelUID: String

    package init(
        schema: String, level: String, distinguisher: String, schemaUID: String = "",
        levelUID: String = ""
    ) {
        self.schema = schema
        self.level = level
        self.distinguisher = distinguisher
        self.schemaUID = schemaUID
        self.levelUID = levelUID
    }
}

/// A PriorityLevelConfiguration, as far as it is needed to share seats.
package struct PriorityLevel: Sendable, Equatable {
    package var name: String
    package var isExempt = false
    package var shares = 0
    package var lendablePercent = 0
    /// Of its own share; nil for no limit.
    package var borrowingLimitPercent: Int?
    /// Zero when requests beyond the seats are refused at once.
    package var queues = 0
    package var handSize = 1
    package var queueLengthLimit = 0

    package init(name: String) { self.name = name }

    init(name: String, _ spec: JSON) {
        self.name = name
        isExempt = spec.text("type") == "Exempt"
        let own = spec["limited"] ?? spec["exempt"] ?? [:]
        shares = Self.bounded(own["nominalConcurrencyShares"])
        lendablePercent = min(100, Self.bounded(own["lendablePercent"]))
        borrowingLimitPercent = own["borrowingLimitPercent"].map { Self.bounded($0) }
        guard let queuing = own["limitResponse"]?["queuing"] else { return }
        queues = min(10_000, Self.bounded(queuing["queues"]))
        // A hash of 64 bits deals no larger hand, and Kubernetes allows none.
        handSize = max(1, min(queues, 20, Self.bounded(queuing["handSize"])))
        queueLengthLimit = Self.bounded(queuing["queueLengthLimit"])
    }

    private static func bounded(_ value: JSON?) -> Int {
        Int(clamping: max(0, min(1_000_000, value?.integer ?? 0)))
    }
}

/// The FlowSchemas and priority levels of a Store.
struct FlowIndex: Sendable {
    /// A resource rule or a non-resource rule of a FlowSchema.
    private struct Rule: Sendable {
        var scope: PolicyRule
        var namespaces: [String]
        var isClusterWide: Bool
        /// Without a distinguisher.
        var flow: FlowIdentity
        var distinguisherMethod: String
    }

    private(set) var levels: [PriorityLevel] = []
    /// By the precedence of their schemas. Subjects know theirs by position, in ascending order.
    private var rules: [Rule] = []
    private var ofEverybody: [Int] = []
    private var ofUsers: [String: [Int]] = [:]
    private var ofGroups: [String: [Int]] = [:]
    /// Of all service accounts of a namespace, whose names begin alike.
    private var ofAccounts: [(prefix: String, rules: [Int])] = []
    /// The flow of what is served at once whatever the schemas say.
    private(set) var exempt: FlowIdentity?

    init() {}

    init(levels: [JSON], schemas: [JSON]) {
        var uids: [String: String] = [:]
        self.levels = levels.map { json in
            let name: String = json["metadata"]?.text("name") ?? ""
            uids[name] = json["metadata"]?.text("uid") ?? ""
            return PriorityLevel(name: name, json["spec"] ?? [:])
        }
        let schemas = schemas.map { json in
            let name: String = json["metadata"]?.text("name") ?? ""
            return (json["spec"]?.count("matchingPrecedence") ?? 0, name, json)
        }.sorted { ($0.0, $0.1) < ($1.0, $1.1) }
        for (_, name, json) in schemas {
            let spec = json["spec"] ?? [:]
            let level = spec["priorityLevelConfiguration"]?.text("name") ?? ""
            guard let levelUID = uids[level] else { continue }
            let flow = FlowIdentity(
                schema: name, level: level, distinguisher: "",
                schemaUID: json["metadata"]?.text("uid") ?? "", levelUID: levelUID)
            if name == "exempt" { exempt = flow }
            for rule in spec.list("rules") {
                add(rule, flow, method: spec["distinguisherMethod"]?.text("type") ?? "")
            }
        }
    }

    private mutating func add(_ json: JSON, _ flow: FlowIdentity, method: String) {
        let start = rules.count
        for rule in json.list("resourceRules") + json.list("nonResourceRules") {
            rules.append(
                Rule(
                    scope: PolicyRule(rule), namespaces: rule["namespaces"].strings,
                    isClusterWide: rule.flag("clusterScope"), flow: flow,
                    distinguisherMethod: method))
        }
        let positions = Array(start..<rules.count)
        for subject in json.list("subjects") {
            let user = subject["user"]?.text("name") ?? ""
            let group = subject["group"]?.text("name") ?? ""
            let account = subject["serviceAccount"] ?? [:]
            let prefix = "system:serviceaccount:\(account.text("namespace")):"
            switch subject.text("kind") {
            case "User" where user == "*", "Group" where group == "*": ofEverybody += positions
            case "User": ofUsers[user, default: []] += positions
            case "Group": ofGroups[group, default: []] += positions
            case _ where account.text("name") == "*": ofAccounts.append((prefix, positions))
            default: ofUsers[prefix + account.text("name"), default: []] += positions
            }
        }
    }

    /// The flow of a request; nil when no schema chooses it.
    func flow(of action: Action, by user: UserInfo) -> FlowIdentity? {
        var best = rules.count
        func consider(_ positions: [Int]?) {
            best = positions?.first { $0 < best && Self.matches(rules[$0], action) } ?? best
        }
        consider(ofUsers[user.name])
        for (prefix, positions) in ofAccounts
        where user.name.hasBytePrefix(prefix) && user.name.utf8.count(where: { $0 == 0x3A }) == 3 {
            consider(positions)
        }
        for group in user.groups { consider(ofGroups[group]) }
        consider(ofEverybody)
        guard best < rules.count else { return nil }
        var flow = rules[best].flow
        switch rules[best].distinguisherMethod {
        case "ByUser": flow.distinguisher = user.name
        case "ByNamespace": flow.distinguisher = action.namespace
        default: break
        }
        return flow
    }

    private static func matches(_ rule: Rule, _ action: Action) -> Bool {
        guard action.path == nil else { return rule.scope.allows(action) }
        let isInScope =
            action.namespace.isEmpty
            ? rule.isClusterWide : PolicyRule.holds(rule.namespaces, action.namespace)
        return isInScope && PolicyRule.holds(rule.scope.verbs, action.verb)
            && PolicyRule.holds(rule.scope.apiGroups, action.group)
            && PolicyRule.holds(rule.scope.resources, action.resourcePath)
    }
}
