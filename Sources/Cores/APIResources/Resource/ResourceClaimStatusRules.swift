import APISchema
import APITypes
import Base
import JSON

/// The status of a ResourceClaim.
enum ResourceClaimStatusRules {
    private static let resultsMax: Int = 32

    /// The State column of `kubectl get`.
    static func state(of claim: JSON) -> String {
        var states: [String] = claim["metadata"]?["deletionTimestamp"] == nil ? [] : ["deleted"]
        if claim["status"]?["allocation"] != nil {
            states.append("allocated")
            if claim["status"]?["reservedFor"] != nil { states.append("reserved") }
        }
        return states.isEmpty ? "pending" : states.joined(separator: ",")
    }

    /// A scheduler that deallocates need not know what the drivers have reported.
    static func dropDeallocatedDevices(_ claim: inout JSON, _ old: JSON) {
        var status: JSON = claim["status"] ?? [:]
        let gone: Set<String> = allocated(in: old["status"] ?? [:])
            .subtracting(allocated(in: status))
        let kept: [JSON] = status.list("devices").filter { !gone.contains(identity(of: $0)) }
        status["devices"] = kept.isEmpty ? JSON?.none : .array(kept)
        claim["status"] = status
    }

    private static func allocated(in status: JSON) -> Set<String> {
        Set((status["allocation"]?["devices"]?.list("results") ?? []).map(identity))
    }

    private static func identity(of device: JSON) -> String {
        JSON.array(["driver", "pool", "device", "shareID"].compactMap { device[$0] }).quoted
    }

    @Sendable static func validate(_ claim: JSON, _ old: JSON, _ v: inout Validation) {
        let status: JSON = claim["status"] ?? [:]
        let before: JSON = old["status"] ?? [:]
        v.at("status") { v in
            // The schema would reject a condition with an empty message, which Kubernetes accepts.
            var declared: JSON = status
            declared["devices"] = nil
            ResourceV1.claimStatus.validateFields(of: declared, &v)
            validateReservations(of: claim, before: before, &v)
            let known: Set<String> = allocated(in: status)
            let key: (JSON) -> JSON? = { .string(identity(of: $0)) }
            v.each("devices", of: status, max: resultsMax, uniqueBy: key) { v, device in
                if !known.contains(identity(of: device)) {
                    v.invalid(device["device"], "must be an allocated device in the claim")
                }
                validate(deviceStatus: device, &v)
            }
            guard let allocation: JSON = status["allocation"], allocation != before["allocation"]
            else { return }
            v.at("allocation") { v in
                guard before["allocation"] == nil else {
                    return v.invalid(allocation, "field is immutable")
                }
                validate(allocation: allocation, RequestNames(of: claim["spec"] ?? [:]), &v)
            }
        }
    }

    private static func validateReservations(of claim: JSON, before: JSON, _ v: inout Validation) {
        let status: JSON = claim["status"] ?? [:]
        let isDeleted: Bool = claim["metadata"]?["deletionTimestamp"] != nil
        v.each("reservedFor", of: status, max: 256, uniqueBy: \.["uid"]) { v, consumer in
            if isDeleted, !before.list("reservedFor").contains(consumer) {
                v.forbidden("new entries may not be added while `deletionTimestamp` is set")
            }
        }
        guard status["reservedFor"] != nil, status["allocation"] == nil else { return }
        v.at("reservedFor") { $0.forbidden("may not be specified when `allocation` is not set") }
    }

    private static func validate(allocation: JSON, _ names: RequestNames, _ v: inout Validation) {
        let devices: JSON = allocation["devices"] ?? [:]
        v.at("devices") { v in
            v.each("results", of: devices, max: resultsMax) { v, result in
                v.at("request") { names.validate(result["request"] ?? "", &$0) }
                DeviceRules.validateDriver(of: result, &v)
                v.at("pool") { DeviceRules.validate(poolName: result.text("pool"), &$0) }
                DeviceRules.validateBindingConditions(of: result, &v)
                guard let share: String = result["shareID"]?.string, !isUUID(share) else { return }
                v.at("shareID") { $0.invalid(.string(share), "must be a lowercase RFC 4122 UUID") }
            }
            v.each("config", of: devices, max: 64) { v, configuration in
                names.validateList(in: configuration, &v)
                DeviceRules.validate(configuration: configuration, &v)
            }
        }
        DeviceRules.validateNodeSelector(of: allocation, &v)
    }

    private static func isUUID(_ text: String) -> Bool {
        text.splitBytes(separator: "-", omittingEmptySubsequences: false).map(\.count)
            == [8, 4, 4, 4, 12] && text.allSatisfy("0123456789abcdef-".contains)
    }

    private static func validate(deviceStatus device: JSON, _ v: inout Validation) {
        v.each("conditions", of: device, max: 8) { _, _ in }
        ConditionRules.validate(device, &v)
        v.at("data") { DeviceRules.validate(driverData: device["data"], &$0) }
        let network: JSON = device["networkData"] ?? [:]
        v.at("networkData") { v in
            v.limit("interfaceName", of: network, toBytes: 256)
            v.limit("hardwareAddress", of: network, toBytes: 128)
            v.each("ips", of: network, max: 16, uniqueBy: \.self) { v, address in
                guard AddressBlock(address.string ?? "") == nil else { return }
                v.invalid(address, "must be an address in CIDR form, such as 10.9.8.7/24")
            }
        }
    }
}
