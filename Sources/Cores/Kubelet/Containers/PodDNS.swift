import Base
import JSON
import Objects

/// A Pod's resolv.conf from its dnsPolicy and dnsConfig (`pkg/kubelet/network/dns`).
enum PodDNS {
    private static let serversMax = 3
    private static let searchesMax = 32
    private static let searchBytesMax = 2_048
    /// Some resolvers abort at a longer name.
    private static let searchNameBytesMax = 253

    static func configuration(
        for pod: Pod, _ kubelet: KubeletConfiguration
    ) -> DNSConfiguration {
        bounded(wanted(for: pod, kubelet))
    }

    /// What the Pod is to be told when its resolv.conf lacks some of what was asked for.
    static func omissions(for pod: Pod, _ kubelet: KubeletConfiguration) -> [String] {
        let wanted = wanted(for: pod, kubelet)
        let applied = bounded(wanted)
        var result: [String] = []
        if applied.servers != wanted.servers {
            result.append(
                "Nameserver limits were exceeded, some nameservers have been omitted, the "
                    + "applied nameserver line is: \(applied.servers.joined(separator: " "))")
        }
        if applied.searches != wanted.searches {
            result.append(
                "Search Line limits were exceeded, some search paths have been omitted, the "
                    + "applied search line is: \(applied.searches.joined(separator: " "))")
        }
        return result
    }

    private static func wanted(
        for pod: Pod, _ kubelet: KubeletConfiguration
    ) -> DNSConfiguration {
        var result = base(for: pod, kubelet)
        if let custom = pod.spec["dnsConfig"] {
            result.servers = unique(result.servers + custom["nameservers"].strings)
            result.searches = unique(result.searches + custom["searches"].strings)
            result.options = merged(result.options, custom["options"]?.array ?? [])
        }
        return result
    }

    private static func bounded(_ wanted: DNSConfiguration) -> DNSConfiguration {
        var result = wanted
        result.servers = Array(wanted.servers.prefix(serversMax))
        result.searches = bounded(wanted.searches)
        return result
    }

    private static func base(for pod: Pod, _ kubelet: KubeletConfiguration) -> DNSConfiguration {
        let policy = pod.spec["dnsPolicy"]?.string ?? "ClusterFirst"
        switch policy {
        case "None":
            return DNSConfiguration()
        case "Default":
            return kubelet.resolver
        case "ClusterFirst" where pod.usesHostNetwork:
            return kubelet.resolver
        default:
            guard !kubelet.clusterDNS.isEmpty else { return kubelet.resolver }
            let domain = kubelet.clusterDomain
            let searches = ["\(pod.namespace).svc.\(domain)", "svc.\(domain)", domain]
            return DNSConfiguration(
                servers: kubelet.clusterDNS,
                searches: unique(searches + kubelet.resolver.searches),
                options: ["ndots:5"])
        }
    }

    /// An option of the Pod replaces one of the same name.
    private static func merged(_ options: [String], _ custom: [JSON]) -> [String] {
        var positions: [String: Int] = [:]
        for (position, option) in options.enumerated().reversed() {
            positions[String(option.prefix(beforeByte: ":"))] = position
        }
        var result = options
        for option in custom {
            guard let name = option["name"]?.string, !name.isEmpty else { continue }
            let value = option["value"]?.string ?? ""
            let text = value.isEmpty ? name : "\(name):\(value)"
            if let position = positions[name] {
                result[position] = text
            } else {
                positions[name] = result.count
                result.append(text)
            }
        }
        return result
    }

    private static func unique(_ texts: [String]) -> [String] {
        var seen: Set<String> = []
        return texts.filter { seen.insert($0).inserted }
    }

    private static func bounded(_ searches: [String]) -> [String] {
        var bytes = 0
        var result: [String] = []
        for search in searches.prefix(searchesMax)
        where search.utf8.count <= searchNameBytesMax {
            bytes += search.utf8.count + (result.isEmpty ? 0 : 1)
            guard bytes <= searchBytesMax else { break }
            result.append(search)
        }
        return result
    }
}
