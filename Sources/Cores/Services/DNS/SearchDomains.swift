package import Base

/// The node's search domains, which Pods inherit.
///
/// With `ndots:5`, a Pod asks for `example.com.DOMAIN` before `example.com`. musl goes on only
/// after NXDOMAIN, but some servers give an empty response or an error for every name in their
/// domain. A second query shows whether NXDOMAIN may stand for that.
package struct SearchDomains: Sendable {
    /// The second query.
    package struct Check: Sendable, Equatable {
        package let question: DNSQuestion
        /// After an error, the name without the domain must have an address. After an empty
        /// response, the name must have none of the other family either.
        fileprivate let wantsAddress: Bool

        package func confirmsAbsence(_ response: [UInt8]?) -> Bool {
            let outcome: Outcome = Outcome(response)
            return wantsAddress ? outcome == .other : outcome == .empty || outcome == .absent
        }
    }

    private enum Outcome {
        case empty, absent, failed, other

        init(_ response: [UInt8]?) {
            let header: [UInt8] = Array((response ?? []).prefix(DNSCodec.headerBytes))
            let isWhole: Bool = header.count == DNSCodec.headerBytes
            switch isWhole ? DNSResponseCode(rawValue: header[3] & 0xF) : nil {
            case .noError:
                let isTruncated: Bool = header[2] & 0x02 != 0
                self = header.integer(at: 6) == 0 && !isTruncated ? .empty : .other
            case .nameError: self = .absent
            default: self = .failed
            }
        }
    }

    private static let memory: Span = .seconds(10)

    /// In lower case, each behind a dot.
    private var suffixes: [String] = []
    private var readAt: Instant?

    package init() {}

    /// Nil if the upstream server's response, or the lack of one, stands.
    ///
    /// - Parameter read: gives the domains, which may change.
    package mutating func check(
        _ query: DNSQuery, after response: [UInt8]?, at now: Instant, read: () -> [String]
    ) -> Check? {
        let (outcome, type): (Outcome, DNSType) = (Outcome(response), query.question.type)
        guard outcome == .empty || outcome == .failed, type == .a || type == .aaaa,
            !query.wantsSignatures
        else { return nil }
        if readAt.map({ now - $0 >= Self.memory }) ?? true {
            (readAt, suffixes) = (now, read().map { ".\($0.lowercased())" })
        }
        let name: String = query.question.name.lowercased()
        let matching: [String] = suffixes.filter { name.hasByteSuffix($0) }
        guard let length = matching.map(\.utf8.count).max() else { return nil }
        if outcome == .empty {
            let other: DNSQuestion = DNSQuestion(name: name, type: type == .a ? .aaaa : .a)
            return Check(question: other, wantsAddress: false)
        }
        let rest: String = String(name.dropLastBytes(length))
        guard rest.containsBytes(".") else { return nil }
        return Check(question: DNSQuestion(name: rest, type: .a), wantsAddress: true)
    }
}
