import APIResources
import APISchema
import Objects
import Store

/// The webhooks of a cluster in the order in which they are asked: configurations by their names.
/// Read once from a Store and kept until a configuration changes.
struct WebhookIndex: Sendable {
    private(set) var mutators: [Webhook] = []
    private(set) var validators: [Webhook] = []
    private var read = KindsRead([
        .mutatingWebhookConfigurations, .validatingWebhookConfigurations,
    ])

    var isEmpty: Bool { mutators.isEmpty && validators.isEmpty }

    /// Brings the index up to date with a state that it may know nothing of.
    mutating func refresh(from snapshot: Snapshot) {
        guard read.isOutdated(by: snapshot) else { return }
        mutators = Self.webhooks(
            of: .mutatingWebhookConfigurations, in: snapshot, areMutating: true)
        validators = Self.webhooks(
            of: .validatingWebhookConfigurations, in: snapshot, areMutating: false)
    }

    /// Follows changes that led from one state to another.
    mutating func follow(_ changes: [Change], from: Revision, to: Revision) {
        read.follow(changes, from: from, to: to)
    }

    private static func webhooks(
        of kind: Resource, in snapshot: Snapshot, areMutating: Bool
    ) -> [Webhook] {
        snapshot.list(.all(of: kind)).flatMap { key, document in
            document.json.list("webhooks").map {
                Webhook($0, of: key.name, isMutating: areMutating)
            }
        }
    }
}
