import APIServer
import Foundation
import JSON
import Testing

/// One request and its answer, as `Fixtures/Exchanges` spells them:
///
///     POST /api/v1/namespaces/default/configmaps?dryRun=All
///     Content-Type: application/json
///     {"apiVersion": "v1", …}
///     ==> 201
///     Warning: 299 - "…"
///     {"apiVersion": "v1", …}
///
/// In an answer, `"*"` stands for any value that is there. A watch is answered with the list of its
/// events up to then. Lines that begin with `#` are for people.
struct Exchange {
    var comments: [String] = []
    var method = APIRequest.Method.get
    var path = ""
    var headers: [(name: String, value: String)] = []
    var body: JSON?
    var code = 0
    var answerHeaders: [String] = []
    var answer: JSON?

    func header(_ name: String) -> String? {
        headers.first { $0.name.lowercased() == name.lowercased() }?.value
    }

    private static let arrow = "==> "

    static func read(_ text: String) throws -> [Exchange] {
        var exchanges: [Exchange] = []
        var comments: [String] = []
        var isAnswer = false
        var json = ""
        func finish() throws {
            defer { json = "" }
            guard !json.isEmpty, let last = exchanges.indices.last else { return }
            let value = try JSON(parsing: json)
            if isAnswer { exchanges[last].answer = value } else { exchanges[last].body = value }
        }
        for line in text.split(separator: "\n", omittingEmptySubsequences: true).map(String.init) {
            let words = line.split(separator: " ", maxSplits: 1).map(String.init)
            if line.hasPrefix("#") {
                comments.append(line)
            } else if let method = APIRequest.Method(rawValue: words[0]), words.count == 2 {
                try finish()
                isAnswer = false
                exchanges.append(Exchange(comments: comments, method: method, path: words[1]))
                comments = []
            } else if line.hasPrefix(arrow) {
                try finish()
                isAnswer = true
                exchanges[exchanges.count - 1].code = try #require(Int(line.dropFirst(4)))
            } else if json.isEmpty, line.first?.isLetter ?? false {
                let parts = line.split(separator: ":", maxSplits: 1).map(String.init)
                let value = parts[1].trimmingCharacters(in: .whitespaces)
                if isAnswer {
                    exchanges[exchanges.count - 1].answerHeaders.append(line)
                } else {
                    exchanges[exchanges.count - 1].headers.append((parts[0], value))
                }
            } else {
                json += line + "\n"
            }
        }
        try finish()
        return exchanges
    }

    /// The text that ``read(_:)`` reads.
    var text: String {
        var lines = comments + ["\(method.rawValue) \(path)"]
        lines += headers.map { "\($0.name): \($0.value)" }
        if let body { lines.append(body.spread()) }
        lines.append(Self.arrow + String(code))
        lines += answerHeaders
        if let answer { lines.append(answer.spread()) }
        return lines.joined(separator: "\n") + "\n"
    }
}

extension JSON {
    /// Where a value differs from what is expected; nil when it does not.
    func difference(from expected: JSON, at path: String = "") -> String? {
        if expected == "*" { return nil }
        switch (self, expected) {
        case (.object(let members), .object(let wanted)):
            for (name, value) in wanted {
                guard let member = members[name] else { return "\(path).\(name) is missing" }
                if let found = member.difference(from: value, at: "\(path).\(name)") {
                    return found
                }
            }
            let extra = members.first { wanted[$0.name] == nil }
            return extra.map { "\(path).\($0.name) is not expected: \($0.value.text)" }
        case (.array(let elements), .array(let wanted)) where elements.count == wanted.count:
            for (index, pair) in zip(elements, wanted).enumerated() {
                if let found = pair.0.difference(from: pair.1, at: "\(path)[\(index)]") {
                    return found
                }
            }
            return nil
        default:
            return self == expected ? nil : "\(path) is \(text), expected \(expected.text)"
        }
    }

    /// The value with `"*"` wherever that stood before.
    func keepingStars(of old: JSON?) -> JSON {
        if old == "*" { return "*" }
        switch (self, old) {
        case (.object(let members), .object(let before)?):
            return .object(
                JSONObject(
                    members.map { ($0.name, $0.value.keepingStars(of: before[$0.name])) }))
        case (.array(let elements), .array(let before)?):
            return .array(
                elements.enumerated().map { index, element in
                    element.keepingStars(of: before.indices.contains(index) ? before[index] : nil)
                })
        default:
            return self
        }
    }

    /// JSON for people: what fits stands on one line.
    fileprivate func spread(_ indent: String = "", after width: Int = 0) -> String {
        let short = text
        if indent.count + width + short.count <= 96 { return short }
        let inner = indent + "  "
        switch self {
        case .object(let members):
            let lines = members.map { name, value in
                let head = JSON.string(name).text + ": "
                return inner + head + value.spread(inner, after: head.count + 1)
            }
            return "{\n" + lines.joined(separator: ",\n") + "\n\(indent)}"
        case .array(let elements):
            let lines = elements.map { inner + $0.spread(inner, after: 1) }
            return "[\n" + lines.joined(separator: ",\n") + "\n\(indent)]"
        default:
            return short
        }
    }
}
