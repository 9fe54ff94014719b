import APIResources
import APISchema
import JSON
import Objects
import Store

extension AdmissionPlugin {
    /// A changed Pod is judged again only when that can come to something else.
    static let podSecurity = AdmissionPlugin(
        resources: Array(Evaluation.templatePaths.keys),
        validate: { write, evaluation throws(StatusError) in
            guard !evaluation.isScaling else { return }
            if write.target.resource == .pods, let old = write.old,
                !Evaluation.isSignificantForSecurity(write.document, old)
            { return }
            try evaluation.checkPodSecurity(write.document, write.target)
        })

    static let securityLabels = AdmissionPlugin(
        resources: [.namespaces],
        validate: { write, evaluation throws(StatusError) in
            try evaluation.checkSecurityLabels(write.document, replacing: write.old, write.target)
        })
}

/// PodSecurity: what Pods of a namespace may be like, by the labels of the namespace
/// (`k8s.io/pod-security-admission`).
extension Evaluation {
    /// Refuses a Pod that the namespace does not allow, and warns of one, or of a workload whose
    /// Pods would be.
    mutating func checkPodSecurity(
        _ document: JSON, _ target: ResourceTarget
    ) throws(StatusError) {
        let namespace = stored(.namespaces, name: target.namespace)
        // Most namespaces say nothing about it, and need not be parsed.
        guard let namespace, namespace.mentions(PodSecurityPolicy.prefix),
            let template = Self.templatePaths[target.resource].flatMap({ document[path: $0] })
        else { return }
        let policy = PodSecurityPolicy(labels: namespace.parse()["metadata"]?["labels"])
        func faults(_ level: PodSecurityLevel) -> [PodSecurityFault] {
            PodSecurityCheck.faults(
                of: template["spec"] ?? [:],
                annotations: template["metadata"]?["annotations"] ?? [:], level)
        }
        let isPod = target.resource == .pods
        if isPod {
            annotateAudit("enforce-policy", policy.enforce.description)
        }
        let audited = faults(policy.audit)
        if !audited.isEmpty {
            annotateAudit(
                "audit-violations",
                "would violate PodSecurity \"\(policy.audit)\": \(audited.text)")
        }
        let broken = isPod ? faults(policy.enforce) : []
        guard broken.isEmpty else {
            throw StatusError.forbidden(
                target.resource, target.name ?? "",
                "violates PodSecurity \"\(policy.enforce)\": \(broken.text)")
        }
        let doubtful = faults(policy.warn)
        if !doubtful.isEmpty {
            admissionWarnings.append(
                "would violate PodSecurity \"\(policy.warn)\": \(doubtful.text)")
        }
    }

    private mutating func annotateAudit(_ name: String, _ value: String) {
        auditAnnotations.append(
            AuditAnnotation(name: PodSecurityPolicy.prefix + name, value: value))
    }

    /// Whether the images of a Pod, or its ephemeral containers, changed.
    static func isSignificantForSecurity(_ document: JSON, _ old: JSON) -> Bool {
        func images(_ document: JSON) -> [String] {
            PodRules.containerLists.flatMap { list in
                (document["spec"]?.list(list) ?? []).map { "\(list)/\($0.text("image"))" }
            }
        }
        return images(document) != images(old)
    }

    /// Where each resource has a Pod, or what it makes Pods of.
    fileprivate static let templatePaths: [Resource: [String]] = [
        .pods: [], .podTemplates: ["template"], .deployments: ["spec", "template"],
        .replicaSets: ["spec", "template"], .statefulSets: ["spec", "template"],
        .daemonSets: ["spec", "template"], .jobs: ["spec", "template"],
        .replicationControllers: ["spec", "template"],
        .cronJobs: ["spec", "jobTemplate", "spec", "template"],
    ]

    /// A namespace's labels must mean something; those that forbid more than before bring warnings
    /// about the Pods that are there.
    mutating func checkSecurityLabels(
        _ document: JSON, replacing old: JSON?, _ target: ResourceTarget
    ) throws(StatusError) {
        let policy = PodSecurityPolicy(labels: document["metadata"]?["labels"])
        let before = PodSecurityPolicy(labels: old?["metadata"]?["labels"])
        guard policy.faults.isEmpty || (old != nil && policy.faults == before.faults) else {
            throw StatusError.invalid(.namespaces, name: target.name ?? "", policy.faults)
        }
        guard old != nil, policy.enforce != before.enforce,
            policy.enforce.level != .privileged,
            policy.enforce.minor != before.enforce.minor
                || policy.enforce.level.rank > before.enforce.level.rank
        else { return }
        try beginCostlyWork()
        admissionWarnings += violations(of: policy.enforce, in: target.name ?? "")
    }

    private static let podsCheckedMax = 3_000

    private func violations(of level: PodSecurityLevel, in namespace: String) -> [String] {
        let range = KeyRange.namespace(group: "", resource: "pods", namespace: namespace)
        var counts: [String: (first: String, count: Int)] = [:]
        for (key, document) in snapshot.list(range, limit: Self.podsCheckedMax) {
            let pod = document.parse()
            let faults = PodSecurityCheck.faults(
                of: pod["spec"] ?? [:], annotations: pod["metadata"]?["annotations"] ?? [:], level)
            guard !faults.isEmpty else { continue }
            let reasons = faults.map(\.reason).joined(separator: ", ")
            counts[reasons, default: (key.name, 0)].count += 1
        }
        var result: [String] = []
        let total = snapshot.count(range)
        if total > Self.podsCheckedMax {
            result.append(
                "new PodSecurity enforce level only checked against the first "
                    + "\(Self.podsCheckedMax) of \(total) existing pods")
        }
        guard !counts.isEmpty else { return result }
        result.append(
            "existing pods in namespace \(quotedText(namespace)) violate the new PodSecurity "
                + "enforce level \(quotedText(level.description))")
        return result + counts.map { reasons, found in
            switch found.count {
            case 1: "\(found.first): \(reasons)"
            case 2: "\(found.first) (and 1 other pod): \(reasons)"
            default: "\(found.first) (and \(found.count - 1) other pods): \(reasons)"
            }
        }.sorted()
    }
}

extension Document {
    /// Whether the text holds these bytes somewhere: a look that needs no parsing.
    func mentions(_ text: String) -> Bool {
        let wanted = Array(text.utf8)
        guard let first = wanted.first, bytes.count >= wanted.count else { return false }
        let last = bytes.count - wanted.count
        return bytes.withUnsafeBufferPointer { bytes in
            var index = 0
            while index <= last {
                if bytes[index] == first,
                    wanted.indices.allSatisfy({ bytes[index + $0] == wanted[$0] })
                {
                    return true
                }
                index += 1
            }
            return false
        }
    }
}
