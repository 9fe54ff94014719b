import APIServer
import Base
import Daemon
import HTTP
import NIOCore
import Objects

/// `GET /podmesh/v1/failover`.
extension DaemonShell {
    /// Each holds a copy of the leader's cache.
    private static let forecastsMax: Int = 2

    func forecastFailover(_ ticket: Ticket, of node: String?) {
        guard forecastCount < Self.forecastsMax else {
            let error: StatusError = StatusError(
                .tooManyRequests, "other failover forecasts are running; try again",
                retryAfterSeconds: 1)
            return respond(ticket, .status(error))
        }
        guard let query = core.server.map(FailoverQuery.init) else {
            return respond(ticket, .status(.needsServer))
        }
        forecastCount += 1
        ScanThreads.run(for: exchanges[ticket]?.exchange) { [self] in
            let response: APIResponse = query.response(about: node)
            eventLoop.execute {
                self.assumeIsolated { shell in
                    shell.forecastCount -= 1
                    shell.respond(ticket, response)
                }
            }
        }
    }
}
