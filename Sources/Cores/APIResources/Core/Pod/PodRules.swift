import APISchema
import Base
import JSON
import Objects

/// What a Pod or a Pod template must look like beyond its schema (`ValidatePodSpec`).
package enum PodRules {
    package static let containerLists = ["containers", "initContainers", "ephemeralContainers"]

    /// Judges the PodSpec that the walk stands at.
    ///
    /// - Parameter isPod: false for a template, which may still be completed.
    static func validate(_ spec: JSON, isPod: Bool = false, _ v: inout Validation) {
        let volumes = validateVolumes(spec, isPod: isPod, &v)
        validateContainers(spec, isPod: isPod, volumes: volumes, &v)
        PodResourceRules.validate(spec, &v)
        validateClaims(spec, &v)
        if let overhead = spec["overhead"] {
            v.at("overhead") { ResourceRules.validate(["limits": overhead], of: .container, &$0) }
        }
        validateLabels(spec["nodeSelector"], "nodeSelector", &v)
        validateAffinity(spec["affinity"] ?? [:], &v)
        validateDNS(spec, &v)
        validateSpread(spec, &v)
        validateHostUsers(spec, &v)
        validateHostname(spec, &v)
        v.each("tolerations", of: spec) { v, toleration in validate(toleration: toleration, &v) }
        validateUnique("schedulingGates", by: "name", of: spec, &v)
        v.each("hostAliases", of: spec) { v, alias in
            v.each("hostnames", of: alias) { v, name in
                v.check(name.string ?? "", is: .dnsSubdomain)
            }
        }
        validateSecurity(spec, &v)
    }

    /// Who has users of his own shares nothing else of the machine.
    private static func validateHostUsers(_ spec: JSON, _ v: inout Validation) {
        guard spec["hostUsers"]?.bool == false else { return }
        // The capitals are Kubernetes'.
        for (field, place) in [
            ("hostNetwork", "hostNetwork"), ("hostPID", "HostPID"), ("hostIPC", "HostIPC"),
        ] where spec.flag(field) {
            v.at(place) { $0.forbidden("when `pod.Spec.HostUsers` is false") }
        }
    }

    private static func validateHostname(_ spec: JSON, _ v: inout Validation) {
        guard let name = spec["hostnameOverride"]?.string else { return }
        v.at("hostnameOverride") { v in
            for field in ["setHostnameAsFQDN", "hostNetwork"] where spec.flag(field) {
                v.forbidden("may not be specified when \(field) is true")
            }
            let bytesMax = 64
            if name.utf8.count > bytesMax { v.tooLong(limit: bytesMax) }
        }
    }

    /// Reports elements of a list whose member `key` was there before.
    static func validateUnique(
        _ list: String, by key: String, of owner: JSON, _ v: inout Validation
    ) {
        var seen: Set<String> = []
        v.each(list, of: owner) { v, element in
            let name = element.text(key)
            guard !name.isEmpty, !seen.insert(name).inserted else { return }
            v.at(key) { $0.duplicate(.string(name)) }
        }
    }

    private static func validateContainers(
        _ spec: JSON, isPod: Bool, volumes: [String: JSON], _ v: inout Validation
    ) {
        var names: Set<String> = []
        var hostPorts: Set<String> = []
        let targets = Set(
            (spec.list("containers") + spec.list("initContainers")).map { $0.text("name") })
        for list in containerLists {
            v.each(list, of: spec) { v, container in
                let name = container.text("name")
                if !name.isEmpty, !names.insert(name).inserted {
                    v.at("name") { $0.duplicate(.string(name)) }
                }
                let target = container.text("targetContainerName")
                if !target.isEmpty, !targets.contains(target) {
                    v.at("targetContainerName") { $0.notFound(.string(target)) }
                }
                // Init containers run one by one, so each may take the same ports.
                if list == "initContainers" { hostPorts = [] }
                ContainerRules(
                    container: container, pod: spec, volumes: volumes,
                    isInit: list == "initContainers", isEphemeral: list == "ephemeralContainers",
                    isOfPod: isPod
                ).validate(hostPorts: &hostPorts, &v)
            }
        }
    }

    private static func validateDNS(_ spec: JSON, _ v: inout Validation) {
        let configuration = spec["dnsConfig"] ?? [:]
        if spec.text("dnsPolicy") == "None", configuration.list("nameservers").isEmpty {
            return v.at("dnsConfig") { v in
                if spec["dnsConfig"] == nil {
                    v.required("must provide `dnsConfig` when `dnsPolicy` is None")
                } else {
                    v.at("nameservers") {
                        $0.required(
                            "must provide at least one DNS nameserver when `dnsPolicy` is None")
                    }
                }
            }
        }
        v.at("dnsConfig") { v in
            let servers = configuration.list("nameservers")
            if servers.count > 3 {
                v.at("nameservers") {
                    $0.invalid(.array(servers), "must not have more than 3 nameservers")
                }
            }
            v.each("nameservers", of: configuration) { v, server in
                v.check(server.string ?? "", is: .ipAddress)
            }
            let searches = configuration.list("searches")
            if searches.count > 32 {
                v.at("searches") {
                    $0.invalid(.array(searches), "must not have more than 32 search paths")
                }
            }
            let charactersMax = 2_048
            if searches.compactMap(\.string).joined(separator: " ").utf8.count > charactersMax {
                v.at("searches") {
                    $0.invalid(
                        .array(searches),
                        "must not have more than \(charactersMax) characters (including spaces) in "
                            + "the search list")
                }
            }
            v.each("searches", of: configuration) { v, search in
                validate(search: search.string ?? "", &v)
            }
            v.each("options", of: configuration) { v, option in
                if option.text("name").isEmpty { v.required("must not be empty") }
            }
        }
    }

    /// The root of all domains is written as a dot, which others may end with.
    private static func validate(search: String, _ v: inout Validation) {
        guard search != "." else { return }
        let domain = search.hasByteSuffix(".") ? String(search.dropLastBytes()) : search
        v.check(domain, is: .searchDomain)
    }

    static func validate(toleration: JSON, _ v: inout Validation) {
        let key = toleration.text("key")
        let comparison = toleration.text("operator")
        if !key.isEmpty {
            v.at("key") { $0.check(key, is: .qualifiedName) }
        } else if comparison != "Exists" {
            v.at("operator") {
                $0.invalid(
                    .string(comparison),
                    "operator must be Exists when `key` is empty, which means \"match all values "
                        + "and all keys\"")
            }
        }
        if toleration["tolerationSeconds"] != nil, toleration.text("effect") != "NoExecute" {
            v.at("effect") {
                $0.invalid(
                    .string(toleration.text("effect")),
                    "effect must be 'NoExecute' when `tolerationSeconds` is set")
            }
        }
        let value = toleration.text("value")
        if comparison == "Exists", !value.isEmpty {
            v.at("operator") {
                $0.invalid(.string(value), "value must be empty when `operator` is 'Exists'")
            }
        } else {
            v.at("operator") { $0.check(value, is: .labelValue) }
        }
    }
}
