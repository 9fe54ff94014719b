import NIOConcurrencyHelpers
package import NIOCore

/// What may wait in memory for clients, all connections together: requests that they have not
/// ended, or answers that they have not read.
///
/// When there is no more room, the connections are cut that have held some for the longest. To
/// refuse the newest instead would let whoever fills the budget keep everybody else out.
package final class MemoryBudget: Sendable {
    /// Room that one request or answer holds. Later ones have higher numbers.
    package typealias Claim = UInt64

    private struct State {
        var claims: [Claim: (bytes: Int, connection: any Channel)] = [:]
        var bytes = 0
        var newest: Claim = 0
    }

    private let limit: Int
    private let state = NIOLockedValueBox(State())

    package init(limit: Int) { self.limit = limit }

    /// Whoever gets a claim calls ``release(_:)`` with it.
    package func claim(_ count: Int, on connection: any Channel) -> Claim {
        let claim = state.withLockedValue { state in
            state.newest += 1
            state.claims[state.newest] = (0, connection)
            return state.newest
        }
        enlarge(claim, by: count)
        return claim
    }

    package func enlarge(_ claim: Claim, by count: Int) {
        let oldest = state.withLockedValue { state -> [any Channel] in
            guard let held = state.claims[claim]?.bytes else { return [] }
            // One list may be larger than the whole budget, and a few of them must get through.
            let counted = min(count, limit / 8 - held)
            state.claims[claim]?.bytes += counted
            state.bytes += counted
            return state.bytes > limit ? takeOldest(from: &state) : []
        }
        for connection in oldest { TLSRecordPacker.abort(connection) }
    }

    package func release(_ claim: Claim) {
        state.withLockedValue { $0.bytes -= $0.claims.removeValue(forKey: claim)?.bytes ?? 0 }
    }

    /// Frees a quarter, so that the claims are seldom sorted.
    private func takeOldest(from state: inout State) -> [any Channel] {
        var connections: [any Channel] = []
        for claim in state.claims.keys.sorted() where state.bytes > limit / 4 * 3 {
            guard let held = state.claims.removeValue(forKey: claim) else { continue }
            state.bytes -= held.bytes
            connections.append(held.connection)
        }
        return connections
    }
}
