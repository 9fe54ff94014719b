import APISchema
import JSON
package import Objects

/// A label selector as a query gives it: `app=web,tier in (a,b),!canary`. All of it must hold.
package struct LabelExpression: Sendable, Hashable {
    enum Test: Sendable, Hashable {
        case isIn([String])
        case isNotIn([String])
        case exists
        case isAbsent
        case isGreater(than: Int64)
        case isLess(than: Int64)
    }

    struct Requirement: Sendable, Hashable {
        var name: String
        var test: Test
    }

    var requirements: [Requirement] = []

    var isEmpty: Bool { requirements.isEmpty }

    package func matches(_ value: (String) -> String?) -> Bool {
        requirements.allSatisfy { requirement in
            let present = value(requirement.name)
            switch requirement.test {
            case .isIn(let values): return present.map(values.contains) ?? false
            case .isNotIn(let values): return !(present.map(values.contains) ?? false)
            case .exists: return present != nil
            case .isAbsent: return present == nil
            case .isGreater(let bound):
                return present.flatMap { Int64($0) }.map { $0 > bound } ?? false
            case .isLess(let bound):
                return present.flatMap { Int64($0) }.map { $0 < bound } ?? false
            }
        }
    }

    /// Reads a selector; the refusals are worded as `k8s.io/apimachinery/pkg/labels` words them.
    package init(parsing text: String) throws(StatusError) {
        var parser = Parser(text)
        requirements = try parser.parse()
    }

    private struct Parser {
        private var tokens: [Token]
        private var position = 0

        enum Token: Equatable {
            case word(String)
            case sign(String)
            case end

            var text: String {
                switch self {
                case .word(let text), .sign(let text): text
                case .end: ""
                }
            }
        }

        init(_ text: String) { tokens = Self.tokens(of: text) }

        private var next: Token { position < tokens.count ? tokens[position] : .end }

        private mutating func take() -> Token {
            defer { position += 1 }
            return next
        }

        mutating func parse() throws(StatusError) -> [Requirement] {
            var list: [Requirement] = []
            guard next != .end else { return list }
            guard beginsRequirement else {
                throw unexpected(next, "!, identifier, or 'end of string'")
            }
            while true {
                list.append(try requirement())
                let token = take()
                switch token {
                case .end: return list
                case .sign(","):
                    guard beginsRequirement else {
                        throw unexpected(next, "identifier after ','")
                    }
                default:
                    throw unexpected(token, "',' or 'end of string'")
                }
            }
        }

        private var beginsRequirement: Bool {
            if case .word = next { return true }
            return next == .sign("!")
        }

        private func unexpected(_ token: Token, _ expected: String) -> StatusError {
            StatusError(.badRequest, "found '\(token.text)', expected: \(expected)")
        }

        private mutating func requirement() throws(StatusError) -> Requirement {
            if next == .sign("!") {
                _ = take()
                return Requirement(name: try name(), test: .isAbsent)
            }
            let name = try name()
            switch next {
            case .end, .sign(","):
                return Requirement(name: name, test: .exists)
            case .sign("="), .sign("=="):
                _ = take()
                return Requirement(name: name, test: .isIn([try value(of: name)]))
            case .sign("!="):
                _ = take()
                return Requirement(name: name, test: .isNotIn([try value(of: name)]))
            case .word("in"):
                _ = take()
                return Requirement(name: name, test: .isIn(try values(of: name)))
            case .word("notin"):
                _ = take()
                return Requirement(name: name, test: .isNotIn(try values(of: name)))
            case .sign(">"), .sign("<"):
                let isGreater = take() == .sign(">")
                let text = try value(of: name)
                guard let bound = Int64(text) else {
                    throw fault(
                        "values[0]: Invalid value: \(quotedText(text)): for 'Gt', 'Lt' operators, "
                            + "the value must be an integer")
                }
                let test: Test = isGreater ? .isGreater(than: bound) : .isLess(than: bound)
                return Requirement(name: name, test: test)
            default:
                throw fault(
                    "found '\(next.text)', expected: in, notin, =, ==, !=, gt, lt")
            }
        }

        private mutating func name() throws(StatusError) -> String {
            let token = take()
            guard case .word(let text) = token else {
                throw fault("found '\(token.text)', expected: identifier")
            }
            // Kubernetes' own path of a key is none.
            try check(text, .qualifiedName, at: "<nil>")
            return text
        }

        private mutating func value(of name: String) throws(StatusError) -> String {
            switch next {
            case .end, .sign(","): return ""
            case .word(let text):
                _ = take()
                try check(text, .labelValue, at: "values[0][\(name)]")
                return text
            default: throw fault("found '\(next.text)', expected: identifier")
            }
        }

        private func check(
            _ text: String, _ format: StringFormat, at path: String
        ) throws(StatusError) {
            let faults = format.faults(of: text)
            guard !faults.isEmpty else { return }
            throw fault(
                "\(path): Invalid value: \(quotedText(text)): "
                    + faults.joined(separator: "; "))
        }

        private mutating func values(of name: String) throws(StatusError) -> [String] {
            guard take() == .sign("(") else {
                position -= 1
                throw fault("found '\(next.text)' expected: '('")
            }
            var list: [String] = []
            var isAfterValue = false
            while true {
                switch take() {
                case .word(let text) where !isAfterValue:
                    list.append(text)
                    isAfterValue = true
                case .sign(","):
                    if !isAfterValue { list.append("") }
                    isAfterValue = false
                case .sign(")"):
                    if !isAfterValue { list.append("") }
                    list.sort()
                    for (index, text) in list.enumerated() {
                        try check(text, .labelValue, at: "values[\(index)][\(name)]")
                    }
                    return list
                case let token:
                    let expected =
                        isAfterValue
                        ? "',' or ')'"
                        : list.isEmpty ? "',', ')' or identifier" : "',', or identifier"
                    throw fault("found '\(token.text)', expected: \(expected)")
                }
            }
        }

        private func fault(_ why: String) -> StatusError {
            StatusError(.badRequest, "unable to parse requirement: \(why)")
        }

        private static func tokens(of text: String) -> [Token] {
            var tokens: [Token] = []
            var word = ""
            func flush() {
                if !word.isEmpty { tokens.append(.word(word)) }
                word = ""
            }
            var scalars = text.unicodeScalars.makeIterator()
            var pending = scalars.next()
            while let scalar = pending {
                pending = scalars.next()
                switch scalar {
                case " ", "\t", "\r", "\n":
                    flush()
                case "=", "!":
                    flush()
                    if pending == "=" {
                        tokens.append(.sign(scalar == "=" ? "==" : "!="))
                        pending = scalars.next()
                    } else {
                        tokens.append(.sign(String(scalar)))
                    }
                case ",", "(", ")", ">", "<":
                    flush()
                    tokens.append(.sign(String(scalar)))
                default:
                    word.unicodeScalars.append(scalar)
                }
            }
            flush()
            return tokens
        }
    }
}
