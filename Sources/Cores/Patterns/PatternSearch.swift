/// Runs a program on a text: all threads take the same scalar at the same time, and no two stand
/// at one instruction (Cox, "Regular Expression Matching: the Virtual Machine Approach", 2009).
struct PatternSearch {
    private struct Thread {
        var address: Int
        /// Where its match starts.
        var start: Int
    }

    private let classes: [ScalarClass]
    private let asciiClasses: UnsafeBufferPointer<ScalarClass.ASCII>
    private let instructions: UnsafeBufferPointer<PatternProgram.Instruction>
    private let text: UnsafeBufferPointer<UInt8>

    /// Those at the present position, the preferred ones first.
    private var threads: UnsafeMutablePointer<Thread>
    private var threadCount = 0
    /// Those behind the present scalar.
    private var nextThreads: UnsafeMutablePointer<Thread>
    private var nextCount = 0
    /// The last position at which a thread came by each instruction.
    private let visits: UnsafeMutablePointer<Int>
    /// Instructions at which a thread that split has still to go on.
    private let waiting: UnsafeMutablePointer<Int>
    private var steps = 0

    static func run(
        _ program: PatternProgram, on text: UnsafeBufferPointer<UInt8>, from position: Int,
        findsRange: Bool
    ) -> (range: Range<Int>?, steps: Int) {
        let size = program.instructions.count
        return withUnsafeTemporaryAllocation(of: Thread.self, capacity: 2 * size) { threads in
            withUnsafeTemporaryAllocation(of: Int.self, capacity: 2 * size) { numbers in
                program.instructions.withUnsafeBufferPointer { instructions in
                    program.asciiClasses.withUnsafeBufferPointer { asciiClasses in
                        guard let threads = threads.baseAddress, let numbers = numbers.baseAddress
                        else { return (nil, 0) }
                        numbers.initialize(repeating: -1, count: size)
                        var search = PatternSearch(
                            classes: program.classes, asciiClasses: asciiClasses,
                            instructions: instructions, text: text, threads: threads,
                            nextThreads: threads + size, visits: numbers,
                            waiting: numbers + size)
                        let range = search.run(
                            from: position, isAnchored: program.isAnchored, findsRange: findsRange)
                        return (range, search.steps)
                    }
                }
            }
        }
    }

    private mutating func run(from start: Int, isAnchored: Bool, findsRange: Bool) -> Range<Int>? {
        var match: Range<Int>?
        var position = start
        while true {
            if match == nil, !isAnchored || position == 0 {
                add(0, start: position, at: position)
            }
            swap(&threads, &nextThreads)
            threadCount = nextCount
            nextCount = 0
            if threadCount == 0, match != nil || isAnchored { return match }
            let (scalar, width) = scalar(at: position)
            if let start = step(over: scalar, to: position + width) {
                match = start..<position
                if !findsRange { return match }
            }
            guard position < text.count else { return match }
            position += width
        }
    }

    /// Moves all threads over a scalar. Tells where a match starts that ends before it; the
    /// threads that are less preferred than this match end here.
    private mutating func step(over scalar: UInt32, to position: Int) -> Int? {
        for index in 0..<threadCount {
            let thread = threads[index]
            switch instructions[thread.address] {
            case .scalar(let wanted):
                guard scalar == wanted else { continue }
            case .scalars(let number):
                guard has(Int(number), scalar) else { continue }
            case .match: return thread.start
            case .assertion, .jump, .split: continue
            }
            add(thread.address + 1, start: thread.start, at: position)
        }
        return nil
    }

    private func has(_ number: Int, _ scalar: UInt32) -> Bool {
        scalar < 128 ? asciiClasses[number].contains(scalar) : classes[number].contains(scalar)
    }

    /// Follows what takes no scalar from an instruction on, the preferred way first.
    private mutating func add(_ address: Int, start: Int, at position: Int) {
        waiting[0] = address
        var waitingCount = 1
        while waitingCount > 0 {
            waitingCount -= 1
            var address = waiting[waitingCount]
            while visits[address] != position {
                visits[address] = position
                steps += 1
                switch instructions[address] {
                case .jump(let target): address = Int(target)
                case .split(let preferred, let other):
                    waiting[waitingCount] = Int(other)
                    waitingCount += 1
                    address = Int(preferred)
                case .assertion(let assertion):
                    // An instruction that was visited ends the way.
                    if holds(assertion, at: position) { address += 1 }
                case .scalar, .scalars, .match:
                    nextThreads[nextCount] = Thread(address: address, start: start)
                    nextCount += 1
                }
            }
        }
    }

    private func holds(_ assertion: PatternProgram.Assertion, at position: Int) -> Bool {
        switch assertion {
        case .textStart: position == 0
        case .textEnd: position == text.count
        case .lineStart: position == 0 || text[position - 1] == UInt8(ascii: "\n")
        case .lineEnd: position == text.count || text[position] == UInt8(ascii: "\n")
        case .wordBoundary: isWord(at: position - 1) != isWord(at: position)
        case .noWordBoundary: isWord(at: position - 1) == isWord(at: position)
        }
    }

    /// Words are ASCII only, whatever the pattern says.
    private func isWord(at position: Int) -> Bool {
        text.indices.contains(position) && Self.isWord(text[position])
    }

    static func isWord(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
            UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "_"):
            true
        default: false
        }
    }

    /// The text is valid UTF-8. Behind its end stands a scalar that no class has.
    private func scalar(at position: Int) -> (scalar: UInt32, width: Int) {
        guard position < text.count else { return (ScalarClass.last + 1, 1) }
        let first = UInt32(text[position])
        if first < 0x80 { return (first, 1) }
        let width = first < 0xE0 ? 2 : first < 0xF0 ? 3 : 4
        var scalar = first & (0x7F >> UInt32(width))
        for offset in 1..<width { scalar = scalar << 6 | UInt32(text[position + offset] & 0x3F) }
        return (scalar, width)
    }
}
