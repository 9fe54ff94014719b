import HostSystem

/// Reads the kernel's tables of a Pod's sockets.
package enum PodSockets {
    /// Each table with its protocol; nil if the container has no process in one of these cgroups.
    package static func tables(ofContainer id: String, in groups: [String]) -> [(String, String)]? {
        guard
            let process = groups.lazy.compactMap({ CgroupReader("\($0)/\(id)").anyProcess }).first,
            let first = try? SystemFile.text(of: "/proc/\(process)/net/tcp")
        else { return nil }
        return [(first, "TCP")]
            + [("tcp6", "TCP"), ("udp", "UDP"), ("udp6", "UDP")].compactMap { name, transport in
                (try? SystemFile.text(of: "/proc/\(process)/net/\(name)")).map { ($0, transport) }
            }
    }
}
