package import APIResources
import APIServer
import Base
import Control
package import Gossip
package import Identity
package import Kubelet
import Liveness
import Objects
package import Store

/// What every node runs, whatever its ``NodeRole``: the kubelet, DNS and Services, and as
/// much of the API as its Store can serve.
package struct NodeCore: Sendable {
    package let configuration: DaemonConfiguration
    /// As the liveness core has last shown it.
    package internal(set) var gossip: GossipView
    /// A copy of gossip's table, which follows its changes.
    package internal(set) var assignments: AssignmentTable = AssignmentTable()
    var nextSweepAt: Instant = .zero
    /// The node's last contact with the cluster. The kubelet may not have heard of it yet.
    var contact: Instant?
    package internal(set) var store: StoreCore
    var api: APICore
    package internal(set) var kubelet: KubeletCore
    package internal(set) var services: ServicePublisher
    var routes: RouteTable = RouteTable()
    var connections: ConnectionKeeper

    /// The types that the API serves in every cluster, by group and plural name.
    let resources: [ResourceName: Resource]
    var announcer: AddressAnnouncer
    /// The machine is shutting down, or was removed from the cluster.
    var isDeparting: Bool = false
    var wallTime = WallTime(seconds: 0)
    var tickets = TicketCounter()
    var pending = PendingTable()
    /// What this machine's own parts have not heard of yet.
    var news: [LogNews] = []
    /// Reads may be over their wait; they are looked at once a turn.
    var areReadsDue = false
    package internal(set) var identities: IdentityBook
    var upkeep = IdentityUpkeep()
    var observed = ObservedDocuments()
    /// What every Pod that is bound to this machine says in its text.
    let ownMention: NodeMention
    var policyState = PolicyState()
    var isLeaving = false
    var recall: Recall = Recall()
    /// See ``VirtualAddress/term``.
    var addressTerm: UInt64?

    /// Of the whole daemon, as its last step has left it.
    var deadline: Instant?
    /// What other threads may evaluate requests with; a new one whenever it would say other things.
    private(set) var view: RequestView
    /// See ``DaemonCore/viewVersion``.
    var viewVersion: UInt64 = 0
    /// For what is evaluated on other threads.
    var seeds: Random

    var requests: Outbox<LivenessRequest> = Outbox()
    var gossipEffects: Outbox<GossipEffect> = Outbox()
    var kubeletEffects: Outbox<KubeletEffect> = Outbox()

    /// - Parameter forks: for the API, the kubelet and other threads.
    init(
        _ configuration: DaemonConfiguration, _ store: StoreCore, _ gossip: GossipView,
        forks: [Random], now: Instant, wallTime: WallTime
    ) {
        (self.configuration, self.store, self.wallTime) = (configuration, store, wallTime)
        ownMention = NodeMention(of: configuration.name)
        identities = IdentityBook(store.snapshot)
        upkeep.stored = identities
        upkeep.installedSerial = configuration.certificate?.serial
        if configuration.hasMoved { upkeep.noteMove(at: now) }
        announcer = AddressAnnouncer(name: configuration.name)
        connections = ConnectionKeeper(
            name: configuration.name, lease: configuration.control.fencing.lease,
            gossip: configuration.gossip)
        self.gossip = gossip
        api = APICore(configuration: configuration.api, random: forks[0])
        api.startedAt = wallTime
        api.hasBeenCurrent = false
        resources = Dictionary(
            api.registry.definitions.map { definition in
                let resource = definition.resource
                let name = ResourceName(group: resource.group, plural: resource.plural)
                return (name, resource)
            }, uniquingKeysWith: { first, _ in first })
        kubelet = KubeletCore(configuration: configuration.kubelet, random: forks[1])
        services = ServicePublisher(configuration)
        seeds = forks[2]
        api.refresh(from: store.snapshot)
        view = RequestView(
            number: 0, snapshot: store.snapshot, standing: .following, api: api,
            seed: seeds.next())
    }

    /// The resources that the API serves. Nil until the Store has caught up after the start.
    package var currentRegistry: ResourceRegistry? { api.hasBeenCurrent ? api.registry : nil }

    /// Who proved to be himself, by what this machine knows now; nil when nobody did.
    func user(of credential: Credential, at wall: WallTime) -> UserInfo? {
        api.user(of: credential, snapshot: store.snapshot, at: wall)
    }

    mutating func stepGossip(_ input: GossipInput) {
        requests.append(.gossip(input))
    }

    mutating func sendRequests(into out: inout Outbox<DaemonEffect>) {
        requests.drain { out.append(.liveness($0)) }
    }

    mutating func stepKubelet(_ input: KubeletInput, at now: Instant) {
        kubelet.step(input, at: now, into: &kubeletEffects)
    }

    var hasWork: Bool {
        !gossipEffects.isEmpty || !kubeletEffects.isEmpty || !news.isEmpty || areReadsDue
    }

    /// Brings the deadline forward to that of one more part.
    mutating func consider(_ candidate: Instant?) {
        if let candidate, candidate < deadline ?? .distantFuture { deadline = candidate }
    }

    mutating func resetDeadline() {
        deadline = policyState.load == nil ? nil : .zero
        consider(kubelet.deadline)
        consider(pending.deadline)
        consider(announcer.deadline)
        consider(upkeep.deadline)
        consider(services.deadline)
        consider(connections.deadline)
        consider(recall.deadline)
    }

    mutating func publishRules(into out: inout Outbox<DaemonEffect>) {
        if services.publish(into: &out) { reloadBalancedAddresses() }
        publishPolicies(into: &out)
    }

    mutating func renewView(_ standing: RequestView.Standing) {
        if api.hasBeenCurrent != view.hasBeenCurrent { viewVersion += 1 }
        guard
            store.revisionNumber() != view.revision || standing != view.standing
                || api.hasBeenCurrent != view.hasBeenCurrent
        else { return }
        api.refresh(from: store.snapshot)
        view = RequestView(
            number: view.number + 1, snapshot: store.snapshot, standing: standing, api: api,
            seed: seeds.next())
    }
}
