import APIServer
import NIOConcurrencyHelpers
package import NIOCore

/// What may wait in memory for clients, all connections together: requests that they have not
/// ended, or answers that they have not read.
///
/// ``MemoryLedger`` decides which connections are closed when it runs out.
package final class MemoryBudget: Sendable {
    /// Room that one request or answer holds. Later ones have higher numbers.
    package typealias Claim = UInt64

    private struct State {
        var ledger: MemoryLedger
        var connections: [Claim: any Channel] = [:]
    }

    private let state: NIOLockedValueBox<State>

    package init(limit: Int) {
        state = NIOLockedValueBox(State(ledger: MemoryLedger(limit: limit)))
    }

    /// Whoever gets a claim calls ``release(_:)`` with it.
    package func claim(_ count: Int, on connection: any Channel) -> Claim {
        let claim = state.withLockedValue { state in
            let claim: Claim = state.ledger.reserve()
            state.connections[claim] = connection
            return claim
        }
        enlarge(claim, by: count)
        return claim
    }

    package func enlarge(_ claim: Claim, by count: Int) {
        let oldest = state.withLockedValue { state -> [any Channel] in
            let evicted: [Claim] = state.ledger.grow(claim, by: count)
            return evicted.compactMap { state.connections.removeValue(forKey: $0) }
        }
        for connection in oldest { TLSRecordPacker.abort(connection) }
    }

    package func release(_ claim: Claim) {
        state.withLockedValue { state in
            state.ledger.release(claim)
            state.connections[claim] = nil
        }
    }
}
