package import Base
import JSON
package import Objects

/// Actions to take in order. The first that fails ends the task.
package struct StorageTask: Sendable, Equatable {
    /// A lane runs one task at a time, and waits for no other.
    enum Lane: Sendable, Hashable {
        case member, clients, report, upkeep, listing, verdict, snapshots, flapping, keys, overruns
        case snapshot(String)
        case overrun(String)
        case attachment(String)
        case image(String)
        case client(String)
        case warning(String)
    }

    static let finalizer: String = "podmesh.io/replicated-storage"

    let lane: Lane
    package let actions: [StorageAction]
    /// The Event that reports a failed action.
    let failure: StorageWarning?

    init(_ lane: Lane, or failure: StorageWarning? = nil, _ actions: [StorageAction]) {
        (self.lane, self.failure, self.actions) = (lane, failure, actions)
    }

    init(_ warning: StorageWarning) {
        self.init(.warning(warning.uid + warning.reason), [.warn(warning)])
    }
}

/// A Warning Event.
package struct StorageWarning: Sendable, Equatable {
    let subject: ObjectKey
    package let uid: String
    package let reason: String
    package var message: String
    private let component: String

    package init(
        subject: ObjectKey, uid: String, reason: String, message: String,
        component: String = StorageCluster.driver
    ) {
        (self.subject, self.uid, self.reason) = (subject, uid, reason)
        (self.message, self.component) = (message, component)
    }

    /// Within ten minutes, an Event with the same reason has the same name and so is not repeated.
    package func write(at wall: WallTime) -> ObjectWrite {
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
        event["source"] = ["component": .string(component)]
        return .create(.events, event)
    }
}

extension KubernetesObject {
    func warning(_ reason: String, _ message: String = "") -> StorageWarning {
        StorageWarning(subject: key, uid: uid, reason: reason, message: message)
    }
}
