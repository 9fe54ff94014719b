import Base
import Gossip
import Services
import Testing

/// The rules follow each change, at a cost that does not depend on what else there is.
@Suite struct PolicyCompilerTests {
    enum Change: CaseIterable {
        case localPolicy, otherPolicy, namespaceLabel, otherLabel, localPod, remotePod
    }

    private static func stage(_ name: String) -> PodSelection.Namespaces {
        .labelled(LabelMatcher([.init("stage", .isOneOf([name]))]))
    }

    private static func from(_ app: String?, in namespaces: PodSelection.Namespaces)
        -> [NetworkPolicy.Rule]
    {
        [.init(peers: [.pods(PodSelection(namespaces, SamplePolicies.app(app)))])]
    }

    /// The Pods and policies of `shop` that it adds concern no Pod of this node.
    private static func sample(bystanders: Int) -> SamplePolicies {
        var sample = SamplePolicies()
        sample.pod("shop", "web", "10.244.1.5")
        sample.pod("lab", "client", "10.244.2.6")
        sample.policy("p", of: "web", ingress: from("client", in: stage("test")))
        for number in 0..<bystanders {
            sample.pod("shop", "app-\(number)", "10.244.\(10 + number / 200).\(number % 200)")
            sample.policy("p-\(number)", of: "app-\(number)", ingress: from(nil, in: stage("live")))
        }
        sample.compile()
        return sample
    }

    /// Returns how many comparisons it takes, and whether the rules change.
    private static func cost(of change: Change, bystanders: Int) -> (count: Int, isNews: Bool) {
        var sample = sample(bystanders: bystanders)
        let (before, rules) = (sample.compiler.comparisonCount, sample.compiler.rules)
        switch change {
        case .localPolicy: sample.policy("p", of: "web", ingress: from(nil, in: .named("lab")))
        case .otherPolicy: sample.policy("q", of: "app-1", ingress: [])
        case .namespaceLabel: _ = sample.policies.update(namespace: "lab", labels: [:])
        case .otherLabel:
            _ = sample.policies.update(namespace: "shop", labels: ["stage": "live", "a": "b"])
        case .localPod: sample.pod("shop", "web", "10.244.1.6")
        case .remotePod: sample.pod("lab", "client", "10.244.2.7")
        }
        let isNews = sample.makeRules() != rules
        return (sample.compiler.comparisonCount - before, isNews)
    }

    @Test(arguments: Change.allCases)
    func `a change costs the same among ten times the policies and Pods`(change: Change) {
        let (few, many) = (
            Self.cost(of: change, bystanders: 50), Self.cost(of: change, bystanders: 500)
        )
        // A chain that is rewritten takes one look at each policy of its namespace.
        #expect(many.count - few.count == (change == .localPolicy ? 450 : 0))
        #expect(many.isNews == ![.otherPolicy, .otherLabel].contains(change))
    }

    @Test(arguments: 1...20 as ClosedRange<UInt64>)
    func `changes in any batches give the rules that are made from nothing`(seed: UInt64) {
        var random = Random(seed: seed)
        var policies = NetworkPolicies(bridge: "pods")
        var compiler = PolicyCompiler()
        func pick<Value>(_ values: Value...) -> Value {
            values[Int.random(in: values.indices, using: &random)]
        }
        func rules() -> [NetworkPolicy.Rule]? {
            let namespaces = pick(.named("shop"), Self.stage("live"), Self.stage("test"))
            var rules = Self.from(pick("a", "b", nil), in: namespaces)
            rules[0].ports = pick([], [.init(.tcp, .named("http"))], [.init(.udp, .any)])
            return pick(nil, [], rules, rules)
        }
        for _ in 0..<400 {
            let name = ObjectName(pick("shop", "lab", "kube-system"), pick("x", "y", "z"))
            switch pick(0, 1, 1, 2, 2, 2, 3) {
            case 0:
                let labels: [String: String]? = pick(nil, ["stage": "live"], ["stage": "test"])
                _ = policies.update(namespace: name.namespace, labels: labels)
            case 1:
                let policy = NetworkPolicy(
                    pods: SamplePolicies.app(pick("a", "b", nil)), ingress: rules(), egress: rules()
                )
                _ = policies.update(name, pick(nil, nil, policy))
            case 2:
                let traits = PodTraits(
                    namespace: name.namespace, labels: ["app": pick("a", "b")],
                    ports: pick([], [AssignmentPort(name: "http", number: pick(80, 81))]))
                let address = IPv4Address(number: 0x0AF4_0100 + pick(1, 2, 3, 4, 5, 6))
                let place = PodPlace(traits, address: address, isLocal: pick(false, true))
                _ = policies.update(name, pick(nil, place, place))
            default: _ = policies.update(podNetwork: pick(nil, IPv4Network("10.244.1.0/24")))
            }
            guard pick(false, true) else { continue }
            compiler.update(to: policies.sources)
            #expect(compiler.rules == policies.sources.rules)
        }
    }
}
