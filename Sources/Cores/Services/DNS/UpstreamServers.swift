package import Base

/// The servers that know what the cluster does not, in the order in which they are asked.
///
/// The first one is asked first, as others may not know all that it knows. Only when it was silent
/// twice in a row is it asked last for a while, or every name would take as long as its silence.
package struct UpstreamServers: Sendable {
    private struct Silence {
        var count = 0
        var last: Instant
    }

    private var addresses: [String] = []
    private var silences: [String: Silence] = [:]
    private var readAt: Instant?

    /// How long a list of servers is good, and a silence is remembered.
    private static let memory = Span.seconds(10)
    private static let silencesMax = 2
    /// As long as a question waits for a server.
    private static let patience = Span.seconds(2)

    package init() {}

    /// The addresses to ask, one after the other. `read` says which there are; it is called now
    /// and then, since a machine may be told of others at any time.
    package mutating func order(at now: Instant, read: () -> [String]) -> [String] {
        if readAt.map({ now - $0 >= Self.memory }) ?? true {
            readAt = now
            addresses = read()
            silences = silences.filter { addresses.contains($0.key) }
        }
        return addresses.filter { !isSilent($0, at: now) }
            + addresses.filter { isSilent($0, at: now) }
    }

    private func isSilent(_ address: String, at now: Instant) -> Bool {
        guard let silence = silences[address] else { return false }
        return silence.count >= Self.silencesMax && now - silence.last < Self.memory
    }

    package mutating func note(_ address: String, hasAnswered: Bool, at now: Instant) {
        guard !hasAnswered else {
            silences[address] = nil
            return
        }
        // Questions that waited together, as those for a name's A and AAAA do, are one silence.
        if let last = silences[address]?.last, now - last < Self.patience { return }
        silences[address, default: Silence(last: now)].count += 1
        silences[address]?.last = now
    }
}
