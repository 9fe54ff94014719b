import APISchema
import JSON
import Objects

/// Volumes in a container, as folders and as devices (`ValidateVolumeMounts`,
/// `ValidateVolumeDevices`).
extension ContainerRules {
    func validateMounts(_ v: inout Validation) {
        let devices = container.list("volumeDevices")
        let deviceNames = Set(devices.map { $0.text("name") })
        let devicePaths = Set(devices.map { $0.text("devicePath") })
        var paths: Set<String> = []
        v.each("volumeMounts", of: container) { v, mount in
            let name = mount.text("name")
            if !name.isEmpty, volumes[name] == nil {
                v.at("name") { $0.notFound(.string(name)) }
            }
            let path = mount.text("mountPath")
            v.at("mountPath") { PodRules.validateNoNUL(path, &$0) }
            if !path.isEmpty, !paths.insert(path).inserted {
                v.at("mountPath") { $0.invalid(.string(path), "must be unique") }
            }
            if deviceNames.contains(name) {
                v.at("name") {
                    $0.invalid(mount["name"], "must not already exist in volumeDevices")
                }
            }
            if devicePaths.contains(path) {
                v.at("mountPath") {
                    $0.invalid(
                        mount["mountPath"], "must not already exist as a path in volumeDevices")
                }
            }
            for field in ["subPath", "subPathExpr"] where !mount.text(field).isEmpty {
                v.at(field) { v in
                    if isEphemeral { v.forbidden(Self.notEphemeral) }
                    PodRules.validateDescendingPath(mount.text(field), &v)
                }
            }
            if !mount.text("subPath").isEmpty, !mount.text("subPathExpr").isEmpty {
                v.at("subPathExpr") {
                    $0.invalid(
                        mount["subPathExpr"], "subPathExpr and subPath are mutually exclusive")
                }
            }
            validatePropagation(of: mount, &v)
        }
        if !devices.isEmpty { validateDevices(&v) }
    }

    private func validatePropagation(of mount: JSON, _ v: inout Validation) {
        let propagation = mount.text("mountPropagation")
        if propagation == "Bidirectional",
            !(container["securityContext"]?.flag("privileged") ?? false)
        {
            v.at("mountPropagation") {
                $0.forbidden(
                    "Bidirectional mount propagation is available only to privileged containers")
            }
        }
        let recursion = mount.text("recursiveReadOnly")
        guard recursion == "Enabled" || recursion == "IfPossible" else { return }
        v.at("recursiveReadOnly") { v in
            if !mount.flag("readOnly") {
                v.forbidden("may only be specified when readOnly is true")
            }
            if !propagation.isEmpty, propagation != "None" {
                v.forbidden("may only be specified when mountPropagation is None or not specified")
            }
        }
    }

    private func validateDevices(_ v: inout Validation) {
        let mounts = container.list("volumeMounts")
        let mountNames = Set(mounts.map { $0.text("name") })
        let mountPaths = Set(mounts.map { $0.text("mountPath") })
        var names: Set<String> = []
        var paths: Set<String> = []
        v.each("volumeDevices", of: container) { v, device in
            let (name, path) = (device.text("name"), device.text("devicePath"))
            guard !name.isEmpty, !path.isEmpty else { return }
            v.at("name") { v in
                if !names.insert(name).inserted { v.invalid(.string(name), "must be unique") }
                let volume = volumes[name]
                if volume == nil { v.notFound(.string(name)) }
                if volume?.present(of: ["ephemeral", "persistentVolumeClaim"]).isEmpty ?? false {
                    v.invalid(
                        .string(name),
                        "can only use volume source type of PersistentVolumeClaim or Ephemeral "
                            + "for block mode")
                }
                if mountNames.contains(name) {
                    v.invalid(.string(name), "must not already exist in volumeMounts")
                }
            }
            v.at("devicePath") { v in
                if !paths.insert(path).inserted { v.invalid(.string(path), "must be unique") }
                PodRules.validateNoNUL(path, &v)
                if path.hasBackstep {
                    v.invalid(.string(path), "can not contain backsteps ('..')")
                }
                if mountPaths.contains(path) {
                    v.invalid(.string(path), "must not already exist as a path in volumeMounts")
                }
            }
        }
    }
}
