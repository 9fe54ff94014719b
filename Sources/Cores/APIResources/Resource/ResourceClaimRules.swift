import APISchema
import Base
import JSON

/// Defaults and validation of the spec of a ResourceClaim, also inside a template.
enum ResourceClaimRules {
    static func defaultCounts(_ spec: inout JSON) {
        func defaultCount(_ request: inout JSON) {
            guard request["allocationMode"] == "ExactCount", request["count"] == nil else { return }
            request["count"] = 1
        }
        spec.update("devices") { devices in
            devices.updateEach("requests") { request in
                request.update("exactly", defaultCount)
                request.updateEach("firstAvailable", defaultCount)
            }
        }
    }

    static func validate(template: JSON, _ v: inout Validation) {
        let metadata: JSON = template["metadata"] ?? [:]
        v.at("metadata") { v in
            validateAnnotations(metadata["annotations"], &v)
            validateLabels(metadata["labels"], "labels", &v)
            for name in metadata.members.names where name != "annotations" && name != "labels" {
                v.at(name) { $0.forbidden("cannot be set") }
            }
        }
        v.at("spec") { validate(spec: template["spec"] ?? [:], &$0) }
    }

    static func validate(spec: JSON, _ v: inout Validation) {
        let devices: JSON = spec["devices"] ?? [:]
        let names: RequestNames = RequestNames(of: spec)
        v.at("devices") { v in
            v.each("requests", of: devices, max: 32, uniqueBy: \.["name"]) {
                validate(request: $1, &$0)
            }
            v.each("constraints", of: devices, max: 32) { v, constraint in
                names.validateList(in: constraint, &v)
                validate(constraint: constraint, &v)
            }
            v.each("config", of: devices, max: 32) { v, configuration in
                names.validateList(in: configuration, &v)
                DeviceRules.validate(configuration: configuration, &v)
            }
        }
    }

    private static func validate(request: JSON, _ v: inout Validation) {
        let rule: String = "exactly one of `exactly` or `firstAvailable` is required"
        switch (request["exactly"], request["firstAvailable"]) {
        case (nil, nil): v.required(rule)
        case (_?, _?): v.invalid(nil, rule + ", but multiple fields are set")
        case (let exact?, nil): v.at("exactly") { validate(alternative: exact, &$0) }
        case (nil, _?):
            v.each("firstAvailable", of: request, max: 8, uniqueBy: \.["name"]) {
                validate(alternative: $1, &$0)
            }
        }
    }

    private static func validate(alternative request: JSON, _ v: inout Validation) {
        DeviceRules.validateSelectors(of: request, &v)
        let count: Int64 = request.count("count")
        v.at("count") { v in
            if request["allocationMode"] == "All", count != 0 {
                v.invalid(.integer(count), "must not be specified when allocationMode is 'All'")
            } else if count < 0 {
                v.invalid(.integer(count), "must be greater than zero")
            }
        }
        v.each("tolerations", of: request) { v, toleration in
            guard toleration["operator"] == "Exists", let value: JSON = toleration["value"] else {
                return
            }
            v.at("value") { $0.invalid(value, "must be empty for operator `Exists`") }
        }
    }

    private static func validate(constraint: JSON, _ v: inout Validation) {
        let fields: [String] = constraint.present(of: ["matchAttribute", "distinctAttribute"])
        guard let field: String = fields.first else {
            return v.required("exactly one of `matchAttribute` or `distinctAttribute` is required")
        }
        let name: String = constraint.text(field)
        v.at(field) { v in
            DeviceRules.validate(attributeName: name, &v)
            if !name.containsBytes("/") {
                v.invalid(.string(name), "must be a domain and a name separated by a slash")
            }
        }
    }
}

/// The names by which other fields refer to a ResourceClaim's requests and subrequests.
struct RequestNames {
    private var names: Set<String> = []

    init(of spec: JSON) {
        for request in spec["devices"]?.list("requests") ?? [] {
            let name: String = request.text("name")
            names.insert(name)
            names.formUnion(request.list("firstAvailable").map { "\(name)/\($0.text("name"))" })
        }
    }

    func validate(_ name: JSON, _ v: inout Validation) {
        guard !names.contains(name.string ?? "") else { return }
        v.invalid(name, "must name a request of the ResourceClaim, as name or name/subrequest")
    }

    func validateList(in owner: JSON, _ v: inout Validation) {
        v.each("requests", of: owner, max: 32, uniqueBy: \.self) { validate($1, &$0) }
    }
}
