import APISchema
import Base
import JSON
import Objects

/// Names of resources that have amounts (`pkg/apis/core/helper`).
enum ResourceNames {
    /// Whose amounts a name is for.
    enum Owner {
        case container, pod, quota, other
    }

    private static let ofContainers: Set<String> = ["cpu", "memory", "ephemeral-storage"]
    static let ofPods: Set<String> = [
        "cpu", "limits.cpu", "limits.memory", "memory", "pods", "requests.cpu", "requests.memory",
    ]
    private static let ofQuotas: Set<String> = ofContainers.union(ofPods).union([
        "configmaps", "limits.ephemeral-storage", "persistentvolumeclaims",
        "replicationcontrollers", "requests.ephemeral-storage", "requests.storage",
        "resourcequotas", "secrets", "services", "services.loadbalancers", "services.nodeports",
    ])

    /// Whether quotas know the name without asking whose it is.
    static func isOfQuotas(_ name: String) -> Bool {
        ofQuotas.contains(name) || name.hasBytePrefix("hugepages-")
            || name.hasBytePrefix("requests.hugepages-")
    }

    /// Whether a resource comes from a vendor, as devices do.
    static func isVendors(_ name: String) -> Bool {
        name.utf8.contains(UInt8(ascii: "/")) && !name.containsBytes("kubernetes.io/")
    }

    /// Whether it is a vendor's, and a quota can name it with its prefix.
    static func isExtended(_ name: String) -> Bool {
        let prefix = "requests."
        return isVendors(name) && !name.hasBytePrefix(prefix)
            && StringFormat.qualifiedName.faults(of: prefix + name).isEmpty
    }

    /// Whether containers may be allowed more of a resource than they ask for.
    static func isOvercommitted(_ name: String) -> Bool {
        !isVendors(name) && !name.hasBytePrefix("hugepages-")
    }

    /// Whether a Pod as a whole may ask for a resource.
    static func isOfWholePods(_ name: String) -> Bool {
        name == "cpu" || name == "memory" || name.hasBytePrefix("hugepages-")
    }

    /// Judges a name at the place where the walk stands.
    static func validate(_ name: String, of owner: Owner, _ v: inout Validation) {
        let faults = StringFormat.qualifiedName.faults(of: name)
        for fault in faults { v.invalid(.string(name), fault) }
        let isQualified = name.utf8.contains(UInt8(ascii: "/"))
        let isKnown = isQualified || isOfQuotas(name) || name == "storage"
        if faults.isEmpty, !isKnown {
            v.invalid(.string(name), "must be a standard resource type or fully qualified")
        }
        switch owner {
        case .container:
            if !isQualified, !ofContainers.contains(name), !name.hasBytePrefix("hugepages-") {
                v.invalid(.string(name), "must be a standard resource for containers")
            } else if isVendors(name), !isExtended(name) {
                v.invalid(.string(name), "doesn't follow extended resource name standard")
            }
        case .pod:
            if faults.isEmpty, isKnown, !isOfWholePods(name) {
                v.notSupported(.string(name), ["cpu", "hugepages-", "memory"])
            }
        case .quota:
            if !isQualified, !isOfQuotas(name) {
                v.invalid(.string(name), "must be a standard resource for quota")
            }
        case .other:
            break
        }
    }
}
