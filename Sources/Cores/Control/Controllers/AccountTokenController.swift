import Base
import JSON
package import Objects

/// Fills Secrets of the type `kubernetes.io/service-account-token` with a token of the account that
/// they name, and removes those whose account is gone (`tokens-controller`). An account lists no
/// such Secret that is gone.
///
/// Such tokens have no end of their own: they are good as long as their Secret is. When the cluster
/// trusts other authorities they are signed anew, as the keys for tokens change with these.
package enum AccountTokenController: Controller {
    private static let type = "kubernetes.io/service-account-token"
    private static let nameKey = "kubernetes.io/service-account.name"
    private static let uidKey = "kubernetes.io/service-account.uid"

    package static func keys(
        affectedBy change: ObjectChange, in state: ClusterState
    ) -> [ObjectKey] {
        switch change.key.resource {
        case .secrets:
            return change.record.map(isOfAccount) ?? false ? [change.key] : []
        case .serviceAccounts where change.new == nil:
            return state.keys(.secrets, referringTo: change.key)
        default:
            return []
        }
    }

    static func isOfAccount(_ record: ObjectRecord) -> Bool {
        record.key.resource == .secrets && !record.references.isEmpty
    }

    /// Nil for a Secret of another type.
    static func account(of secret: JSON, _ key: ObjectKey) -> ObjectKey? {
        guard secret["type"]?.string == type else { return nil }
        let name: String = secret["metadata"]?["annotations"]?[nameKey]?.string ?? ""
        return ObjectKey(.serviceAccounts, namespace: key.namespace, name: name)
    }

    package static func reconcile(
        _ key: ObjectKey, in state: ClusterState, _ context: ControlContext
    ) -> Reconciliation {
        guard let secret = state.record(key)?.parsed() else {
            return forget(key, in: state)
        }
        guard !secret.isBeingDeleted else { return .nothing }
        var result = Reconciliation()
        let annotations = secret.parseMetadata().annotations
        let name = annotations[nameKey] ?? ""
        let account = state.record(
            ObjectKey(.serviceAccounts, namespace: key.namespace, name: name))
        guard let account, [nil, "", account.uid].contains(annotations[uidKey]) else {
            result.propose(.delete(key, uid: secret.uid), why: "its account \(name) is gone")
            return result
        }
        var data = secret.parse()["data"] ?? .object([:])
        let authorities = encoded(context.configuration.authorityPEM)
        let isOutdated = data["ca.crt"].map { $0 != authorities } ?? false
        if isOutdated || data["token"]?.string?.isEmpty ?? true {
            let wanted = SigningRequest.token(claims: claims(of: account, in: secret))
            guard case .success(let token)? = context.answer(to: wanted) else {
                result.signing = wanted
                result.requeue(after: SignatureMemory.answerTimeMax)
                return result
            }
            data["token"] = encoded(token)
        }
        data["ca.crt"] = authorities
        data["namespace"] = encoded(key.namespace)
        guard data != secret.parse()["data"] || annotations[uidKey] != account.uid else {
            return result
        }
        var document = secret.parse()
        document["data"] = data
        document[path: ["metadata", "annotations", uidKey]] = .string(account.uid)
        result.propose(.update(.secrets, document), why: "clients read the account's token there")
        return result
    }

    private static func forget(_ key: ObjectKey, in state: ClusterState) -> Reconciliation {
        var result = Reconciliation()
        for account in state.records(state.keys(.serviceAccounts, referringTo: key)) {
            var document = account.parse()
            let listed = document["secrets"]?.array ?? []
            let left = listed.filter { $0["name"]?.string != key.name }
            guard left.count < listed.count, !account.isBeingDeleted else { continue }
            document["secrets"] = left.isEmpty ? JSON?.none : .array(left)
            result.propose(
                .update(.serviceAccounts, document), why: "the Secret \(key.name) is gone")
        }
        return result
    }

    private static func encoded(_ text: String) -> JSON {
        .string(Base64.encode(Array(text.utf8)))
    }

    private static func claims(of account: ObjectRecord, in secret: ObjectRecord) -> JSON {
        let namespace = account.key.namespace
        return [
            "sub": .string("system:serviceaccount:\(namespace):\(account.key.name)"),
            "kubernetes.io": [
                "namespace": .string(namespace),
                "secret": ["name": .string(secret.key.name), "uid": .string(secret.uid)],
                "serviceaccount": [
                    "name": .string(account.key.name), "uid": .string(account.uid),
                ],
            ],
        ]
    }
}
