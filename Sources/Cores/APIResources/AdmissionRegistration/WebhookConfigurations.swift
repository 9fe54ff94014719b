import APISchema
import APITypes
import Base
import JSON
import Objects

extension ResourceDefinition {
    static let mutatingWebhookConfigurations = webhookConfigurations(
        .mutatingWebhookConfigurations, AdmissionregistrationV1.mutatingWebhookConfiguration)

    static let validatingWebhookConfigurations = webhookConfigurations(
        .validatingWebhookConfigurations, AdmissionregistrationV1.validatingWebhookConfiguration)

    private static func webhookConfigurations(
        _ resource: Resource, _ schema: ObjectSchema
    ) -> ResourceDefinition {
        ResourceDefinition(
            resource, categories: ["api-extensions"], schema: schema,
            columns: [
                .name, TableColumn("Webhooks", type: "integer", "How many webhooks there are."),
                .age,
            ],
            strategy: ResourceStrategy(
                hasGeneration: true, isNewGeneration: { $0["webhooks"] != $1["webhooks"] },
                needsVersion: true, validate: WebhookRules.validate,
                cells: { document, now in
                    let count = document.list("webhooks").count
                    return [document.name, .integer(Int64(count)), document.age(at: now)]
                }))
    }
}

/// What webhook configurations must look like beyond their schemas
/// (`pkg/apis/admissionregistration/validation`).
package enum WebhookRules {
    private static let operations = ["*", "CONNECT", "CREATE", "DELETE", "UPDATE"]
    /// The versions of AdmissionReview that webhooks are asked in.
    package static let reviewVersions = ["v1", "v1beta1"]

    @Sendable static func validate(_ document: JSON, _ v: inout Validation) {
        var names: Set<String> = []
        v.each("webhooks", of: document) { v, webhook in
            let name = webhook.text("name")
            validateName(name, isNew: names.insert(name).inserted, &v)
            v.each("rules", of: webhook) { validateRule($1, &$0) }
            ExpressionRules.validateConditions(of: webhook, hasParams: false, &v)
            let timeout = webhook["timeoutSeconds"]
            if let seconds = timeout?.integer, !(1...30).contains(seconds) {
                v.at("timeoutSeconds") {
                    $0.invalid(timeout, "the timeout value must be between 1 and 30 seconds")
                }
            }
            for name in ["namespaceSelector", "objectSelector"] {
                v.at(name) { validateLabelSelector(webhook[name] ?? [:], &$0) }
            }
            if let place = webhook["clientConfig"] {
                v.at("clientConfig") { validatePlace(place, &$0) }
            }
            validateReviewVersions(webhook.list("admissionReviewVersions"), &v)
        }
    }

    private static func validateName(_ name: String, isNew: Bool, _ v: inout Validation) {
        guard !name.isEmpty else { return }
        v.at("name") { v in
            let faults = StringFormat.dnsSubdomain.faults(of: name)
            if !faults.isEmpty {
                v.invalid(.string(name), faults.joined(separator: ","))
            } else if name.splitBytes(separator: ".").count < 3 {
                v.invalid(
                    .string(name),
                    "should be a domain with at least three segments separated by dots")
            }
            if !isNew { v.duplicate(.string(name)) }
        }
    }

    private static func validateReviewVersions(_ versions: [JSON], _ v: inout Validation) {
        let isKnown = versions.contains { reviewVersions.contains($0.string ?? "") }
        var seen: Set<String> = []
        v.at("admissionReviewVersions") { v in
            v.each(versions) { v, version in
                let name = version.string ?? ""
                let isNew = seen.insert(name).inserted
                let fault = isNew ? DefinitionRules.labelFault(of: name) : "duplicate version"
                if let fault { v.invalid(version, fault) }
            }
            guard !versions.isEmpty, !isKnown else { return }
            v.invalid(.array(versions), "must include at least one of v1, v1beta1")
        }
    }

    // MARK: Rules

    static func validateRule(_ rule: JSON, _ v: inout Validation) {
        for (name, words) in [
            ("operations", "operations"), ("apiGroups", "API groups"),
            ("apiVersions", "API versions"),
        ] {
            let values = rule.list(name)
            v.at(name) { v in
                if values.isEmpty { v.required() }
                guard values.count > 1, values.contains("*") else { return }
                v.invalid(.array(values), "if '*' is present, must not specify other \(words)")
            }
        }
        v.each("operations", of: rule) { v, operation in
            guard !operations.contains(operation.string ?? "") else { return }
            v.notSupported(operation, operations)
        }
        v.each("apiVersions", of: rule) { if $1 == "" { $0.required() } }
        v.at("resources") { validateResources(rule["resources"].strings, &$0) }
    }

    private static func validateResources(_ resources: [String], _ v: inout Validation) {
        if resources.isEmpty { v.required() }
        var whole: Set<String> = []
        var everywhere: Set<String> = []
        for (index, text) in resources.enumerated() {
            guard !text.isEmpty else {
                v.at(index) { $0.required() }
                continue
            }
            let parts = text.splitBytes(
                separator: "/", maxSplits: 1, omittingEmptySubsequences: false
            )
                .map(String.init)
            guard parts.count == 2 else { continue }
            if whole.contains(parts[0]) {
                v.at(index) {
                    $0.invalid(
                        .string(text), "if '\(parts[0])/*' is present, must not specify \(text)")
                }
            }
            if everywhere.contains(parts[1]) {
                v.at(index) {
                    $0.invalid(
                        .string(text), "if '*/\(parts[1])' is present, must not specify \(text)")
                }
            }
            if parts[1] == "*" { whole.insert(parts[0]) }
            if parts[0] == "*" { everywhere.insert(parts[1]) }
        }
        let list = JSON.array(resources.map(JSON.string))
        if resources.count > 1, resources.contains("*/*") {
            v.invalid(list, "if '*/*' is present, must not specify other resources")
        }
        // Kubernetes looks at the last one without subresource alone.
        if resources.contains("*"), resources.last(where: { !$0.containsBytes("/") }) != "*" {
            v.invalid(
                list,
                "if '*' is present, must not specify other resources without subresources")
        }
    }

    // MARK: Places

    static func validatePlace(_ place: JSON, _ v: inout Validation) {
        let (url, service) = (place["url"]?.string, place["service"])
        guard (url == nil) != (service == nil) else {
            return v.required(AdmissionregistrationV1.placeMissing)
        }
        if let url { v.at("url") { validate(url: url, &$0) } }
        guard let service else { return }
        v.at("service") { v in
            let port = service["port"]
            if let number = port?.integer, !(1...65_535).contains(number) {
                v.at("port") {
                    $0.invalid(port, "port is not valid: must be between 1 and 65535, inclusive")
                }
            }
            v.at("path") { validate(path: service.text("path"), &$0) }
        }
    }

    private static func validate(url text: String, _ v: inout Validation) {
        let form = "; desired format: https://host[/path]"
        let url = WebhookURL(text)
        if url.scheme != "https" {
            v.invalid(.string(url.scheme), "'https' is the only allowed URL scheme" + form)
        }
        if url.host.isEmpty { v.invalid("", "host must be provided" + form) }
        if !url.user.isEmpty {
            v.invalid(.string(url.user), "user information is not permitted in the URL")
        }
        if !url.fragment.isEmpty {
            v.invalid(.string(url.fragment), "fragments are not permitted in the URL")
        }
        if !url.query.isEmpty {
            v.invalid(.string(url.query), "query parameters are not permitted in the URL")
        }
    }

    private static func validate(path: String, _ v: inout Validation) {
        guard !path.isEmpty, path != "/" else { return }
        guard path != "//" else {
            return v.invalid(.string(path), "segment[0] may not be empty")
        }
        if !path.hasBytePrefix("/") { v.invalid(.string(path), "must start with a '/'") }
        var steps = path.dropFirstBytes().splitBytes(
            separator: "/", omittingEmptySubsequences: false)
        if steps.count > 1, steps.last == "" { steps.removeLast() }
        for (index, step) in steps.enumerated() {
            guard !step.isEmpty else {
                v.invalid(.string(path), "segment[\(index)] may not be empty")
                continue
            }
            for fault in StringFormat.dnsSubdomain.faults(of: String(step)) {
                v.invalid(.string(path), "segment[\(index)]: \(fault)")
            }
        }
    }
}
