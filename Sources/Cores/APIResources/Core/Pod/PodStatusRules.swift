import APISchema
import Base
import JSON
import Objects

/// What a client may make of a Pod's status (`ValidatePodStatusUpdate`).
enum PodStatusRules {
    /// Keeps what older kubelets leave out, and makes the one address and the list agree.
    static func prepare(_ document: inout JSON, from old: JSON) {
        let before = old["status"] ?? [:]
        document.update("status") { status in
            for name in ["qosClass", "observedGeneration"] where status[name] == nil {
                status[name] = before[name]
            }
            let conditions = first(of: before.list("conditions"), by: "type")
            status.updateEach("conditions") { condition in
                guard condition["observedGeneration"] == nil else { return }
                let same = conditions[condition.text("type")]
                condition["observedGeneration"] = same?["observedGeneration"]
            }
            for (one, all) in [("podIP", "podIPs"), ("hostIP", "hostIPs")] {
                let first = status.list(all).first?["ip"]
                if let address = status[one], address != "", all == "podIPs", address != first {
                    status[all] = [["ip": address]]
                } else if status[one] == nil, let first, all == "podIPs" {
                    status[one] = first
                }
            }
        }
    }

    @Sendable static func validate(_ document: JSON, _ old: JSON, _ v: inout Validation) {
        let status = document["status"] ?? [:]
        let before = old["status"] ?? [:]
        // Kubernetes looks for them in the metadata, too.
        v.at("metadata") { validateConditions(status, &$0) }
        v.at("status") { v in
            let nominated = status.text("nominatedNodeName")
            if nominated != before.text("nominatedNodeName"), !nominated.isEmpty {
                v.at("nominatedNodeName") { $0.check(nominated, is: .dnsSubdomain) }
            }
            if status["qosClass"] != before["qosClass"] {
                v.at("qosClass") { $0.invalid(status["qosClass"], "field is immutable") }
            }
            StatusRules.validateNotNegative(["observedGeneration"], of: status, &v)
            validateStates(document, before, &v)
            validateClaims(document, &v)
            validateAddresses(status, "podIPs", &v)
            if let first = status.list("hostIPs").first?["ip"], first != status["hostIP"] {
                v.at("hostIPs", 0) { v in
                    v.at("ip") { $0.invalid(first, "must be equal to `hostIP`") }
                }
            }
            validateAddresses(status, "hostIPs", &v)
        }
    }

    private static func validateConditions(_ status: JSON, _ v: inout Validation) {
        v.each("conditions", of: status) { v, condition in
            let type = condition.text("type")
            v.at("Type") { $0.check(type, is: .qualifiedName) }
        }
    }

    private static func validateClaims(_ document: JSON, _ v: inout Validation) {
        let (status, list) = (document["status"] ?? [:], "resourceClaimStatuses")
        let claims = first(of: document["spec"]?.list("resourceClaims") ?? [], by: "name")
        v.each(list, of: status) { v, claim in
            guard claims[claim.text("name")] == nil else { return }
            v.at("name") {
                $0.invalid(
                    claim["name"], "must match the name of an entry in `spec.resourceClaims`")
            }
        }
        PodRules.validateUnique(list, by: "name", of: status, &v)
    }

    /// The elements by a member, of equal ones the first.
    private static func first(of list: [JSON], by name: String) -> [String: JSON] {
        Dictionary(list.map { ($0.text(name), $0) }, uniquingKeysWith: { first, _ in first })
    }

    /// A container that has ended for good does not run again.
    private static func validateStates(
        _ document: JSON, _ before: JSON, _ v: inout Validation
    ) {
        let status = document["status"] ?? [:]
        let spec = document["spec"] ?? [:]
        // One container can make all of them start over.
        let startsAllOver = (spec.list("containers") + spec.list("initContainers")).contains {
            $0.list("restartPolicyRules").contains { $0["action"] == "RestartAllContainers" }
        }
        for (statuses, containers) in [
            ("containerStatuses", "containers"), ("initContainerStatuses", "initContainers"),
            ("ephemeralContainerStatuses", nil),
        ] {
            let present = first(of: status.list(statuses), by: "name")
            let known = first(of: containers.map(spec.list) ?? [], by: "name")
            v.each(statuses, of: before) { v, old in
                let name = old.text("name")
                guard let ended = old["state"]?["terminated"], let same = present[name],
                    same["state"]?["terminated"] == nil
                else { return }
                let exitCode = ended["exitCode"]?.integer ?? 0
                if let container = known[name],
                    startsAllOver || mayRestart(container, of: spec, after: exitCode)
                {
                    return
                }
                v.at("state") {
                    $0.forbidden("may not be transitioned to non-terminated state")
                }
            }
        }
    }

    /// The container's own rules are asked first, then its policy, then that of the Pod
    /// (`ContainerShouldRestart`).
    private static func mayRestart(
        _ container: JSON, of spec: JSON, after exitCode: Int64
    ) -> Bool {
        for rule in container.list("restartPolicyRules") {
            guard let codes = rule["exitCodes"] else { continue }
            let isListed = codes.list("values").contains(.integer(exitCode))
            if isListed == (codes["operator"] == "In") { return true }
        }
        switch container["restartPolicy"]?.string ?? spec.text("restartPolicy") {
        case "Never": return false
        case "OnFailure": return exitCode != 0
        default: return true
        }
    }

    private static func validateAddresses(
        _ status: JSON, _ list: String, _ v: inout Validation
    ) {
        let addresses = status.list(list).map { $0.text("ip") }
        var seen: Set<String> = []
        v.each(list, of: status) { v, entry in
            let address = entry.text("ip")
            v.check(address, is: .ipAddress)
            if !seen.insert(address).inserted { v.duplicate(entry) }
        }
        let later = addresses.filter { $0.containsBytes(":") }.count
        if later > 1 || addresses.count - later > 1 {
            v.at(list) {
                $0.invalid(
                    status[list], "may specify no more than one IP for each IP family")
            }
        }
    }
}
