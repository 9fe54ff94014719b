/// The parts of a pattern. Parts come before what they are part of, and each knows how many
/// instructions it takes, so that nothing here recurses.
struct PatternTree {
    typealias Instruction = PatternProgram.Instruction

    /// The number of a part.
    typealias Part = Int

    private enum Kind {
        case empty
        case single(Instruction)
        case sequence([Part])
        case choice([Part])
        case repetition(Part, Repetition)
    }

    struct Repetition {
        var min: Int
        /// Nil when there is no bound.
        var max: Int?
        var isLazy = false
    }

    private struct Node {
        var kind: Kind
        /// Instructions.
        var size = 0
        /// How often counted repetitions copy the innermost part.
        var copies = 1
    }

    private var nodes: [Node] = []

    /// Whether the pattern is still within its bounds; the parser stops when it is not.
    private(set) var isTooLarge = false

    private mutating func append(_ node: Node) -> Part {
        nodes.append(node)
        let sizeMax = PatternLimits.instructionsMax
        if node.size > sizeMax || nodes.count > sizeMax { isTooLarge = true }
        return nodes.count - 1
    }

    mutating func single(_ instruction: Instruction) -> Part {
        append(Node(kind: .single(instruction), size: 1))
    }

    mutating func sequence(_ parts: [Part]) -> Part {
        if parts.count == 1 { return parts[0] }
        let size = parts.reduce(0) { $0 + nodes[$1].size }
        return append(Node(kind: .sequence(parts), size: size, copies: copies(parts)))
    }

    mutating func choice(_ parts: [Part]) -> Part {
        if parts.count == 1 { return parts[0] }
        // Each but the last has a split before it and a jump behind it.
        let size = parts.reduce(2 * (parts.count - 1)) { $0 + nodes[$1].size }
        return append(Node(kind: .choice(parts), size: size, copies: copies(parts)))
    }

    private func copies(_ parts: [Part]) -> Int {
        parts.reduce(1) { max($0, nodes[$1].copies) }
    }

    /// Nil when the innermost part would be copied too often.
    mutating func repetition(of part: Part, _ repetition: Repetition) -> Part? {
        let (min, max) = (repetition.min, repetition.max)
        let body = nodes[part]
        if body.size == 0 || max == 0 { return append(Node(kind: .empty)) }
        let copies = Swift.max(1, max ?? min) * body.copies
        guard copies <= PatternLimits.copiesMax else { return nil }
        let size =
            if let max { max * body.size + max - min } else {
                min == 0 ? body.size + 2 : min * body.size + 1
            }
        return append(Node(kind: .repetition(part, repetition), size: size, copies: copies))
    }

    // MARK: - Instructions

    /// The instructions of a part and a match behind them. Sizes tell where every part stands, so
    /// the parts may be written in any order.
    func instructions(of part: Part) -> [Instruction] {
        var code = [Instruction](repeating: .match, count: nodes[part].size + 1)
        var waiting = [(part: part, address: 0)]
        while let (part, address) = waiting.popLast() {
            switch nodes[part].kind {
            case .empty: break
            case .single(let instruction): code[address] = instruction
            case .sequence(let parts):
                var address = address
                for part in parts where nodes[part].size > 0 {
                    waiting.append((part, address))
                    address += nodes[part].size
                }
            case .choice(let parts):
                let end = address + nodes[part].size
                var address = address
                for part in parts.dropLast() {
                    let next = address + nodes[part].size + 2
                    code[address] = .split(Int32(address + 1), Int32(next))
                    code[next - 1] = .jump(Int32(end))
                    waiting.append((part, address + 1))
                    address = next
                }
                if let last = parts.last { waiting.append((last, address)) }
            case .repetition(let body, let repetition):
                let end = address + nodes[part].size
                write(repetition, to: end, from: address, bodySize: nodes[body].size, &code) {
                    waiting.append((body, $0))
                }
            }
        }
        return code
    }

    /// `x{2,4}` becomes `xx(x(x)?)?`, `x{2,}` becomes `xx+`, and `x*` becomes `(x+)?`, which
    /// prefers the right match where `x` may be empty.
    private func write(
        _ repetition: Repetition, to end: Int, from start: Int, bodySize: Int,
        _ code: inout [Instruction], body: (Int) -> Void
    ) {
        func split(_ preferred: Int, _ other: Int) -> Instruction {
            repetition.isLazy
                ? .split(Int32(other), Int32(preferred)) : .split(Int32(preferred), Int32(other))
        }
        var address = start
        for copy in 0..<(repetition.max ?? max(1, repetition.min)) {
            if copy >= repetition.min {
                code[address] = split(address + 1, end)
                address += 1
            }
            body(address)
            address += bodySize
        }
        if repetition.max == nil { code[address] = split(address - bodySize, end) }
    }
}
