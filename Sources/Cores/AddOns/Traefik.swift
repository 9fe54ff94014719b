import APIResources
package import Base
import JSON
import Objects
import Store

/// The built-in add-on: Traefik as the cluster's Ingress controller.
package struct Traefik: Sendable {
    /// What the manifests depend on in the cluster, and so equally on all nodes.
    struct Surroundings: Equatable, Sendable {
        var hasSeveralServers: Bool = false
        var hasOtherClass: Bool = false
        var otherDefaultClass: String?
        var hasOtherTraefik: Bool = false
        var missingCRDs: [String] = customResources
        /// Of the Secret that holds its environment.
        var environmentRevision: UInt64?
        var options: TraefikOptions = TraefikOptions(ClusterSettings([:]))

        /// Traefik reads none of its custom resources until it can list all. It waits for those
        /// that are about to be installed, which spares it a rollout.
        var hasCRDs: Bool { missingCRDs.isEmpty || options.installsCRDs }
    }

    private let apiPort: Int
    private var surroundings: Surroundings = Surroundings()
    private(set) var addOn: AddOn
    private var middlewares: MiddlewareCheck = MiddlewareCheck()
    private(set) var ingressProblems: [ProblemReporter.Problem] = []

    /// No file can have this name, because it has no extension.
    static let name: String = "traefik"
    static let group: String = "traefik.io"
    static let controller: JSON = "traefik.io/ingress-controller"
    static let customResources: [String] = TraefikKind.allCases.map(\.plural)
    static let crdAdvice: String = "install its CRDs, or set traefik.installCRDs to true"
    static let environment: ObjectKey = ObjectKey(
        .secrets, namespace: "kube-system", name: "traefik-environment")
    static let defaultClassAnnotation: String = "ingressclass.kubernetes.io/is-default-class"

    /// Of nodes whose manifests differ, that with the newest version wins, and then the one that
    /// started last.
    package init(version: String, apiPort: Int, startedAt: WallTime) {
        let numbers: [Int64] = version.splitBytes(separator: ".").map {
            Int64($0.prefix(while: \.isNumber)) ?? 0
        }
        self.apiPort = apiPort
        addOn = Self.addOn(surroundings, apiPort: apiPort, rank: numbers + [startedAt.seconds])
    }

    var kindsToInstall: [TraefikKind] {
        guard surroundings.options.installsCRDs else { return [] }
        return TraefikKind.allCases.filter { surroundings.missingCRDs.contains($0.plural) }
    }

    var notices: [String] {
        var notices: [String] = []
        if let other = surroundings.otherDefaultClass {
            notices.append(
                "IngressClass \(other) is the default, so Traefik serves only Ingresses of the "
                    + "class traefik; set addons.traefik to false if it is not needed")
        }
        if let missing = surroundings.missingCRDs.first, !surroundings.hasCRDs,
            surroundings.missingCRDs != Self.customResources
        {
            notices.append(
                "Traefik ignores its custom resources, because \(missing).\(Self.group) is "
                    + "missing; \(Self.crdAdvice)")
        }
        return notices.map { "\(addOn.origin): \($0)" }
    }

    mutating func adapt(to snapshot: Snapshot, _ settings: ClusterSettings) {
        let others: [JSON] = snapshot.list(.every(.ingressClasses))
            .filter { $0.key.name != Self.name }.map { $0.document.parse() }
        var servers: Int = 0
        snapshot.forEach(in: .every(.nodes)) { key, _ in
            if Self.isServer(key.name, in: snapshot) { servers += 1 }
            return servers < 2
        }
        let found: Surroundings = Surroundings(
            hasSeveralServers: servers > 1, hasOtherClass: !others.isEmpty,
            otherDefaultClass: others.map { ObjectMeta($0["metadata"] ?? [:]) }.first {
                $0.annotations[Self.defaultClassAnnotation] == "true"
            }?.name,
            hasOtherTraefik: others.contains { $0["spec"]?["controller"] == Self.controller },
            missingCRDs: Self.customResources.filter {
                snapshot[ObjectKey(.customResourceDefinitions, name: "\($0).\(Self.group)").stored]
                    == nil
            },
            environmentRevision: snapshot[Self.environment.stored]?.modRevision.number,
            options: TraefikOptions(settings))
        if settings.isTraefikEnabled { ingressProblems = middlewares.problems(in: snapshot, found) }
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
