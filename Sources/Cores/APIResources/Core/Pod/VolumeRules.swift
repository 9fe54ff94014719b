import APISchema
import APITypes
import Base
import JSON
import Objects

extension PodRules {
    /// The members of a Volume that say where it comes from.
    static let volumeSources: [String] =
        CoreV1.volume.fields.map(\.name).filter { $0 != "name" }

    /// Judges `spec.volumes`; returns the names that containers may mount.
    static func validateVolumes(
        _ spec: JSON, isPod: Bool = false, _ v: inout Validation
    ) -> [String: JSON] {
        var volumes: [String: JSON] = [:]
        v.each("volumes", of: spec) { v, volume in
            let name = volume.text("name")
            if volumes[name] != nil { v.at("name") { $0.duplicate(.string(name)) } }
            validate(volume: volume, isPod: isPod, &v)
            // A faulty volume counts as missing where it is mounted.
            if !v.hasFaultsHere { volumes[name] = volume }
        }
        return volumes
    }

    private static func validate(volume: JSON, isPod: Bool, _ v: inout Validation) {
        let sources = volume.present(of: volumeSources)
        if sources.isEmpty { v.required("must specify a volume type") }
        for extra in sources.dropFirst() {
            v.at(extra) { $0.forbidden("may not specify more than 1 volume type") }
        }
        guard let source = sources.first, let content = volume[source] else { return }
        v.at(source) { v in
            validate(source: source, content, &v)
            // What makes Pods of a template may still name the image.
            if isPod, source == "image" { requireName("reference", of: content, &v) }
        }
    }

    private static func validate(source: String, _ content: JSON, _ v: inout Validation) {
        switch source {
        case "configMap":
            requireName("name", of: content, &v)
            validateItems(of: content, &v)
        case "secret":
            requireName("secretName", of: content, &v)
            validateItems(of: content, &v)
        case "downwardAPI":
            for file in content.list("items") { DownwardRules.validate(file: file, &v) }
        case "csi":
            v.at("driver") { StorageRules.validate(driverName: content.text("driver"), &$0) }
            if let secret = content["nodePublishSecretRef"] {
                v.at("nodePublishSecretRef") { requireName("name", of: secret, &$0) }
            }
        case "gitRepo":
            v.at("directory") { validateDescendingPath(content.text("directory"), &$0) }
        case "ephemeral":
            guard let template = content["volumeClaimTemplate"] else {
                return requireName("volumeClaimTemplate", of: content, &v)
            }
            v.at("volumeClaimTemplate") { v in
                v.at("metadata") { validate(templateMetadata: template["metadata"] ?? [:], &$0) }
                v.at("spec") { StorageRules.validateClaim(template["spec"] ?? [:], &$0) }
            }
        case "hostPath":
            v.at("path") { validateNoBackstep(content.text("path"), &$0) }
        case "emptyDir":
            if let limit = content["sizeLimit"]?.quantity, limit < .zero {
                v.at("sizeLimit") {
                    $0.forbidden("SizeLimit field must be a valid resource quantity")
                }
            }
        case "projected":
            validateProjected(content, &v)
        default:
            StorageRules.validate(remoteSource: source, content, &v)
        }
    }

    /// A claim gets its name from its Pod, and nothing of a template but labels and annotations.
    private static func validate(templateMetadata metadata: JSON, _ v: inout Validation) {
        validateAnnotations(metadata["annotations"], &v)
        validateLabels(metadata["labels"], "labels", &v)
        for (name, value) in metadata.members
        where !["annotations", "labels"].contains(name) && !value.isNull {
            v.at(name) { $0.forbidden("cannot be set") }
        }
    }

    private static func requireName(_ field: String, of content: JSON, _ v: inout Validation) {
        if content.text(field).isEmpty { v.at(field) { $0.required() } }
    }

    private static func validateItems(of content: JSON, _ v: inout Validation) {
        v.each("items", of: content) { v, item in
            let path = item.text("path")
            guard !path.isEmpty else { return }
            v.at("path") { validateRelativePath(path, &$0) }
        }
    }

    private static let projections = CoreV1.volumeProjection.fields.map(\.name)

    private static func validateProjected(_ content: JSON, _ v: inout Validation) {
        var paths: Set<String> = []
        var conflicts: [JSON?] = []
        v.each("sources", of: content) { v, source in
            let present = source.present(of: projections)
            for kind in present {
                let inner = source[kind] ?? [:]
                v.at(kind) { validate(projection: kind, inner, &$0) }
                for item in inner.list("items") where !paths.insert(item.text("path")).inserted {
                    conflicts.append(inner["name"] ?? item["path"])
                }
            }
            if present.count > 1 {
                v.forbidden("may not specify more than 1 volume type per source")
            }
        }
        for name in conflicts { v.invalid(name, "conflicting duplicate paths") }
    }

    private static func validate(projection: String, _ content: JSON, _ v: inout Validation) {
        switch projection {
        case "configMap", "secret":
            validateItems(of: content, &v)
            requireName("name", of: content, &v)
        case "downwardAPI":
            for file in content.list("items") { DownwardRules.validate(file: file, &v) }
        case "serviceAccountToken":
            let seconds = content["expirationSeconds"]?.integer ?? 3_600
            if seconds < 600 {
                v.at("expirationSeconds") {
                    $0.invalid(
                        .integer(seconds), "may not specify a duration less than 10 minutes")
                }
            }
            if !content.text("path").isEmpty {
                v.at("path") { validateRelativePath(content.text("path"), &$0) }
            }
        default:
            break
        }
    }

    /// A path that stays below where it begins (`validateLocalDescendingPath`).
    static func validateDescendingPath(_ path: String, _ v: inout Validation) {
        if path.hasBytePrefix("/") { v.invalid(.string(path), "must be a relative path") }
        validateNoBackstep(path, &v)
    }

    static func validateNoBackstep(_ path: String, _ v: inout Validation) {
        if path.hasBackstep { v.invalid(.string(path), RelativePath.Fault.parent.rawValue) }
        validateNoNUL(path, &v)
    }

    /// Go's system calls fail on a NUL, so Kubernetes need not check this. C's cut the path there.
    static func validateNoNUL(_ path: String, _ v: inout Validation) {
        if path.containsNUL { v.invalid(.string(path), RelativePath.Fault.nul.rawValue) }
    }

    /// As ``validateDescendingPath(_:_:)``, and none of the names that kubelets give to files of
    /// their own (`ValidateLocalNonReservedPath`).
    static func validateRelativePath(_ path: String, _ v: inout Validation) {
        validateDescendingPath(path, &v)
        if path.hasBytePrefix(".."), !path.hasBackstep {
            v.invalid(.string(path), "must not start with '..'")
        }
    }
}

extension String {
    /// Whether one of the path's parts is `..`.
    var hasBackstep: Bool {
        utf8.contains(UInt8(ascii: ".")) && splitBytes(separator: "/").contains("..")
    }
}
