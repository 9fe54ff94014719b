import APISchema
import Base
import JSON
import Objects

/// What the blocks of addresses for Services must look like (`validateServiceCIDRSpec`).
enum ServiceCIDRRules {
    @Sendable static func validate(_ document: JSON, _ v: inout Validation) {
        let blocks = document["spec"]?["cidrs"].strings ?? []
        v.at(["spec", "cidrs"]) { v in
            if blocks.isEmpty { return v.required("at least one CIDR required") }
            if blocks.count > 2 {
                return v.invalid(document["spec"], "may only hold up to 2 values")
            }
            for (index, block) in blocks.enumerated() {
                guard let fault = AddressBlock.fault(of: block) else { continue }
                v.at(index) { $0.invalid(.string(block), fault) }
            }
            if blocks.count == 2, blocks[0].containsBytes(":") == blocks[1].containsBytes(":") {
                v.invalid(
                    document["spec"],
                    "may specify no more than one IP for each IP family, i.e 192.168.0.0/24 and "
                        + "2001:db8::/64")
            }
        }
    }

    /// A block never changes, but one of the other family may join it.
    @Sendable static func validateUpdate(
        _ document: JSON, _ old: JSON, _ subresource: String?, _ v: inout Validation
    ) {
        let blocks = document["spec"]?["cidrs"].strings ?? []
        let before = old["spec"]?["cidrs"].strings ?? []
        v.at(["spec", "cidrs"]) { v in
            if blocks.count < before.count {
                return v.invalid(document["spec"]?["cidrs"], "field is immutable")
            }
            for (index, block) in before.enumerated() where blocks[index] != block {
                v.at(index) { $0.invalid(.string(blocks[index]), "field is immutable") }
            }
        }
    }
}
