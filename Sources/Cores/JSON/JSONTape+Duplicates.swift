import Base

extension JSONTape {
    /// The members that occur twice, as paths such as `spec.containers[0].name`; strict field
    /// validation refuses those.
    public func duplicates(limits: JSONLimits = JSONLimits()) -> [String] {
        guard mayRepeat else { return [] }
        var search = DuplicateSearch(limit: limits.duplicatesMax)
        search.visit(0, of: self)
        return search.found
    }
}

private struct DuplicateSearch {
    private enum Step {
        /// A member, by the place of its name.
        case member(Int)
        case element(Int)
    }

    let limit: Int
    private(set) var found: [String] = []
    /// The way to where the search stands. Its text is made only when it is found to be needed.
    private var path: [Step] = []

    init(limit: Int) { self.limit = limit }

    /// Returns the place behind the value.
    @discardableResult
    mutating func visit(_ place: Int, of tape: borrowing JSONTape) -> Int {
        let node = tape.nodes[place]
        var next = place + 1
        switch node.kind {
        case .array:
            for index in 0..<node.low {
                path.append(.element(index))
                next = visit(next, of: tape)
                path.removeLast()
            }
        case .object:
            var names: Set<ExactText> = []
            for _ in 0..<node.low {
                path.append(.member(next))
                let isNew =
                    !node.isSpecial || names.insert(ExactText(tape.string(at: next))).inserted
                next = visit(next + 1, of: tape)
                if !isNew, found.count < limit { found.append(text(of: tape)) }
                path.removeLast()
            }
        default: break
        }
        return next
    }

    /// The dotted form of Kubernetes' strict decoding errors.
    private func text(of tape: borrowing JSONTape) -> String {
        var text = ""
        for step in path {
            switch step {
            case .member(let name): text += (text.isEmpty ? "" : ".") + tape.string(at: name)
            case .element(let index): text += "[\(index)]"
            }
        }
        return text
    }
}
