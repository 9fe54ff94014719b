/// Packs encoded rumors into messages of state for a link, up to the limit of one exchange.
struct StateBuilder {
    private var payloads: [[UInt8]] = []
    private var payload: [UInt8] = []
    private var count: Int = 0
    private(set) var bytes: Int = 0

    private let header: [UInt8]

    init(_ message: GossipMessage = .state) { header = GossipCodec.encode(message, rumors: []) }

    mutating func append(_ rumor: [UInt8]) {
        guard bytes < GossipLimits.exchangeBytesMax else { return }
        bytes += rumor.count
        if payload.count + rumor.count > GossipLimits.linkPayloadBytesMax
            || count >= GossipLimits.linkRumorsMax
        {
            flush()
        }
        if payload.isEmpty { payload = header }
        payload.append(contentsOf: rumor)
        count += 1
    }

    mutating func finish() -> [[UInt8]] {
        flush()
        return payloads
    }

    private mutating func flush() {
        guard !payload.isEmpty else { return }
        payloads.append(payload)
        payload = []
        count = 0
    }
}
