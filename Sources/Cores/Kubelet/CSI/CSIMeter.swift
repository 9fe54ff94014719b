import Base
import Objects

/// Asks a driver how full a volume is. These calls change nothing, so others do not wait for them.
struct CSIMeter: Sendable {
    /// Kubernetes' `volumeStatsAggPeriod`.
    private static let period: Span = .minutes(1)

    private(set) var ticket: Ticket?
    private(set) var deadline: Instant?
    private var claim: ObjectKey?
    private var figures: MachineStatistics.FileSystem?

    var reading: (ObjectKey, MachineStatistics.FileSystem)? {
        guard let claim, let figures else { return nil }
        return (claim, figures)
    }

    /// - Parameter use: one for which the volume is published.
    mutating func advance(
        _ use: CSIUse?, _ plugin: CSIPlugin, staging: CSIMountPoint?, _ turn: inout CSITurn
    ) {
        claim = use?.claim?.key
        guard let use, claim != nil, plugin.capabilities.contains(.statistics), ticket == nil,
            deadline ?? turn.now <= turn.now
        else { return }
        deadline = turn.now + Self.period
        ticket = turn.send(.statistics(use.call(plugin, staging: staging)))
    }

    mutating func onFinished(_ result: Result<RuntimeResponse, RuntimeError>) {
        ticket = nil
        figures = if case .success(.fileSystem(let figures)) = result { figures } else { nil }
    }
}
