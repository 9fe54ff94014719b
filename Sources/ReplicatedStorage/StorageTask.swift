package import Base
import JSON
package import Objects

/// Steps to take in order for one object. The first that fails ends the task, and each can be
/// repeated, so a task may be cut off anywhere.
package struct StorageTask: Sendable, Equatable {
    package enum Step: Sendable, Equatable {
        /// Marks it as new. Does nothing to an image that exists.
        case createImage(String, bytes: Int64)
        case growImage(String, bytes: Int64)
        case removeImage(String)
        /// For good: a client's address is never used again.
        case blocklist(client: String)
        /// A patch is a JSON merge patch.
        case write(ObjectWrite)
        case warn(reason: String, message: String)
    }

    static let finalizer: String = "podmesh.io/replicated-storage"

    package let steps: [Step]
    /// Of the Event that reports a failed step.
    package let failureReason: String
    private let subject: ObjectKey
    private let uid: String

    init(_ object: some KubernetesObject, or failureReason: String, _ steps: [Step]) {
        (subject, uid) = (object.key, object.uid)
        (self.failureReason, self.steps) = (failureReason, steps)
    }

    /// Within ten minutes, an Event with the same reason has the same name and so is not repeated.
    package func event(_ reason: String, _ message: String, at wall: WallTime) -> ObjectWrite {
        var event: JSON = ObjectKey(
            .events, namespace: subject.namespace.isEmpty ? "default" : subject.namespace,
            name: "\(uid).\(reason.lowercased()).\(wall.seconds / 600)"
        ).emptyObject
        event["involvedObject"] = [
            "apiVersion": .string(subject.resource.apiVersion), "uid": .string(uid),
            "kind": .string(subject.resource.kind), "name": .string(subject.name),
            "namespace": .string(subject.namespace),
        ]
        let fields: [(String, String)] = [
            ("type", "Warning"), ("reason", reason), ("message", String(message.prefix(1_000))),
            ("firstTimestamp", wall.rfc3339), ("lastTimestamp", wall.rfc3339),
        ]
        for (name, text) in fields { event[name] = .string(text) }
        event["source"] = ["component": .string(StorageCluster.driver)]
        return .create(.events, event)
    }
}

/// The objects that the coordinator's decisions rest on.
package struct StorageObjects: Sendable {
    package var claims: [VolumeClaim] = []
    package var volumes: [PersistentVolume] = []
    package var classes: [StorageClass] = []
    package var attachments: [VolumeAttachment] = []

    package init() {}
}
