import Base
import Foundation
import Gossip
import Services
import Testing

@Suite struct NetworkPolicyTests {
    private let reset = "tcp flags == ack ct state new reject with tcp reset"
    private static let web = "10.244.1.5"

    /// A Pod of the web shop here, and others here and there.
    private static var sample: SamplePolicies {
        var sample = SamplePolicies()
        sample.pod(
            "shop", "web", web,
            ports: [
                AssignmentPort(name: "http", number: 8_080),
                AssignmentPort(name: "dns", number: 53, protocol: .udp),
            ])
        sample.pod("shop", "client", "10.244.1.6")
        sample.pod("shop", "client", "10.244.2.6")
        sample.pod("lab", "client", "10.244.2.7")
        sample.pod("lab", "other", "10.244.2.8", ports: [.init(name: "http", number: 9_000)])
        return sample
    }

    private static func ingress(_ rules: NetworkPolicy.Rule...) -> [String]? {
        var sample = sample
        sample.policy("p", of: "web", ingress: rules)
        return sample.chain("ingress", of: web)
    }

    private static func egress(_ rules: NetworkPolicy.Rule...) -> [String]? {
        var sample = sample
        sample.policy("p", of: "web", egress: rules)
        return sample.chain("egress", of: web)
    }

    @Test func `without policies there are no rules`() {
        var sample = Self.sample
        #expect(sample.makeRules().isEmpty)
        let script = PolicyRules().script(replacing: nil)
        #expect(
            script == "table inet podmesh-policies\ndelete table inet podmesh-policies\n")
    }

    @Test func `a policy isolates the Pods that it selects in the directions that it names`() {
        var sample = Self.sample
        sample.policy("p", of: "web", ingress: [])
        #expect(sample.chain("ingress", of: Self.web) == [reset, "drop"])
        #expect(sample.chain("egress", of: Self.web) == nil)
        #expect(sample.chain("ingress", of: "10.244.1.6") == nil)
        sample.policy("p", of: nil, egress: [])
        #expect(sample.chain("ingress", of: Self.web) == nil)
        #expect(sample.chain("egress", of: "10.244.1.6") == [reset, "drop"])
    }

    @Test func `peers are Pods of the own namespace, of chosen ones, or both together`() {
        func from(_ selection: PodSelection) -> [String]? {
            Self.ingress(NetworkPolicy.Rule(peers: [.pods(selection)]))
        }
        let client = SamplePolicies.app("client")
        let test = LabelMatcher([.init("stage", .isNoneOf(["live"]))])
        #expect(
            from(PodSelection(.named("shop"), client))
                == ["ip saddr {10.244.1.6,10.244.2.6} return", reset, "drop"])
        #expect(
            from(PodSelection(.labelled(test), SamplePolicies.app(nil)))
                == ["ip saddr {10.244.2.7,10.244.2.8} return", reset, "drop"])
        #expect(
            from(PodSelection(.labelled(test), client))
                == ["ip saddr {10.244.2.7} return", reset, "drop"])
        #expect(
            from(PodSelection(.labelled(LabelMatcher([])), client))
                == ["ip saddr {10.244.1.6,10.244.2.6,10.244.2.7} return", reset, "drop"])
    }

    @Test func `blocks lack their exceptions, and overlap`() {
        func from(_ peers: NetworkPolicy.Peer...) -> [String]? {
            Self.ingress(NetworkPolicy.Rule(peers: peers))
        }
        #expect(
            from(SamplePolicies.block("10.0.0.0/8", except: "10.1.0.0/16", "10.0.0.0/16"))
                == ["ip saddr { 10.2.0.0-10.255.255.255 } return", reset, "drop"])
        #expect(
            from(
                SamplePolicies.block("0.0.0.0/0", except: "255.255.255.255/32"),
                SamplePolicies.block("10.0.0.0/8"))
                == ["ip saddr { 0.0.0.0-255.255.255.254 } return", reset, "drop"])
        #expect(
            from(SamplePolicies.block("10.0.0.0/8"), SamplePolicies.block("0.0.0.0/0"))
                == ["return", reset, "drop"])
        #expect(from(.nobody) == [reset, "drop"])
    }

    @Test func `ports are numbers, ranges, names and protocols`() {
        func to(_ ports: NetworkPolicy.Port...) -> [String]? {
            Self.ingress(NetworkPolicy.Rule(ports: ports))
        }
        #expect(
            to(.init(.tcp, .range(80...90)), .init(.tcp, .range(91...91)), .init(.sctp, .any))
                == ["tcp dport { 80-91 } return", "meta l4proto sctp return", reset, "drop"])
        #expect(
            to(.init(.tcp, .named("http")), .init(.udp, .named("http")))
                == ["tcp dport { 8080 } return", reset, "drop"])
        #expect(to(.init(.udp, .named("http"))) == [reset, "drop"])
    }

    @Test func `a named port of an egress rule is that of the Pod on the other side`() {
        let lab = PodSelection(.labelled(LabelMatcher([])), SamplePolicies.app(nil))
        let rule = NetworkPolicy.Rule(peers: [.pods(lab)], ports: [.init(.tcp, .named("http"))])
        #expect(
            Self.egress(rule) == [
                "ip daddr {10.244.1.5,10.244.1.6,10.244.2.6,10.244.2.7,10.244.2.8} "
                    + "ip daddr . meta l4proto . th dport "
                    + "{10.244.1.5.tcp.8080,10.244.2.8.tcp.9000} return",
                reset, "drop",
            ])
    }

    @Test func `several policies add up`() {
        var sample = Self.sample
        sample.policy("a", of: "web", ingress: [.init(ports: [.init(.tcp, .range(80...80))])])
        sample.policy("b", of: nil, ingress: [.init(ports: [.init(.udp, .any)])])
        #expect(
            sample.chain("ingress", of: Self.web)
                == ["tcp dport { 80 } return", "meta l4proto udp return", reset, "drop"])
        #expect(
            sample.chain("ingress", of: "10.244.1.6") == ["meta l4proto udp return", reset, "drop"])
    }

    @Test func `egress rules cover the Pod's own node`() throws {
        var sample = Self.sample
        sample.policy("p", of: "web", ingress: [])
        let start = [
            "type filter hook input priority filter; policy accept;",
            "iifname != \"pods\" accept", "ct state established,related accept",
            "ip saddr 10.244.1.0/24 ip saddr != { 10.244.1.5, 10.244.1.6 } drop",
        ]
        #expect(sample.makeRules().input == start)
        sample.policy("p", of: "web", egress: [])
        let rules = sample.makeRules()
        let chain = try #require(rules.chains.keys.first)
        #expect(
            rules.input == start + [
                "meta nfproto ipv6 drop", "ip saddr vmap { 10.244.1.5 : jump \(chain) }",
            ])
    }

    @Test func `the rules that allow CoreDNS allow cluster DNS`() {
        var sample = Self.sample
        func open(_ peers: [NetworkPolicy.Peer], _ ports: NetworkPolicy.Port...) -> [String] {
            sample.policy("p", of: "web", egress: [.init(peers: peers, ports: ports)])
            let lines = sample.makeRules().input
            return ["udp", "tcp"].filter {
                lines.contains("ip saddr { \(Self.web) } \($0) dport 53 accept")
            }
        }
        func label(_ key: String, _ value: String) -> LabelMatcher {
            LabelMatcher([.init(key, .isOneOf([value]))])
        }
        let (system, all) = (label("name", "kube-system"), SamplePolicies.app(nil))
        let coreDNS = NetworkPolicy.Peer.pods(
            .init(.labelled(system), label("k8s-app", "kube-dns")))
        #expect(open([coreDNS]) == [])
        let isNews = sample.policies.update(
            namespace: "kube-system", labels: ["name": "kube-system"])
        #expect(isNews)
        #expect(open([coreDNS]) == ["udp", "tcp"])
        #expect(open([coreDNS], .init(.tcp, .named("dns-tcp"))) == ["tcp"])
        #expect(open([coreDNS], .init(.tcp, .range(9_153...9_153))) == [])
        #expect(open([], .init(.udp, .range(53...53))) == ["udp"])
        #expect(open([.pods(.init(.labelled(all), all))], .init(.udp, .named("dns"))) == ["udp"])
        #expect(open([.pods(.init(.labelled(system), SamplePolicies.app("traefik")))]) == [])
        #expect(open([.pods(.init(.named("shop"), label("k8s-app", "kube-dns")))]) == [])
        #expect(open([SamplePolicies.block("10.244.0.0/16")]) == ["udp", "tcp"])
        #expect(open([SamplePolicies.block("0.0.0.0/0", except: "10.0.0.0/8")]) == [])
    }

    @Test func `the way of a packet`() {
        var sample = Self.sample
        sample.policy("p", of: "web", ingress: [], egress: [])
        let rules = sample.makeRules()
        #expect(Set(rules.chains.values) == [[reset, "drop"]])
        let names = rules.chains.keys.sorted()
        #expect(
            rules.forward == [
                "type filter hook forward priority filter; policy accept;",
                "ct state established,related accept",
                #"iifname "pods" oifname "pods" meta nfproto ipv6 drop"#,
                #"iifname "pods" oifname "pods" ip daddr { 224.0.0.0/4, 255.255.255.255 } drop"#,
                "ip saddr . ip daddr { 10.244.1.5 . 10.244.1.5, 10.244.1.6 . 10.244.1.6 } accept",
                "ip saddr 10.244.1.0/24 ip saddr != { 10.244.1.5, 10.244.1.6 } drop",
                "ip daddr 10.244.1.0/24 ip daddr != { 10.244.1.5, 10.244.1.6 } drop",
                "ip saddr vmap { 10.244.1.5 : jump \(names.first ?? "") }",
                "ip daddr vmap { 10.244.1.5 : jump \(names.last ?? "") }",
            ])
    }

    @Test func `a Pod elsewhere changes only the sets that it belongs to`() {
        var sample = Self.sample
        sample.policy(
            "p", of: "web",
            ingress: [
                .init(peers: [.pods(PodSelection(.named("shop"), SamplePolicies.app("client")))])
            ])
        let before = sample.makeRules()
        let isNews = [
            sample.pod("shop", "stranger", "10.244.3.1"),
            sample.pod("shop", "client", "10.244.3.2"),
            sample.removePod("shop", "client", "10.244.2.6"),
        ]
        #expect(isNews == [false, true, true])
        let after = sample.makeRules()
        let name = after.sets.keys.first ?? ""
        #expect(
            after.script(replacing: before) == """
                delete element inet podmesh-policies \(name) { 10.244.2.6 }
                add element inet podmesh-policies \(name) { 10.244.3.2 }

                """)
        #expect(after.script(replacing: after) == "")
    }

    @Test("nft accepts the rules and their changes", .enabled(if: Nft.isAvailable))
    func realRules() throws {
        var sample = Self.sample
        let lab = PodSelection(.labelled(LabelMatcher([])), SamplePolicies.app("other"))
        let blocks = SamplePolicies.block("0.0.0.0/0", except: "10.0.0.0/8", "0.0.0.0/32")
        let rule = NetworkPolicy.Rule(
            peers: [.pods(lab), blocks],
            ports: [.init(.tcp, .named("http")), .init(.sctp, .any), .init(.udp, .range(1...9))])
        sample.policy("p", of: "web", ingress: [rule], egress: [rule])
        let first = sample.makeRules()
        sample.pod("lab", "other", "10.244.3.8", ports: [.init(name: "http", number: 9_000)])
        sample.removePod("lab", "other", "10.244.2.8")
        let second = sample.makeRules()
        sample.policy("p", of: nil, ingress: [rule, .init()])
        let third = sample.makeRules()
        try Nft.check(
            first.script(replacing: nil), second.script(replacing: first),
            third.script(replacing: second), PolicyRules().script(replacing: third))
    }

    @Test func `an address that is given again belongs to its new Pod`() {
        var sample = Self.sample
        sample.policy("p", of: "web", ingress: [])
        sample.pod("shop", "other", Self.web)
        #expect(sample.chain("ingress", of: Self.web) == nil)
        sample.removePod("shop", "web", Self.web)
        #expect(sample.makeRules().forward.contains { $0.contains(Self.web) })
        sample.removePod("shop", "other", Self.web)
        #expect(!sample.makeRules().forward.contains { $0.contains(Self.web) })
    }

    @Test func `who had an address has it again when another one gives it up`() {
        var sample = SamplePolicies()
        sample.policy("closed", of: "web", ingress: [])
        sample.pod("shop", "web", "10.244.1.5")
        // As a status says that is older than the Pod's newest sandbox.
        sample.pod("shop", "db", "10.244.1.5")
        #expect(sample.chain("ingress", of: "10.244.1.5") == nil)
        sample.removePod("shop", "db", "10.244.1.5")
        #expect(sample.chain("ingress", of: "10.244.1.5") == [reset, "drop"])
    }
}
