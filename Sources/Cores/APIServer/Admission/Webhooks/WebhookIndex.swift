import APIResources
import APISchema
import JSON
import Objects
import Store

/// The webhooks of a cluster in the order in which they are asked: configurations by their names.
struct WebhookIndex: Sendable {
    private(set) var all: Admitters<Webhook> = Admitters()
    private var mutatingOnes: KindCache<[Webhook]> = KindCache(.mutatingWebhookConfigurations)
    private var validatingOnes: KindCache<[Webhook]> = KindCache(.validatingWebhookConfigurations)

    var isEmpty: Bool { all.isEmpty }

    /// Brings the index up to date with a state that it may know nothing of.
    mutating func refresh(from snapshot: Snapshot) {
        if !mutatingOnes.refresh(from: snapshot, { Self.read($0, $1, areMutating: true) }).isEmpty {
            all.mutators = Array(mutatingOnes.values.joined())
        }
        if !validatingOnes.refresh(from: snapshot, { Self.read($0, $1) }).isEmpty {
            all.validators = Array(validatingOnes.values.joined())
        }
    }

    /// Follows changes that led from one state to another.
    mutating func follow(_ changes: [Change], from: Revision, to: Revision) {
        mutatingOnes.follow(changes, from: from, to: to)
        validatingOnes.follow(changes, from: from, to: to)
    }

    private static func read(_ key: Key, _ json: JSON, areMutating: Bool = false) -> [Webhook] {
        json.list("webhooks").map { Webhook($0, of: key.name, isMutating: areMutating) }
    }
}
