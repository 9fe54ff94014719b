/// What a pattern is compiled to. A thread stands at one instruction; those that match a scalar
/// lead to the next one.
struct PatternProgram: Sendable {
    enum Instruction: Sendable {
        case scalar(UInt32)
        /// A scalar of the class with this number.
        case scalars(Int32)
        case assertion(Assertion)
        case jump(Int32)
        /// Goes on at both, and prefers the first.
        case split(Int32, Int32)
        case match
    }

    /// Something that holds between two scalars.
    enum Assertion: Sendable {
        case textStart, textEnd, lineStart, lineEnd, wordBoundary, noWordBoundary
    }

    let instructions: [Instruction]
    let classes: [ScalarClass]
    /// The same classes for ASCII characters: plain bits, which are quick to look at.
    let asciiClasses: [ScalarClass.ASCII]

    init(instructions: [Instruction], classes: [ScalarClass]) {
        self.instructions = instructions
        self.classes = classes
        asciiClasses = classes.map(\.ascii)
    }

    /// Whether a match can only start where the text does.
    var isAnchored: Bool {
        if case .assertion(.textStart) = instructions[0] { return true }
        return false
    }
}
