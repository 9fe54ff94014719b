package import JSON

/// The annotation that keeps Pods from starting on a PVC until its data is restored.
///
/// Tenants can write it, so it only holds. What is restored is recorded where they cannot.
package enum RestoreHold: String, Sendable {
    case held = "true"
    /// A local PVC whose node is gone: the scheduler chooses another, and holds the Pod then.
    case unplaced

    package static let annotation: String = "podmesh.io/restoring"

    /// Nil for a PVC that is not held.
    package init?(of claim: JSON) {
        guard let text = claim["metadata"]?["annotations"]?[Self.annotation]?.string else {
            return nil
        }
        self = RestoreHold(rawValue: text) ?? .held
    }

    /// For the Event of a Pod that waits.
    package static func message(forClaim name: String) -> String {
        "persistentvolumeclaim \"\(name)\" is waiting to be restored from a backup; see "
            + "\"podmesh backup list\""
    }
}
