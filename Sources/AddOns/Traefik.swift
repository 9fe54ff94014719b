import APIResources
package import Base
import JSON
import Objects
import Store

/// The built-in add-on: Traefik as the cluster's Ingress controller.
package struct Traefik: Sendable {
    /// What the manifests depend on in the cluster, and so equally on all nodes.
    struct Surroundings: Equatable, Sendable {
        var hasSeveralNodes: Bool = false
        var hasOtherClass: Bool = false
        var otherDefaultClass: String?
    }

    private let apiPort: Int
    private var surroundings: Surroundings = Surroundings()
    private(set) var addOn: AddOn

    /// No file can have this name, because it has no extension.
    static let name: String = "traefik"
    static let image: String = "docker.io/library/traefik:v3.7.1"
    static let defaultClassAnnotation: String = "ingressclass.kubernetes.io/is-default-class"

    /// Of nodes whose manifests differ, that with the newest version wins, and then the one that
    /// started last.
    package init(version: String, apiPort: Int, startedAt: WallTime) {
        let numbers: [Int64] = version.split(separator: ".").map {
            Int64($0.prefix(while: \.isNumber)) ?? 0
        }
        self.apiPort = apiPort
        addOn = Self.addOn(surroundings, apiPort: apiPort, rank: numbers + [startedAt.seconds])
    }

    var notice: String? {
        surroundings.otherDefaultClass.map {
            "\(addOn.origin): IngressClass \($0) is the default, so Traefik serves only Ingresses "
                + "of the class traefik; set addons.traefik to false if it is not needed"
        }
    }

    mutating func adapt(to snapshot: Snapshot) {
        func all(_ resource: Resource) -> KeyRange {
            .resource(group: resource.group, resource: resource.plural)
        }
        let others: [ObjectMeta] = snapshot.list(all(.ingressClasses))
            .filter { $0.key.name != Self.name }
            .map { ObjectMeta($0.document.json["metadata"] ?? [:]) }
        let found: Surroundings = Surroundings(
            hasSeveralNodes: snapshot.count(all(.nodes)) > 1, hasOtherClass: !others.isEmpty,
            otherDefaultClass: others.first {
                $0.annotations[Self.defaultClassAnnotation] == "true"
            }?.name)
        guard found != surroundings else { return }
        // The digest stays, so that nodes of one version never take each other for rivals.
        let digest: String = addOn.digest
        surroundings = found
        addOn = Self.addOn(found, apiPort: apiPort, rank: addOn.rank)
        addOn.digest = digest
    }

    private static func addOn(_ surroundings: Surroundings, apiPort: Int, rank: [Int64]) -> AddOn {
        let manifests: [JSON] = manifests(surroundings, apiPort: apiPort)
        do {
            return try AddOn(
                name: name, origin: "the Traefik add-on", rank: rank,
                manifests: manifests.map { ($0, nil) })
        } catch {
            preconditionFailure(error.message)
        }
    }
}
