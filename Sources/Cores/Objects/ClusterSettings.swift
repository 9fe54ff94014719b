import Base
package import JSON

/// A view of the ConfigMap that holds the configuration fields which apply to the whole cluster.
///
/// A node that starts applies the fields that its file sets, so a change of leader never changes
/// them. A field that no node sets has the default with which the cluster was created; clusters of
/// version 0.13 have none, so an upgrade opens no port.
package struct ClusterSettings: KubernetesObject {
    package static var resource: Resource { .configMaps }
    package static let key: ObjectKey = ObjectKey(
        .configMaps, namespace: "kube-system", name: "podmesh-settings")
    package var json: JSON

    /// The keys of `data`.
    package enum Field: String, Sendable {
        case loadBalancer = "loadBalancer.enabled"
        /// Separated by commas.
        case pool = "loadBalancer.addresses"
        case traefik = "addons.traefik"
        case allNodeAddresses = "loadBalancer.allNodeAddresses"
        case traefikImage = "traefik.image"
        /// One a line.
        case traefikArguments = "traefik.arguments"
        /// Entries such as `dns=53/UDP`, separated by commas.
        case traefikPorts = "traefik.ports"
        case traefikClientIP = "traefik.preserveClientIP"
        case traefikCRDs = "traefik.installCRDs"
        /// The text of ``FixedNames``.
        case dnsHosts = "dns.hosts"
        case respread = "control.respread"
        case fenceWithOneVoter = "control.fenceWithOneVoter"
        case denyExternalIPs = "control.denyServiceExternalIPs"
        case resticRepository = "restic.repository"
        case resticSecret = "restic.secret"
        case resticInterval = "restic.intervalHours"
        case resticKeepLast = "restic.keepLast"
        case resticKeepDaily = "restic.keepDaily"
        case resticKeepWeekly = "restic.keepWeekly"
        case resticKeepMonthly = "restic.keepMonthly"
        case resticMemory = "restic.memoryMegabytes"
        case resticPause = "restic.pauseSeconds"
        case resticVerifyDays = "restic.verifyDays"
        /// Only a restore writes these three: see ``Rehearsal`` and ``ExpectedData``.
        case rehearsal = "restore.rehearsal"
        case rehearsalAllows = "restore.allow"
        case expectedData = "restore.hostPaths"
        /// The fields that are true unless they are set, separated by commas.
        case enabledByDefault
    }

    package init(_ json: JSON) { self.json = json }

    package subscript(field: Field) -> String? { json["data"]?[field.rawValue]?.string }

    /// Setting a pool opts in, too.
    package var isLoadBalancerEnabled: Bool {
        self[.loadBalancer] == nil && self[.pool] != nil || isEnabled(.loadBalancer)
    }

    /// Empty when Services use the nodes' addresses; nil when somebody has written a malformed one.
    package var pool: AddressPool? {
        Rehearsal(self)?.allows(.loadBalancer) == false ? AddressPool() : AddressPool(list(.pool))
    }

    package var isTraefikEnabled: Bool { isEnabled(.traefik) }

    package var isRespreadEnabled: Bool { self[.respread] != "false" }

    package func isEnabled(_ field: Field) -> Bool {
        self[field].map { $0 == "true" } ?? list(.enabledByDefault).contains(field.rawValue)
    }

    package func list(_ field: Field) -> [String] {
        (self[field] ?? "").splitBytes(separator: ",").map(String.init)
    }
}
