import Base
import Glibc
import HostSystem
import Kubelet
import Leases
import Synchronization

/// `podmesh guard --watchdog DEVICE FILE`: keeps the watchdog alive while the node may have its
/// volumes mounted. It is a process of its own because the guard of Pods may be an older version's.
package struct WatchdogProcess: Sendable {
    private let file: GuardFile
    private let device: String
    private let setTimeout: WatchdogDevice.SetTimeout
    private let mountPoints: @Sendable () throws -> [String]

    private static let period: Span = .milliseconds(250)
    private static let isTerminated: Atomic<Bool> = Atomic(false)

    package init(
        file: GuardFile, device: String,
        setTimeout: @escaping WatchdogDevice.SetTimeout = WatchdogDevice.ioctl,
        mountPoints: (@Sendable () throws -> [String])? = nil
    ) {
        self.file = file
        self.device = device
        self.setTimeout = setTimeout
        self.mountPoints = mountPoints ?? Self.readMountPoints
    }

    /// Returns, with the watchdog disarmed, when there is nothing to guard or on SIGTERM. Returns
    /// at once when another process does the job.
    package func run() throws {
        guard let lock = try file.lock() else { return }
        defer { withExtendedLifetime(lock) {} }
        let previous = signal(SIGTERM) { _ in
            WatchdogProcess.isTerminated.store(true, ordering: .relaxed)
        }
        defer { signal(SIGTERM, previous) }
        // A predecessor that was killed has left it armed.
        var watchdog: WatchdogDevice? = try WatchdogDevice(arming: device, setTimeout: setTimeout)
        var orders: [GuardFile.Order] = []
        repeat {
            let points: [String] = try mountPoints()
            orders = file.read() ?? orders
            let mounts: [GuardDeadline] = orders.map {
                GuardDeadline(id: $0.path, path: $0.path, end: $0.end)
            }
            let action: WatchdogAction = WatchdogAction(guarding: mounts, among: points, at: .now)
            if action == .disarm {
                try watchdog?.disarm()
                watchdog = nil
            } else if watchdog == nil {
                watchdog = try WatchdogDevice(arming: device, setTimeout: setTimeout)
            }
            if action == .keepAlive { try watchdog?.keepAlive() }
            usleep(UInt32(Self.period.nanoseconds / 1_000))
        } while !orders.isEmpty && !Self.isTerminated.load(ordering: .relaxed)
        try watchdog?.disarm()
    }

    /// As the mount table spells them: the paths of orders have nothing in them that it escapes.
    @Sendable private static func readMountPoints() throws -> [String] {
        try SystemFile.bytes(of: "/proc/self/mountinfo").split(separator: UInt8(ascii: "\n"))
            .compactMap { $0.split(separator: UInt8(ascii: " "), maxSplits: 5).dropFirst(4).first }
            .map { String(decoding: $0, as: UTF8.self) }.filter { $0.contains("kubernetes.io") }
    }
}
