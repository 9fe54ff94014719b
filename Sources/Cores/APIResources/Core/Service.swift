import APISchema
import APITypes
import Base
import JSON
import Objects

extension ResourceDefinition {
    static let services = ResourceDefinition(
        .services, shortNames: ["svc"], categories: ["all"],
        subresources: [.status("Service"), .proxy("ServiceProxyOptions")], schema: CoreV1.service,
        columns: ServiceTable.columns,
        selectableFields: [SelectableField("spec.clusterIP"), SelectableField("spec.type")],
        strategy: ResourceStrategy(
            deletion: DeletionStrategy(returnsObject: true),
            nameFormat: .dnsLabel, allowsCreateOnUpdate: true, defaults: applyServiceDefaults,
            prepareForCreate: { document in
                document.update("spec", completeAddresses)
                document["status"] = ["loadBalancer": [:]]
            },
            prepareForUpdate: keepAddresses, validate: ServiceRules.validate,
            validateUpdate: ServiceRules.validateUpdate,
            validateStatus: StatusRules.validateService,
            warnings: ServiceRules.warnings,
            cells: ServiceTable.cells))

    private static func applyServiceDefaults(_ document: inout JSON) {
        document.update("spec") { spec in
            let type = spec.text("type")
            if spec.text("sessionAffinity") == "ClientIP" {
                let path = ["sessionAffinityConfig", "clientIP", "timeoutSeconds"]
                if spec[path: path] == nil { spec[path: path] = 10_800 }
            } else {
                spec["sessionAffinityConfig"] = nil
            }
            if ServiceRules.isReachedFromOutside(spec), spec.text("externalTrafficPolicy").isEmpty {
                spec["externalTrafficPolicy"] = "Cluster"
            }
            if type == "LoadBalancer", spec["allocateLoadBalancerNodePorts"] == nil {
                spec["allocateLoadBalancerNodePorts"] = true
            }
            let isHeadless = spec.text("clusterIP") == "None"
            spec.updateEach("ports") { port in
                let target = port["targetPort"]
                if target == nil || target == 0 || target == "" || isHeadless && target == nil {
                    port["targetPort"] = port["port"]
                }
            }
            guard type != "ExternalName" else { return spec["internalTrafficPolicy"] = nil }
            if spec["internalTrafficPolicy"] == nil { spec["internalTrafficPolicy"] = "Cluster" }
        }
        guard ServiceRules.isLoadBalancer(document["spec"] ?? [:]) else { return }
        document.update("status") { status in
            status.update("loadBalancer") { balancer in
                balancer.updateEach("ingress") { entry in
                    guard !entry.text("ip").isEmpty, entry.text("ipMode").isEmpty else { return }
                    entry["ipMode"] = "VIP"
                }
            }
        }
    }

    /// What the server chooses, so that no manager owns it.
    private static func completeAddresses(_ spec: inout JSON) {
        applyClusterAddress(&spec)
        guard spec.text("type") != "ExternalName" else { return }
        // Without addresses and Pods of its own a Service may have any family.
        let isOpen = spec.text("clusterIP") == "None" && (spec["selector"] ?? [:]) == [:]
        if spec["ipFamilyPolicy"] == nil {
            spec["ipFamilyPolicy"] = isOpen ? "RequireDualStack" : "SingleStack"
        }
        if spec.list("ipFamilies").isEmpty { spec["ipFamilies"] = ["IPv4"] }
        if isOpen, spec.text("ipFamilyPolicy") != "SingleStack",
            let first = spec.list("ipFamilies").first, spec.list("ipFamilies").count == 1
        {
            spec["ipFamilies"] = [first, first == "IPv4" ? "IPv6" : "IPv4"]
        }
    }

    /// `clusterIP` is the first of `clusterIPs`; a client may give either.
    private static func applyClusterAddress(_ spec: inout JSON) {
        let address = spec.text("clusterIP")
        let list = spec.list("clusterIPs")
        if !address.isEmpty, list.isEmpty {
            spec["clusterIPs"] = [.string(address)]
        } else if address.isEmpty, let first = list.first {
            spec["clusterIP"] = first
        }
    }

    /// An update that leaves the addresses and ports out keeps those allotted before; one that
    /// changes the type need not take away what only the old type had.
    private static func keepAddresses(
        _ document: inout JSON, _ old: JSON, _ subresource: String?
    ) {
        guard subresource == nil, let oldSpec = old["spec"] else { return }
        document.update("spec") { spec in
            if spec.text("type") != "ExternalName", oldSpec.text("type") != "ExternalName",
                spec["clusterIP"] == nil, spec["clusterIPs"] == nil
            {
                for name in ["clusterIP", "clusterIPs"] { spec[name] = oldSpec[name] }
            }
            // Clients that know only the older field change that, and send the list as it was.
            if spec["clusterIP"] != oldSpec["clusterIP"],
                spec["clusterIPs"] == oldSpec["clusterIPs"], spec["clusterIP"] != nil
            {
                spec["clusterIPs"] = nil
            }
            completeAddresses(&spec)
            let conditions: [(String, (JSON) -> Bool)] = [
                ("allocateLoadBalancerNodePorts", ServiceRules.isLoadBalancer),
                ("externalTrafficPolicy", ServiceRules.isReachedFromOutside),
                ("healthCheckNodePort", ServiceRules.needsHealthCheck),
                ("loadBalancerClass", ServiceRules.isLoadBalancer),
            ]
            for (name, needs) in conditions where needs(oldSpec) && !needs(spec) {
                if spec[name] == oldSpec[name] { spec[name] = nil }
            }
            if ServiceRules.needsHealthCheck(oldSpec), ServiceRules.needsHealthCheck(spec),
                spec.count("healthCheckNodePort") == 0
            {
                spec["healthCheckNodePort"] = oldSpec["healthCheckNodePort"]
            }
            keepNodePorts(&spec, oldSpec)
        }
        // What a load balancer said means nothing without one.
        guard !ServiceRules.isLoadBalancer(document["spec"] ?? [:]),
            document["status"]?["loadBalancer"]?["ingress"] != nil
        else { return }
        document[path: ["status", "loadBalancer"]] = [:]
    }

    /// A port that names no node port keeps that of the port which had its name, whatever else
    /// changes (`patchAllocatedValues`), unless its Service is to get none. A type without node
    /// ports loses those that it did not ask for.
    private static func keepNodePorts(_ spec: inout JSON, _ old: JSON) {
        guard ServiceRules.hasNodePorts(old) else { return }
        let before = old.list("ports")
        let given = Set(spec.list("ports").map { $0.count("nodePort") }).subtracting([0])
        if ServiceRules.hasNodePorts(spec) {
            guard ServiceRules.givesNodePorts(old), ServiceRules.givesNodePorts(spec) else {
                return
            }
            spec.updateEach("ports") { port in
                guard port.count("nodePort") == 0,
                    let same = before.first(where: { $0.text("name") == port.text("name") }),
                    !given.contains(same.count("nodePort"))
                else { return }
                port["nodePort"] = same["nodePort"]
            }
        } else if given.isSubset(of: before.map { $0.count("nodePort") }) {
            spec.updateEach("ports") { $0["nodePort"] = nil }
        }
    }
}
