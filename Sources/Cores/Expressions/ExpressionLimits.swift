/// What an expression of a client may cost. A text beyond these bounds is refused; an evaluation
/// beyond its budget ends with a fault.
package enum ExpressionLimits {
    /// The longest source, in code points.
    static let sourceMax = 100_000
    /// How deep the parts of an expression may nest, and what it makes of documents. Parser and
    /// evaluation recurse.
    static let depthMax = 250
    /// The instructions of all regular expressions in one source.
    static let patternSizeMax = 500_000
    /// The longest list that `lists.range` makes.
    static let rangeMax = 10_000_000
    /// The steps that all rules of a resource, or one part of a policy, may take at once: about a
    /// fifth of a second. Kubernetes allows a whole one, but here the leader would be deposed.
    package static let budget = 2_000_000
    /// The steps among them that one evaluation may take, as in Kubernetes.
    static let budgetOfOne = 1_000_000
}

/// Counts the steps of an evaluation, so that none takes longer, or makes larger values, than its
/// budget allows.
struct Meter {
    private(set) var remaining: Int

    init(budget: Int) { remaining = budget }

    mutating func charge(_ steps: Int) throws(ExpressionFault) {
        guard steps <= remaining else {
            remaining = 0
            throw ExpressionFault(
                .exhausted, "operation cancelled: actual cost limit exceeded")
        }
        remaining -= steps
    }

    /// For reading or writing so many bytes of text.
    mutating func charge(bytes count: Int) throws(ExpressionFault) { try charge(count / 10) }

    /// For putting so many elements into a new list or map.
    mutating func charge(elements count: Int) throws(ExpressionFault) {
        try charge(count * 4)
    }

    /// For looking for one text in another.
    mutating func charge(search wanted: Int, in count: Int) throws(ExpressionFault) {
        let (steps, overflow) = (wanted / 10 + 1).multipliedReportingOverflow(by: count / 10 + 1)
        try charge(overflow ? .max : steps)
    }
}
