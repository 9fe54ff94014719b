import Base
import Gossip
import Services
import Testing

/// Which endpoints a machine leads clients to, and by which of a Service's addresses.
@Suite struct ProxyPolicyTests {
    private static func service(
        nodePort: UInt16 = 0, change: (inout ServiceAssignment) -> Void = { _ in }
    ) -> AssignmentEntry {
        var service = ServiceAssignment(
            clusterIP: "10.96.0.10", ports: [.init(name: "", port: 80, nodePort: nodePort)])
        change(&service)
        return SampleZone.service("web", service)
    }

    /// A Pod whose address ends with its machine's number.
    private static func pod(on machine: Int, isTerminating: Bool = false) -> AssignmentEntry {
        SampleZone.pod(
            "web-\(machine)", ["10.244.0.\(machine)"], isTerminating: isTerminating,
            services: ["web"], on: machine)
    }

    private static func leads(to machine: Int) -> [String] {
        ["meta l4proto tcp dnat to 10.244.0.\(machine):80"]
    }

    @Test func `endpoints on a silent node are used only when there are no others`() throws {
        var proxy = SampleProxy.proxy([Self.service(), Self.pod(on: 2), Self.pod(on: 3)])
        let all = proxy.rules
        let (second, third) = (MachineName("machine-2"), MachineName("machine-3"))
        _ = proxy.setSilent(true, node: try #require(second))
        #expect(proxy.rules == SampleProxy.proxy([Self.service(), Self.pod(on: 3)]).rules)
        _ = proxy.setSilent(true, node: try #require(third))
        #expect(proxy.rules == all)
    }

    // MARK: Traffic policies

    @Test func `traffic that is kept inside reaches endpoints of this machine only`() {
        let service = Self.service { $0.keepsInternalTraffic = true }
        let rules = SampleProxy.proxy([service, Self.pod(on: 1), Self.pod(on: 2)]).rules
        #expect(rules.chain("local-0") == Self.leads(to: 1))
        #expect(rules.chain("service-0") == nil)
        #expect(rules.script.contains("{ 10.96.0.10 . tcp . 80 : goto local-0 }"))
        let elsewhere = SampleProxy.script([service, Self.pod(on: 2)])
        #expect(elsewhere.contains("{ 10.96.0.10 . tcp . 80 : drop }"))
    }

    @Test func `traffic from outside that is kept on a machine keeps the client's address`() {
        let service = Self.service(nodePort: 30_080) { $0.keepsExternalTraffic = true }
        let rules = SampleProxy.proxy([service, Self.pod(on: 1), Self.pod(on: 2)]).rules
        let cluster = [
            "ip saddr 10.244.0.0/16 goto service-0",
            "fib saddr type local meta mark set meta mark or 0x4000",
            "fib saddr type local goto service-0",
        ]
        #expect(rules.chain("external-0") == cluster + ["goto local-0"])
        #expect(rules.chain("local-0") == Self.leads(to: 1))
        #expect(rules.script.contains("{ 10.96.0.10 . tcp . 80 : goto service-0 }"))
        let elsewhere = SampleProxy.proxy([service, Self.pod(on: 2)]).rules
        #expect(elsewhere.chain("external-0") == cluster + ["drop"])
        #expect(elsewhere.chain("service-0") == Self.leads(to: 2))
    }

    @Test func `load balancers hear whether this machine has endpoints that stay`() {
        let service = Self.service(nodePort: 30_080) {
            $0.keepsExternalTraffic = true
            $0.healthCheckPort = 30_100
        }
        func check(_ pods: [AssignmentEntry]) -> HealthCheck? {
            SampleProxy.proxy([service] + pods).rules.healthChecks.first
        }
        let both = check([Self.pod(on: 1), Self.pod(on: 2)])
        #expect(both?.port == 30_100)
        #expect(both?.code == 200)
        #expect(
            both?.document == #"{"service":{"namespace":"default","name":"web"},"#
                + #""localEndpoints":1,"serviceProxyHealthy":true}"#)
        #expect(
            both?.headers.map { "\($0): \($1)" } == ["X-Load-Balancing-Endpoint-Weight: 1"])
        for pods in [[], [Self.pod(on: 2)], [Self.pod(on: 1, isTerminating: true)]] {
            #expect(check(pods)?.localEndpoints == 0)
            #expect(check(pods)?.code == 503)
        }
        #expect(SampleProxy.proxy([Self.service(nodePort: 30_080)]).rules.healthChecks.isEmpty)
    }

    // MARK: Endpoints

    @Test func `endpoints that end serve where none is ready`() {
        let service = Self.service { $0.keepsInternalTraffic = true }
        let leaving = Self.pod(on: 1, isTerminating: true)
        let other = Self.pod(on: 2)
        let local = SampleProxy.proxy([service, leaving, other]).rules
        #expect(local.chain("local-0") == Self.leads(to: 1))
        let open = Self.service(nodePort: 30_080)
        let both = SampleProxy.proxy([open, leaving, other]).rules
        #expect(both.chain("service-0") == Self.leads(to: 2))
        let last = SampleProxy.proxy([open, leaving]).rules
        #expect(last.chain("service-0") == Self.leads(to: 1))
    }

    /// Each case: what the Service prefers, the machines with a Pod, and the one that is chosen;
    /// nil for all of them. Machines 1 and 2 are in one zone, 3 in another, 4 in none.
    private static let preferences:
        [(ServiceAssignment.Distribution, machines: [Int], chosen: Int?)] = [
            (.even, [1, 3], nil),
            (.sameNode, [1, 2, 3], 1),
            (.sameNode, [2, 3], 2),
            (.sameZone, [1, 3], 1),
            (.sameZone, [2, 3], 2),
            (.sameZone, [1, 2], nil),
            (.sameZone, [1, 4], nil),
            (.sameNode, [1, 4], 1),
            (.sameZone, [3], 3),
        ]

    @Test("near endpoints are preferred where the Service wants it", arguments: preferences.indices)
    func distribution(_ index: Int) {
        let (distribution, machines, chosen) = Self.preferences[index]
        let service = Self.service(nodePort: 30_080) { $0.distribution = distribution }
        var proxy = SampleProxy.proxy([service] + machines.map { Self.pod(on: $0) })
        for (machine, zone) in [(1, "a"), (2, "a"), (3, "b")] {
            let mayDiffer = proxy.setZone(zone, ofNode: "machine-\(machine)")
            #expect(mayDiffer)
            let differsAgain = proxy.setZone(zone, ofNode: "machine-\(machine)")
            #expect(!differsAgain)
        }
        let rules = proxy.rules.chain("service-0")
        if let chosen {
            #expect(rules == Self.leads(to: chosen))
        } else {
            #expect(rules?.first?.contains("mod \(machines.count)") == true)
        }
    }

    /// Each case: the zones that two endpoints written by hand are meant for, and which serve.
    private static let hints: [([[String]], serving: String)] = [
        ([["a"], ["b"]], "to 192.0.2.1:80"),
        ([["b", "a"], ["a"]], "mod 2"),
        ([["a"], []], "mod 2"),
        ([["b"], ["b"]], "mod 2"),
    ]

    @Test("hints of endpoints written by hand are followed", arguments: hints.indices)
    func manualHints(_ index: Int) {
        let (zones, serving) = Self.hints[index]
        let service = Self.service(nodePort: 30_080) {
            $0.manualEndpoints = zones.enumerated().map { number, zones in
                ServiceAssignment.ManualEndpoint(
                    address: "192.0.2.\(number + 1)", hints: .init(zones: zones),
                    ports: [AssignmentPort(name: "", number: 80)])
            }
        }
        var proxy = SampleProxy.proxy([service])
        _ = proxy.setZone("a", ofNode: "machine-1")
        #expect(proxy.rules.chain("service-0")?.first?.contains(serving) == true)
    }

    // MARK: Addresses

    @Test func `outside addresses lead to the Service, a balancer's only from where it may`() {
        let service = Self.service {
            $0.externalAddresses = .init(
                fixed: ["192.0.2.80", "10.96.0.10", "none"], balanced: ["192.0.2.81"],
                sourceRanges: [" 198.51.100.0/24 ", "2001:db8::/32"])
        }
        let rules = SampleProxy.proxy([service, Self.pod(on: 1)]).rules
        #expect(
            rules.elements("services") == [
                "10.96.0.10 . tcp . 80 : goto service-0",
                "192.0.2.80 . tcp . 80 : goto external-0",
                "192.0.2.81 . tcp . 80 : goto guarded-0",
            ])
        #expect(
            rules.chain("guarded-0")
                == ["ip saddr != { 198.51.100.0/24 } drop", "goto external-0"])
        #expect(
            rules.chain("external-0")
                == ["meta mark set meta mark or 0x4000", "goto service-0"])
        #expect(
            SampleProxy.proxy([service]).rules.elements("unserved")
                == ["192.0.2.80 . tcp . 80", "192.0.2.81 . tcp . 80"])
    }

    @Test func `a Service of a further range refuses by its own address, without endpoints`() {
        let service = Self.service { $0.clusterIP = "10.97.0.5" }
        let rules = SampleProxy.proxy([service]).rules
        #expect(rules.elements("unserved") == ["10.97.0.5 . tcp . 80"])
    }

    @Test func `a Service that is left to another proxy has no rules`() {
        let service = Self.service(nodePort: 30_080) { $0.isProxied = false }
        #expect(SampleProxy.script([service, Self.pod(on: 1)]) == SampleProxy.script([]))
    }

    // MARK: UDP

    private static let flows = """
        udp 17 29 src=10.244.9.9 dst=10.96.0.10 sport=1 dport=53 src=10.244.0.1 dst=10.244.9.9 \
        sport=53 dport=1 [ASSURED] mark=0 use=1
        udp 17 29 src=10.244.9.9 dst=10.96.0.10 sport=2 dport=53 [UNREPLIED] src=10.244.0.7 \
        dst=10.244.9.9 sport=53 dport=2 mark=0 use=1
        udp 17 29 src=10.244.9.8 dst=10.96.0.10 sport=3 dport=53 src=10.244.0.7 dst=10.244.9.8 \
        sport=53 dport=3 mark=0 use=1
        udp 17 29 src=192.0.2.9 dst=192.0.2.1 sport=4 dport=30053 src=192.0.2.1 dst=192.0.2.9 \
        sport=30053 dport=4 mark=0 use=1
        udp 17 29 src=10.244.9.9 dst=10.96.0.99 sport=5 dport=53 src=10.244.0.7 dst=10.244.9.9 \
        sport=53 dport=5 mark=0 use=1
        what is no flow
        """

    @Test func `UDP flows that lead to no endpoint are found, once for each endpoint`() {
        let service = Self.service {
            $0.ports = [.init(name: "", port: 53, protocol: .udp, nodePort: 30_053)]
        }
        let targets = SampleProxy.proxy([service, Self.pod(on: 1)]).rules.datagramTargets
        #expect(
            targets.staleFlows(in: Self.flows) == [
                ["--orig-dst", "10.96.0.10", "--orig-port-dst", "53", "--reply-src", "10.244.0.7"],
                ["--orig-port-dst", "30053", "--reply-src", "192.0.2.1"],
            ])
        #expect(SampleProxy.proxy([service]).rules.datagramTargets.isEmpty)
        #expect(SampleProxy.proxy([Self.service(), Self.pod(on: 1)]).rules.datagramTargets.isEmpty)
    }
}
