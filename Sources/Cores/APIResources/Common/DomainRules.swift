import APISchema
import Base
import JSON

/// Names that belong to a domain (`k8s.io/apimachinery/pkg/util/validation`).
enum DomainRules {
    static let tooShort = "should be a domain with at least two segments separated by dots"

    /// Judges a domain of at least two parts, which may end with a dot
    /// (`IsFullyQualifiedDomainName`).
    static func validate(domain text: String, _ v: inout Validation) {
        let name = text.hasByteSuffix(".") ? String(text.dropLastBytes()) : text
        let faults = StringFormat.dnsSubdomain.faults(of: name)
        for fault in faults { v.invalid(.string(name), fault) }
        if faults.isEmpty, !name.containsBytes(".") { v.invalid(.string(name), tooShort) }
    }

    /// Judges a path with a domain in front (`IsDomainPrefixedPath`).
    static func validate(path text: String, _ v: inout Validation) {
        guard !text.isEmpty else { return v.required() }
        let parts = text.splitBytes(separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
        guard parts.count == 2, !parts[0].isEmpty, !parts[1].isEmpty else {
            return v.invalid(
                .string(text), "must be a domain-prefixed path (such as \"acme.io/foo\")")
        }
        for fault in StringFormat.dnsSubdomain.faults(of: String(parts[0])) {
            v.invalid(.string(String(parts[0])), fault)
        }
    }
}
