import APISchema
import Base
import JSON

/// Storage that is reached over a network, of a Pod or of a PersistentVolume. That of clouds is
/// judged by its schema alone.
extension StorageRules {
    /// Judges the source that the walk stands at.
    static func validate(remoteSource name: String, _ source: JSON, _ v: inout Validation) {
        switch name {
        case "fc": validate(fibreChannel: source, &v)
        case "iscsi": validate(iscsi: source, &v)
        case "nfs" where !source.text("path").hasBytePrefix("/"):
            v.at("path") { $0.invalid(source["path"], "must be an absolute path") }
        default: break
        }
    }

    private static func validate(fibreChannel source: JSON, _ v: inout Validation) {
        let hasTargets = source["targetWWNs"] != nil
        v.at("targetWWNs") { v in
            if !hasTargets, source["wwids"] == nil {
                v.required("must specify either targetWWNs or wwids, but not both")
            } else if hasTargets, source["wwids"] != nil {
                v.invalid(
                    source["targetWWNs"],
                    "targetWWNs and wwids can not be specified simultaneously")
            }
        }
        guard hasTargets else { return }
        guard source["lun"] == nil else { return validateUnit(of: source, &v) }
        v.at("lun") { $0.required("lun is required if targetWWNs is specified") }
    }

    private static func validate(iscsi source: JSON, _ v: inout Validation) {
        // The small letter is Kubernetes'.
        for (field, place) in [("iqn", "iqn"), ("initiatorName", "initiatorname")] {
            guard let name = source[field]?.string, field != "iqn" || !name.isEmpty,
                !["iqn", "eui", "naa"].contains(where: name.hasBytePrefix)
            else { continue }
            v.at(place) {
                $0.invalid(.string(name), "must be valid format starting with iqn, eui, or naa")
            }
        }
        validateUnit(of: source, &v)
        let usesPassword = source.flag("chapAuthDiscovery") || source.flag("chapAuthSession")
        if usesPassword, source["secretRef"] == nil { v.at("secretRef") { $0.required() } }
    }

    private static func validateUnit(of source: JSON, _ v: inout Validation) {
        guard !(0...255).contains(source.count("lun")) else { return }
        v.at("lun") { $0.invalid(source["lun"], "must be between 0 and 255, inclusive") }
    }
}
