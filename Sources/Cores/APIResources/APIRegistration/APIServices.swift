import APISchema
import APITypes
import Base
import JSON
import Objects

extension ResourceDefinition {
    static let apiServices = ResourceDefinition(
        .apiServices, categories: ["api-extensions"], subresources: [.status("APIService")],
        schema: ApiregistrationV1.apiService,
        columns: [
            .name, TableColumn("Service", "The Service that hosts the group version."),
            TableColumn("Available", "Whether the server is available."), .age,
        ],
        strategy: ResourceStrategy(
            nameFormat: .pathSegment, needsVersion: true,
            prepareForCreate: APIServiceRules.prepareForCreate,
            validate: APIServiceRules.validate, validateStatus: APIServiceRules.validateStatus,
            cells: { document, now in
                [
                    document.name, APIServiceRules.place(document["spec"]?["service"]),
                    APIServiceRules.availability(document), document.age(at: now),
                ]
            }))
}

/// What APIServices must look like beyond their schema, and how they are shown
/// (`kube-aggregator/pkg/apis/apiregistration/validation`, `pkg/registry/apiservice`).
enum APIServiceRules {
    /// Nobody need look whether this server answers.
    @Sendable static func prepareForCreate(_ document: inout JSON) {
        if document["status"] == nil { document["status"] = [:] }
        guard document["spec"]?["service"] == nil else { return }
        var condition: JSON = ["type": "Available", "status": "True"]
        condition["lastTransitionTime"] = document["metadata"]?["creationTimestamp"]
        condition["reason"] = "Local"
        condition["message"] = "Local APIServices are always available"
        document["status"] = ["conditions": [condition]]
    }

    @Sendable static func validate(_ document: JSON, _ v: inout Validation) {
        let spec = document["spec"] ?? [:]
        let (group, version) = (spec.text("group"), spec.text("version"))
        let name = "\(version).\(group)"
        if document["metadata"]?.text("name") != name {
            v.at(["metadata", "name"]) {
                $0.invalid(
                    document.name,
                    #"must be `spec.version+"."+spec.group`: \#(quotedText(name))"#)
            }
        }
        v.at("spec") { v in
            v.at("group") { v in
                if group.isEmpty, version != "v1" {
                    v.required("only v1 may have an empty group and it better be legacy kube")
                }
                guard !group.isEmpty else { return }
                v.check(group, is: .dnsSubdomain)
            }
            v.at("version") { v in
                if let fault = DefinitionRules.labelFault(of: version) {
                    v.invalid(.string(version), fault)
                }
            }
            for (name, limit) in [("groupPriorityMinimum", 20_000), ("versionPriority", 1_000)] {
                let priority = spec.count(name)
                guard !(1...Int64(limit)).contains(priority) else { continue }
                v.at(name) {
                    $0.invalid(.integer(priority), "must be positive and less than \(limit)")
                }
            }
            validatePlace(spec, &v)
        }
    }

    private static func validatePlace(_ spec: JSON, _ v: inout Validation) {
        let (bundle, isUnverified) = (spec.text("caBundle"), spec.flag("insecureSkipTLSVerify"))
        guard let service = spec["service"] else {
            if !bundle.isEmpty {
                let count = Base.Base64.decode(bundle)?.count ?? 0
                v.at("caBundle") {
                    $0.invalid(
                        .string("\(count) bytes"), "local APIServices may not have a caBundle")
                }
            }
            if isUnverified {
                v.at("insecureSkipTLSVerify") {
                    $0.invalid(true, "local APIServices may not have insecureSkipTLSVerify")
                }
            }
            return
        }
        v.at("service") { v in
            for name in ["namespace", "name"] where service.text(name).isEmpty {
                v.at(name) { $0.required() }
            }
            let port = service.count("port")
            if !(1...65_535).contains(port) {
                v.at("port") {
                    $0.invalid(
                        .integer(port), "port is not valid: must be between 1 and 65535, inclusive")
                }
            }
        }
        if isUnverified, !bundle.isEmpty {
            v.at("insecureSkipTLSVerify") {
                $0.invalid(true, "may not be true if caBundle is present")
            }
        }
    }

    @Sendable static func validateStatus(_ document: JSON, _ old: JSON, _ v: inout Validation) {
        let known = ["False", "True", "Unknown"]
        v.at("status") { v in
            v.each("conditions", of: document["status"] ?? [:]) { v, condition in
                guard !known.contains(condition.text("status")) else { return }
                v.at("status") { $0.notSupported(condition["status"] ?? "", known) }
            }
        }
    }

    // MARK: Cells

    static func place(_ service: JSON?) -> JSON {
        guard let service else { return "Local" }
        return .string("\(service.text("namespace"))/\(service.text("name"))")
    }

    static func availability(_ document: JSON) -> JSON {
        let conditions = (document["status"]?.list("conditions") ?? []).map(Condition.init)
        guard let condition = conditions.first(where: { $0.type == "Available" }) else {
            return "Unknown"
        }
        guard !condition.isTrue, !condition.reason.isEmpty else {
            return .string(condition.status)
        }
        return .string("\(condition.status) (\(condition.reason))")
    }
}
