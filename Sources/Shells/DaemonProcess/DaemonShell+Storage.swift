import ContainerRuntime
import Daemon
import Kubelet
import NodeConfiguration
import Objects

extension DaemonShell {
    /// Comes before any contact with the cluster, which could arm a device that is of no use.
    func prepareWatchdog() throws { try mountGuard.prepare() }

    /// Tells the leader whether the node has a watchdog, and where it creates local volumes.
    func announceStorage() {
        let annotations: [(String, String?)] = [
            (Node.watchdogAnnotation, configuration.fencing.watchdogDevice.isEmpty ? nil : "true"),
            (LocalProvisioner.directoryAnnotation, configuration.storage.localDirectory),
        ]
        for (name, value) in annotations { deliver(.kubelet(.nodeAnnotation(name, value))) }
    }
}
