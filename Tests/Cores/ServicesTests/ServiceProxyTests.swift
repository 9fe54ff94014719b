import Base
import Foundation
import Gossip
import Services
import Testing

@Suite struct ServiceProxyTests {
    private static let web = SampleZone.service(
        "web",
        ServiceAssignment(
            clusterIP: "10.96.0.10",
            ports: [
                .init(name: "http", port: 80, targetPort: .name("http")),
                .init(name: "lookup", port: 53, protocol: .udp),
            ]))
    private static let http = [AssignmentPort(name: "http", number: 8_080)]
    private static let pods = [
        SampleZone.pod("web-1", ["10.244.1.5"], services: ["web"], ports: http),
        SampleZone.pod("web-2", ["10.244.2.6"], services: ["web"], ports: http),
        // No port of this name: it takes part in the numbered port only.
        SampleZone.pod("web-3", ["10.244.3.7"], services: ["web"]),
        SampleZone.pod("web-4", ["10.244.3.8"], isReady: false, services: ["web"], ports: http),
    ]

    @Test func `without Services the rules still hide Pods and refuse unused addresses`() {
        let rules = SampleProxy.proxy([]).rules
        #expect(rules.script.hasPrefix("table ip podmesh\nflush table ip podmesh\n"))
        #expect(!rules.script.contains("add element"))
        let refusal = [
            "meta l4proto tcp ip daddr . meta l4proto . th dport @unserved reject with tcp reset",
            "ip daddr . meta l4proto . th dport @unserved reject with icmp port-unreachable",
            "ip daddr 10.96.0.0/16 reject with icmp port-unreachable",
        ]
        let expected = [
            "services": [
                "ip saddr != 10.244.0.0/16 ip daddr 10.96.0.0/16 meta mark set meta mark or 0x4000",
                "ip daddr . meta l4proto . th dport vmap @services",
                "fib daddr type local meta l4proto . th dport vmap @node-ports",
            ],
            "prerouting": [
                "type nat hook prerouting priority dstnat; policy accept;", "jump services",
            ],
            "output": ["type nat hook output priority -100; policy accept;", "jump services"],
            "postrouting": [
                "type nat hook postrouting priority srcnat; policy accept;",
                "ip saddr . ip daddr @hairpins masquerade fully-random",
                "meta mark and 0x4000 == 0x4000 meta mark set meta mark xor 0x4000 "
                    + "masquerade fully-random",
                "ip saddr 10.244.0.0/16 ip daddr != 10.244.0.0/16 "
                    + "fib daddr type != local masquerade fully-random",
            ],
            "refuse-forward": ["type filter hook forward priority filter; policy accept;"]
                + refusal,
            "refuse-output": ["type filter hook output priority filter; policy accept;"] + refusal,
            "localhost": [
                "type filter hook input priority filter; policy accept;",
                "iifname != \"lo\" ip daddr 127.0.0.0/8 ct state != { established, related } "
                    + "ct status and dnat == 0 drop",
            ],
        ]
        for (name, chain) in expected { #expect(rules.chain(name) == chain) }
    }

    @Test func `each port of a Service spreads over its ready endpoints by shared chains`() {
        let rules = SampleProxy.proxy([Self.web] + Self.pods).rules
        let (http, lookup) = ("10.96.0.10 . tcp . 80 : ", "10.96.0.10 . udp . 53 : ")
        #expect(rules.elements("services") == [http + "goto spread-2", lookup + "goto spread-3"])
        #expect(
            rules.chain("spread-3") == [
                "numgen random mod 3 vmap "
                    + "{ 0 : goto endpoint-0, 1 : goto endpoint-1, 2 : goto endpoint-2 }"
            ])
        #expect(
            rules.chain("endpoint-2") == [
                "meta l4proto { tcp, udp, sctp } dnat ip addr . port to "
                    + "ip daddr . meta l4proto . th dport map @endpoint-2"
            ])
        #expect(
            (0...3).map { rules.elements("endpoint-\($0)") } == [
                [http + "10.244.1.5 . 8080", lookup + "10.244.1.5 . 53"],
                [http + "10.244.2.6 . 8080", lookup + "10.244.2.6 . 53"],
                [lookup + "10.244.3.7 . 53"], [],
            ])
        #expect(
            rules.elements("hairpins") == [
                "10.244.1.5 . 10.244.1.5", "10.244.2.6 . 10.244.2.6", "10.244.3.7 . 10.244.3.7",
            ])
        #expect(
            SampleProxy.script(Self.pods.reversed() + [Self.web]) == rules.script,
            "the order of the rows does not matter")
    }

    @Test func `a node port leads to the same endpoints and back through the machine`() {
        let service = SampleZone.service(
            "open",
            ServiceAssignment(
                clusterIP: "10.96.0.12",
                ports: [.init(name: "", port: 80, nodePort: 30_080), .init(name: "b", port: 81)]))
        let pod = SampleZone.pod("a", ["10.244.1.1"], services: ["open"])
        let rules = SampleProxy.script([service, pod])
        #expect(
            rules.contains(
                """
                  chain external-0 {
                    meta mark set meta mark or 0x4000
                    goto service-0
                  }
                """))
        #expect(rules.contains(" node-ports { tcp . 30080 : goto external-0 }\n"))
        #expect(!rules.contains("external-1"))
        #expect(!SampleProxy.script([service]).contains("30080"))
    }

    @Test func `a Service with a node port has a chain of its own`() {
        let service = SampleZone.service(
            "open",
            ServiceAssignment(
                clusterIP: "10.96.0.11", ports: [.init(name: "", port: 80, nodePort: 30_080)]))
        let one = SampleZone.pod("a", ["10.244.1.1"], services: ["open"])
        let two = SampleZone.pod("b", ["10.244.1.2"], services: ["open"])
        #expect(
            SampleProxy.proxy([service, one]).rules.chain("service-0")
                == ["meta l4proto tcp dnat to 10.244.1.1:80"])
        let spread = [
            "meta l4proto tcp dnat ip addr . port to numgen random mod 2 "
                + "map { 0 : 10.244.1.1 . 80, 1 : 10.244.1.2 . 80 }"
        ]
        #expect(SampleProxy.proxy([service, one, two]).rules.chain("service-0") == spread)
    }

    @Test func `a Service with many endpoints has one, too`() {
        let service = SampleZone.service(
            "big", ServiceAssignment(clusterIP: "10.96.0.11", ports: [.init(name: "", port: 80)]))
        let pods = (1...17).map {
            SampleZone.pod("p\($0)", ["10.244.1.\($0)"], services: ["big"])
        }
        let rules = SampleProxy.proxy([service] + pods).rules
        #expect(rules.elements("endpoint-0").isEmpty)
        #expect(rules.chain("service-0")?.first?.contains("mod 17 map { 0 : ") == true)
    }

    @Test func `with affinity a client is led where it was, as long as that is an endpoint`() {
        let service = SampleZone.service(
            "sticky",
            ServiceAssignment(
                clusterIP: "10.96.0.11", ports: [.init(name: "", port: 80)],
                clientIPAffinitySeconds: 60))
        let client =
            "ip saddr . (ip daddr and 0.0.0.0 xor 10.96.0.11) . meta l4proto . "
            + "(meta mark and 0 xor 80)"
        let pods = (1...2).map {
            SampleZone.pod("p\($0)", ["10.244.1.\($0)"], services: ["sticky"])
        }
        let rules = SampleProxy.proxy([service] + pods).rules
        #expect(
            rules.chain("service-0") == [
                "ct mark set \(client) map @clients",
                "ct mark vmap { 183763201 : goto service-0-0, 183763202 : goto service-0-1 }",
                "numgen random mod 2 vmap { 0 : goto service-0-0, 1 : goto service-0-1 }",
            ])
        #expect(
            rules.chain("service-0-1") == [
                "ct mark set 0",
                "update @clients { \(client) timeout 60s : 183763202 }",
                "meta l4proto tcp dnat to 10.244.1.2:80",
            ])
        #expect(rules.script.contains("add map ip podmesh clients {"))
        #expect(!SampleProxy.script([Self.web] + Self.pods).contains("clients"))
    }

    @Test func `endpoints written by hand serve the ports that have the Service's names`() {
        let https = [AssignmentPort(name: "https", number: 6_443)]
        let service = SampleZone.service(
            "kubernetes",
            ServiceAssignment(
                clusterIP: "10.96.0.1",
                ports: [
                    .init(name: "https", port: 443, targetPort: .number(1), nodePort: 30_443),
                    .init(name: "other", port: 444, targetPort: .name("https")),
                ],
                manualEndpoints: [
                    .init(address: "192.0.2.1", ports: https), .init(address: "192.0.2.3"),
                    .init(address: "192.0.2.2", isReady: false, ports: https),
                    .init(address: "fd00::1", ports: https),
                ]))
        let rules = SampleProxy.proxy([service]).rules
        #expect(rules.chain("service-0") == ["meta l4proto tcp dnat to 192.0.2.1:6443"])
        #expect(rules.chain("service-1") == nil)
    }

    @Test func `two rows with one address share the map without a key twice`() {
        let twin = SampleZone.service(
            "wob", ServiceAssignment(clusterIP: "10.96.0.10", ports: [.init(name: "", port: 80)]))
        let pod = SampleZone.pod("wob-1", ["10.244.9.9"], services: ["wob"])
        let rules = SampleProxy.proxy([Self.web, twin, pod] + Self.pods).rules
        for map in ["services", "endpoint-0"] {
            #expect(rules.elements(map).count { $0.hasPrefix("10.96.0.10 . tcp . 80 : ") } == 1)
        }
    }

    @Test func `headless Services and aliases need no rules`() {
        let headless = SampleZone.service(
            "db", ServiceAssignment(ports: [.init(name: "", port: 1)]))
        let alias = SampleZone.service("away", ServiceAssignment(externalName: "example.com"))
        let pod = SampleZone.pod("db-0", ["10.244.1.1"], services: ["db", "away"])
        #expect(SampleProxy.script([headless, alias, pod]) == SampleProxy.script([]))
    }

    @Test func `an address that is none never reaches the script`() {
        let service = SampleZone.service(
            "evil",
            ServiceAssignment(
                clusterIP: "10.96.0.1; flush ruleset", ports: [.init(name: "", port: 80)]))
        let target = SampleZone.pod("p", ["10.244.1.1 }\nflush ruleset"], services: ["web"])
        let rules = SampleProxy.script([service, Self.web, target])
        #expect(!rules.contains("flush ruleset"))
        #expect(rules == SampleProxy.script([]))
    }

    @Test func `an update says whether the rules may have changed`() {
        var proxy = SampleProxy.proxy([])
        let hasty = ServiceAssignment(publishNotReadyAddresses: true)
        func starting(_ service: String, _ addresses: [String]) -> AssignmentEntry {
            SampleZone.pod("starting", addresses, isReady: false, services: [service])
        }
        let rows: [(AssignmentEntry, Bool)] = [
            (Self.web, true), (Self.web, false), (Self.pods[0], true),
            (starting("web", []), false), (starting("web", ["10.244.5.6"]), false),
            (SampleZone.service("hasty", hasty), true), (starting("hasty", []), false),
            (starting("hasty", ["10.244.5.6"]), true),
            (SampleZone.pod("lonely", ["10.244.5.5"]), false),
            (SampleZone.removal(Self.pods[0].key), true),
            (SampleZone.removal(Self.web.key), true),
        ]
        for (row, expected) in rows {
            let mayDiffer = proxy.update(row)
            #expect(mayDiffer == expected, "\(row.key)")
        }
        #expect(proxy.rules.script == SampleProxy.script([]))
    }

    // MARK: The real program

    @Test("nft accepts the rules, in a network of its own", .enabled(if: Nft.isAvailable))
    func realRules() throws {
        let sticky = SampleZone.service(
            "sticky",
            ServiceAssignment(
                clusterIP: "10.96.0.11",
                ports: [
                    .init(name: "", port: 80, nodePort: 30_080),
                    .init(name: "s", port: 81, protocol: .sctp),
                ],
                clientIPAffinitySeconds: 60,
                externalAddresses: .init(
                    fixed: ["192.0.2.80"], balanced: ["192.0.2.81"],
                    sourceRanges: ["10.0.0.0/8", "10.1.0.0/16"]),
                keepsInternalTraffic: true, keepsExternalTraffic: true))
        let unserved = SampleZone.service(
            "unserved",
            ServiceAssignment(
                clusterIP: "10.96.0.12", ports: [.init(name: "", port: 80)],
                externalAddresses: .init(fixed: ["192.0.2.82"])))
        let more = Self.pods.enumerated().map {
            SampleZone.pod("s\($0.offset)", ["10.244.7.\($0.offset)"], services: ["sticky"])
        }
        let all = [Self.web, sticky, unserved] + Self.pods + more
        for entries in [[], [Self.web] + Self.pods, all] {
            try Nft.check(SampleProxy.script(entries))
        }
        #expect(throws: Nft.Refusal.self, "the check itself can fail") {
            try Nft.check("table ip podmesh { nonsense }")
        }
    }
}

/// Runs `nft` twice over scripts in a fresh network namespace, which vanishes with the process:
/// the second run replaces what the first one made.
enum Nft {
    struct Refusal: Error { var message: String }

    static var isAvailable: Bool { (try? check("")) != nil }

    static func check(_ scripts: String...) throws { _ = try list(after: scripts + scripts) }

    /// The kernel's rules after these transactions.
    static func list(after scripts: [String]) throws -> String {
        let file = FileManager.default.temporaryDirectory.appending(path: "nft-\(UUID())")
        let load = scripts.map { "nft --file - <<END\n\($0)END\n" }.joined()
        try (load + "nft list ruleset\n").write(to: file, atomically: false, encoding: .utf8)
        defer { try? FileManager.default.removeItem(at: file) }
        let process = Process()
        process.executableURL = URL(filePath: "/usr/bin/env")
        process.arguments = ["unshare", "--net", "sh", "-e", file.path]
        let output = Pipe()
        (process.standardOutput, process.standardError) = (output, output)
        try process.run()
        let data = output.fileHandleForReading.readDataToEndOfFile()
        let text = String(decoding: data, as: UTF8.self)
        process.waitUntilExit()
        guard process.terminationStatus == 0 else { throw Refusal(message: text) }
        return text
    }
}
