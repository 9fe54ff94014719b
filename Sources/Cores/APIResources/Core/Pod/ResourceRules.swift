import APISchema
import Base
import JSON
import Objects

/// Requests and limits of containers and Pods (`validateResourceRequirements`).
enum ResourceRules {
    private static let hugePages = "hugepages-"

    static func validate(
        _ resources: JSON, of owner: ResourceNames.Owner, _ v: inout Validation
    ) {
        let limits = resources["limits"] ?? [:]
        var hasHugePages = false
        var hasOthers = false
        for list in ["limits", "requests"] {
            for (name, value) in (resources[list] ?? [:]).members {
                v.at(list) { v in
                    v.at(key: name) { v in
                        ResourceNames.validate(name, of: owner, &v)
                        QuantityRules.validate(value, of: name, &v)
                        if name.hasBytePrefix(hugePages) { validate(pages: value, of: name, &v) }
                    }
                }
                if list == "requests" {
                    validate(request: value, within: limits[name], of: name, &v)
                }
                if name == "cpu" || name == "memory" {
                    hasOthers = true
                } else if name.hasBytePrefix(hugePages) {
                    hasHugePages = true
                }
            }
        }
        if hasHugePages, !hasOthers { v.forbidden("HugePages require cpu or memory") }
    }

    /// Pages are given out whole; their name ends with their size.
    private static func validate(pages value: JSON, of name: String, _ v: inout Validation) {
        guard let amount = value.quantity else { return }
        let size = Quantity(String(name.dropFirstBytes(hugePages.utf8.count))) ?? .zero
        guard size <= .zero || amount.milli % size.milli != 0 else { return }
        v.invalid(
            value,
            "\(value.string ?? value.quoted) is not positive integer multiple of \(name)")
    }

    private static func validate(
        request: JSON, within limit: JSON?, of name: String, _ v: inout Validation
    ) {
        guard let limit else {
            guard !ResourceNames.isOvercommitted(name) else { return }
            return v.at("limits") {
                $0.required("Limit must be set for non overcommitable resources")
            }
        }
        guard let amount = request.quantity, let most = limit.quantity, amount != most else {
            return
        }
        let text = limit.string ?? limit.quoted
        v.at("requests") { v in
            if !ResourceNames.isOvercommitted(name) {
                v.invalid(request, "must be equal to \(name) limit of \(text)")
            } else if amount > most {
                v.invalid(request, "must be less than or equal to \(name) limit of \(text)")
            }
        }
    }
}

/// Names of ports (`IsValidPortName`) and fields that hold a port's number or name.
enum PortName {
    static func faults(of name: String) -> [String] {
        var faults: [String] = []
        let bytes = Array(name.utf8)
        if bytes.count > 15 { faults.append("must be no more than 15 characters") }
        let isPlain = bytes.allSatisfy {
            (97...122).contains($0) || (48...57).contains($0) || $0 == 45
        }
        if !isPlain {
            faults.append(
                "must contain only alpha-numeric characters (a-z, 0-9), and hyphens (-)")
        }
        if !bytes.contains(where: { (97...122).contains($0) }) {
            faults.append("must contain at least one letter (a-z)")
        }
        if name.containsBytes("--") { faults.append("must not contain consecutive hyphens") }
        if bytes.first == 45 || bytes.last == 45 {
            faults.append("must not begin or end with a hyphen")
        }
        return faults
    }

    /// Judges a number or name at the place where the walk stands.
    static func validate(_ port: JSON, _ v: inout Validation) {
        switch port {
        case .integer(let number):
            if !(1...65_535).contains(number) {
                v.invalid(port, "must be between 1 and 65535, inclusive")
            }
        case .string(let name):
            for fault in faults(of: name) { v.invalid(port, fault) }
        default:
            break
        }
    }
}
