import APIResources
import Base
import Control
import Objects
import Store

/// Servers that extend the API: the leader asks them what they have, and keeps that in the Store,
/// where every machine finds it.
extension ServerCore {
    mutating func onExtensionAnswered(
        _ ticket: Ticket, _ name: String, _ answer: ExtensionAnswer, at now: Instant
    ) {
        guard leadership.isControlling else { return }
        switch answer {
        case .served(let discovery):
            // Before the controller writes that the server is there, so that nobody finds it empty.
            if let discovery { keep(discovery, of: name) }
            stepControl(.probed(ticket, refusal: nil), at: now)
        case .refused(let reason):
            stepControl(.probed(ticket, refusal: reason), at: now)
        }
    }

    /// Nobody waits for these writes. One that is lost comes again with the next answer.
    private mutating func keep(_ discovery: RemoteDiscovery, of name: String) {
        let document = discovery.document(of: name)
        let key = RemoteDiscovery.key(of: name)
        guard !document.isEmpty, node.store.snapshot[key]?.bytes != document else { return }
        let owner = Key(
            group: Resource.apiServices.group, resource: Resource.apiServices.plural, name: name)
        _ = propose(body: Transaction.body([.present(owner)], [.put(key, document)]), nil)
    }

    /// The APIService is gone, and with it what its server had.
    mutating func forgetDiscovery(of name: String) {
        let key = RemoteDiscovery.key(of: name)
        guard node.store.snapshot[key] != nil else { return }
        _ = propose(body: Transaction.body([], [.delete(key)]), nil)
    }
}
