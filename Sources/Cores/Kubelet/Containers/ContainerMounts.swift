import Base
import JSON
import Objects

extension ContainerBuilder {
    func addMounts(
        to result: inout ContainerConfiguration, _ container: Container,
        _ values: [String: String]
    ) throws(ConfigurationError) {
        for (index, mount) in (container.json["volumeMounts"]?.array ?? []).enumerated() {
            let name = mount["name"]?.string ?? ""
            guard let volume = pod.volume(named: name),
                let location = try paths.location(of: volume, in: pod, sources)
            else {
                throw ConfigurationError(
                    "cannot find volume \"\(name)\" to mount into container "
                        + "\"\(container.name)\"")
            }
            // containerd would create the directory if its disk has gone since the Pod started.
            if let claimed = try? ClaimedVolume.find(volume, of: pod, in: sources),
                claimed.isProvisionedHere, claimed.spec["local"] != nil
            {
                let isNew: Bool = claimed.annotations[LocalProvisioner.createdAnnotation] == nil
                result.preparation.append(.provisionedVolume(path: location.path, mayCreate: isNew))
            }
            var source = location.path
            if let subPath = try subPath(of: mount, in: container, values) {
                source = paths.subPath(volume: name, container: container.name, mount: index)
                result.preparation.append(
                    .subPath(
                        volume: location.path, path: subPath, target: source,
                        reason: "failed to prepare subPath for volumeMount \"\(name)\" of "
                            + "container \"\(container.name)\""))
            }
            let isReadOnly = mount["readOnly"]?.bool ?? false || location.isReadOnly
            let isRecursive = isRecursivelyReadOnly(mount)
            if mount["recursiveReadOnly"]?.string == "Enabled", !isRecursive {
                throw ConfigurationError(
                    "failed to resolve recursive read-only mode: volume \"\(name)\" requested "
                        + "recursive read-only mode, but it is not supported by the runtime")
            }
            let path = mount["mountPath"]?.string ?? ""
            var made = Mount(
                hostPath: source, containerPath: path.hasBytePrefix("/") ? path : "/" + path,
                readOnly: isReadOnly, propagation: propagation(of: mount))
            made.isRecursivelyReadOnly = isRecursive
            result.mounts.append(made)
        }
    }

    /// Whether what is mounted below is read-only too (`resolveRecursiveReadOnly`).
    func isRecursivelyReadOnly(_ mount: JSON) -> Bool {
        guard mount["readOnly"]?.bool == true,
            ["Enabled", "IfPossible"].contains(mount["recursiveReadOnly"]?.string)
        else { return false }
        return machine.runtime.handler(named: runtimeHandler)?.hasRecursiveReadOnly ?? false
    }

    /// The block devices that the container asks for (`volumeDevices`).
    func devices(of container: Container) throws(ConfigurationError) -> [Device] {
        var result: [Device] = []
        for wanted in container.json["volumeDevices"]?.array ?? [] {
            let name = wanted["name"]?.string ?? ""
            guard let volume = pod.volume(named: name),
                let location = try paths.location(of: volume, in: pod, sources),
                location.isDevice
            else {
                throw ConfigurationError(
                    "cannot find volume \"\(name)\" to pass into container "
                        + "\"\(container.name)\"")
            }
            result.append(
                Device(
                    hostPath: location.path, containerPath: wanted["devicePath"]?.string ?? "",
                    isReadOnly: location.isReadOnly))
        }
        return result
    }

    /// `subPath`, or `subPathExpr` with the container's variables; it stays inside of the volume.
    private func subPath(
        of mount: JSON, in container: Container, _ values: [String: String]
    ) throws(ConfigurationError) -> RelativePath? {
        var path = mount["subPath"]?.string ?? ""
        if let expression = mount["subPathExpr"]?.string, !expression.isEmpty {
            var missing: Set<String> = []
            var expansion = Expansion()
            path = try expansion.expand(expression) { name in
                // An empty one would mount the whole volume in place of a part.
                if values[name] ?? "" == "" { missing.insert(name) }
                return values[name]
            }
            guard missing.isEmpty else {
                throw ConfigurationError(
                    "missing value for \(missing.sorted().joined(separator: ", "))")
            }
        }
        guard !path.isEmpty else { return nil }
        do throws(RelativePath.Fault) {
            return try RelativePath(validating: path)
        } catch .absolute {
            throw ConfigurationError("error SubPath `\(path)` must not be an absolute path")
        } catch {
            throw ConfigurationError("unable to provision SubPath `\(path)`: \(error.rawValue)")
        }
    }

    private func propagation(of mount: JSON) -> Mount.Propagation {
        switch mount["mountPropagation"]?.string {
        case "HostToContainer": .hostToContainer
        case "Bidirectional": .bidirectional
        default: .privately
        }
    }
}
