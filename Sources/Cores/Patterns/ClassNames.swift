/// The classes of scalars that have names.
enum ClassNames {
    private static let digits: ScalarClass.Ranges = [48...57]
    private static let capitals: ScalarClass.Ranges = [65...90]
    private static let smallLetters: ScalarClass.Ranges = [97...122]
    private static let letters = capitals + smallLetters
    private static let words = digits + letters + [95...95]

    /// `\d`, `\s` and `\w`; with a capital letter they stand for all other scalars.
    static let perl: [String: ScalarClass.Ranges] = [
        "d": digits, "s": [9...10, 12...13, 32...32], "w": words,
    ]

    /// Between `[:` and `:]`.
    static let posix: [String: ScalarClass.Ranges] = [
        "alnum": digits + letters, "alpha": letters, "ascii": [0...127],
        "blank": [9...9, 32...32], "cntrl": [0...31, 127...127], "digit": digits,
        "graph": [33...126], "lower": smallLetters, "print": [32...126],
        "punct": [33...47, 58...64, 91...96, 123...126], "space": [9...13, 32...32],
        "upper": capitals, "word": words, "xdigit": digits + [65...70, 97...102],
    ]

    // MARK: - Unicode

    /// Go compares names without regard to case, underscores, hyphens and spaces.
    static func simplified(_ name: String) -> String {
        name.lowercased().filter { !"_- ".contains($0) }
    }

    /// The scalars of a script, such as `Greek`.
    static func ranges(named name: String) -> ScalarClass.Ranges? {
        switch simplified(name) {
        case "any": [0...ScalarClass.last]
        case "ascii": [0...127]
        case let name: ScriptRanges.all[name]
        }
    }

    static let casedLetters: Set<Unicode.GeneralCategory> = [
        .uppercaseLetter, .lowercaseLetter, .titlecaseLetter,
    ]
    static let allCategories = Set(table.map(\.category))

    /// Categories by simplified names: `lu` and `uppercaseletter`, and `l` and `letter` for all
    /// letters.
    static let categories: [String: Set<Unicode.GeneralCategory>] = {
        var categories = [
            "assigned": allCategories.subtracting([.unassigned]),
            "lc": casedLetters, "casedletter": casedLetters,
        ]
        for (category, short, long) in table {
            let group = String(short.prefix(1))
            for name in [short, long, group, groups[group] ?? group] {
                categories[simplified(name), default: []].insert(category)
            }
        }
        return categories
    }()

    /// The long names of all categories that begin with one letter.
    private static let groups = [
        "L": "Letter", "M": "Mark", "N": "Number", "P": "Punctuation", "S": "Symbol",
        "Z": "Separator", "C": "Other",
    ]

    private static let table: [(category: Unicode.GeneralCategory, short: String, long: String)] = [
        (.uppercaseLetter, "Lu", "Uppercase_Letter"),
        (.lowercaseLetter, "Ll", "Lowercase_Letter"),
        (.titlecaseLetter, "Lt", "Titlecase_Letter"),
        (.modifierLetter, "Lm", "Modifier_Letter"),
        (.otherLetter, "Lo", "Other_Letter"),
        (.nonspacingMark, "Mn", "Nonspacing_Mark"),
        (.spacingMark, "Mc", "Spacing_Mark"),
        (.enclosingMark, "Me", "Enclosing_Mark"),
        (.decimalNumber, "Nd", "Decimal_Number"),
        (.letterNumber, "Nl", "Letter_Number"),
        (.otherNumber, "No", "Other_Number"),
        (.connectorPunctuation, "Pc", "Connector_Punctuation"),
        (.dashPunctuation, "Pd", "Dash_Punctuation"),
        (.openPunctuation, "Ps", "Open_Punctuation"),
        (.closePunctuation, "Pe", "Close_Punctuation"),
        (.initialPunctuation, "Pi", "Initial_Punctuation"),
        (.finalPunctuation, "Pf", "Final_Punctuation"),
        (.otherPunctuation, "Po", "Other_Punctuation"),
        (.mathSymbol, "Sm", "Math_Symbol"),
        (.currencySymbol, "Sc", "Currency_Symbol"),
        (.modifierSymbol, "Sk", "Modifier_Symbol"),
        (.otherSymbol, "So", "Other_Symbol"),
        (.spaceSeparator, "Zs", "Space_Separator"),
        (.lineSeparator, "Zl", "Line_Separator"),
        (.paragraphSeparator, "Zp", "Paragraph_Separator"),
        (.control, "Cc", "Control"),
        (.format, "Cf", "Format"),
        (.surrogate, "Cs", "Surrogate"),
        (.privateUse, "Co", "Private_Use"),
        (.unassigned, "Cn", "Unassigned"),
    ]
}
