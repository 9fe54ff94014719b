import Daemon

extension DaemonCore {
    var asServer: ServerCore {
        guard let server else { preconditionFailure("the node is a worker") }
        return server
    }

    var warningCounts: [String: UInt64] { asServer.warningCounts }
}
