import HostNetwork
import NodeMetrics

extension DNSStatistics {
    /// By number (RFC 1035 §4.1.1). Others appear as their number once they have occurred.
    private static let codeNames: [String] = [
        "NOERROR", "FORMERR", "SERVFAIL", "NXDOMAIN", "NOTIMP", "REFUSED",
    ]

    func add(to text: inout MetricsText) {
        text.add(
            .counter, "podmesh_dns_responses_total", "DNS responses sent, by response code.",
            responses.enumerated().compactMap { code, count in
                let name: String? = Self.codeNames.dropFirst(code).first
                guard name != nil || count > 0 else { return nil }
                return ([("code", name ?? "\(code)")], "\(count)")
            })
        text.add(
            .counter, "podmesh_dns_queries_dropped_total",
            "DNS queries dropped because too many were waiting for the daemon to start.", dropped)
        text.add(
            .counter, "podmesh_dns_forwards_rejected_total",
            "DNS queries that were not forwarded, by reason.",
            [
                ([("reason", "client")], "\(rejectedClients)"),
                ([("reason", "overload")], "\(rejectedOverload)"),
            ])
        text.add(
            .counter, "podmesh_dns_cache_hits_total", "DNS queries served from the cache.",
            cacheHits)
        text.add(
            .counter, "podmesh_dns_cache_misses_total",
            "DNS queries that needed an upstream server.", cacheMisses)
        text.add(.gauge, "podmesh_dns_cache_entries", "Cached DNS responses.", cacheEntries)
        text.add(.gauge, "podmesh_dns_cache_bytes", "Memory of cached DNS responses.", cacheBytes)
        let servers: [String] = upstreamRequests.keys.sorted()
        text.add(
            .counter, "podmesh_dns_upstream_requests_total", "DNS queries sent, by server.",
            servers.map { ([("server", $0)], "\(upstreamRequests[$0] ?? 0)") })
        text.add(
            .counter, "podmesh_dns_upstream_failures_total",
            "DNS queries that got no response, by server.",
            servers.map { ([("server", $0)], "\(upstreamFailures[$0] ?? 0)") })
        text.add(
            .counter, "podmesh_dns_upstream_mismatches_total",
            "Upstream DNS responses ignored as malformed or not matching their query.",
            upstreamMismatches)
    }
}
