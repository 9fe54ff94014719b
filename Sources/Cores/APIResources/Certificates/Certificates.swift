import APISchema
import APITypes
import JSON
import Objects

extension ResourceDefinition {
    static let certificateSigningRequests = ResourceDefinition(
        .certificateSigningRequests, shortNames: ["csr"],
        subresources: [
            Subresource(
                "approval", kind: "CertificateSigningRequest", verbs: ["get", "patch", "update"]),
            .status("CertificateSigningRequest"),
        ],
        schema: CertificatesV1.certificateSigningRequest,
        columns: [
            .name, .age, TableColumn("SignerName", "Who should sign."),
            TableColumn("Requestor", "Who asks."),
            TableColumn("RequestedDuration", "How long the certificate should be valid."),
            TableColumn("Condition", "The decision."),
        ],
        selectableFields: [SelectableField("spec.signerName")],
        strategy: ResourceStrategy(
            nameFormat: .pathSegment, prepareForCreate: { $0["status"] = [:] },
            prepareForUpdate: { document, old, subresource in
                if subresource == "approval" {
                    // A decision changes the conditions and nothing else.
                    let conditions = document["status"]?["conditions"]
                    document["status"] = old["status"] ?? [:]
                    document[path: ["status", "conditions"]] = conditions
                } else {
                    CertificateRules.keepDecisions(&document, old)
                }
                document["spec"] = old["spec"]
            },
            statusWriters: ["approval"], validate: CertificateRules.validate,
            validateNew: CertificateRules.validateNew,
            validateUpdate: CertificateRules.validateUpdate,
            validateStatus: CertificateRules.validateStatus, cells: CertificateRules.cells))
}
