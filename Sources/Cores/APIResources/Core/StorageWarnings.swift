import APISchema
import JSON
import Objects

/// What clients should know of volumes and claims that are good (`pkg/api/persistentvolume`,
/// `pkg/api/persistentvolumeclaim`).
enum StorageWarnings {
    @Sendable static func ofVolume(_ document: JSON, _ old: JSON?) -> [String] {
        let spec = document["spec"] ?? [:]
        var texts = ofAnnotation(document)
        if spec.text("persistentVolumeReclaimPolicy") == "Recycle" {
            texts.append(
                "spec.persistentVolumeReclaimPolicy: The Recycle reclaim policy is deprecated. "
                    + "Instead, the recommended approach is to use dynamic provisioning.")
        }
        let terms = (spec["nodeAffinity"]?["required"] ?? [:]).list("nodeSelectorTerms")
        for (index, term) in terms.enumerated() {
            texts += PodWarnings.texts(
                ofTerm: term, at: "spec.nodeAffinity.required.nodeSelectorTerms[\(index)]")
        }
        return texts
    }

    @Sendable static func ofClaim(_ document: JSON, _ old: JSON?) -> [String] {
        ofAnnotation(document) + ofClaimSpec(document["spec"] ?? [:], at: "spec")
    }

    /// Warnings of old labels by which a class says where its volumes may be.
    @Sendable static func ofClass(_ document: JSON, _ old: JSON?) -> [String] {
        var texts: [String] = []
        for (index, term) in document.list("allowedTopologies").enumerated() {
            let place = "allowedTopologies[\(index)].matchLabelExpressions"
            for (position, expression) in term.list("matchLabelExpressions").enumerated() {
                guard let text = PodWarnings.oldLabels[expression.text("key")] else { continue }
                texts.append("\(place)[\(position)].key: \(text)")
            }
        }
        return texts
    }

    /// - Parameter place: the path of the spec, which a StatefulSet may hold.
    static func ofClaimSpec(_ spec: JSON, at place: String) -> [String] {
        ["requests", "limits"].compactMap { list in
            guard let amount = spec["resources"]?[list]?["storage"],
                (amount.quantity?.milli ?? 0) % 1_000 != 0
            else { return nil }
            return "\(place).resources.\(list)[storage]: fractional byte value \(amount.quoted) is "
                + "invalid, must be an integer"
        }
    }

    private static func ofAnnotation(_ document: JSON) -> [String] {
        let name = StorageRules.classAnnotation
        guard document["metadata"]?["annotations"]?[name] != nil else { return [] }
        return [
            "metadata.annotations[\(name)]: deprecated since v1.8; use \"storageClassName\" "
                + "attribute instead"
        ]
    }
}
