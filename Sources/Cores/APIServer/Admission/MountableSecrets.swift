import APIResources
import APISchema
import JSON
import Objects
import Store

extension Evaluation {
    /// Looks at the containers that were added to a Pod that runs.
    func checkEphemeralSecrets(of pod: JSON, _ target: ResourceTarget) throws(StatusError) {
        let spec = pod["spec"] ?? [:]
        let name = spec.text("serviceAccountName")
        guard
            let account = stored(.serviceAccounts, namespace: target.namespace, name: name)?.parse()
        else { return }
        try checkSecrets(
            of: ["ephemeralContainers": spec["ephemeralContainers"] ?? []], account, target)
    }

    func checkSecrets(
        of spec: JSON, _ account: JSON, _ target: ResourceTarget
    ) throws(StatusError) {
        let mark = account["metadata"]?["annotations"]?.text(MountableSecrets.annotation) ?? ""
        guard ["1", "t", "T", "true", "True", "TRUE"].contains(mark) else { return }
        func refuse(_ use: String, _ kind: String) -> StatusError {
            .forbidden(
                target.resource, target.name ?? "",
                "\(use) is not allowed because service account "
                    + "\(account["metadata"]?.text("name") ?? "") does not reference that \(kind)")
        }
        let secrets = Set(account.list("secrets").map { $0.text("name") })
        for use in Self.usesOfSecrets(in: spec) where !secrets.contains(use.secret) {
            throw refuse("\(use.place) secret.secretName=\"\(use.secret)\"", "secret")
        }
        let pullSecrets = Set(account.list("imagePullSecrets").map { $0.text("name") })
        for (index, reference) in spec.list("imagePullSecrets").enumerated() {
            let name = reference.text("name")
            guard !pullSecrets.contains(name) else { continue }
            throw refuse("imagePullSecrets[\(index)].name=\"\(name)\"", "imagePullSecret")
        }
    }

    private static func usesOfSecrets(in spec: JSON) -> [(place: String, secret: String)] {
        var uses: [(place: String, secret: String)] = []
        for volume in spec.list("volumes") {
            guard let secret = volume["secret"] else { continue }
            uses.append(("volume with", secret.text("secretName")))
        }
        for (list, kind) in [
            ("initContainers", "init container"), ("containers", "container"),
            ("ephemeralContainers", "ephemeral container"),
        ] {
            for container in spec.list(list) {
                let place = "\(kind) \(container.text("name")) with"
                for variable in container.list("env") {
                    guard let key = variable["valueFrom"]?["secretKeyRef"] else { continue }
                    uses.append(
                        (
                            "\(place) envVar \(variable.text("name")) referencing",
                            key.text("name")
                        ))
                }
                for source in container.list("envFrom") {
                    guard let secret = source["secretRef"] else { continue }
                    uses.append(("\(place) envFrom referencing", secret.text("name")))
                }
            }
        }
        return uses
    }
}
