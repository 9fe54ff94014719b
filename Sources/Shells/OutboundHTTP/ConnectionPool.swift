import NIOConcurrencyHelpers
package import NIOCore

/// Keeps the connections of an ``HTTPClient`` open between requests.
package final class ConnectionPool: Sendable {
    private struct Idle {
        let target: HTTPClient.Target
        let channel: any Channel
        let timer: Scheduled<Void>
    }

    /// The oldest first.
    private let idle: NIOLockedValueBox<[Idle]> = NIOLockedValueBox([])
    private let idleMax: Int
    private let idleTimeout: TimeAmount

    /// - Parameter idleMax: for all servers together; beyond it the oldest connection is closed.
    package init(idleMax: Int = 128, idleTimeout: TimeAmount = .seconds(30)) {
        self.idleMax = idleMax
        self.idleTimeout = idleTimeout
    }

    /// The connection that was used last, so that those left over from a burst time out.
    func take(for target: HTTPClient.Target) -> (any Channel)? {
        let taken: Idle? = idle.withLockedValue { idle in
            idle.lastIndex { $0.target == target && $0.channel.isActive }.map {
                idle.remove(at: $0)
            }
        }
        taken?.timer.cancel()
        return taken?.channel
    }

    func keep(_ channel: any Channel, for target: HTTPClient.Target) {
        let timer: Scheduled<Void> = channel.eventLoop.scheduleTask(in: idleTimeout) {
            self.close { $0.channel === channel }
        }
        let surplus: Idle? = idle.withLockedValue { idle in
            idle.append(Idle(target: target, channel: channel, timer: timer))
            return idle.count > idleMax ? idle.removeFirst() : nil
        }
        if let surplus { Self.close(surplus) }
    }

    func closeAll(to target: HTTPClient.Target) { close { $0.target == target } }

    private func close(where isMeant: (Idle) -> Bool) {
        let closed: [Idle] = idle.withLockedValue { idle in
            defer { idle.removeAll(where: isMeant) }
            return idle.filter(isMeant)
        }
        for connection in closed { Self.close(connection) }
    }

    private static func close(_ connection: Idle) {
        connection.timer.cancel()
        connection.channel.close(promise: nil)
    }
}
