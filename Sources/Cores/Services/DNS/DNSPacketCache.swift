package import Base

/// Finished UDP responses by client and query, so that a repeated query is neither parsed nor
/// resolved. Responses depend on the client because of short names and forwarding rights.
///
/// Invariant: every entry was made from the zone of ``version``.
package struct DNSPacketCache: Sendable {
    /// Where a response came from, which tells how long it holds.
    package struct Origin: Sendable, Equatable {
        package var zoneVersion: UInt64
        /// Nil for a response from the zone.
        package var aging: DNSCache.Aging?

        package init(zoneVersion: UInt64, aging: DNSCache.Aging? = nil) {
            self.zoneVersion = zoneVersion
            self.aging = aging
        }
    }

    private struct Entry: Sendable {
        /// The query without its ID, and then the response.
        var bytes: [UInt8]
        let queryBytes: Int
        let client: IPv4Address
        var aging: DNSCache.Aging?
        /// The response's address records, if there are several.
        let rotating: Range<Int>

        /// Returns false once the response has expired.
        mutating func age(to now: Instant) -> Bool {
            guard let old = aging, old.next <= now else { return true }
            guard now < old.end else { return false }
            let seconds: Int64 = (now - old.next).milliseconds / 1_000 + 1
            for offset in old.timeToLiveOffsets.map({ queryBytes + Int($0) }) {
                let left: Int64 = Int64(bytes.timeToLive(at: offset)) - seconds
                bytes.setTimeToLive(UInt32(clamping: left), at: offset)
            }
            aging?.next = old.next + .seconds(seconds)
            return true
        }
    }

    private var entries: [Int: Entry] = [:]
    private var version: UInt64 = 0
    private var sizeBytes: Int = 0

    /// A full cache starts over. This is room for about 13,000 responses.
    private static let sizeBytesMax: Int = 4 << 20
    private static let overheadBytes: Int = 200
    private static let idBytes: Int = 2
    /// How an A record for the question's name begins, and its size.
    private static let addressStart: [UInt8] = [0xC0, 12, 0, 1]
    private static let addressBytes: Int = 16

    package init() {}

    /// Hands the response to `write` in pieces, and returns its code and whether the upstream
    /// cache was behind it; nil if there is none.
    ///
    /// - Parameter turn: chooses the first of several addresses.
    package mutating func respond(
        to query: UnsafeRawBufferPointer, from client: IPv4Address, zoneVersion: UInt64, turn: Int,
        at now: Instant, write: (UnsafeRawBufferPointer) -> Void
    ) -> (code: Int, isForwarded: Bool)? {
        guard zoneVersion == version, query.count > Self.idBytes else { return nil }
        let question = UnsafeRawBufferPointer(rebasing: query[Self.idBytes...])
        guard let index = entries.index(forKey: Self.key(question, client)),
            entries.values[index].age(to: now), case let entry = entries.values[index],
            entry.client == client, entry.queryBytes == question.count
        else { return nil }
        return entry.bytes.withUnsafeBytes { bytes in
            guard bytes.starts(with: question) else { return nil }
            func send(_ range: Range<Int>) {
                if !range.isEmpty { write(UnsafeRawBufferPointer(rebasing: bytes[range])) }
            }
            let (start, end): (Int, Int) = (entry.rotating.lowerBound, entry.rotating.upperBound)
            let addresses: Int = max(1, entry.rotating.count / Self.addressBytes)
            let first: Int = start + turn % addresses * Self.addressBytes
            write(UnsafeRawBufferPointer(rebasing: query[..<Self.idBytes]))
            send(entry.queryBytes + Self.idBytes..<start)
            send(first..<end)
            send(start..<first)
            send(end..<bytes.count)
            return (Int(bytes[entry.queryBytes + 3] & 0xF), entry.aging != nil)
        }
    }

    /// Does nothing with a response that cannot be rotated or aged as bytes.
    package mutating func insert(
        _ response: [UInt8], to query: [UInt8], from client: IPv4Address, origin: Origin
    ) {
        guard origin.zoneVersion >= version, query.count > Self.idBytes,
            response.count >= DNSCodec.headerBytes,
            response.count == origin.aging?.messageBytes ?? response.count
        else { return }
        let isRotated: Bool = origin.aging == nil && response.integer(at: 6) > 1
        guard
            let rotating = isRotated
                ? Self.addresses(in: response) : response.count..<response.count
        else { return }
        if origin.zoneVersion > version || sizeBytes > Self.sizeBytesMax {
            (entries, version, sizeBytes) = ([:], origin.zoneVersion, 0)
        }
        let question: [UInt8] = Array(query[Self.idBytes...])
        let entry: Entry = Entry(
            bytes: question + response, queryBytes: question.count, client: client,
            aging: origin.aging,
            rotating: question.count + rotating.lowerBound..<question.count + rotating.upperBound)
        let key: Int = question.withUnsafeBytes { Self.key($0, client) }
        let old: Entry? = entries.updateValue(entry, forKey: key)
        sizeBytes += entry.bytes.count - (old?.bytes.count ?? -Self.overheadBytes)
    }

    private static func key(_ question: UnsafeRawBufferPointer, _ client: IPv4Address) -> Int {
        var hasher: Hasher = Hasher()
        hasher.combine(bytes: question)
        hasher.combine(client.number)
        return hasher.finalize()
    }

    /// Where the answers are, if they are complete and all A records for the question's name.
    private static func addresses(in response: [UInt8]) -> Range<Int>? {
        let end: Int = response.count - (response.integer(at: 10) > 0 ? DNSCodec.optBytes : 0)
        let start: Int = end - Int(response.integer(at: 6)) * addressBytes
        guard response[2] & 0x02 == 0, start > DNSCodec.headerBytes,
            stride(from: start, to: end, by: addressBytes).allSatisfy({
                response[$0...].starts(with: addressStart)
            })
        else { return nil }
        return start..<end
    }
}
