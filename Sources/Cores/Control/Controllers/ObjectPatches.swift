import JSON
import Objects

/// Patches that controllers have in common. Each names the UID, so that it changes this object and
/// none that has its name later.
extension ObjectWrite {
    static func patchMetadata(_ key: ObjectKey, uid: String, _ changes: JSON) -> ObjectWrite {
        var metadata: JSON = ["uid": .string(uid)]
        for (name, value) in changes.object ?? [:] { metadata[name] = value }
        return .patch(key, ["metadata": metadata])
    }

    static func patchStatus(_ key: ObjectKey, uid: String, _ status: JSON) -> ObjectWrite {
        .patch(key, ["metadata": ["uid": .string(uid)], "status": status], subresource: "status")
    }

    static func addFinalizer(_ finalizer: String, to object: ObjectRecord) -> ObjectWrite {
        .patchMetadata(object.key, uid: object.uid, ["finalizers": [.string(finalizer)]])
    }

    static func removeFinalizer(
        _ finalizer: String, from key: ObjectKey, uid: String
    ) -> ObjectWrite {
        .patchMetadata(key, uid: uid, ["$deleteFromPrimitiveList/finalizers": [.string(finalizer)]])
    }

    /// Gives an object that nobody controls to a controller.
    static func adopt(_ object: ObjectRecord, by owner: ObjectRecord) -> ObjectWrite {
        .patchMetadata(
            object.key, uid: object.uid, ["ownerReferences": [owner.controllerReference]])
    }

    static func release(_ object: ObjectRecord, from ownerUIDs: [String]) -> ObjectWrite {
        let deletions = ownerUIDs.map { uid -> JSON in
            ["$patch": "delete", "uid": .string(uid)]
        }
        return .patchMetadata(
            object.key, uid: object.uid, ["ownerReferences": .array(deletions)])
    }
}
