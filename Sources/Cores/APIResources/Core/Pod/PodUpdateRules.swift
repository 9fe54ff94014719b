import APISchema
import APITypes
import JSON
import Objects

extension PodRules {
    private static let refusal =
        "pod updates may not change fields other than `spec.containers[*].image`,"
        + "`spec.initContainers[*].image`,`spec.activeDeadlineSeconds`,`spec.tolerations` (only "
        + "additions to existing tolerations),`spec.terminationGracePeriodSeconds` (allow it to be "
        + "set to 1 if it was previously negative)\n"

    /// Judges what a Pod may only come to have later (`ValidatePodCreate`).
    @Sendable static func validateNew(_ document: JSON, _ v: inout Validation) {
        let spec = document["spec"] ?? [:]
        v.at("spec") { v in
            if !spec.list("ephemeralContainers").isEmpty {
                v.at("ephemeralContainers") { $0.forbidden("cannot be set on create") }
            }
            if !spec.text("nodeName").isEmpty, !spec.list("schedulingGates").isEmpty {
                v.at("nodeName") {
                    $0.forbidden("cannot be set until all schedulingGates have been cleared")
                }
            }
        }
    }

    /// Takes the ephemeral containers from a request, and keeps the rest as it is: who may add them
    /// need not be allowed to change the Pod.
    static func prepareEphemeral(_ document: inout JSON, from old: JSON) {
        var kept = old
        kept[path: ["spec", "ephemeralContainers"]] = document["spec"]?["ephemeralContainers"]
        kept[path: ["metadata", "managedFields"]] = document["metadata"]?["managedFields"]
        document = kept
    }

    /// Judges a change of a Pod: little of a running Pod's spec may change (`ValidatePodUpdate`).
    /// Subresources other than `ephemeralcontainers` and `resize` keep the spec, so nothing
    /// of it is judged.
    static func validateUpdate(
        _ document: JSON, _ old: JSON, _ subresource: String?, _ v: inout Validation
    ) {
        PodAnnotationRules.validateUpdate(
            document["metadata"]?["annotations"], old["metadata"]?["annotations"], &v)
        let spec = document["spec"] ?? [:]
        let oldSpec = old["spec"] ?? [:]
        switch subresource {
        case nil:
            v.at("spec") { validateSpecUpdate(spec, oldSpec, &$0) }
        case "resize":
            PodResizeRules.validate(document, old, &v)
        case "ephemeralcontainers":
            if PodAnnotationRules.isMirror(old) {
                return v.forbidden("static pods do not support ephemeral containers")
            }
            v.at("spec") { v in
                v.at("ephemeralContainers") {
                    validateEphemeral(
                        spec.list("ephemeralContainers"), oldSpec.list("ephemeralContainers"), &$0)
                }
            }
        default:
            break
        }
    }

    private static func validateSpecUpdate(_ spec: JSON, _ old: JSON, _ v: inout Validation) {
        for list in ["containers", "initContainers"]
        where spec.list(list).count != old.list(list).count {
            v.at(list) { $0.forbidden("pod updates may not add or remove containers") }
            return
        }
        validateDeadline(spec["activeDeadlineSeconds"], old["activeDeadlineSeconds"], &v)
        func tolerations(_ spec: JSON) -> Set<[String]> {
            let parts = ["key", "operator", "value", "effect"]
            return Set(spec.list("tolerations").map { toleration in parts.map(toleration.text) })
        }
        if !tolerations(old).isSubset(of: tolerations(spec)) {
            v.at("tolerations") {
                $0.forbidden("existing toleration can not be modified except its tolerationSeconds")
            }
        }
        let gates = Set(old.list("schedulingGates").map { $0.text("name") })
        v.each("schedulingGates", of: spec) { v, gate in
            guard !gates.contains(gate.text("name")) else { return }
            v.at("name") {
                $0.forbidden(
                    "only deletion is allowed, but found new scheduling gate "
                        + "'\(gate.text("name"))'")
            }
        }
        let isGated = !gates.isEmpty
        if isGated { validateNarrowing(spec, old, &v) }
        let before = unchangeable(of: old, gated: isGated)
        var now = unchangeable(of: spec, gated: isGated)
        let grace = "terminationGracePeriodSeconds"
        if old.count(grace) < 0, now[grace] == 1 { now[grace] = old[grace] }
        if now != before {
            v.forbidden(refusal + Difference.text(from: before, to: now, CoreV1.podSpec))
        }
    }

    /// Where a Pod may go can only be narrowed while gates keep it from being scheduled.
    private static func validateNarrowing(_ spec: JSON, _ old: JSON, _ v: inout Validation) {
        let labels = spec["nodeSelector"] ?? [:]
        if (old["nodeSelector"] ?? [:]).members.contains(where: { labels[$0.name] != $0.value }) {
            v.at("nodeSelector") {
                $0.invalid(
                    labels,
                    "only additions to spec.nodeSelector are allowed (no mutations or deletions)")
            }
        }
        let path = [
            "affinity", "nodeAffinity", "requiredDuringSchedulingIgnoredDuringExecution",
            "nodeSelectorTerms",
        ]
        let terms = spec[path: path]?.array ?? []
        let oldTerms = old[path: path]?.array ?? []
        guard !oldTerms.isEmpty else { return }
        v.at(path) { v in
            guard terms.count == oldTerms.count else {
                return v.invalid(
                    .array(terms),
                    "no additions/deletions to non-empty NodeSelectorTerms list are allowed")
            }
            for (index, pair) in zip(terms, oldTerms).enumerated() where !isNarrower(pair) {
                v.at(index) {
                    $0.invalid(
                        terms[index], "only additions are allowed (no mutations or deletions)")
                }
            }
        }
    }

    /// Whether the first term demands all that the second does, and perhaps more.
    private static func isNarrower(_ terms: (new: JSON, old: JSON)) -> Bool {
        let lists = ["matchExpressions", "matchFields"]
        // A term without demands selects nothing, and would come to select something.
        if lists.allSatisfy({ terms.old.list($0).isEmpty }) {
            return lists.allSatisfy { terms.new.list($0).isEmpty }
        }
        return lists.allSatisfy { terms.new.list($0).starts(with: terms.old.list($0)) }
    }

    private static func validateDeadline(_ new: JSON?, _ old: JSON?, _ v: inout Validation) {
        guard let before = old?.integer else { return }
        v.at("activeDeadlineSeconds") { v in
            guard let now = new?.integer else {
                return v.invalid(.null, "must not update from a positive integer to nil value")
            }
            if now > before {
                v.invalid(.integer(now), "must be less than or equal to previous value")
            }
        }
    }

    /// The spec without what a client may change.
    private static func unchangeable(of spec: JSON, gated: Bool) -> JSON {
        var spec = spec
        for list in ["containers", "initContainers"] {
            spec.updateEach(list) { $0["image"] = nil }
        }
        for name in ["activeDeadlineSeconds", "tolerations", "schedulingGates"] {
            spec[name] = nil
        }
        if gated {
            spec["nodeSelector"] = nil
            spec[path: ["affinity", "nodeAffinity"]] = nil
            if spec["affinity"] == [:] { spec["affinity"] = nil }
        }
        return spec
    }

    private static func validateEphemeral(
        _ new: [JSON], _ old: [JSON], _ v: inout Validation
    ) {
        let present = Dictionary(
            new.map { ($0.text("name"), $0) }, uniquingKeysWith: { first, _ in first })
        for container in old {
            let name = container.text("name")
            guard let same = present[name] else {
                v.forbidden("existing ephemeral containers \"\(name)\" may not be removed\n")
                continue
            }
            if same != container {
                v.forbidden(
                    "existing ephemeral containers \"\(name)\" may not be changed\n"
                        + Difference.text(from: container, to: same, CoreV1.ephemeralContainer))
            }
        }
    }
}
