/// Tells whether a pattern matches lines of any bytes, at one table lookup for each byte. It builds
/// the states of a deterministic automaton as the lines need them (Cox, "Regular Expression
/// Matching Can Be Simple And Fast", 2007).
package struct LineMatcher: Sendable {
    private struct State: Hashable {
        /// Where threads stand that have taken the scalars so far.
        var addresses: [Int32] = []
        var isAtStart: Bool = false
        var followsWord: Bool = false
    }

    /// Numbers that stand for no state. The first state follows them.
    private static let unknown: Int = 0
    private static let matched: Int = 1
    private static let start: Int = 2
    /// Beyond these, it forgets all that it has built.
    private static let statesMax: Int = 512
    private static let wideStepsMax: Int = 16_384
    /// No line has a line feed, so that stands for its end.
    private static let end: UInt32 = 0x0A

    private let program: PatternProgram
    private let hasWordBoundaries: Bool
    private var states: [State] = []
    private var numbers: [State: Int] = [:]
    /// For each state, its successor by each ASCII character.
    private var table: [UInt16] = []
    /// The same for other scalars.
    private var wideSteps: [Int: UInt16] = [:]

    package init(_ pattern: Pattern) {
        program = pattern.program
        hasWordBoundaries = program.instructions.contains {
            guard case .assertion(let assertion) = $0 else { return false }
            return assertion == .wordBoundary || assertion == .noWordBoundary
        }
        forget()
    }

    /// A byte that is no UTF-8 counts as U+FFFD.
    package mutating func matches(_ line: UnsafeBufferPointer<UInt8>) -> Bool {
        var (state, position): (Int, Int) = (Self.start, 0)
        while true {
            table.withUnsafeBufferPointer { Self.follow($0, line, &state, &position) }
            guard position < line.count else { return step(state, Self.end) == Self.matched }
            let (scalar, width): (UInt32, Int) = Self.scalar(in: line, at: position)
            state = step(state, scalar)
            if state == Self.matched { return true }
            position += width
        }
    }

    /// Takes the ASCII characters that lead to known states.
    private static func follow(
        _ table: UnsafeBufferPointer<UInt16>, _ line: UnsafeBufferPointer<UInt8>,
        _ state: inout Int, _ position: inout Int
    ) {
        var index: Int = position
        defer { position = index }
        while true {
            let (row, same): (Int, UInt16) = (state &* 128, UInt16(truncatingIfNeeded: state))
            // Most characters leave the state as it is, and then no lookup waits for the last.
            while index < line.count, line[index] < 128, table[row &+ Int(line[index])] == same {
                index &+= 1
            }
            guard index < line.count, line[index] < 128,
                case let next = Int(table[row &+ Int(line[index])]), next >= start
            else { return }
            (state, index) = (next, index &+ 1)
        }
    }

    private static func scalar(in line: UnsafeBufferPointer<UInt8>, at position: Int)
        -> (UInt32, Int)
    {
        var (bytes, parser) = (line[position...].makeIterator(), UTF8.ForwardParser())
        guard case .valid(let encoded) = parser.parseScalar(from: &bytes) else {
            return (0xFFFD, 1)
        }
        return (UTF8.decode(encoded).value, encoded.count)
    }

    private mutating func step(_ number: Int, _ scalar: UInt32) -> Int {
        let (slot, key): (Int, Int) = (number * 128 + Int(scalar), number << 24 | Int(scalar))
        let known: Int = Int(scalar < 128 ? table[slot] : wideSteps[key] ?? 0)
        guard known == Self.unknown else { return known }
        let successor: State? = successor(of: states[number], over: scalar)
        let isFull: Bool = states.count >= Self.statesMax || wideSteps.count >= Self.wideStepsMax
        if isFull { forget() }
        let next: Int = successor.map { self.number(of: $0) } ?? Self.matched
        guard !isFull else { return next }
        if scalar < 128 { table[slot] = UInt16(next) } else { wideSteps[key] = UInt16(next) }
        return next
    }

    private mutating func forget() {
        states = [State(), State()]
        table = [UInt16](repeating: 0, count: 128 * states.count)
        (numbers, wideSteps) = ([:], [:])
        _ = number(of: State(isAtStart: true))
    }

    private mutating func number(of state: State) -> Int {
        if let known = numbers[state] { return known }
        numbers[state] = states.count
        states.append(state)
        table += repeatElement(0, count: 128)
        return states.count - 1
    }

    /// Nil if a match ends before the scalar.
    private func successor(of state: State, over scalar: UInt32) -> State? {
        let isWord: Bool = scalar < 128 && PatternSearch.isWord(UInt8(scalar))
        var next: State = State(followsWord: hasWordBoundaries && isWord)
        var isVisited: [Bool] = [Bool](repeating: false, count: program.instructions.count)
        var waiting: [Int32] = state.addresses + [0]
        while let address = waiting.popLast() {
            guard !exchange(&isVisited[Int(address)], with: true) else { continue }
            switch program.instructions[Int(address)] {
            case .match: return nil
            case .jump(let target): waiting.append(target)
            case .split(let first, let second): waiting += [first, second]
            case .scalar(let wanted): if wanted == scalar { next.addresses.append(address + 1) }
            case .scalars(let number):
                if program.classes[Int(number)].contains(scalar) {
                    next.addresses.append(address + 1)
                }
            case .assertion(let assertion):
                let holds: Bool =
                    switch assertion {
                    case .textStart, .lineStart: state.isAtStart
                    case .textEnd, .lineEnd: scalar == Self.end
                    case .wordBoundary: state.followsWord != isWord
                    case .noWordBoundary: state.followsWord == isWord
                    }
                if holds { waiting.append(address + 1) }
            }
        }
        next.addresses.sort()
        return next
    }
}
