/// One overload of a function.
struct Function: Sendable {
    /// Nil for arguments of other types than it takes.
    typealias Body =
        @Sendable (
            _ arguments: [ExpressionValue], _ meter: inout Meter
        ) throws(ExpressionFault) -> ExpressionValue?

    /// With its receiver.
    let argumentCount: Int
    let body: Body
}

/// The functions by their names. That of a method begins with a dot, and its receiver is the
/// first argument.
struct Library: Sendable {
    private(set) var functions: [String: [Function]] = [:]

    static let standard: Library = {
        var library = Library()
        library.addConversions()
        library.addStrings()
        library.addStringSearches()
        library.addTimes()
        library.addLists()
        library.addSets()
        library.addOptionals()
        library.addPatterns()
        library.addQuantities()
        library.addAddresses()
        library.addRanges()
        library.addWebAddresses()
        library.addVersions()
        library.addFormats()
        library.addAccess()
        library.addPatches()
        return library
    }()

    mutating func add(_ name: String, arguments count: Int, _ body: @escaping Function.Body) {
        functions[name, default: []].append(Function(argumentCount: count, body: body))
    }

    mutating func add<Result: Operand>(
        _ name: String, _ body: @escaping @Sendable () throws(ExpressionFault) -> Result
    ) {
        add(name, arguments: 0) { (_, _) throws(ExpressionFault) in try body().value }
    }

    mutating func add<First: Operand, Result: Operand>(
        _ name: String, _ body: @escaping @Sendable (First) throws(ExpressionFault) -> Result
    ) {
        add(name, arguments: 1) { (arguments, _) throws(ExpressionFault) in
            guard let first = First(arguments[0]) else { return nil }
            return try body(first).value
        }
    }

    mutating func add<First: Operand, Second: Operand, Result: Operand>(
        _ name: String,
        _ body: @escaping @Sendable (First, Second) throws(ExpressionFault) -> Result
    ) {
        add(name, arguments: 2) { (arguments, _) throws(ExpressionFault) in
            guard let first = First(arguments[0]), let second = Second(arguments[1]) else {
                return nil
            }
            return try body(first, second).value
        }
    }

    mutating func add<First: Operand, Second: Operand, Third: Operand, Result: Operand>(
        _ name: String,
        _ body: @escaping @Sendable (First, Second, Third) throws(ExpressionFault) -> Result
    ) {
        add(name, arguments: 3) { (arguments, _) throws(ExpressionFault) in
            guard let first = First(arguments[0]), let second = Second(arguments[1]),
                let third = Third(arguments[2])
            else { return nil }
            return try body(first, second, third).value
        }
    }
}
