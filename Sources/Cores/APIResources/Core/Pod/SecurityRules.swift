import APISchema
import JSON
import Objects

extension PodRules {
    /// Judges the security settings of a PodSpec (`validatePodSpecSecurityContext`).
    static func validateSecurity(_ spec: JSON, _ v: inout Validation) {
        guard let security = spec["securityContext"] else { return }
        v.at("securityContext") { v in
            if spec.flag("shareProcessNamespace"), spec.flag("hostPID") {
                v.at("shareProcessNamespace") {
                    $0.invalid(true, "ShareProcessNamespace and HostPID cannot both be enabled")
                }
            }
            SysctlRules.validate(security, of: spec, &v)
            validateProfiles(security, &v)
        }
    }

    /// Judges what the security settings of a Pod or container say of seccomp and AppArmor.
    static func validateProfiles(_ security: JSON, _ v: inout Validation) {
        if let profile = security["seccompProfile"] {
            v.at("seccompProfile") { v in
                validateLocal(profile, "seccomp", &v) { validateDescendingPath($0, &$1) }
            }
        }
        if let profile = security["appArmorProfile"] {
            v.at("appArmorProfile") { v in
                validateLocal(profile, "AppArmor", &v) { name, v in
                    if name.first?.isWhitespace ?? false || name.last?.isWhitespace ?? false {
                        v.invalid(.string(name), "must not be padded with whitespace")
                    }
                    let bytesMax = 4_095
                    if name.utf8.count > bytesMax { v.tooLong(limit: bytesMax) }
                }
            }
        }
    }

    /// Only a profile of the machine has a name.
    private static func validateLocal(
        _ profile: JSON, _ system: String, _ v: inout Validation,
        _ validateName: (String, inout Validation) -> Void
    ) {
        let isLocal = profile.text("type") == "Localhost"
        let name = profile.text("localhostProfile")
        v.at("localhostProfile") { v in
            if isLocal, name.isEmpty {
                v.required("must be set when \(system) type is Localhost")
            } else if isLocal {
                validateName(name, &v)
            } else if !name.isEmpty {
                v.invalid(.string(name), "can only be set when \(system) type is Localhost")
            }
        }
    }
}

extension ContainerRules {
    /// Judges the security settings of the container (`ValidateSecurityContext`).
    func validateSecurity(_ v: inout Validation) {
        guard let security = container["securityContext"] else { return }
        v.at("securityContext") { v in
            PodRules.validateProfiles(security, &v)
            if security.text("procMount") == "Unmasked", pod["hostUsers"]?.bool ?? true {
                v.at("procMount") {
                    $0.invalid("Unmasked", "`hostUsers` must be false to use `Unmasked`")
                }
            }
            guard security["allowPrivilegeEscalation"]?.bool == false else { return }
            let refusal = "cannot set `allowPrivilegeEscalation` to false and "
            if security.flag("privileged") {
                v.invalid(security, refusal + "`privileged` to true")
            }
            let added = (security["capabilities"] ?? [:]).list("add")
            if added.contains("CAP_SYS_ADMIN") {
                v.invalid(security, refusal + "`capabilities.Add` CAP_SYS_ADMIN")
            }
        }
    }
}
