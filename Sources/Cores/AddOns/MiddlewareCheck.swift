import APIResources
import Base
import JSON
import Objects
import Store

/// Finds the Ingresses that Traefik drops, without a word in the API, for want of a Middleware.
struct MiddlewareCheck: Sendable {
    private struct Ingress: Sendable {
        let revision: Revision
        let uid: String
        let className: String?
        /// As `NAMESPACE-NAME`.
        let middlewares: [Substring]

        init(_ document: Document) {
            let json: JSON = document.parse()
            let metadata: ObjectMeta = ObjectMeta(json["metadata"] ?? [:])
            (revision, uid) = (document.modRevision, metadata.uid)
            className =
                json["spec"]?["ingressClassName"]?.string
                ?? metadata.annotations["kubernetes.io/ingress.class"]
            middlewares = metadata.annotations[annotation, default: ""]
                .split { $0 == "," || $0.isWhitespace }.filter { $0.hasByteSuffix(provider) }
                .map { $0.dropLastBytes(provider.utf8.count) }
        }
    }

    private static let annotation: String = "traefik.ingress.kubernetes.io/router.middlewares"
    private static let provider: String = "@kubernetescrd"
    private var ingresses: [Key: Ingress] = [:]

    mutating func problems(
        in snapshot: Snapshot, _ surroundings: Traefik.Surroundings
    ) -> [ProblemReporter.Problem] {
        let earlier: [Key: Ingress] = ingresses
        ingresses = [:]
        let present: Set<String> = Set(
            snapshot.list(.resource(group: Traefik.group, resource: "middlewares")).map {
                "\($0.key.namespace)-\($0.key.name)".split { "-.".contains($0) }.joined(
                    separator: "-")
            })
        return snapshot.list(.every(.ingresses)).compactMap { entry in
            let ingress: Ingress =
                earlier[entry.key].flatMap { $0.revision == entry.document.modRevision ? $0 : nil }
                ?? Ingress(entry.document)
            ingresses[entry.key] = ingress
            let missing: Substring? = ingress.middlewares.first {
                !surroundings.hasCRDs || !present.contains(String($0))
            }
            guard let missing,
                ingress.className.map({ $0 == Traefik.name }) ?? !surroundings.hasOtherClass
            else { return nil }
            let key: Key = entry.key
            return ProblemReporter.Problem(
                subject: ObjectKey(.ingresses, namespace: key.namespace, name: key.name),
                message: "Traefik responds 404 to Ingress \(key.namespace)/\(key.name), because it "
                    + "has no Middleware \(missing.prefix(320)) (NAMESPACE-NAME); "
                    + (surroundings.hasCRDs ? "create it, or correct the name" : Traefik.crdAdvice),
                uid: ingress.uid, reason: "MiddlewareNotFound")
        }
    }
}
