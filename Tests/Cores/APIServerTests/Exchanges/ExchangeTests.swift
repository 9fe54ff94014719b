import APIServer
import Foundation
import JSON
import Testing

/// Each file in `Fixtures/Exchanges` is a conversation with the API, written against Kubernetes'
/// specification. `UPDATE=1 swift test` writes what is answered into the files.
@Suite struct ExchangeTests {
    private static let folder = URL(fileURLWithPath: #filePath)
        .deletingLastPathComponent().deletingLastPathComponent()
        .appendingPathComponent("Fixtures/Exchanges")

    static let names: [String] = {
        let files = try? FileManager.default.contentsOfDirectory(atPath: folder.path)
        return (files ?? []).filter { $0.hasSuffix(".txt") }.map { String($0.dropLast(4)) }.sorted()
    }()

    @Test func thereIsAFileForEveryVerb() {
        let verbs = [
            "create", "delete", "deletecollection", "get", "list", "patch-apply", "patch-json",
            "patch-merge", "patch-strategic", "refusals", "update", "watch",
        ]
        #expect(Set(verbs).subtracting(Self.names) == [])
    }

    @Test(arguments: names)
    func answersAreThoseOfTheFile(_ name: String) throws {
        let file = Self.folder.appendingPathComponent("\(name).txt")
        var exchanges = try Exchange.read(String(contentsOf: file, encoding: .utf8))
        #expect(!exchanges.isEmpty)
        var harness = try VerbsHarness()
        for index in exchanges.indices {
            let exchange = exchanges[index]
            let (code, headers, answer) = try harness.answer(exchange)
            let place = "\(name): \(exchange.method.rawValue) \(exchange.path)"
            exchanges[index].code = code
            exchanges[index].answerHeaders = headers
            exchanges[index].answer = answer?.keepingStars(of: exchange.answer)
            if ProcessInfo.processInfo.environment["UPDATE"] != nil { continue }
            #expect(code == exchange.code, "\(place)\n\(answer?.text ?? "")")
            #expect(headers == exchange.answerHeaders, "\(place)")
            let difference = (answer ?? .null).difference(from: exchange.answer ?? .null)
            #expect(difference == nil, "\(place)")
        }
        guard ProcessInfo.processInfo.environment["UPDATE"] != nil else { return }
        try exchanges.map(\.text).joined(separator: "\n")
            .write(to: file, atomically: true, encoding: .utf8)
    }
}

extension VerbsHarness {
    /// The code, the headers that clients show, and the document of an answer.
    fileprivate mutating func answer(
        _ exchange: Exchange
    ) throws -> (code: Int, headers: [String], answer: JSON?) {
        let accept = exchange.header("Accept") ?? "application/json"
        if exchange.path.contains("watch=") {
            var stream = try watch(exchange.path, accept: accept)
            return (200, [], .array(try events(of: &stream)))
        }
        let request = request(
            exchange.method, exchange.path, exchange.body, accept: accept,
            contentType: exchange.header("Content-Type") ?? "application/json")
        let response = try run(request)
        let headers = response.headers.filter { $0.name == "Warning" || $0.name == "Retry-After" }
            .map { "\($0.name): \($0.value)" }
        return (response.code, headers, try? JSON(parsing: response.body))
    }
}
