/// What the DNS server has done since the daemon started.
package struct DNSStatistics: Sendable {
    /// By response code, which has four bits.
    package var responses: [UInt64] = [UInt64](repeating: 0, count: 16)
    /// Queries beyond the limit of those that wait for the zone.
    package var dropped: UInt64 = 0
    /// Queries that were not forwarded, because of their client or because too many were in flight.
    package var rejectedClients: UInt64 = 0
    package var rejectedOverload: UInt64 = 0
    package var cacheHits: UInt64 = 0
    package var cacheMisses: UInt64 = 0
    package var cacheEntries: Int = 0
    package var cacheBytes: Int = 0
    /// By the server's address.
    package var upstreamRequests: [String: UInt64] = [:]
    package var upstreamFailures: [String: UInt64] = [:]
    /// Messages from upstream servers that were malformed or matched no query.
    package var upstreamMismatches: UInt64 = 0
}
