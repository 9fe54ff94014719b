import Base
import Kubelet
import Objects

/// No volume is written from two nodes at once, nor through a mount that has missed another node's
/// writes. A container counts as writing for as long as it runs.
extension World {
    /// The rule that the start of this container breaks, or nil.
    func volumeRule(
        starting container: VirtualRuntime.Container, on machine: VirtualMachine
    ) -> String? {
        guard let storage else { return nil }
        let plugin: VirtualStorage.Plugin = storage.plugins[machine.number] ?? .init()
        let subject: String = "\(container.podName) starts on \(machine.name)"
        for path in container.csiPaths {
            guard plugin.mounts.contains(path), let handle = plugin.records[path]?.handle else {
                return "\(subject) without a mount at \(path)"
            }
            if let other = writers(of: handle).first(where: { $0 != machine.name.text }) {
                return "\(subject) while \(other) writes \(handle)"
            }
            if storage.attachments[handle] != machine.name.text {
                return "\(subject), to which \(handle) is not attached"
            }
            if plugin.outdated.contains(handle) {
                return "\(subject) on a stale mount of \(handle)"
            }
            for number in storage.plugins.keys where number != machine.number {
                storage.plugins[number]?.outdated.insert(handle)
            }
        }
        return nil
    }

    /// The nodes on which a container with this disk runs.
    package func writers(of handle: String) -> [String] {
        machines.filter { machine in
            let records: [String: CSIMountPoint] = storage?.plugins[machine.number]?.records ?? [:]
            return machine.runtime.containers.values.contains { container in
                container.isLive && container.csiPaths.contains { records[$0]?.handle == handle }
            }
        }.map(\.name.text)
    }

    /// How many stagings and publications a machine has mounted.
    package func csiMountCount(on number: Int) -> Int {
        storage?.plugins[number]?.mounts.count ?? 0
    }

    /// What is left of a volume on a node that does not use it, in words.
    var leftoverVolumes: String? {
        guard let storage else { return nil }
        let cluster: Convergence = Convergence(self)
        let nodes: [Node] = cluster.objects(.nodes).map(Node.init)
        for machine in machines where machine.isRunning {
            let records: [String: CSIMountPoint] = storage.plugins[machine.number]?.records ?? [:]
            let used: [String] = Set(records.values.map(\.handle)).sorted()
                .filter { writers(of: $0) == [machine.name.text] }
            guard records.count == 2 * used.count else {
                return "\(machine.name) uses \(used) and has \(records.keys.sorted())"
            }
            let listed: [String] = nodes.first { $0.name == machine.name.text }?.volumesInUse ?? []
            guard listed == used.map({ Node.volumeName(driver: VirtualStorage.driver, handle: $0) })
            else { return "\(machine.name) uses \(used) and reports \(listed)" }
        }
        let count: Int = cluster.objects(.volumeAttachments).count
        return count == storage.attachments.count
            ? nil : "\(count) VolumeAttachments for \(storage.attachments.count) attached disks"
    }
}
