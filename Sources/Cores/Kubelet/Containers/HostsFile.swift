import Base
import JSON
import Objects

/// The `/etc/hosts` of a Pod, as the kubelet writes it.
enum HostsFile {
    /// Lines are separated by tabs. A Pod with the machine's network sees the machine's file;
    /// others the well-known names and their own, as `ip FQDN hostname` with a subdomain.
    static func text(
        pod: Pod, addresses: [String], clusterDomain: String, machineText: String
    ) -> String {
        var text: String
        if pod.usesHostNetwork {
            text = "# Kubernetes-managed hosts file (host network).\n" + machineText
        } else {
            text = """
                # Kubernetes-managed hosts file.
                127.0.0.1\tlocalhost
                ::1\tlocalhost ip6-localhost ip6-loopback
                fe00::0\tip6-localnet
                fe00::0\tip6-mcastprefix
                fe00::1\tip6-allnodes
                fe00::2\tip6-allrouters

                """
            let hostname = PodNames.hostname(pod)
            let qualified = PodNames.qualifiedName(pod, clusterDomain: clusterDomain)
            for address in addresses {
                text += qualified.map { "\(address)\t\($0)\t\(hostname)\n" }
                    ?? "\(address)\t\(hostname)\n"
            }
        }
        return text + aliases(pod)
    }

    /// All names of an address on one line, as v1.36 writes them, and then each name on a line of
    /// its own, as v1.7 did.
    private static func aliases(_ pod: Pod) -> String {
        let entries = (pod.spec["hostAliases"]?.array ?? []).map { entry in
            (address: entry["ip"]?.string ?? "", names: entry["hostnames"].strings)
        }
        let whole = entries.filter { $0.names.count > 1 }.map { entry in
            "\(entry.address)\t\(entry.names.joined(separator: "\t"))\n"
        }
        let single = entries.flatMap { entry in
            entry.names.map { "\(entry.address)\t\($0)\n" }
        }
        return (whole + single).joined()
    }
}

/// The names that a Pod has for itself.
enum PodNames {
    /// The bytes that the kernel keeps of a machine's name.
    static let kernelNameMax = 64

    /// `spec.hostnameOverride` or `spec.hostname`, else the Pod's name; cut to 63 bytes
    /// (`GeneratePodHostNameAndDomain`).
    static func hostname(_ pod: Pod) -> String {
        let wished = [pod.spec["hostnameOverride"]?.string, pod.hostname].compactMap { $0 }
        let name = wished.first { !$0.isEmpty } ?? pod.name
        guard name.utf8.count > 63 else { return name }
        var cut = String(decoding: name.utf8.prefix(63), as: UTF8.self)
        while cut.hasByteSuffix("-") || cut.hasByteSuffix(".") { cut.removeLast() }
        return cut
    }

    /// `hostname.subdomain.namespace.svc.<domain>`, nil without a subdomain, and with
    /// `spec.hostnameOverride`, which is the whole name.
    static func qualifiedName(_ pod: Pod, clusterDomain: String) -> String? {
        guard let subdomain = pod.subdomain, !subdomain.isEmpty,
            pod.spec["hostnameOverride"]?.string?.isEmpty ?? true
        else { return nil }
        return "\(hostname(pod)).\(subdomain).\(pod.namespace).svc.\(clusterDomain)"
    }

    /// What the sandbox is named: empty with the machine's network, the whole qualified name
    /// with `setHostnameAsFQDN`.
    static func sandboxHostname(_ pod: Pod, clusterDomain: String) -> String {
        if pod.usesHostNetwork { return "" }
        if pod.spec["setHostnameAsFQDN"]?.bool == true,
            let qualified = qualifiedName(pod, clusterDomain: clusterDomain)
        {
            return qualified
        }
        return hostname(pod)
    }
}
