import APISchema
import APITypes
import Base
import JSON
import Objects

/// What brings traffic to Pods, or keeps it away.
extension ResourceDefinition {
    static let ingresses = ResourceDefinition(
        .ingresses, shortNames: ["ing"], subresources: [.status("Ingress")],
        schema: NetworkingV1.ingress, columns: IngressTable.columns,
        strategy: ResourceStrategy(
            hasGeneration: true, prepareForCreate: { $0["status"] = ["loadBalancer": [:]] },
            validate: IngressRules.validate, validateNew: IngressRules.validateNew,
            validateStatus: StatusRules.validateIngress,
            warnings: IngressRules.warnings,
            cells: IngressTable.cells))

    static let ingressClasses = ResourceDefinition(
        .ingressClasses, schema: NetworkingV1.ingressClass,
        columns: [
            .name, TableColumn("Controller", "Who serves Ingresses of the class."),
            TableColumn("Parameters", "The object with the controller's settings."), .age,
        ],
        strategy: ResourceStrategy(
            hasGeneration: true,
            defaults: { document in
                document.update("spec") { spec in
                    spec.update("parameters") { parameters in
                        if parameters["scope"] == nil { parameters["scope"] = "Cluster" }
                    }
                }
            },
            validate: { document, v in
                v.at("spec") { IngressRules.validateClass(document["spec"] ?? [:], &$0) }
            },
            validateUpdate: { document, old, _, v in
                let controller = document["spec"]?["controller"]
                guard controller != old["spec"]?["controller"] else { return }
                v.at("spec") { v in
                    v.at("controller") { $0.invalid(controller, "field is immutable") }
                }
            },
            cells: { document, now in
                let spec = document["spec"] ?? [:]
                let parameters = spec["parameters"].map { parameters in
                    let group = parameters.text("apiGroup")
                    let kind = parameters.text("kind") + (group.isEmpty ? "" : "." + group)
                    return "\(kind)/\(parameters.text("name"))"
                }
                return [
                    document.nameOfClass(markedBy: DefaultClass.ofIngress),
                    .string(spec.text("controller")), (parameters ?? "").orNone,
                    document.age(at: now),
                ]
            }))

    static let networkPolicies = ResourceDefinition(
        .networkPolicies, shortNames: ["netpol"], schema: NetworkingV1.networkPolicy,
        columns: [
            .name, TableColumn("Pod-Selector", "Labels of the Pods that the policy is about."),
            .age,
        ],
        strategy: ResourceStrategy(
            hasGeneration: true,
            defaults: { document in
                document.update("spec") { spec in
                    guard spec.list("policyTypes").isEmpty else { return }
                    let hasEgress = !spec.list("egress").isEmpty
                    spec["policyTypes"] = hasEgress ? ["Ingress", "Egress"] : ["Ingress"]
                }
            },
            validate: { document, v in
                v.at("spec") { NetworkPolicyRules.validate(document["spec"] ?? [:], &$0) }
            },
            cells: { document, now in
                let selector = document["spec"]?["podSelector"]?.labelSelectorText ?? "<none>"
                return [document.name, selector, document.age(at: now)]
            }))

    static let serviceCIDRs = ResourceDefinition(
        .serviceCIDRs, subresources: [.status("ServiceCIDR")],
        schema: NetworkingV1.serviceCIDR,
        columns: [.name, TableColumn("CIDRs", "The blocks of addresses."), .age],
        strategy: ResourceStrategy(
            prepareForCreate: { $0["status"] = [:] },
            metadataKeptByStatus: MetaV1.clientFields, validate: ServiceCIDRRules.validate,
            validateUpdate: ServiceCIDRRules.validateUpdate,
            cells: { document, now in
                let blocks = (document["spec"] ?? [:]).list("cidrs").compactMap(\.string)
                return [
                    document.name, .string(blocks.joined(separator: ",")),
                    document.age(at: now),
                ]
            }))

    static let ipAddresses = ResourceDefinition(
        .ipAddresses, shortNames: ["ip"], schema: NetworkingV1.ipAddress,
        columns: [.name, TableColumn("ParentRef", "The object that has the address.")],
        strategy: ResourceStrategy(
            nameFormat: .ipAddress,
            validateUpdate: { document, old, _, v in
                guard document["spec"] != old["spec"] else { return }
                v.at("spec") { v in
                    v.at("parentRef") {
                        $0.invalid(document["spec"]?["parentRef"], "field is immutable")
                    }
                }
            },
            cells: { document, _ in
                let parent = document["spec"]?["parentRef"] ?? [:]
                let group = parent.text("group")
                let parts = [
                    (parent.text("resource") + (group.isEmpty ? "" : "." + group)).lowercased(),
                    parent.text("namespace"), parent.text("name"),
                ]
                return [
                    document.name, .string(parts.filter { !$0.isEmpty }.joined(separator: "/")),
                ]
            }))
}

/// What an Ingress must look like beyond its schema (`pkg/apis/networking/validation`).
package enum IngressRules {
    /// What named the class before there was a field for it.
    package static let classAnnotation = "kubernetes.io/ingress.class"

    @Sendable static func validate(_ document: JSON, _ v: inout Validation) {
        let spec = document["spec"] ?? [:]
        v.at("spec") { v in
            if spec.list("rules").isEmpty, spec["defaultBackend"] == nil {
                v.invalid(
                    .array(spec.list("rules")),
                    "either `defaultBackend` or `rules` must be specified")
            }
            if let backend = spec["defaultBackend"] {
                v.at("defaultBackend") { validate(backend: backend, &$0) }
            }
            v.each("rules", of: spec) { v, rule in
                let host = rule.text("host")
                v.at("host") { v in
                    if StringFormat.ipAddress.faults(of: host).isEmpty {
                        v.invalid(.string(host), "must be a DNS name, not an IP address")
                    }
                    if !host.isEmpty { validate(host: host, &v) }
                }
                v.at("http") { v in
                    v.each("paths", of: rule["http"] ?? [:]) { validate(path: $1, &$0) }
                }
            }
            v.each("tls", of: spec) { v, entry in
                v.each("hosts", of: entry) { validate(host: $1.string ?? "", &$0) }
                let secret = entry.text("secretName")
                if !secret.isEmpty { validate(name: secret, "secretName", &v) }
            }
            // An empty name is no name: only who leaves the field out gets the default class.
            if let name = spec["ingressClassName"]?.string {
                validate(name: name, "ingressClassName", &v)
            }
        }
    }

    private static func validate(name: String, _ field: String, _ v: inout Validation) {
        for fault in StringFormat.dnsSubdomain.faults(of: name) {
            v.at(field) { $0.invalid(.string(name), fault) }
        }
    }

    /// Judges the spec of an IngressClass.
    static func validateClass(_ spec: JSON, _ v: inout Validation) {
        v.at("controller") { v in
            let bytesMax = 250
            if spec.text("controller").utf8.count > bytesMax { v.tooLong(limit: bytesMax) }
            DomainRules.validate(path: spec.text("controller"), &v)
        }
        guard let parameters = spec["parameters"] else { return }
        v.at(["parameters", "namespace"]) { v in
            switch (parameters.text("scope"), parameters["namespace"]) {
            case ("Namespace", nil): v.required("`parameters.scope` is set to 'Namespace'")
            case ("Cluster", _?): v.forbidden("`parameters.scope` is set to 'Cluster'")
            default: break
            }
        }
    }

    /// A new Ingress names its class once, or twice the same.
    @Sendable static func validateNew(_ document: JSON, _ v: inout Validation) {
        guard let name = document["spec"]?["ingressClassName"],
            let annotation = document["metadata"]?["annotations"]?[classAnnotation],
            annotation != name
        else { return }
        v.at(["annotations", classAnnotation]) {
            $0.invalid(annotation, "must match `ingressClassName` when both are specified")
        }
    }

    @Sendable static func warnings(_ document: JSON, _ old: JSON?) -> [String] {
        guard old == nil, document["spec"]?["ingressClassName"] == nil,
            document["metadata"]?["annotations"]?[classAnnotation] != nil
        else { return [] }
        return [
            "annotation \"\(classAnnotation)\" is deprecated, please use "
                + "'spec.ingressClassName' instead"
        ]
    }

    /// Judges a host's name, which may stand for all below a domain.
    private static func validate(host: String, _ v: inout Validation) {
        guard host.containsBytes("*") else {
            v.check(host, is: .dnsSubdomain)
            return
        }
        let domain = String(host.dropFirstBytes(2))
        guard !host.hasBytePrefix("*.") || !StringFormat.dnsSubdomain.faults(of: domain).isEmpty
        else {
            return
        }
        v.invalid(
            .string(host),
            "a wildcard DNS-1123 subdomain must start with '*.', followed by a valid DNS "
                + "subdomain, which must consist of lower case alphanumeric characters, '-' or '.' "
                + "and end with an alphanumeric character (e.g. '*.example.com', regex used for "
                + "validation is "
                + "'\\*\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*')")
    }

    private static func validate(path: JSON, _ v: inout Validation) {
        // Without a type, nothing is said of the rest.
        guard !path.text("pathType").isEmpty else { return }
        let text = path.text("path")
        let isCompared = path.text("pathType") != "ImplementationSpecific"
        v.at("path") { v in
            if isCompared || !text.isEmpty, !text.hasBytePrefix("/") {
                v.invalid(.string(text), "must be an absolute path")
            }
            guard isCompared else { return }
            for part in ["//", "/./", "/../", "%2f", "%2F"] where text.contains(part) {
                v.invalid(.string(text), "must not contain '\(part)'")
            }
            for end in ["/..", "/."] where text.hasByteSuffix(end) {
                v.invalid(.string(text), "cannot end with '\(end)'")
            }
        }
        v.at("backend") { validate(backend: path["backend"] ?? [:], &$0) }
    }

    private static func validate(backend: JSON, _ v: inout Validation) {
        switch (backend["service"], backend["resource"]) {
        case (nil, nil):
            v.invalid("", "resource or service backend is required")
        case (.some, .some):
            v.invalid("", "cannot set both resource and service backends")
        case (let service?, nil):
            validate(service: service, &v)
        case (nil, .some):
            break
        }
    }

    private static func validate(service: JSON, _ v: inout Validation) {
        let name = service.text("name")
        for fault in name.isEmpty ? [] : StringFormat.dnsLabel.faults(of: name) {
            v.at(["service", "name"]) { $0.invalid(.string(name), fault) }
        }
        let port = (service["port"] ?? [:]).members.filter { $0.value != "" && $0.value != 0 }
        switch port.count {
        case 0:
            v.required("port name or number is required")
        case 1:
            v.at(["service", "port", port[0].name]) { PortName.validate(port[0].value, &$0) }
        default:
            v.invalid("", "cannot set both port name & port number")
        }
    }
}

/// What a NetworkPolicy must look like beyond its schema.
enum NetworkPolicyRules {
    static func validate(_ spec: JSON, _ v: inout Validation) {
        v.at("podSelector") { validateLabelSelector(spec["podSelector"] ?? [:], &$0) }
        if spec.list("policyTypes").count > 2 {
            v.at("policyTypes") {
                $0.invalid(spec["policyTypes"], "may not specify more than two policyTypes")
            }
        }
        for (direction, peers) in [("ingress", "from"), ("egress", "to")] {
            v.each(direction, of: spec) { v, rule in
                v.each("ports", of: rule) { validate(port: $1, &$0) }
                v.each(peers, of: rule) { validate(peer: $1, &$0) }
            }
        }
    }

    private static func validate(port: JSON, _ v: inout Validation) {
        if let number = port["port"] { v.at("port") { PortName.validate(number, &$0) } }
        guard let end = port["endPort"]?.integer else { return }
        v.at("endPort") { v in
            switch port["port"] {
            case nil:
                v.invalid(.integer(end), "may not be specified when `port` is not specified")
            case .integer(let first):
                PortName.validate(.integer(end), &v)
                if end < first {
                    v.invalid(.integer(end), "must be greater than or equal to `port`")
                }
            default:
                v.invalid(
                    .integer(end), "may not be specified when `port` is non-numeric")
            }
        }
    }

    private static func validate(peer: JSON, _ v: inout Validation) {
        let kinds = peer.present(of: ["ipBlock", "namespaceSelector", "podSelector"])
        if kinds.isEmpty { return v.required("must specify a peer") }
        for name in ["namespaceSelector", "podSelector"] {
            guard let selector = peer[name] else { continue }
            v.at(name) { validateLabelSelector(selector, &$0) }
        }
        guard let block = peer["ipBlock"] else { return }
        v.at("ipBlock") { validate(block: block, &$0) }
        if kinds.count > 1 { v.forbidden("may not specify both ipBlock and another peer") }
    }

    private static func validate(block: JSON, _ v: inout Validation) {
        let text = block.text("cidr")
        // The schema asks for it.
        guard !text.isEmpty else { return }
        if let fault = AddressBlock.fault(of: text) {
            v.at("cidr") { $0.invalid(.string(text), fault) }
        }
        guard let whole = AddressBlock(text) else { return }
        v.each("except", of: block) { v, value in
            let text = value.string ?? ""
            if let fault = AddressBlock.fault(of: text) { v.invalid(value, fault) }
            if let part = AddressBlock(text), !whole.strictlyContains(part) {
                v.invalid(value, "must be a strict subset of `cidr`")
            }
        }
    }
}
