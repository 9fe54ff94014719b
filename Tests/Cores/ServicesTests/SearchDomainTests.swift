import Base
import Services
import Testing

@Suite struct SearchDomainTests {
    private static let (empty, address) = (header(0, answers: 0), header(0, answers: 1))
    private static let (absent, failed) = (header(3, answers: 0), header(2, answers: 0))

    private static func header(_ code: UInt8, answers: UInt8) -> [UInt8] {
        [0, 0, 0x81, code, 0, 1, 0, answers, 0, 0, 0, 0]
    }

    private func check(_ name: String, _ type: DNSType = .a, after response: [UInt8]?)
        -> SearchDomains.Check?
    {
        var domains = SearchDomains()
        let query = DNSQuery(id: 1, question: DNSQuestion(name: name, type: type))
        return domains.check(query, after: response, at: .zero) { ["Corp.test"] }
    }

    @Test func `an empty response means no such name only if the other family has none`() throws {
        let check = try #require(self.check("example.com.CORP.test", .aaaa, after: Self.empty))
        #expect(check.question == DNSQuestion(name: "example.com.corp.test", type: .a))
        let responses = [Self.empty, Self.absent, Self.address, Self.failed, nil]
        #expect(responses.map(check.confirmsAbsence) == [true, true, false, false, false])
    }

    @Test(arguments: [failed, header(5, answers: 0), nil])
    func `an error means no such name only if the name resolves without the domain`(
        error: [UInt8]?
    ) throws {
        #expect(self.check("printer.corp.test", after: error) == nil)
        let check = try #require(self.check("example.com.corp.test", after: error))
        #expect(check.question == DNSQuestion(name: "example.com", type: .a))
        let responses = [Self.empty, Self.absent, Self.address, Self.failed, nil]
        #expect(responses.map(check.confirmsAbsence) == [false, false, true, false, false])
    }

    @Test func `other names, types and responses stand`() {
        #expect(check("a.corp.test", after: Self.address) == nil)
        #expect(check("a.corp.test", after: Self.absent) == nil)
        #expect(check("a.corp.test", .txt, after: Self.empty) == nil)
        for name in ["corp.test", "a.notcorp.test"] {
            #expect(check(name, after: Self.empty) == nil)
        }
    }
}
