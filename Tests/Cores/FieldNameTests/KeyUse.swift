/// A string literal that source code uses as the name of a JSON member.
struct KeyUse {
    let key: String
    /// The field that holds the member, where the source shows it; `a|b` if it may be either.
    let parent: String?
    let line: Int

    /// Functions whose string literal arguments are keys: those of `JSON`, then local helpers.
    private static let accessors: Set<String> = [
        "text", "list", "flag", "update", "updateEach",
        "count", "deletesClaims", "differs", "effective", "keepLatest", "part", "path", "resolved",
        "store",
    ]
    /// Properties hold the field of their name; variables may also hold a container's part.
    private static let variables: [String: String] = [
        "spec": "spec|containers", "status": "status|containerStatuses", "metadata": "metadata",
        "parseSpec": "spec", "parseStatus": "status",
        "labels": "labels", "annotations": "annotations", "data": "data",
    ]
    /// Tokens that may stand between a field and the keys of its members.
    private static let links: Set<String> = [
        "?", ".", ":", "=", "JSON", "object", "array", "first", "last",
    ]

    private struct Bracket {
        enum Kind { case lookup, path, keyList, collection, other }
        let kind: Kind
        /// The field that holds the keys between the brackets.
        var parent: String?
        /// The field that the expression yields once the bracket closes.
        var result: String?
    }

    static func all(in source: String) -> [KeyUse] {
        let tokens = Tokenizer(source).tokens
        let texts = tokens.map(\.text)
        var uses: [KeyUse] = []
        var open = [Bracket(kind: .other)]
        var field: String?  // What the expression that ends at this token yields.
        for (index, token) in tokens.enumerated().dropFirst().dropLast() {
            let top = open.count - 1
            switch token.text {
            case "[", "(", "{":
                let kind = kind(at: index, texts, isAttached: token.isAttached)
                let parent = kind == .path ? open[top].parent : kind == .keyList ? nil : field
                let isParse = ["parseSpec", "parseStatus"].contains(texts[index - 1])
                open.append(Bracket(kind: kind, parent: parent, result: isParse ? field : nil))
                let isWrapper = token.text == "(" && links.contains(texts[index - 1])
                if kind != .collection, !isWrapper { field = nil }
            case "]" where top > 0, ")" where top > 0, "}" where top > 0:
                let closed = open.removeLast()
                field = closed.result
                if closed.kind == .path { open[top - 1].result = field }
            case ",":
                field = open[top].kind == .collection ? open[top].parent : nil
                if open[top].kind == .path {
                    open[top].parent = open[top].result
                    open[top].result = nil
                }
            case "\"":
                field = nil
                let ends = open[top].kind == .collection ? [":"] : ["]", ")", ","]
                guard let key = token.literal, open[top].kind != .other,
                    ["[", "(", ","].contains(texts[index - 1]), ends.contains(texts[index + 1])
                else { continue }
                uses.append(KeyUse(key: key, parent: open[top].parent, line: token.line))
                if open[top].kind == .collection { field = key } else { open[top].result = key }
            case let word where texts[index - 1] == ".":
                if links.contains(word) || accessors.contains(word) { continue }
                field = variables[word] == nil ? nil : word
            case let word:
                if !links.contains(word) { field = variables[word] }
            }
        }
        return uses
    }

    private static func kind(at index: Int, _ texts: [String], isAttached: Bool) -> Bracket.Kind {
        let before = texts[..<index]
        guard texts[index] == "[" else {
            return texts[index] == "(" && accessors.contains(texts[index - 1]) ? .lookup : .other
        }
        if before.suffix(3) == ["[", "path", ":"] { return .path }
        if isAttached, !["(", "["].contains(texts[index - 1]) { return .lookup }
        // `for name in ["a", "b"]` lists keys if `[name]` follows soon.
        guard before.last == "in", before.dropLast(2).last == "for" else { return .collection }
        let isKey = texts[index...].prefix(80).indices.dropLast(2).contains {
            texts[$0..<$0 + 3] == ["[", texts[index - 2], "]"]
        }
        return isKey ? .keyList : .collection
    }
}
