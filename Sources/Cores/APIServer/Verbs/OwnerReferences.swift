import APISchema
import JSON

extension JSON {
    /// Leaves one of equal references to an owner, and returns what the client is told of it.
    ///
    /// - Parameter moment: when they were found, if not in the document as it was sent.
    mutating func dropDoubleOwners(_ moment: String = "") -> [String] {
        let path = ["metadata", "ownerReferences"]
        guard let owners = self[path: path]?.array, owners.count > 1 else { return [] }
        var kept: [JSON] = []
        var seen: Set<[String]> = []
        var doubles: [String] = []
        for owner in owners {
            if seen.insert(Self.ownerFields.map { owner[$0]?.text ?? "" }).inserted {
                kept.append(owner)
            } else {
                doubles.append(owner.text("uid"))
            }
        }
        guard !doubles.isEmpty else { return [] }
        self[path: path] = .array(kept)
        return [
            ".metadata.ownerReferences contains duplicate entries\(moment); API server dedups "
                + "owner references in 1.20+, and may reject such requests as early as 1.24; "
                + "please fix your requests; duplicate UID(s) observed: "
                + doubles.joined(separator: ", ")
        ]
    }

    private static let ownerFields = [
        "uid", "apiVersion", "kind", "name", "controller", "blockOwnerDeletion",
    ]
}
