import Base
import Glibc
package import HostSystem

/// The guard (`podmesh guard FILE`): ends the processes of Pods when their time is over. It knows
/// nothing else, so that whatever becomes of the daemon does not become of it.
package struct GuardProcess: Sendable {
    private let file: GuardFile
    private let end: @Sendable (_ cgroup: String) -> Void

    /// In process lists, so that `pkill podmesh` with its exact name spares it.
    package static let name: String = "podmesh-guard"

    /// How soon a change of the file is noticed, and how often what is over is ended again: the
    /// runtime may still be starting something in it.
    private static let period = Span.milliseconds(50)
    /// After this nothing is on its way any more.
    private static let patience = Span.minutes(2)

    /// - Parameter end: kills everything in a cgroup.
    package init(
        file: GuardFile, end: @escaping @Sendable (String) -> Void = { CgroupFolders.kill($0) }
    ) {
        self.file = file
        self.end = end
    }

    /// Returns when there is nothing to guard, or another guard does it.
    package func run() throws(ShellError) {
        var lock = try file.lock()
        var orders: [GuardFile.Order] = []
        while lock != nil {
            orders = file.read() ?? orders
            let now = Instant.now
            for order in orders where order.end <= now { end(order.path) }
            if orders.allSatisfy({ $0.end + Self.patience < now }) {
                lock = nil
                // The daemon starts no guard while it finds the lock held, so whatever it wrote
                // until then is for this one.
                let newest = file.read() ?? orders
                if newest != orders { lock = try file.lock() }
            } else {
                let next = orders.map(\.end).filter { $0 > now }.min() ?? .distantFuture
                usleep(UInt32(min(next - now, Self.period).nanoseconds / 1_000 + 1))
            }
        }
    }
}
