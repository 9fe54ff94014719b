import APISchema
import Base
import JSON
import Objects

/// Annotations of Pods that mean something to the cluster (`ValidatePodSpecificAnnotations`,
/// `ValidatePodSpecificAnnotationUpdates`).
enum PodAnnotationRules {
    private static let deletionCost = "controller.kubernetes.io/pod-deletion-cost"
    private static let mirror = "kubernetes.io/config.mirror"

    /// Whether a Pod stands for one that its kubelet runs by a file.
    static func isMirror(_ pod: JSON) -> Bool { pod["metadata"]?["annotations"]?[mirror] != nil }

    @Sendable static func validateNew(_ pod: JSON, _ v: inout Validation) {
        v.at("metadata") { validate(pod, &$0) }
        v.at("spec") { validateFields(of: pod, &$0) }
    }

    /// Judges the annotations of a new Pod or of a template for Pods.
    static func validate(_ pod: JSON, _ v: inout Validation) {
        guard let annotations = pod["metadata"]?["annotations"] else { return }
        validateProfiles(pod, &v)
        validateFailover(annotations, &v)
        if let value = annotations[mirror], (pod["spec"] ?? [:]).text("nodeName").isEmpty {
            v.at("annotations") { v in
                v.at(key: mirror) {
                    $0.invalid(value, "must set spec.nodeName if mirror pod annotation is set")
                }
            }
        }
        guard let cost = annotations[deletionCost], !isCost(cost) else { return }
        refuse(cost, &v)
    }

    static func validateUpdate(_ annotations: JSON?, _ old: JSON?, _ v: inout Validation) {
        guard annotations != old else { return }
        v.at("metadata") { v in
            refuseChanges(annotations ?? [:], old ?? [:], &v)
            if annotations?[FailoverPolicy.annotation] != old?[FailoverPolicy.annotation] {
                validateFailover(annotations ?? [:], &v)
            }
            // What is wrong from before keeps nobody from changing the rest.
            guard let cost = annotations?[deletionCost], !isCost(cost),
                old?[deletionCost].map(isCost) ?? true
            else { return }
            refuse(cost, &v)
        }
    }

    private static func validateFailover(_ annotations: JSON, _ v: inout Validation) {
        guard let value = annotations[FailoverPolicy.annotation],
            value.string.flatMap(FailoverPolicy.init) == nil
        else { return }
        v.at("annotations") { v in
            v.at(key: FailoverPolicy.annotation) {
                $0.invalid(value, "must be replace, fence or wait")
            }
        }
    }

    /// Some annotations stay as the Pod was made with them.
    private static func refuseChanges(_ new: JSON, _ old: JSON, _ v: inout Validation) {
        let added = new.members.map { $0.name }.filter { old[$0] == nil }
        for name in old.members.map({ $0.name }) + added where new[name] != old[name] {
            let isAppArmor = name.hasBytePrefix(AppArmorAnnotations.prefix)
            guard isAppArmor || name == mirror else { continue }
            let change = old[name] == nil ? "add" : "remove or update"
            let kind = isAppArmor ? "AppArmor annotations" : "mirror pod annotation"
            v.at("annotations") { v in
                v.at(key: name) { $0.forbidden("may not \(change) \(kind)") }
            }
        }
    }

    private static func refuse(_ cost: JSON, _ v: inout Validation) {
        v.at("annotations") { v in
            v.at(key: deletionCost) { $0.invalid(cost, "must be a 32bit integer") }
        }
    }

    /// A number without a plus or zeros in front.
    private static func isCost(_ value: JSON) -> Bool {
        guard let text = value.string, let first = text.utf8.first, Int32(text) != nil else {
            return false
        }
        return text == "0" || first == UInt8(ascii: "-") || (49...57).contains(first)
    }
}
