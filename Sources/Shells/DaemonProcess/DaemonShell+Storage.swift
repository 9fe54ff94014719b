import Daemon
import Kubelet
import NodeConfiguration
import Objects

extension DaemonShell {
    /// Tells the leader whether the node has a watchdog, and where it creates local volumes.
    func announceStorage() {
        let annotations: [(String, String?)] = [
            (Node.watchdogAnnotation, configuration.fencing.watchdogDevice.isEmpty ? nil : "true"),
            (LocalProvisioner.directoryAnnotation, configuration.storage.localDirectory),
        ]
        for (name, value) in annotations { deliver(.kubelet(.nodeAnnotation(name, value))) }
    }
}
