import Base
import Services
import Testing

@Suite struct FixedNameTests {
    private var zone = SampleZone.zone

    init() {
        zone.fixedNames = FixedNames(
            """
            NAS.home.example. 192.0.2.9 192.0.2.8 192.0.2.9
            *.home.example web.default.svc.cluster.local
            files.example nas.home.example
            away.example www.example.com
            loop.example loop.example
            web.default.svc.cluster.local 192.0.2.1
            """)
    }

    @Test(arguments: [
        ("nas.HOME.example", DNSType.a, "192.0.2.8 192.0.2.9"),
        ("nas.home.example", .aaaa, ""),
        ("nas.home.example", .https, ""),
        ("git.home.example", .a, "web.default.svc.cluster.local. 10.96.0.10"),
        ("files.example", .a, "nas.home.example. 192.0.2.8 192.0.2.9"),
        ("away.example", .a, "follow www.example.com"),
        ("web.default.svc.cluster.local", .a, "10.96.0.10"),
        ("home.example", .a, "forward"),
        ("example.com.home.example", .a, "forward"),
        ("_acme-challenge.home.example", .txt, "forward"),
        ("nas.home.example", .soa, "forward"),
        ("loop.example", .a, "forward"),
        ("", .a, "forward"),
    ])
    func `fixed names replace addresses only`(name: String, type: DNSType, wanted: String) {
        switch zone.resolve(DNSQuestion(name: name, type: type)) {
        case .forward: #expect(wanted == "forward")
        case .follow(_, let next): #expect(wanted == "follow \(next.name)")
        case .answer(let answer):
            let data = answer.answers.compactMap { DNSText.text($0).split(separator: " ").last }
            #expect(answer.code == .noError && data.joined(separator: " ") == wanted)
        }
    }

    @Test mutating func `a change makes cached responses stale`() {
        let before = zone.version
        zone.fixedNames = FixedNames("")
        #expect(zone.version > before)
    }
}
