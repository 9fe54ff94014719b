package import Base

/// Upstream responses, each for as long as its TTLs allow, within a bound on their memory.
///
/// Entries live in two generations of half the bound each. When the young one is full, it replaces
/// the old one; an entry that is used moves to the young one. So the least recently used entries
/// go, and a hit needs no list to be reordered.
package struct DNSCache: Sendable {
    private struct Entry {
        var response: UpstreamResponse
        var storedAt: Instant
    }

    private struct Generation {
        var entries: [UpstreamQuery: Entry] = [:]
        var sizeBytes: Int = 0

        mutating func remove(_ query: UpstreamQuery) {
            guard let entry = entries.removeValue(forKey: query) else { return }
            sizeBytes -= DNSCache.sizeBytes(query, entry)
        }
    }

    /// How to keep a copy of a cached response current.
    package struct Aging: Sendable, Equatable {
        /// When its TTLs next decrease.
        var next: Instant
        let end: Instant
        let timeToLiveOffsets: [UInt16]
        /// The offsets do not hold for a response that was truncated to less.
        let messageBytes: Int
    }

    private let generationBytesMax: Int
    private var young: Generation = Generation()
    private var old: Generation = Generation()

    /// An entry's share of a dictionary, and the headers of its allocations.
    private static let overheadBytes: Int = 320

    package init(bytesMax: Int) { generationBytesMax = bytesMax / 2 }

    /// Both include entries that have expired and are not evicted yet.
    package var count: Int { young.entries.count + old.entries.count }
    package var sizeBytes: Int { young.sizeBytes + old.sizeBytes }

    package mutating func response(
        to query: UpstreamQuery, at now: Instant
    ) -> (response: UpstreamResponse, ageSeconds: UInt32, aging: Aging)? {
        let recent: Entry? = young.entries[query]
        guard let entry = recent ?? old.entries[query] else { return nil }
        let ageSeconds: UInt32 = UInt32(clamping: (now - entry.storedAt).milliseconds / 1_000)
        guard ageSeconds < entry.response.lifetimeSeconds else { return nil }
        if recent == nil { store(entry, for: query) }
        let aging: Aging = Aging(
            next: entry.storedAt + .seconds(Int64(ageSeconds) + 1),
            end: entry.storedAt + .seconds(Int64(entry.response.lifetimeSeconds)),
            timeToLiveOffsets: entry.response.timeToLiveOffsets,
            messageBytes: entry.response.messageBytes)
        return (entry.response, ageSeconds, aging)
    }

    /// Does nothing with a response that may not be cached.
    package mutating func insert(
        _ response: UpstreamResponse, to query: UpstreamQuery, at now: Instant
    ) {
        guard response.lifetimeSeconds > 0 else { return }
        store(Entry(response: response, storedAt: now), for: query)
    }

    private mutating func store(_ entry: Entry, for query: UpstreamQuery) {
        young.remove(query)
        old.remove(query)
        let size: Int = Self.sizeBytes(query, entry)
        guard size <= generationBytesMax else { return }
        if young.sizeBytes + size > generationBytesMax { (old, young) = (young, Generation()) }
        young.entries[query] = entry
        young.sizeBytes += size
    }

    private static func sizeBytes(_ query: UpstreamQuery, _ entry: Entry) -> Int {
        overheadBytes + query.question.name.utf8.count + entry.response.sizeBytes
    }
}
