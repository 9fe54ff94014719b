import APISchema
import Base
import JSON

/// Annotations that chose the AppArmor profile of a container before there was a field for it.
enum AppArmorAnnotations {
    /// What stands before the container's name.
    static let prefix = "container.apparmor.security.beta.kubernetes.io/"

    /// Writes what the annotations of a new Pod choose into the fields of its containers
    /// (`applyAppArmorVersionSkew`).
    static func apply(to pod: inout JSON) {
        guard let annotations = pod["metadata"]?["annotations"],
            annotations.members.contains(where: { $0.name.hasBytePrefix(prefix) }),
            pod["spec"]?["os"]?["name"] != "windows"
        else { return }
        let path = ["securityContext", "appArmorProfile"]
        pod.update("spec") { spec in
            let common = spec[path: path]
            for list in ["initContainers", "containers", "ephemeralContainers"] {
                spec.updateEach(list) { container in
                    let value = annotations.text(prefix + container.text("name"))
                    guard container[path: path] == nil, let profile = Self.profile(of: value),
                        profile != common
                    else { return }
                    container[path: path] = profile
                }
            }
        }
    }

    private static func profile(of value: String) -> JSON? {
        switch value {
        case "unconfined": return ["type": "Unconfined"]
        case "runtime/default": return ["type": "RuntimeDefault"]
        default:
            let start = "localhost/"
            guard value.hasBytePrefix(start), value != start else { return nil }
            let name = String(value.dropFirstBytes(start.utf8.count))
            // What the field would not take is passed over, as it was before there was a field.
            guard name.utf8.count <= 4_095, name.first?.isWhitespace == false,
                name.last?.isWhitespace == false
            else { return nil }
            return ["type": "Localhost", "localhostProfile": .string(name)]
        }
    }
}
