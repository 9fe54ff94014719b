import Base
import Gossip
import Services
import Testing

@Suite struct ProxyTableTests {
    private static func service(_ number: Int) -> AssignmentEntry {
        SampleZone.service(
            "s\(number)",
            ServiceAssignment(
                clusterIP: "10.96.\(number / 250).\(number % 250)",
                ports: [.init(name: "", port: 80)]))
    }

    @Test func `a new endpoint changes only the elements of its Service`() {
        let pods = (0..<1_000).map {
            SampleZone.pod("p\($0)", ["10.244.\($0 / 250).\($0 % 250)"], services: ["s\($0)"])
        }
        var proxy = SampleProxy.proxy((0..<1_000).map(Self.service) + pods)
        var table = ProxyTable(proxy)
        _ = proxy.update(SampleZone.pod("q", ["10.244.9.9"], services: ["s7"]))
        #expect(
            table.update(to: proxy).script == """
                delete element ip podmesh services { 10.96.0.7 . tcp . 80 }
                add element ip podmesh services { 10.96.0.7 . tcp . 80 : goto spread-2 }
                add element ip podmesh hairpins { 10.244.9.9 . 10.244.9.9 }
                add element ip podmesh endpoint-1 { 10.96.0.7 . tcp . 80 : 10.244.9.9 . 80 }

                """)
        #expect(table.update(to: proxy).script.isEmpty)
    }

    @Test func `an external IP cannot take the cluster IP of another Service`() {
        let thief = ServiceAssignment(
            clusterIP: "10.96.0.9", ports: [.init(name: "", port: 80)],
            externalAddresses: .init(fixed: ["10.96.0.1"]))
        let pod = SampleZone.pod("p", ["10.244.1.1"], services: ["a", "s1"])
        let rules = SampleProxy.proxy([SampleZone.service("a", thief), Self.service(1), pod]).rules
        #expect(rules.elements("services").first == "10.96.0.1 . tcp . 80 : goto spread-1")
    }

    @Test func `stale UDP flows are looked for only where the endpoints changed`() {
        var service = ServiceAssignment(clusterIP: "10.96.0.9")
        service.ports = [.init(name: "", port: 53, protocol: .udp)]
        var proxy = SampleProxy.proxy([SampleZone.service("udp", service), Self.service(1)])
        var table = ProxyTable(proxy)
        for (name, hasTargets) in [("udp", true), ("s1", false)] {
            _ = proxy.update(SampleZone.pod(name, ["10.244.1.1"], services: [name]))
            #expect(table.update(to: proxy).datagramTargets.isEmpty != hasTargets)
        }
    }

    /// Few names and addresses, so that Services collide and share endpoints.
    private static func change(_ proxy: inout ServiceProxy, _ random: inout Random) {
        func draw(_ count: Int) -> Int { Int(random.next() % UInt64(count)) }
        let node = SampleZone.machine(1 + draw(3))
        switch draw(12) {
        case 0: _ = proxy.setSilent(draw(2) == 0, node: node)
        case 1: _ = proxy.setZone(["a", "b", nil][draw(3)], ofNode: node.text)
        case 2: _ = proxy.update(SampleZone.removal(.service("default", "s\(draw(5))")))
        case 3: _ = proxy.update(SampleZone.removal(.pod("default", "p\(draw(8))")))
        case 4...7:
            let pod = SampleZone.pod(
                "p\(draw(8))", ["10.244.1.\(draw(8))"], isReady: draw(5) > 0,
                isTerminating: draw(5) == 0, services: ["s\(draw(2))", "s\(2 + draw(3))"],
                on: 1 + draw(3))
            _ = proxy.update(pod)
        default:
            var service = ServiceAssignment(clusterIP: "10.\(96 + draw(2)).0.\(draw(3))")
            service.ports = (0...draw(2)).map {
                .init(
                    name: "p\($0)", port: UInt16(80 + $0), protocol: draw(4) == 0 ? .udp : .tcp,
                    nodePort: draw(3) == 0 ? UInt16(30_000 + draw(2)) : 0)
            }
            if draw(4) == 0 { service.externalAddresses.fixed = ["192.0.2.\(draw(2))"] }
            if draw(4) == 0 { service.externalAddresses.balanced = ["192.0.2.\(draw(2))"] }
            if draw(4) == 0 { service.externalAddresses.sourceRanges = ["10.0.0.0/8"] }
            if draw(5) == 0 { service.clientIPAffinitySeconds = 60 }
            service.keepsInternalTraffic = draw(6) == 0
            service.keepsExternalTraffic = draw(3) == 0
            service.healthCheckPort = service.keepsExternalTraffic ? 31_000 : 0
            service.distribution = draw(4) == 0 ? .sameZone : .even
            _ = proxy.update(SampleZone.service("s\(draw(5))", service))
        }
    }

    @Test func `only a load balancer's own rows concern the balanced addresses`() {
        var service = ServiceAssignment(clusterIP: "10.96.0.9", ports: [.init(name: "", port: 80)])
        service.externalAddresses.balanced = ["192.0.2.1"]
        var local = service
        local.keepsExternalTraffic = true
        let services = [
            Self.service(1), SampleZone.service("cluster", service),
            SampleZone.service("local", local),
        ]
        let pods = services.map {
            SampleZone.pod($0.key.name, ["10.244.1.1"], services: [$0.key.name])
        }
        let proxy = SampleProxy.proxy(services + pods)
        #expect(services.map { proxy.isBalanced($0.key) } == [false, true, true])
        #expect(pods.map { proxy.isBalanced($0.key) } == [false, false, true])
    }

    /// Chains with rules and sets with elements, each in no order. The affinity map always stays.
    private static func contents(_ listing: String) -> [String: [String]] {
        var blocks: [String: [String]] = [:]
        var name = ""
        for line in listing.split(separator: "\n") {
            if line.hasPrefix("\t\t") {
                let text = line.replacing("elements = {", with: "").replacing("}", with: "")
                blocks[name, default: []] += text.split(separator: ",").map {
                    $0.split(whereSeparator: \.isWhitespace).joined(separator: " ")
                }
            } else {
                name = String(line)
            }
        }
        return blocks.filter { !$0.key.contains("clients") }.mapValues { $0.sorted() }
    }

    @Test(
        "the kernel ends up as after a full load", .enabled(if: Nft.isAvailable), arguments: 1...4)
    func differences(seed: Int) throws {
        var random = Random(seed: UInt64(seed))
        var proxy = SampleProxy.proxy([])
        var table = ProxyTable(proxy)
        var scripts = [table.rules.script]
        for _ in 0..<60 {
            for _ in 0...random.next() % 3 { Self.change(&proxy, &random) }
            let change = table.update(to: proxy)
            scripts.append(change.script)
            // A new table numbers its chains differently.
            let lines = [table.rules, proxy.rules].map {
                $0.script.replacing(/(service|local|external|guarded)-\d+/) { "\($0.1)" }
                    .split(separator: "\n").sorted()
            }
            #expect(lines[0] == lines[1])
            #expect(change.healthChecks == proxy.rules.healthChecks)
        }
        let expected = Self.contents(try Nft.list(after: [table.rules.script]))
        #expect(Self.contents(try Nft.list(after: scripts)) == expected)
        let reloaded = try Nft.list(after: scripts.prefix(30) + [table.rules.script])
        #expect(Self.contents(reloaded) == expected)
    }
}
