import APIResources
import APISchema
import Base
import JSON
import Objects

extension AdmissionPlugin {
    static let certificateRequests = AdmissionPlugin(
        resources: [.certificateSigningRequests],
        onCreate: { write, evaluation throws(StatusError) in
            evaluation.nameRequestor(&write.document)
            try evaluation.restrictSubject(write.document, write.target)
        },
        onUpdate: { write, evaluation throws(StatusError) in
            guard let old = write.old else { return }
            try evaluation.checkSigner(write.document, replacing: old, write.target)
            guard write.subresource != nil else { return }
            CertificateRules.dateConditions(&write.document, replacing: old, at: evaluation.now)
        })
}

extension Evaluation {
    /// A request for a certificate tells who asks, whatever its author wrote there.
    fileprivate func nameRequestor(_ document: inout JSON) {
        document.update("spec") { spec in
            spec["username"] = .string(user.name)
            spec["uid"] = user.uid.isEmpty ? JSON?.none : .string(user.uid)
            spec["groups"] = .array(user.groups.map { .string($0) })
            var extra: JSON = [:]
            for entry in user.extra { extra[entry.name] = .array(entry.values.map { .string($0) }) }
            spec["extra"] = user.extra.isEmpty ? JSON?.none : extra
        }
    }

    /// The organization `system:masters` as a request's DER holds it, in either kind of text.
    private static let mastersMarks = [0x0C, 0x13].map { (tag: UInt8) in
        ByteSearch(for: [0x06, 0x03, 0x55, 0x04, 0x0A, tag, 14] + Array(UserInfo.masters.utf8))
    }

    /// CertificateSubjectRestriction: nobody becomes an administrator by a request.
    fileprivate func restrictSubject(
        _ document: JSON, _ target: ResourceTarget
    ) throws(StatusError) {
        let spec = document["spec"] ?? [:]
        let signer = "kubernetes.io/kube-apiserver-client"
        guard spec.text("signerName") == signer,
            let text = Base.Base64.decode(spec.text("request"))
        else { return }
        let lines = String(decoding: text, as: UTF8.self).split(whereSeparator: \.isNewline)
        let body = lines.drop { !$0.hasBytePrefix("-----BEGIN") }.dropFirst()
            .prefix { !$0.hasBytePrefix("-----END") }.joined()
        guard let request = Base.Base64.decode(body),
            Self.mastersMarks.contains(where: { $0.isFound(in: request) })
        else { return }
        throw StatusError.forbidden(
            target.resource, target.name ?? "",
            "use of \(signer) signer with \(UserInfo.masters) group is not allowed")
    }
}

extension Evaluation {
    /// Who decides about requests, or signs them, must be allowed to do so for their signer
    /// (CertificateApproval and CertificateSigning).
    func checkSigner(
        _ document: JSON, replacing old: JSON, _ target: ResourceTarget
    ) throws(StatusError) {
        let verb: String
        switch target.subresource?.name {
        case "approval": verb = "approve"
        case "status":
            guard document["status"]?["certificate"] != old["status"]?["certificate"]
                || document["status"]?["conditions"] != old["status"]?["conditions"]
            else { return }
            verb = "sign"
        default: return
        }
        let signer = old["spec"]?.text("signerName") ?? ""
        let domain = signer.splitBytes(separator: "/").first.map { "\($0)/*" } ?? ""
        let isAllowed = [signer, domain].contains { name in
            authorizer.allows(
                Action(
                    verb: verb, group: target.resource.group, version: target.resource.version,
                    resource: "signers", name: name),
                for: user)
        }
        guard !isAllowed else { return }
        throw StatusError.forbidden(
            target.resource, target.name ?? "",
            "user not permitted to \(verb) requests with signerName \(quotedText(signer))")
    }
}
