/// Reads a pattern as Go's `regexp/syntax` does with its flag `Perl`.
struct PatternParser {
    typealias Instruction = PatternProgram.Instruction

    struct Flags {
        /// `i`
        var foldsCase = false
        /// `m`: `^` and `$` match at line breaks too.
        var isMultiline = false
        /// `s`: `.` matches line breaks too.
        var dotMatchesAll = false
        /// `U`: repetitions prefer less, and with a `?` more.
        var isLazy = false
    }

    /// A group that is still open.
    private struct Group {
        /// Those that hold again behind it.
        var flags: Flags
        /// What stands before each `|`.
        var choices: [PatternTree.Part] = []
        /// What was read since.
        var parts: [PatternTree.Part] = []
    }

    let source: [Unicode.Scalar]
    var position = 0
    var flags = Flags()
    /// No `:]` follows any more, so that `[[:[:[:` is not searched for it again and again.
    var hasNoMoreNames = false
    /// In what was read of classes.
    var rangeCount = 0
    private var tree = PatternTree()
    private var classes: [ScalarClass] = []
    /// The first one is the whole pattern.
    private var groups = [Group(flags: Flags())]

    init(_ source: String) {
        self.source = Array(source.unicodeScalars)
    }

    var next: Unicode.Scalar? { position < source.count ? source[position] : nil }

    func hasNext(_ text: StaticString) -> Bool {
        source[position...].starts(with: text.description.unicodeScalars)
    }

    func text(_ range: Range<Int>) -> String {
        var text = String.UnicodeScalarView()
        text.append(contentsOf: source[range])
        return String(text)
    }

    /// A fault in what was read since a position.
    func fault(_ reason: PatternFault.Reason, since start: Int) -> PatternFault {
        PatternFault(reason: reason, expression: text(start..<position))
    }

    /// A fault that tells all that follows a position.
    func fault(_ reason: PatternFault.Reason, restFrom start: Int) -> PatternFault {
        PatternFault(reason: reason, expression: text(start..<source.count))
    }

    // MARK: - Parts

    mutating func parse() throws(PatternFault) -> PatternProgram {
        var previousRepetition: Int?
        while let scalar = next {
            let start = position
            var repetition: Int?
            switch scalar {
            case "(": try openGroup()
            case "|":
                endChoice()
                position += 1
            case ")": try closeGroup()
            case "^": add(flags.isMultiline ? .lineStart : .textStart)
            case "$": add(flags.isMultiline ? .lineEnd : .textEnd)
            case ".":
                position += 1
                add(ScalarClass(flags.dotMatchesAll ? [] : [10...10], isNegated: true))
            case "[": add(try bracketClass())
            case "*", "+", "?", "{":
                if let operation = try repetitionOperator() {
                    try repeatLast(operation, from: start, behind: previousRepetition)
                    repetition = start
                } else {
                    addLiteral()
                }
            case "\\": try addEscape()
            default: addLiteral()
            }
            previousRepetition = repetition
            guard !tree.isTooLarge else { throw fault(.tooLarge, restFrom: 0) }
        }
        guard groups.count == 1 else { throw fault(.missingParenthesis, restFrom: 0) }
        endChoice()
        let whole = tree.choice(groups[0].choices)
        guard !tree.isTooLarge else { throw fault(.tooLarge, restFrom: 0) }
        return PatternProgram(instructions: tree.instructions(of: whole), classes: classes)
    }

    private mutating func add(_ instruction: Instruction) {
        groups[groups.count - 1].parts.append(tree.single(instruction))
    }

    /// For something that one character says.
    private mutating func add(_ assertion: PatternProgram.Assertion) {
        position += 1
        add(.assertion(assertion))
    }

    private mutating func add(_ scalars: ScalarClass) {
        add(.scalars(Int32(classes.count)))
        classes.append(scalars)
    }

    private mutating func addLiteral() {
        let scalar = source[position]
        position += 1
        add(scalar.value)
    }

    private mutating func add(_ scalar: UInt32) {
        let others = flags.foldsCase ? CaseFolding.equivalents(of: scalar...scalar) : []
        guard !others.isEmpty else { return add(.scalar(scalar)) }
        add(ScalarClass([scalar...scalar] + others))
    }

    private mutating func addEscape() throws(PatternFault) {
        let start = position
        position += 1
        switch next {
        case "A": add(.textStart)
        case "z": add(.textEnd)
        case "b": add(.wordBoundary)
        case "B": add(.noWordBoundary)
        case "Q":
            position += 1
            while next != nil, !hasNext("\\E") { addLiteral() }
            position = min(position + 2, source.count)
        default:
            position = start
            var items = ClassItems()
            if try addNamedClass(to: &items) {
                add(ScalarClass(items.ranges, categories: items.categories))
            } else {
                add(try escapedScalar())
            }
        }
    }

    // MARK: - Groups

    private mutating func endChoice() {
        let last = groups.count - 1
        groups[last].choices.append(tree.sequence(groups[last].parts))
        groups[last].parts = []
    }

    private mutating func closeGroup() throws(PatternFault) {
        guard groups.count > 1 else { throw fault(.unexpectedParenthesis, restFrom: 0) }
        endChoice()
        let group = groups.removeLast()
        groups[groups.count - 1].parts.append(tree.choice(group.choices))
        flags = group.flags
        position += 1
    }

    private mutating func openGroup() throws(PatternFault) {
        let start = position
        let outerFlags = flags
        if hasNext("(?P<") || hasNext("(?<") {
            try skipCaptureName()
        } else if hasNext("(?") {
            position += 2
            // Flags without a group hold to the end of the one around them.
            guard try setFlags(since: start) else { return }
        } else {
            position += 1
        }
        groups.append(Group(flags: outerFlags))
        guard groups.count <= PatternLimits.depthMax else { throw fault(.tooDeep, restFrom: 0) }
    }

    /// Names say nothing here, as nobody asks what a group matched.
    private mutating func skipCaptureName() throws(PatternFault) {
        let start = position
        guard let end = source[start...].firstIndex(of: ">") else {
            throw fault(.badCaptureName, restFrom: start)
        }
        let name = source[start...end].drop { $0 != "<" }.dropFirst().dropLast()
        position = end + 1
        guard !name.isEmpty, name.allSatisfy({ $0 == "_" || $0.isASCIILetterOrDigit }) else {
            throw fault(.badCaptureName, since: start)
        }
    }

    /// Whether a group follows the flags, as in `(?i:a)`, and not the rest of the present one.
    private mutating func setFlags(since start: Int) throws(PatternFault) -> Bool {
        var flags = flags
        var isOn = true
        var needsFlag = false
        while let scalar = next {
            position += 1
            switch scalar {
            case "i": flags.foldsCase = isOn
            case "m": flags.isMultiline = isOn
            case "s": flags.dotMatchesAll = isOn
            case "U": flags.isLazy = isOn
            case "-" where isOn:
                isOn = false
                needsFlag = true
                continue
            case ":" where !needsFlag, ")" where !needsFlag:
                self.flags = flags
                return scalar == ":"
            default: throw fault(.unsupportedGroup, since: start)
            }
            needsFlag = false
        }
        throw fault(.unsupportedGroup, since: start)
    }

    // MARK: - Repetitions

    private mutating func repeatLast(
        _ operation: PatternTree.Repetition, from start: Int, behind previous: Int?
    ) throws(PatternFault) {
        var operation = operation
        operation.isLazy = flags.isLazy
        if next == "?" {
            position += 1
            operation.isLazy.toggle()
        }
        if let previous { throw fault(.nestedRepetition, since: previous) }
        guard let part = groups[groups.count - 1].parts.popLast() else {
            throw fault(.nothingToRepeat, since: start)
        }
        guard let repetition = tree.repetition(of: part, operation) else {
            throw fault(.badRepetitionCount, since: start)
        }
        groups[groups.count - 1].parts.append(repetition)
    }

    /// Nil, and nothing read, for a brace that stands for itself.
    private mutating func repetitionOperator() throws(PatternFault) -> PatternTree.Repetition? {
        let start = position
        position += 1
        switch source[start] {
        case "*": return PatternTree.Repetition(min: 0)
        case "+": return PatternTree.Repetition(min: 1)
        case "?": return PatternTree.Repetition(min: 0, max: 1)
        default: break
        }
        guard let (min, max) = counts() else {
            position = start
            return nil
        }
        guard min <= max ?? min, max ?? min <= PatternLimits.copiesMax else {
            throw fault(.badRepetitionCount, since: start)
        }
        return PatternTree.Repetition(min: min, max: max)
    }

    /// What follows the brace of `{2}`, `{2,}` or `{2,4}`.
    private mutating func counts() -> (min: Int, max: Int?)? {
        guard let min = count() else { return nil }
        var max: Int? = min
        if next == "," {
            position += 1
            max = count()
        }
        guard next == "}" else { return nil }
        position += 1
        return (min, max)
    }

    /// Digits without a zero in front. Numbers that are far too large are all the same.
    private mutating func count() -> Int? {
        let digits = source[position...].prefix { "0"..."9" ~= $0 }
        guard let first = digits.first, first != "0" || digits.count == 1 else { return nil }
        position = digits.endIndex
        return digits.reduce(0) { min($0 * 10 + Int($1.value - 48), 1_000_000) }
    }
}

extension Unicode.Scalar {
    var isASCIILetterOrDigit: Bool {
        "a"..."z" ~= self || "A"..."Z" ~= self || "0"..."9" ~= self
    }
}
