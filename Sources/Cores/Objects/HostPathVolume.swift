import Base
package import JSON

/// A view of `v1.HostPathVolumeSource` or `v1.LocalVolumeSource`.
package struct HostPathVolume: Sendable {
    private let json: JSON

    /// What every node has, or none keeps over a reboot.
    private static let systemPaths: [String] = [
        "/proc", "/sys", "/run", "/var/run", "/lib/modules", "/usr/lib/modules", "/dev/fuse",
        "/dev/net/tun", "/dev/null", "/dev/random", "/dev/urandom", "/dev/shm", "/etc/localtime",
        "/etc/timezone", "/usr/share/zoneinfo", "/var/lib/kubelet",
    ]
    /// The same, as long as the Pod only reads there.
    private static let readOnlyPaths: [String] = [
        "/usr", "/lib", "/lib64", "/bin", "/sbin", "/var/log", "/etc/ssl", "/etc/pki",
        "/etc/ca-certificates", "/etc/hosts", "/etc/resolv.conf", "/etc/machine-id",
        "/etc/os-release", "/etc/passwd", "/etc/group",
    ]
    /// Where desktops mount removable disks.
    private static let mediaPaths: [String] = ["/run/media", "/var/run/media"]

    /// - Parameter source: a Pod's volume, or the spec of a PersistentVolume.
    package init?(in source: JSON) {
        guard let json = source["hostPath"] ?? source["local"] else { return nil }
        self.json = json
    }

    package var path: String { json["path"]?.string ?? "" }

    /// Whether another node may lack what is there. Data that the Pod only reads counts, too.
    package func holdsState(isReadOnly: Bool) -> Bool {
        let parts: [Substring] = path.splitBytes(separator: "/")
        func isBelow(_ roots: [String]) -> Bool {
            roots.contains { parts.starts(with: $0.splitBytes(separator: "/")) }
        }
        guard json["type"]?.string != "Socket" else { return false }
        return isBelow(Self.mediaPaths)
            || !(isBelow(Self.systemPaths) || isReadOnly && isBelow(Self.readOnlyPaths))
    }
}

extension Pod {
    /// Whether all containers that use one of ``volumes`` only read it; nil if none uses it.
    package func onlyReads(_ volume: JSON) -> Bool? {
        let uses: [JSON] = (initContainers + containers)
            .flatMap { [$0.json["volumeMounts"]?.array, $0.json["volumeDevices"]?.array] }
            .flatMap { $0 ?? [] }.filter { $0["name"] == volume["name"] }
        guard !uses.isEmpty else { return nil }
        return volume["persistentVolumeClaim"]?["readOnly"]?.bool == true
            || uses.allSatisfy { $0["readOnly"]?.bool == true }
    }

    /// The first `hostPath` volume that ties the Pod to its node.
    package var statefulHostPath: String? {
        for volume in volumes {
            if let source = HostPathVolume(in: volume), let isReadOnly = onlyReads(volume),
                source.holdsState(isReadOnly: isReadOnly)
            {
                return source.path
            }
        }
        return nil
    }
}
