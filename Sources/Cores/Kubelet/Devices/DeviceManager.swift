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

    /// What a plugin was offered for a Pod, and its choice once that has come.
    private struct Preference: Sendable {
        let offered: [String]
        var ids: [String]?
    }

    /// Those that are connected, by resource.
    var plugins: [String: DevicePlugin] = [:]
    /// By the Pod's UID.
    private var reservations: [String: Reservation] = [:]
    /// By the Pod's UID and the resource.
    private var preferences: [String: [String: Preference]] = [:]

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

    private func demands(of pod: Pod) -> [(resource: String, count: Int)] {
        Set((pod.initContainers + pod.containers).flatMap(\.limits.keys)).sorted()
            .filter { $0.containsBytes("/") }.map { ($0, Int(NodeFit.request($0, pod))) }
            .filter { $1 > 0 }
    }

    /// The healthy ones that no Pod has.
    private func free(_ resource: String) -> [String] {
        Set((plugins[resource]?.health ?? [:]).filter(\.value).keys)
            .subtracting(reserved(resource)).sorted()
    }

    /// What to ask a plugin before ``reserve(for:on:)``. It is asked again if another Pod has taken
    /// its choice meanwhile.
    mutating func question(for pod: Pod) -> (resource: String, request: RuntimeRequest)? {
        guard plugins.values.contains(where: \.hasPreferences) else { return nil }
        for (resource, count) in demands(of: pod) where reservations[pod.uid]?[resource] == nil {
            let free: [String] = free(resource)
            guard let plugin = plugins[resource], plugin.hasPreferences, free.count >= count
            else { continue }
            let known: Preference? = preferences[pod.uid]?[resource]
            if known?.ids?.allSatisfy(free.contains) == true { continue }
            if known == nil || known?.ids != nil {
                preferences[pod.uid, default: [:]][resource] = Preference(offered: free)
            }
            return (resource, .preferredDevices(socket: plugin.socket, among: free, count: count))
        }
        return nil
    }

    mutating func prefer(_ ids: [String], of resource: String, for uid: String) {
        let offered: [String] = preferences[uid]?[resource]?.offered ?? []
        preferences[uid]?[resource]?.ids = offered.filter(ids.contains)
    }

    /// Chooses the devices for a Pod's next sandbox, its former ones first. Returns why it cannot.
    mutating func reserve(for pod: Pod, on node: Node?) -> String? {
        var reservation: Reservation = [:]
        for (resource, count) in demands(of: pod) {
            guard let plugin = plugins[resource] else {
                if node?.deviceResources.contains(resource) == false { continue }
                return Self.absence(of: resource)
            }
            let liked: Set<String> = Set(preferences[pod.uid]?[resource]?.ids ?? [])
            let free: [String] = free(resource)
            let usable: [String] =
                (reservations[pod.uid]?[resource] ?? []).filter { plugin.health[$0] == true }
                + free.filter(liked.contains) + free.filter { !liked.contains($0) }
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
        if preferences[uid] != nil { preferences[uid] = nil }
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
                    hasCDI: machine.runtime.hasCDI))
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
