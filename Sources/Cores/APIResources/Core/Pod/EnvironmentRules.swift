import APISchema
import APITypes
import JSON
import Objects

extension ContainerRules {
    private static let valueSources = CoreV1.envVarSource.fields.map(\.name)

    /// Judges `env` and `envFrom`.
    func validateEnvironment(_ v: inout Validation) {
        v.each("env", of: container) { v, variable in
            guard let source = variable["valueFrom"] else { return }
            v.at("valueFrom") { v in
                let present = source.present(of: Self.valueSources)
                if present.isEmpty {
                    v.invalid(
                        "",
                        "must specify one of: `fieldRef`, `resourceFieldRef`, `configMapKeyRef`, "
                            + "`secretKeyRef` or `fileKeyRef`")
                } else if !variable.text("value").isEmpty {
                    v.invalid("", "may not be specified when `value` is not empty")
                } else if present.count > 1 {
                    v.invalid("", "may not have more than one field specified at a time")
                }
                for kind in present {
                    v.at(kind) { validate(kind, source[kind] ?? [:], &$0) }
                }
            }
        }
        v.each("envFrom", of: container) { v, source in
            let present = source.present(of: ["configMapRef", "secretRef"])
            if present.isEmpty {
                v.invalid("", "must specify one of: `configMapRef` or `secretRef`")
            } else if present.count > 1 {
                v.invalid("", "may not have more than one field specified at a time")
            }
            for kind in present {
                let name = source[kind]?.text("name") ?? ""
                v.at(kind) { v in
                    if name.isEmpty {
                        v.at("name") { $0.required() }
                    } else {
                        Self.validate(name: name, &v)
                    }
                }
            }
            let prefix = source.text("prefix")
            for fault in prefix.isEmpty ? [] : StringFormat.environmentName.faults(of: prefix) {
                v.at("prefix") { $0.invalid(.string(prefix), fault) }
            }
        }
    }

    private func validate(_ kind: String, _ source: JSON, _ v: inout Validation) {
        switch kind {
        case "configMapKeyRef", "secretKeyRef":
            Self.validate(name: source.text("name"), &v)
        case "fieldRef":
            DownwardRules.validate(field: source, among: DownwardRules.ofEnvironment, &v)
        case "resourceFieldRef":
            DownwardRules.validate(resource: source, &v)
        case "fileKeyRef":
            validate(file: source, &v)
        default:
            break
        }
    }

    /// Judges the name of a ConfigMap or Secret.
    private static func validate(name: String, _ v: inout Validation) {
        v.at("name") { $0.check(name, is: .dnsSubdomain) }
    }

    /// Variables are read from files that the Pod's own containers have written.
    private func validate(file source: JSON, _ v: inout Validation) {
        v.at("path") { PodRules.validateNoBackstep(source.text("path"), &$0) }
        let name = source.text("volumeName")
        guard !name.isEmpty else { return }
        v.at("volumeName") { v in
            if volumes[name] == nil {
                v.notFound(.string(name))
            } else if volumes[name]?["emptyDir"] == nil {
                v.invalid(.string(name), "referenced volume must be of type emptyDir")
            }
        }
    }
}
