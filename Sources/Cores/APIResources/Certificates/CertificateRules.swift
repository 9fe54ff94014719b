import APISchema
import Base
import JSON
import Objects

/// What a request for a certificate must look like beyond its schema
/// (`pkg/apis/certificates/validation`), and its row in a table.
package enum CertificateRules {
    @Sendable static func validate(_ document: JSON, _ v: inout Validation) {
        let spec = document["spec"] ?? [:]
        validateRequest(spec, &v)
        v.at("spec") { v in
            if spec.list("usages").isEmpty {
                v.at("usages") { $0.required("usages must be provided") }
            }
            v.at("signerName") { validate(signer: spec.text("signerName"), &$0) }
            if let seconds = spec["expirationSeconds"]?.integer, seconds < 600 {
                v.at("expirationSeconds") {
                    $0.invalid(
                        .integer(seconds),
                        "may not specify a duration less than 600 seconds (10 minutes)")
                }
            }
        }
        v.at("status") { validateConditions(document["status"] ?? [:], &$0) }
    }

    @Sendable static func validateStatus(_ document: JSON, _ old: JSON, _ v: inout Validation) {
        let status = document["status"] ?? [:]
        v.at("status") { v in
            validateConditions(status, &v)
            guard let text = status["certificate"]?.string,
                !KeyPairWarnings.blocks(in: text).contains("CERTIFICATE")
            else { return }
            v.at("certificate") {
                $0.invalid("<certificate data>", "must contain at least one CERTIFICATE PEM block")
            }
        }
    }

    /// A domain, and a name in it (`ValidateSignerName`).
    private static func validate(signer: String, _ v: inout Validation) {
        // The schema asks for one.
        guard !signer.isEmpty else { return }
        let parts = signer.splitBytes(separator: "/", omittingEmptySubsequences: false).map(
            String.init)
        guard parts.count == 2 else {
            return v.invalid(
                .string(signer),
                "must be a fully qualified domain and path of the form 'example.com/signer-name'")
        }
        validate(labels: parts[0], .dnsLabel, &v)
        if !parts[0].containsBytes(".") { v.invalid(.string(parts[0]), DomainRules.tooShort) }
        validate(labels: parts[1], .dnsSubdomain, &v)
    }

    /// Judges what stands between the dots, up to the first fault.
    private static func validate(
        labels text: String, _ format: StringFormat, _ v: inout Validation
    ) {
        for label in text.splitBytes(separator: ".", omittingEmptySubsequences: false).map(
            String.init)
        {
            let faults = format.faults(of: label)
            for fault in faults {
                v.invalid(.string(text), "validating label \(quotedText(label)): \(fault)")
            }
            guard faults.isEmpty else { return }
        }
    }

    private static func validateConditions(_ status: JSON, _ v: inout Validation) {
        PodRules.validateUnique("conditions", by: "type", of: status, &v)
        var decision: String?
        v.each("conditions", of: status) { v, condition in
            let type = condition.text("type")
            let isDecision = ["Approved", "Denied"].contains(type)
            let values = isDecision || type == "Failed" ? ["True"] : ["False", "True", "Unknown"]
            let status = condition.text("status")
            if type.isEmpty { v.at("type") { $0.required() } }
            if status.isEmpty {
                v.at("status") { $0.required() }
            } else if !values.contains(status) {
                v.at("status") { $0.notSupported(.string(status), values) }
            }
            guard isDecision else { return }
            if let decision, decision != type {
                v.at("type") {
                    $0.invalid(
                        .string(type), "Approved and Denied conditions are mutually exclusive")
                }
            }
            decision = type
        }
    }

    /// What keys may be used for (`KeyUsage`).
    private static let usages = [
        "any", "cert sign", "client auth", "code signing", "content commitment", "crl sign",
        "data encipherment", "decipher only", "digital signature", "email protection",
        "encipher only", "ipsec end system", "ipsec tunnel", "ipsec user", "key agreement",
        "key encipherment", "microsoft sgc", "netscape sgc", "ocsp signing", "s/mime",
        "server auth", "signing", "timestamping",
    ]

    /// What older versions of the API let through.
    @Sendable static func validateNew(_ document: JSON, _ v: inout Validation) {
        let spec = document["spec"] ?? [:]
        v.at("spec") { v in
            var seen: Set<String> = []
            v.each("usages", of: spec) { v, usage in
                let text = usage.string ?? ""
                if !usages.contains(text) { v.notSupported(usage, usages) }
                if !seen.insert(text).inserted { v.duplicate(usage) }
            }
            if spec.text("signerName") == "kubernetes.io/legacy-unknown" {
                v.at("signerName") {
                    $0.invalid(
                        spec["signerName"],
                        "the legacy signerName is not allowed via this API version")
                }
            }
        }
    }

    /// Whether there is a request at all; who signs it reads what it says.
    private static func validateRequest(_ spec: JSON, _ v: inout Validation) {
        let request = spec["request"]
        let text = String(
            decoding: Base.Base64.decode(request?.string ?? "") ?? [], as: UTF8.self)
        guard text.contains("-----BEGIN CERTIFICATE REQUEST-----") else {
            return v.at(["spec", "request"]) {
                $0.invalid(request, "PEM block type must be CERTIFICATE REQUEST")
            }
        }
    }

    @Sendable static func cells(_ document: JSON, _ now: WallTime) -> [JSON] {
        let spec = document["spec"] ?? [:]
        let status = document["status"] ?? [:]
        let types = status.list("conditions").map { $0.text("type") }
        var decision = types.contains("Denied") ? "Denied" : "Pending"
        if types.contains("Approved"), decision == "Pending" { decision = "Approved" }
        if types.contains("Failed") { decision += ",Failed" }
        if !status.text("certificate").isEmpty { decision += ",Issued" }
        let duration = spec["expirationSeconds"]?.integer.map {
            HumanDuration.describe(seconds: $0)
        }
        return [
            document.name, document.age(at: now), spec.text("signerName").orNone,
            .string(spec.text("username")), (duration ?? "").orNone, .string(decision),
        ]
    }
}
