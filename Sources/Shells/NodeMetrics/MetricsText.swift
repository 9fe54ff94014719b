/// Numbers in Prometheus' text format 0.0.4: a value to which families are appended in order.
package struct MetricsText {
    package static let contentType = "text/plain; version=0.0.4; charset=utf-8"

    package enum Kind: String {
        /// Only rises while the process runs.
        case counter
        case gauge
        case histogram
    }

    /// The labels of a sample, in the order in which they are written.
    package typealias Labels = [(name: String, value: String)]

    package private(set) var text = ""

    package init() {}

    /// A family of one sample.
    package mutating func add(
        _ kind: Kind, _ name: String, _ help: String, _ value: some BinaryInteger
    ) {
        begin(kind, name, help)
        sample(name, [], String(value))
    }

    mutating func add(_ kind: Kind, _ name: String, _ help: String, seconds: Double) {
        begin(kind, name, help)
        sample(name, [], "\(seconds)")
    }

    /// A family of several samples; without any, its head stays out too.
    package mutating func add(
        _ kind: Kind, _ name: String, _ help: String, _ samples: [(labels: Labels, value: String)]
    ) {
        guard !samples.isEmpty else { return }
        begin(kind, name, help)
        for (labels, value) in samples { sample(name, labels, value) }
    }

    package mutating func add(_ name: String, _ help: String, _ histogram: Histogram) {
        add(name, help, [([], histogram)])
    }

    /// A family of histograms with the same buckets; without any, its head stays out too.
    mutating func add(
        _ name: String, _ help: String, _ histograms: [(labels: Labels, value: Histogram)]
    ) {
        guard let first = histograms.first else { return }
        begin(.histogram, name, help)
        let bounds = first.value.boundsSeconds.map(Self.bound)
        for (labels, histogram) in histograms {
            // The buckets are most of all lines, so what they share is written once.
            let own = Self.written(labels)
            let start = "\(name)_bucket{\(own)\(own.isEmpty ? "" : ",")le=\""
            var count: UInt64 = 0
            for (bound, inBucket) in zip(bounds, histogram.counts) {
                count += inBucket
                text += start
                text += bound
                text += "\"} "
                text += String(count)
                text += "\n"
            }
            text += "\(start)+Inf\"} \(histogram.count)\n"
            sample(name + "_sum", labels, "\(histogram.sumSeconds)")
            sample(name + "_count", labels, String(histogram.count))
        }
    }

    /// Alert rules ask for `le="1"`.
    private static func bound(_ seconds: Double) -> String {
        seconds.rounded() == seconds ? String(Int(seconds)) : "\(seconds)"
    }

    private mutating func begin(_ kind: Kind, _ name: String, _ help: String) {
        text += "# HELP \(name) \(help)\n# TYPE \(name) \(kind.rawValue)\n"
    }

    private mutating func sample(_ name: String, _ labels: Labels, _ value: String) {
        text += name + (labels.isEmpty ? "" : "{\(Self.written(labels))}") + " \(value)\n"
    }

    private static func written(_ labels: Labels) -> String {
        labels.map { "\($0.name)=\"\(escaped($0.value))\"" }.joined(separator: ",")
    }

    /// Backslash, quote and line feed are escaped in label values, nothing else.
    private static func escaped(_ value: String) -> String {
        var result = ""
        for character in value.unicodeScalars {
            switch character {
            case "\\": result += "\\\\"
            case "\"": result += "\\\""
            case "\n": result += "\\n"
            default: result.unicodeScalars.append(character)
            }
        }
        return result
    }
}

/// How long things took.
package struct Histogram: Sendable, Equatable {
    /// From half a millisecond to ten seconds.
    private static let usualBounds = [
        0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10,
    ]

    let boundsSeconds: [Double]
    /// How many fell into each bucket but not into the one before.
    private(set) var counts: [UInt64]
    private(set) var count: UInt64 = 0
    private(set) var sumSeconds = 0.0

    init(boundsSeconds: [Double] = Self.usualBounds) {
        self.boundsSeconds = boundsSeconds
        counts = [UInt64](repeating: 0, count: boundsSeconds.count)
    }

    mutating func note(seconds: Double) {
        count += 1
        sumSeconds += seconds
        if let bucket = boundsSeconds.firstIndex(where: { seconds <= $0 }) {
            counts[bucket] += 1
        }
    }

    /// The same measurements without the first bounds.
    func withoutBounds(_ dropped: Int) -> Histogram {
        var result = Histogram(boundsSeconds: Array(boundsSeconds.dropFirst(dropped)))
        result.counts = Array(counts.dropFirst(dropped))
        result.counts[0] += counts.prefix(dropped).reduce(0, +)
        result.count = count
        result.sumSeconds = sumSeconds
        return result
    }
}
