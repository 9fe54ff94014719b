import JSON
package import Objects

/// Names the command for a new join token. The token decides the role, so advice that named only
/// the plain command would hand all Secrets to a machine that was meant to be a worker.
package enum TokenAdvice {
    /// - Parameter worker: nil where the machine is not known to be one.
    package static func text(for worker: WorkerProfile? = nil) -> String {
        guard let worker else {
            return "on a server, run \"podmesh token create --worker\" for a worker, or the same "
                + "without --worker for a server"
        }
        let labels: [String] = worker.labels.sorted(by: <).map { " --node-label \($0)=\($1)" }
        let taints: [String] = worker.taints.map(Taint.init).map {
            " --node-taint \($0.key)\($0.value.isEmpty ? "" : "=")\($0.value):\($0.effect)"
        }
        return "on a server, run \"podmesh token create --worker\((labels + taints).joined())\", "
            + "and use the line that it prints"
    }
}
