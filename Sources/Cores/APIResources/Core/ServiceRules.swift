import APISchema
import Base
package import JSON
import Objects

/// What a Service must look like beyond its schema (`ValidateService`).
package enum ServiceRules {
    static func isLoadBalancer(_ spec: JSON) -> Bool { spec.text("type") == "LoadBalancer" }

    package static func hasNodePorts(_ spec: JSON) -> Bool {
        ["LoadBalancer", "NodePort"].contains(spec.text("type"))
    }

    /// Whether ports that name no node port get one.
    static func givesNodePorts(_ spec: JSON) -> Bool {
        hasNodePorts(spec) && spec["allocateLoadBalancerNodePorts"]?.bool != false
    }

    static func isReachedFromOutside(_ spec: JSON) -> Bool {
        switch spec.text("type") {
        case "LoadBalancer", "NodePort": true
        case "ClusterIP": !spec.list("externalIPs").isEmpty
        default: false
        }
    }

    /// Whether load balancers ask each machine whether it has Pods of the Service.
    package static func needsHealthCheck(_ spec: JSON) -> Bool {
        isLoadBalancer(spec) && spec.text("externalTrafficPolicy") == "Local"
    }

    private static func isHeadless(_ spec: JSON) -> Bool { spec.list("clusterIPs") == ["None"] }

    @Sendable static func validate(_ document: JSON, _ v: inout Validation) {
        let spec = document["spec"] ?? [:]
        let type = spec.text("type")
        v.at("spec") { v in
            if spec.list("ports").isEmpty, !isHeadless(spec), type != "ExternalName" {
                v.at("ports") { $0.required() }
            }
            if type == "ExternalName" {
                validateExternalName(spec, &v)
            } else if type != "ClusterIP", isHeadless(spec) {
                v.at("clusterIPs", 0) {
                    $0.invalid("None", "may not be set to 'None' for \(type) services")
                }
            }
            validatePorts(spec, &v)
            validateLabels(spec["selector"], "selector", &v)
            validateAffinity(spec, &v)
            if type != "ExternalName" { validateAddresses(spec, &v) }
            v.each("externalIPs", of: spec) { v, address in
                validateForeignAddress(address.string ?? "", &v)
            }
            validateLoadBalancer(spec, &v)
            validateTraffic(spec, &v)
        }
    }

    /// What the type of a Service makes meaningless, and what is deprecated
    /// (`pkg/api/service/warnings.go`).
    @Sendable static func warnings(_ document: JSON, _ old: JSON?) -> [String] {
        let spec = document["spec"] ?? [:]
        let type = spec.text("type")
        let hasForeignAddresses = !spec.list("externalIPs").isEmpty
        var texts: [String] = []
        let hints = "service.kubernetes.io/topology-aware-hints"
        if document["metadata"]?["annotations"]?[hints] != nil {
            texts.append(
                "annotation \(hints) is deprecated, please use "
                    + "service.kubernetes.io/topology-mode instead")
        }
        if type == "ClusterIP", spec.text("clusterIP") == "None" {
            let ignored = [
                ("loadBalancerIP", !spec.text("loadBalancerIP").isEmpty),
                ("externalIPs", hasForeignAddresses),
                ("SessionAffinity", spec.text("sessionAffinity") == "ClientIP"),
            ]
            for (name, isSet) in ignored where isSet {
                texts.append("spec.\(name) is ignored for headless services")
            }
        } else if type == "ExternalName", hasForeignAddresses {
            texts.append("spec.externalIPs is ignored when spec.type is \"ExternalName\"")
        } else if hasForeignAddresses {
            texts.append(
                "spec.externalIPs is deprecated and may no longer be implemented in some clusters")
        }
        if type != "ExternalName", !spec.text("externalName").isEmpty {
            texts.append("spec.externalName is ignored when spec.type is not \"ExternalName\"")
        }
        if spec.text("trafficDistribution") == "PreferClose" {
            texts.append(
                "spec.trafficDistribution: \"PreferClose\" is deprecated; use \"PreferSameZone\"")
        }
        return texts
    }

    private static func validateExternalName(_ spec: JSON, _ v: inout Validation) {
        for name in ["clusterIPs", "ipFamilies"] where !spec.list(name).isEmpty {
            v.at(name) { $0.forbidden("may not be set for ExternalName services") }
        }
        if spec["ipFamilyPolicy"] != nil {
            v.at("ipFamilyPolicy") { $0.forbidden("may not be set for ExternalName services") }
        }
        let name = spec.text("externalName")
        let host = name.hasByteSuffix(".") ? String(name.dropLastBytes()) : name
        v.at("externalName") { v in
            guard !host.isEmpty else { return v.required() }
            v.check(host, is: .dnsSubdomain)
        }
    }

    private static func validatePorts(_ spec: JSON, _ v: inout Validation) {
        let count = spec.list("ports").count
        let type = spec.text("type")
        var names: Set<String> = []
        var numbers: Set<String> = []
        var nodePorts: Set<String> = []
        v.each("ports", of: spec) { v, port in
            let name = port.text("name")
            if name.isEmpty {
                if count > 1 { v.at("name") { $0.required() } }
            } else if !names.insert(name).inserted {
                v.at("name") { $0.duplicate(.string(name)) }
            }
            let number = port["port"] ?? 0
            v.at("port") { PortName.validate(number, &$0) }
            if !numbers.insert("\(port.text("protocol"))/\(number.quoted)").inserted {
                v.duplicate([
                    "Name": "", "Protocol": port["protocol"] ?? "TCP", "AppProtocol": .null,
                    "Port": number, "TargetPort": 0, "NodePort": 0,
                ])
            }
            if let target = port["targetPort"] {
                v.at("targetPort") { PortName.validate(target, &$0) }
            }
            let nodePort = port.count("nodePort")
            guard nodePort != 0 else { return }
            v.at("nodePort") { v in
                if type == "ClusterIP" {
                    v.forbidden("may not be used when `type` is 'ClusterIP'")
                }
                if !nodePorts.insert("\(port.text("protocol"))/\(nodePort)").inserted {
                    v.duplicate(.integer(nodePort))
                }
            }
        }
    }

    private static func validateAffinity(_ spec: JSON, _ v: inout Validation) {
        let path = ["sessionAffinityConfig", "clientIP", "timeoutSeconds"]
        guard let seconds = spec[path: path]?.integer, !(1...86_400).contains(seconds) else {
            return
        }
        v.at(path) {
            $0.invalid(.integer(seconds), "must be greater than 0 and less than 86400")
        }
    }

    /// The Service's own addresses and their families
    /// (`ValidateServiceClusterIPsRelatedFields`).
    private static func validateAddresses(_ spec: JSON, _ v: inout Validation) {
        let addresses = spec.list("clusterIPs")
        let first = spec.text("clusterIP")
        v.at("clusterIPs") { v in
            if first.isEmpty, !addresses.isEmpty {
                v.invalid(.array(addresses), "must be empty when `clusterIP` is not specified")
            } else if let held = addresses.first, held.string != first {
                v.invalid(.array(addresses), "first value must match `clusterIP`")
            }
            if addresses.first == "None", addresses.count > 1 {
                v.invalid(.array(addresses), "'None' must be the first and only value")
            }
            for (index, address) in addresses.enumerated() where index > 0 || address != "None" {
                for fault in StringFormat.ipAddress.faults(of: address.string ?? "") {
                    v.at(index) { $0.invalid(address, fault) }
                }
            }
            if addresses.count > 2 {
                v.invalid(.array(addresses), "may only hold up to 2 values")
            }
        }
        // The network of Services has one family. Who needs no address of it may name any.
        let isOpen = isHeadless(spec) && (spec["selector"] ?? [:]) == [:]
        var seen: Set<String> = []
        v.each("ipFamilies", of: spec) { v, family in
            if !seen.insert(family.string ?? "").inserted { v.duplicate(family) }
            if family == "IPv6", !isOpen {
                v.invalid(family, "not configured on this cluster")
            }
        }
        if spec.text("ipFamilyPolicy") == "RequireDualStack", !isOpen {
            v.at("ipFamilyPolicy") {
                $0.invalid(
                    "RequireDualStack", "this cluster is not configured for dual-stack services")
            }
        }
    }

    /// Judges an address outside the cluster at the place where the walk stands. One that leads
    /// back to the machine itself serves nobody else (`ValidateNonSpecialIP`).
    static func validateForeignAddress(_ address: String, _ v: inout Validation) {
        let faults = StringFormat.ipAddress.faults(of: address)
        for fault in faults { v.invalid(.string(address), fault) }
        guard faults.isEmpty else { return }
        let small = address.lowercased()
        let fault: String? =
            if small == "0.0.0.0" || small == "::" {
                "may not be unspecified (\(address))"
            } else if small.hasBytePrefix("127.") || small == "::1" {
                "may not be in the loopback range (127.0.0.0/8, ::1/128)"
            } else if small.hasBytePrefix("169.254.") || small.hasBytePrefix("fe80:") {
                "may not be in the link-local range (169.254.0.0/16, fe80::/10)"
            } else if small.hasBytePrefix("224.0.0.") || small.hasBytePrefix("ff02:") {
                "may not be in the link-local multicast range (224.0.0.0/24, ff02::/10)"
            } else {
                nil
            }
        if let fault { v.invalid(.string(address), fault) }
    }

    private static func validateLoadBalancer(_ spec: JSON, _ v: inout Validation) {
        let ranges = spec.list("loadBalancerSourceRanges")
        // The capital is Kubernetes'.
        v.at("LoadBalancerSourceRanges") { v in
            if !ranges.isEmpty, !isLoadBalancer(spec) {
                v.forbidden("may only be used when `type` is 'LoadBalancer'")
            }
            v.each(ranges) { v, range in
                // Blanks are allowed, as they were in the annotation that came first.
                let text = range.string?.splitBytes(separator: " ").joined() ?? ""
                if let fault = AddressBlock.fault(of: text) { v.invalid(.string(text), fault) }
            }
        }
        guard !isLoadBalancer(spec) else { return }
        for name in ["allocateLoadBalancerNodePorts", "loadBalancerClass"] where spec[name] != nil {
            v.at(name) { $0.forbidden("may only be used when `type` is 'LoadBalancer'") }
        }
    }

    private static func validateTraffic(_ spec: JSON, _ v: inout Validation) {
        if !isReachedFromOutside(spec), !spec.text("externalTrafficPolicy").isEmpty {
            v.at("externalTrafficPolicy") {
                $0.invalid(
                    spec["externalTrafficPolicy"],
                    "may only be set for externally-accessible services")
            }
        }
        let port = spec.count("healthCheckNodePort")
        v.at("healthCheckNodePort") { v in
            if port != 0, !needsHealthCheck(spec) {
                v.invalid(
                    .integer(port),
                    "may only be set when `type` is 'LoadBalancer' and `externalTrafficPolicy` is "
                        + "'Local'")
            }
        }
    }

    @Sendable static func validateUpdate(
        _ document: JSON, _ old: JSON, _ subresource: String?, _ v: inout Validation
    ) {
        guard subresource == nil else { return }
        let spec = document["spec"] ?? [:]
        let oldSpec = old["spec"] ?? [:]
        let before = oldSpec.list("clusterIPs").first?.string ?? ""
        let after = spec.list("clusterIPs").first?.string ?? ""
        v.at("spec") { v in
            if !before.isEmpty, before != after, spec.text("type") != "ExternalName",
                oldSpec.text("type") != "ExternalName"
            {
                v.at("clusterIPs", 0) { $0.invalid(spec["clusterIPs"], "may not change once set") }
            }
            if isLoadBalancer(spec), isLoadBalancer(oldSpec),
                spec["loadBalancerClass"] != oldSpec["loadBalancerClass"]
            {
                v.at("loadBalancerClass") {
                    $0.invalid(spec["loadBalancerClass"], "may not change once set")
                }
            }
            if needsHealthCheck(spec), needsHealthCheck(oldSpec),
                spec["healthCheckNodePort"] != oldSpec["healthCheckNodePort"]
            {
                v.at("healthCheckNodePort") { $0.forbidden("field is immutable") }
            }
        }
    }
}
