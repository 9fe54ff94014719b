import APISchema
import JSON

/// What volumes say of the drivers that make them (CSI).
extension StorageRules {
    /// Judges a driver's name, at the field that holds it.
    static func validate(driverName name: String, _ v: inout Validation) {
        guard !name.isEmpty else { return }
        let bytesMax = 63
        if name.utf8.count > bytesMax { v.tooLong(limit: bytesMax) }
        for fault in StringFormat.dnsSubdomain.faults(of: name.lowercased()) {
            v.invalid(.string(name), fault)
        }
    }

    /// Judges the driver of a PersistentVolume, and the class of settings that only drivers know.
    static func validateDriver(of spec: JSON, _ v: inout Validation) {
        if let driver = spec["csi"] { v.at("csi") { validate(driver: driver, &$0) } }
        let settings = "volumeAttributesClassName"
        guard let name = spec[settings] else { return }
        if name == "" { v.at(settings) { $0.required("an empty string is disallowed") } }
        if spec["csi"] == nil {
            v.at("csi") { $0.required("has to be specified when using \(settings)") }
        }
    }

    private static func validate(driver: JSON, _ v: inout Validation) {
        v.at("driver") { validate(driverName: driver.text("driver"), &$0) }
        // Kubernetes does not look at `nodeStageSecretRef`.
        for field in [
            "controllerPublishSecretRef", "controllerExpandSecretRef", "nodePublishSecretRef",
            "nodeExpandSecretRef",
        ] {
            guard let secret = driver[field] else { continue }
            v.at(field) { v in
                for name in ["name", "namespace"] where secret.text(name).isEmpty {
                    v.at(name) { $0.required() }
                }
            }
        }
    }
}
