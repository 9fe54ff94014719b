import APISchema
import Base
import JSON
import Objects

/// Annotations that chose the profiles of seccomp and AppArmor before there were fields for them.
/// They must still make sense, and say what the fields say.
extension PodAnnotationRules {
    private static let seccomp = "seccomp.security.alpha.kubernetes.io/pod"
    private static let seccompOfContainers = "container.seccomp.security.alpha.kubernetes.io/"
    private static let local = "localhost/"

    /// Judges the annotations of a Pod or template by themselves.
    static func validateProfiles(_ pod: JSON, _ v: inout Validation) {
        let annotations = (pod["metadata"]?["annotations"] ?? [:]).members
        let areContainersNamed = annotations.contains {
            $0.name.hasBytePrefix(AppArmorAnnotations.prefix)
        }
        let containers = areContainersNamed ? containerNames(of: pod["spec"] ?? [:]) : []
        for (name, value) in annotations {
            let text = value.string ?? ""
            let isKnown =
                text.hasBytePrefix(local) || ["runtime/default", "unconfined"].contains(text)
            v.at("annotations") { v in
                if name.hasBytePrefix(AppArmorAnnotations.prefix) {
                    let container = String(
                        name.dropFirstBytes(AppArmorAnnotations.prefix.utf8.count))
                    v.at(key: name) { v in
                        if !containers.contains(container) {
                            v.invalid(.string(container), "container not found")
                        }
                        if !isKnown, !text.isEmpty {
                            v.invalid(value, "invalid AppArmor profile name: \(quotedText(text))")
                        }
                    }
                } else if name == seccomp || name.hasBytePrefix(seccompOfContainers) {
                    guard !isKnown, text != "docker/default" else { return }
                    v.at(name) { $0.invalid(value, "must be a valid seccomp profile") }
                }
            }
        }
    }

    private static func containerNames(of spec: JSON) -> Set<String> {
        Set(PodRules.containerLists.flatMap { spec.list($0) }.map { $0.text("name") })
    }

    /// Judges the fields of the PodSpec that the walk stands at by the annotations beside it.
    static func validateFields(of pod: JSON, _ v: inout Validation) {
        guard let annotations = pod["metadata"]?["annotations"] else { return }
        let spec = pod["spec"] ?? [:]
        let common = spec["securityContext"]
        compare(annotations[seccomp], common, "seccomp", &v)
        for list in PodRules.containerLists {
            v.each(list, of: spec) { v, container in
                let name = container.text("name")
                let own = container["securityContext"]
                compare(annotations[seccompOfContainers + name], own, "seccomp", &v)
                compare(
                    annotations[AppArmorAnnotations.prefix + name],
                    own?["appArmorProfile"] == nil ? common : own, "appArmor", &v)
            }
        }
    }

    private static func compare(
        _ annotation: JSON?, _ security: JSON?, _ system: String, _ v: inout Validation
    ) {
        guard let value = annotation?.string, let profile = security?["\(system)Profile"] else {
            return
        }
        let isLocal = value.hasBytePrefix(local)
        let type = isLocal ? "Localhost" : value == "unconfined" ? "Unconfined" : "RuntimeDefault"
        let words = "in annotation and field must match"
        v.at(["securityContext", "\(system)Profile"]) { v in
            if profile.text("type") != type {
                v.at("type") { $0.forbidden("\(system.lowercased()) type \(words)") }
            } else if isLocal, local + profile.text("localhostProfile") != value {
                v.at("localhostProfile") {
                    $0.forbidden("\(system.lowercased()) profile \(words)")
                }
            }
        }
    }
}
