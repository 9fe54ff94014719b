/// Escapes, and classes of scalars.
extension PatternParser {
    /// What belongs to a class that is being read.
    struct ClassItems {
        var ranges: ScalarClass.Ranges = []
        var categories: Set<Unicode.GeneralCategory> = []
    }

    private mutating func take() -> Unicode.Scalar? {
        guard let scalar = next else { return nil }
        position += 1
        return scalar
    }

    // MARK: - Escapes

    /// Reads a backslash and what follows it.
    mutating func escapedScalar() throws(PatternFault) -> UInt32 {
        let start = position
        position += 1
        guard let scalar = take() else {
            throw PatternFault(reason: .trailingBackslash, expression: "")
        }
        switch scalar {
        case "a": return 7
        case "t": return 9
        case "n": return 10
        case "v": return 11
        case "f": return 12
        case "r": return 13
        case "x":
            if let value = hexadecimal() { return value }
        case "0"..."7":
            // A single digit would refer to what a group matched.
            if scalar == "0" || next.map({ "0"..."7" ~= $0 }) == true {
                return octal(from: scalar)
            }
        default:
            if scalar.isASCII, !scalar.isASCIILetterOrDigit { return scalar.value }
        }
        throw fault(.badEscape, since: start)
    }

    private mutating func octal(from first: Unicode.Scalar) -> UInt32 {
        var value = first.value - 48
        for _ in 0..<2 {
            guard let digit = next, "0"..."7" ~= digit else { break }
            position += 1
            value = value * 8 + digit.value - 48
        }
        return value
    }

    /// Two digits, or any number of them in braces.
    private mutating func hexadecimal() -> UInt32? {
        guard next == "{" else {
            let digits = (take().flatMap(Self.digit), take().flatMap(Self.digit))
            guard let high = digits.0, let low = digits.1 else { return nil }
            return high * 16 + low
        }
        position += 1
        var value: UInt32?
        while let scalar = take(), scalar != "}" {
            guard let digit = Self.digit(scalar) else { return nil }
            let longer = (value ?? 0) * 16 + digit
            guard longer <= ScalarClass.last else { return nil }
            value = longer
        }
        return source[position - 1] == "}" ? value : nil
    }

    private static func digit(_ scalar: Unicode.Scalar) -> UInt32? {
        scalar.properties.isASCIIHexDigit
            ? Character(scalar).hexDigitValue.map(UInt32.init) : nil
    }

    // MARK: - Classes

    /// Reads `[…]`.
    mutating func bracketClass() throws(PatternFault) -> ScalarClass {
        let start = position
        position += 1
        let isNegated = next == "^"
        if isNegated { position += 1 }
        var items = ClassItems()
        var isFirst = true
        while isFirst || next != "]" {
            isFirst = false
            if try addPOSIXClass(to: &items) { continue }
            if try addNamedClass(to: &items) { continue }
            let item = position
            let low = try classScalar(of: start)
            var high = low
            if next == "-", position + 1 < source.count, source[position + 1] != "]" {
                position += 1
                high = try classScalar(of: start)
                guard low <= high else { throw fault(.badClassRange, since: item) }
            }
            try add([low...high], to: &items)
        }
        position += 1
        return ScalarClass(items.ranges, categories: items.categories, isNegated: isNegated)
    }

    private mutating func classScalar(of start: Int) throws(PatternFault) -> UInt32 {
        if next == "\\" { return try escapedScalar() }
        guard let scalar = take() else { throw fault(.missingBracket, restFrom: start) }
        return scalar.value
    }

    private mutating func add(
        _ ranges: ScalarClass.Ranges, isNegated: Bool = false, to items: inout ClassItems
    ) throws(PatternFault) {
        var ranges = ranges
        if flags.foldsCase { ranges += ranges.flatMap(CaseFolding.equivalents) }
        try count(ranges.count)
        if ranges.count > 1 { ranges = ScalarClass.merged(ranges) }
        items.ranges += isNegated ? ScalarClass.gaps(between: ranges) : ranges
    }

    private mutating func count(_ ranges: Int) throws(PatternFault) {
        rangeCount += ranges
        guard rangeCount <= PatternLimits.rangesMax else { throw fault(.tooLarge, restFrom: 0) }
    }

    /// Reads `[:alpha:]` or `[:^alpha:]` inside of brackets, if it stands here.
    private mutating func addPOSIXClass(to items: inout ClassItems) throws(PatternFault) -> Bool {
        guard hasNext("[:"), !hasNoMoreNames else { return false }
        let start = position
        let rest = (start + 2)..<max(start + 2, source.count - 1)
        guard let end = rest.first(where: { source[$0] == ":" && source[$0 + 1] == "]" }) else {
            hasNoMoreNames = true
            return false
        }
        position = end + 2
        let isNegated = source[start + 2] == "^"
        guard let ranges = ClassNames.posix[text(start + (isNegated ? 3 : 2)..<end)] else {
            throw fault(.badClassRange, since: start)
        }
        try add(ranges, isNegated: isNegated, to: &items)
        return true
    }

    /// Reads `\d`, `\pL`, `\p{Greek}` or the like, if it stands here.
    mutating func addNamedClass(to items: inout ClassItems) throws(PatternFault) -> Bool {
        guard next == "\\", position + 1 < source.count else { return false }
        let letter = source[position + 1]
        if letter == "p" || letter == "P" {
            try addUnicodeClass(to: &items)
            return true
        }
        let name = letter.properties.lowercaseMapping
        guard let ranges = ClassNames.perl[name] else { return false }
        position += 2
        try add(ranges, isNegated: letter.properties.isUppercase, to: &items)
        return true
    }

    private mutating func addUnicodeClass(to items: inout ClassItems) throws(PatternFault) {
        let start = position
        var isNegated = source[start + 1] == "P"
        position += 2
        var name = take().map { String($0) } ?? ""
        if name == "{" {
            guard let end = source[position...].firstIndex(of: "}") else {
                throw fault(.badClassRange, restFrom: start)
            }
            name = text(position..<end)
            position = end + 1
        }
        if name.hasPrefix("^") {
            name.removeFirst()
            isNegated.toggle()
        }
        if let ranges = ClassNames.ranges(named: name) {
            try add(ranges, isNegated: isNegated, to: &items)
        } else if var categories = ClassNames.categories[ClassNames.simplified(name)] {
            let cased = ClassNames.casedLetters
            if flags.foldsCase, !categories.isDisjoint(with: cased) { categories.formUnion(cased) }
            try count(categories.count)
            items.categories.formUnion(
                isNegated ? ClassNames.allCategories.subtracting(categories) : categories)
        } else {
            throw fault(.badClassRange, since: start)
        }
    }
}
