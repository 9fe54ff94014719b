import APISchema
import Base
import JSON
import Objects

/// Decides which devices each Pod has. A sandbox's annotation records them, so they outlive the
/// daemon exactly as long as something may use them.
///
/// Invariant: no device is reserved for two Pods.
struct DeviceManager: Sendable {
    /// Device IDs by resource.
    private typealias Reservation = [String: [String]]

    /// Those that are connected, by resource.
    var plugins: [String: DevicePlugin] = [:]
    /// By the Pod's UID.
    private var reservations: [String: Reservation] = [:]

    /// The value of ``PodLabels/devices`` for a Pod's sandbox.
    func annotation(of uid: String) -> String? {
        reservations[uid].map { reservation in
            let members: [(String, JSON)] = reservation.sorted { $0.key < $1.key }
                .map { ($0.key, .array($0.value.map(JSON.string))) }
            return JSON.object(JSONObject(members)).text
        }
    }

    /// A stopped sandbox may name devices that a later Pod has got since.
    mutating func adopt(_ sandboxes: [SandboxState]) {
        let newest: [SandboxState] = sandboxes.sorted { $0.createdAt > $1.createdAt }
        for sandbox in newest.filter(\.isReady) + newest where reservations[sandbox.podUID] == nil {
            guard let text = sandbox.annotations[PodLabels.devices] else { continue }
            for (resource, list) in (try? JSON(parsing: Array(text.utf8)))?.object ?? [:] {
                let ids: [String] = Optional(list).strings
                guard reserved(resource).isDisjoint(with: ids) else { continue }
                reservations[sandbox.podUID, default: [:]][resource] = ids
            }
        }
    }

    /// Chooses the devices for a Pod's next sandbox, its former ones first. Returns why it cannot.
    mutating func reserve(for pod: Pod, on node: Node?) -> String? {
        var reservation: Reservation = [:]
        let names: [String] = (pod.initContainers + pod.containers).flatMap(\.limits.keys)
        for resource in Set(names).sorted() where resource.containsBytes("/") {
            let count: Int = Int(NodeFit.request(resource, pod))
            guard count > 0 else { continue }
            guard let plugin = plugins[resource] else {
                if node?.deviceResources.contains(resource) == false { continue }
                return Self.absence(of: resource)
            }
            let free: [String] = Set(plugin.health.keys).subtracting(reserved(resource)).sorted()
            let usable: [String] = ((reservations[pod.uid]?[resource] ?? []) + free)
                .filter { plugin.health[$0] == true }
            guard usable.count >= count else {
                return "the Pod needs \(count) of \(resource), but \(usable.count) are healthy and "
                    + "free; see the device plugin's log"
            }
            reservation[resource] = Array(usable.prefix(count))
        }
        reservations[pod.uid] = reservation.isEmpty ? nil : reservation
        return nil
    }

    mutating func release(_ uid: String) {
        if reservations[uid] != nil { reservations[uid] = nil }
    }

    /// A container's share of its Pod's devices. Those of an init container go to the next one.
    func grants(
        to container: Container, of pod: Pod, on machine: MachineFacts
    ) throws(ConfigurationError) -> [DeviceGrant] {
        var grants: [DeviceGrant] = []
        for (resource, ids) in reservations[pod.uid, default: [:]].sorted(by: { $0.key < $1.key }) {
            func count(_ user: Container) -> Int { Int(user.limits[resource]?.value ?? 0) }
            guard count(container) > 0 else { continue }
            guard let plugin = plugins[resource] else {
                throw ConfigurationError(Self.absence(of: resource))
            }
            let taken: Int = (pod.initContainers + pod.containers)
                .prefix { $0.name != container.name }
                .filter((pod.sidecars + pod.containers).contains).map(count).reduce(0, +)
            grants.append(
                DeviceGrant(
                    resource: resource, plugin: plugin,
                    ids: Array(ids.dropFirst(taken).prefix(count(container))),
                    hasCDI: !machine.containerRuntimeVersion.trimmingPrefix("containerd://")
                        .trimmingPrefix("v").hasBytePrefix("1.6")))
        }
        return grants
    }

    private func reserved(_ resource: String) -> Set<String> {
        Set(reservations.values.flatMap { $0[resource] ?? [] })
    }

    private static func absence(of resource: String) -> String {
        "the device plugin for \(resource) has not registered on this node; check its Pod"
    }
}
