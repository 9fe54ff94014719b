import APISchema
import JSON
import Objects

extension StatusRules {
    @Sendable static func validateNode(_ document: JSON, _ old: JSON, _ v: inout Validation) {
        let status = document["status"] ?? [:]
        v.at("status") { v in
            for list in ["capacity", "allocatable"] {
                v.at(list) { v in
                    for (name, amount) in (status[list] ?? [:]).members {
                        v.at(name) { QuantityRules.validate(amount, of: name, &$0) }
                    }
                }
            }
            var addresses: Set<[String]> = []
            v.each("addresses", of: status) { v, address in
                let parts = [address.text("type"), address.text("address")]
                if !addresses.insert(parts).inserted { v.duplicate(address) }
            }
        }
    }

    @Sendable static func validateNamespace(
        _ document: JSON, _ old: JSON, _ v: inout Validation
    ) {
        let isGoing = document["metadata"]?["deletionTimestamp"]?.string != nil
        let phase = document["status"]?.text("phase") ?? ""
        let expected = isGoing ? "Terminating" : "Active"
        guard phase != expected else { return }
        // The capital is Kubernetes'.
        v.at(["status", "Phase"]) {
            $0.invalid(
                .string(phase),
                "may only be '\(expected)' if `deletionTimestamp` is \(isGoing ? "not " : "")empty")
        }
    }

    @Sendable static func validateQuota(_ document: JSON, _ old: JSON, _ v: inout Validation) {
        for list in ["hard", "used"] {
            v.at(["status", list]) { v in
                for (name, amount) in (document["status"]?[list] ?? [:]).members {
                    v.at(key: name) { v in
                        ResourceNames.validate(name, of: .quota, &v)
                        QuantityRules.validate(amount, of: name, &v)
                    }
                }
            }
        }
    }

    /// How far a claim's growth may be.
    private static let resizeStates = [
        "ControllerResizeInProgress", "ControllerResizeInfeasible", "NodeResizeInProgress",
        "NodeResizeInfeasible", "NodeResizePending",
    ]

    @Sendable static func validateClaim(_ document: JSON, _ old: JSON, _ v: inout Validation) {
        let status = document["status"] ?? [:]
        v.at("status") { v in
            for list in ["capacity", "allocatedResources"] {
                v.at(list) { v in
                    for (name, amount) in (status[list] ?? [:]).members {
                        guard let quantity = amount.quantity, quantity < .zero else { continue }
                        v.at(key: name) { $0.invalid(amount, "must be a valid resource quantity") }
                    }
                }
            }
            for list in ["allocatedResources", "allocatedResourceStatuses"] {
                for (name, _) in (status[list] ?? [:]).members {
                    v.at(list) { validate(claimed: name, &$0) }
                }
            }
            v.at("allocatedResourceStatuses") { v in
                for (name, state) in (status["allocatedResourceStatuses"] ?? [:]).members
                where !resizeStates.contains(state.string ?? "") {
                    v.notSupported(.string(name), resizeStates)
                }
            }
        }
    }

    /// A claim asks for storage, or for what a vendor offers.
    private static func validate(claimed name: String, _ v: inout Validation) {
        v.check(name, is: .qualifiedName)
        guard name != "storage", !ResourceNames.isVendors(name) else { return }
        v.notSupported(.string(name), ["storage"])
    }

    /// Of FlowSchemas and priority levels.
    @Sendable static func validateFlowControl(
        _ document: JSON, _ old: JSON, _ v: inout Validation
    ) {
        let status = document["status"] ?? [:]
        v.at("status") { v in
            PodRules.validateUnique("conditions", by: "type", of: status, &v)
            v.each("conditions", of: status) { v, condition in
                if condition.text("type").isEmpty { v.at("type") { $0.required() } }
            }
        }
    }

    @Sendable static func validatePolicy(_ document: JSON, _ old: JSON, _ v: inout Validation) {
        let status = document["status"] ?? [:]
        v.at(["status", "typeChecking"]) { v in
            v.each("expressionWarnings", of: status["typeChecking"] ?? [:]) { v, warning in
                for name in ["fieldRef", "warning"] where warning.text(name).isEmpty {
                    v.at(name) { $0.required() }
                }
            }
        }
        v.at("status") { ConditionRules.validate(status, &$0) }
    }

    @Sendable static func validateService(_ document: JSON, _ old: JSON, _ v: inout Validation) {
        let balancer = document["status"]?["loadBalancer"] ?? [:]
        v.at(["status", "loadBalancer"]) { v in
            if document["spec"]?.text("type") != "LoadBalancer", !balancer.list("ingress").isEmpty {
                return v.at("ingress") {
                    $0.forbidden("may only be used when `spec.type` is 'LoadBalancer'")
                }
            }
            v.each("ingress", of: balancer) { v, entry in
                validate(entry: entry, &v)
                guard let mode = entry["ipMode"] else { return }
                v.at("ipMode") { v in
                    if entry.text("ip").isEmpty {
                        v.forbidden("may not be specified when `ip` is not set")
                    } else if mode != "VIP", mode != "Proxy" {
                        v.notSupported(mode, ["Proxy", "VIP"])
                    }
                }
            }
        }
    }

    @Sendable static func validateIngress(_ document: JSON, _ old: JSON, _ v: inout Validation) {
        v.at(["status", "loadBalancer"]) { v in
            v.each("ingress", of: document["status"]?["loadBalancer"] ?? [:]) {
                validate(entry: $1, &$0)
            }
        }
    }

    /// Where a load balancer is reached: an address or a name.
    private static func validate(entry: JSON, _ v: inout Validation) {
        let address = entry.text("ip")
        for fault in address.isEmpty ? [] : StringFormat.ipAddress.faults(of: address) {
            v.at("ip") { $0.invalid(.string(address), fault) }
        }
        let name = entry.text("hostname")
        guard !name.isEmpty else { return }
        v.at("hostname") { v in
            v.check(name, is: .dnsSubdomain)
            if StringFormat.ipAddress.faults(of: name).isEmpty {
                v.invalid(.string(name), "must be a DNS name, not an IP address")
            }
        }
    }
}
