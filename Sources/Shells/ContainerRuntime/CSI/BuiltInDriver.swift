package import Kubelet

/// A CSI node service in the daemon's own process. The kubelet treats it like any other driver.
/// Its calls end when their work does, so they never overlap.
package protocol BuiltInDriver: Sendable {
    /// Its endpoint stands for a socket, and is no path.
    var plugin: CSIPlugin { get }
    /// Whether it is to be registered. This blocks.
    var isAvailable: Bool { get }

    /// Stages or publishes, as the call's mount point says.
    func mount(_ call: CSICall) async throws
    func unmount(_ point: CSIMountPoint) async throws
    func expand(_ call: CSICall) async throws
    func statistics(_ call: CSICall) async throws -> MachineStatistics.FileSystem
}
