import Base
import Objects

/// Numbers of an indexed Job's Pods as text: `1,3-5`, in rising order.
enum JobIndexes {
    /// How many there are, all of which must be below the number of completions.
    static func count(
        in text: String, below completions: Int64
    ) throws(JobIndexFault) -> Int64 {
        guard !text.isEmpty else { return 0 }
        var count: Int64 = 0
        var last: Int64?
        for part in text.splitBytes(separator: ",", omittingEmptySubsequences: false) {
            let limits = part.splitBytes(separator: "-", omittingEmptySubsequences: false)
            guard limits.count <= 2, let start = limits.first, let end = limits.last else {
                throw JobIndexFault(
                    "the fragment \(quotedText(String(part))) violates the requirement that an "
                        + "index interval can have at most two parts separated by '-'")
            }
            let first = try index(start, below: completions)
            let final = try index(end, below: completions)
            if limits.count == 2, first >= final { throw JobIndexFault(first, before: final) }
            if let last, last >= first { throw JobIndexFault(last, before: first) }
            count += final - first + 1
            last = final
        }
        return count
    }

    private static func index(
        _ text: Substring, below completions: Int64
    ) throws(JobIndexFault) -> Int64 {
        guard let number = Int64(text) else {
            throw JobIndexFault(
                "cannot convert string to integer for index: \(quotedText(String(text)))")
        }
        guard number < completions else {
            throw JobIndexFault("too large index: \(quotedText(String(text)))")
        }
        return number
    }
}

/// Why a text does not name indexes, in the words of Kubernetes.
struct JobIndexFault: Error, CustomStringConvertible {
    let description: String

    init(_ description: String) { self.description = description }

    init(_ previous: Int64, before current: Int64) {
        description = "non-increasing order, previous: \(previous), current: \(current)"
    }
}
