import Base
import Control
import Gossip
import JSON
import Kubelet
import Objects
import Services
import Store

/// Connects ``AddressAnnouncer`` to the other cores.
extension NodeCore {
    /// Reads the pool, and whether this node's label excludes it.
    mutating func reloadLoadBalancer() {
        let settings: ClusterSettings = ClusterSettings(object(ClusterSettings.key) ?? [:])
        services.useSecondaryAddresses(settings.isEnabled(.allNodeAddresses))
        let node: Node? = object(ObjectKey(.nodes, name: configuration.name.text)).map(Node.init)
        let isOn: Bool = settings.isLoadBalancerEnabled && node?.isExcludedFromLoadBalancers != true
        let pool: AddressPool = isOn ? settings.pool ?? announcer.pool : AddressPool()
        guard pool != announcer.pool else { return }
        announcer.pool = pool
        reloadBalancedAddresses()
    }

    /// A worker's offer counts only if an administrator has labelled its Node.
    mutating func noteAnnouncer(_ member: GossipMember, at now: Instant) {
        guard member.name != configuration.name else { return }
        let tags: MeshTags? = MeshTags(member.tags)
        var offer: [IPv4Network] = tags?.announcedSubnets ?? []
        if member.isWorker, !offer.isEmpty {
            let node: Node? = object(ObjectKey(.nodes, name: member.name.text)).map(Node.init)
            if node?.isWorker != true || node?.isExcludedFromLoadBalancers == true { offer = [] }
        }
        announcer.note(member.name, member.status, offer: offer, claim: tags?.addressClaim, at: now)
    }

    mutating func onSecondaryAddresses(_ addresses: [SecondaryAddress]) {
        services.secondaryAddresses = addresses
        if !routes.isLoaded { reloadPinning() }
        reloadLoadBalancer()
    }

    mutating func notePinning(of key: ObjectKey, _ json: JSON?) {
        let isUnpinned: Bool? = json.map(ExposedService.init)?.isUnpinned(on: configuration.address)
        services.setUnpinned(isUnpinned == true, .service(key.namespace, key.name))
    }

    mutating func reloadPinning() {
        for (key, json) in objects(in: .resource(group: "", resource: "services")) {
            notePinning(of: key, json)
        }
    }

    mutating func reloadBalancedAddresses() {
        announcer.addresses = announcer.pool.isEmpty ? [] : services.balancedAddresses
    }

    @discardableResult
    mutating func reviewAnnouncements(at now: Instant, into out: inout Outbox<DaemonEffect>)
        -> AddressAnnouncer.Review?
    {
        announcer.canServe = routes.isLoaded && services.areServicesKnown && !isDeparting
        guard let deadline = announcer.deadline, deadline <= now else { return nil }
        let review: AddressAnnouncer.Review = announcer.review(at: now)
        if let addresses = review.announcement { out.append(.announceAddresses(addresses)) }
        publishTags()
        return review
    }
}
