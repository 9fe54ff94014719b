import Base
import JSON
package import Objects

/// The informer cache: every object of the Store as last seen, indexed for the controllers, and
/// laid over it what this core has asked for and not yet seen (deletions and bindings).
///
/// 1. Every index agrees with `objects`.
/// 2. A document never goes back to an older resourceVersion.
/// 3. A Pod counts on exactly one Node: the one it names, else the one it is being bound to.
package struct ClusterState: Sendable {
    private(set) var objects: [ObjectKey: ObjectRecord] = [:]
    private(set) var pods: [ObjectKey: PodRecord] = [:]
    private(set) var ledgers: [String: NodeLedger] = [:]
    private(set) var nodes: [String: NodeRecord] = [:]
    private(set) var nodeTable: NodeTable = NodeTable()
    /// How many Pods of each controller's UID are on each Node, neither finished nor being deleted.
    private(set) var replicaCounts: [String: [String: Int]] = [:]
    var failover: FailoverIndex = FailoverIndex()
    private(set) var leaseHolders: LeaseHolders = LeaseHolders()

    /// All keys, by type and namespace.
    private(set) var keysByType: [Resource: [String: SortedSet<ObjectKey>]] = [:]
    private(set) var index: ObjectIndex = ObjectIndex()
    /// The UIDs that objects name as owners, and that no object has.
    private(set) var missingOwners: Set<String> = []
    /// The Pods that have ended and are not being deleted, in the order of their collection.
    private(set) var endedPods: SortedSet<EndedPod> = SortedSet()
    /// For the ResourceQuotas that this leader has reconciled.
    private(set) var tallies: [ObjectKey: QuotaTally] = [:]
    /// Services that are reached from outside, or still have the load balancer's condition.
    private(set) var exposedServices: Set<ObjectKey> = []
    /// PersistentVolumes by ``CSIVolume/name``.
    private(set) var csiVolumesByName: [String: Set<ObjectKey>] = [:]
    private(set) var attachmentsByNode: [String: Set<ObjectKey>] = [:]
    private var recordByUID: [String: ObjectRecord] = [:]
    /// CustomResourceDefinitions by the group of their resources and by name.
    private var definitions: [String: [String: DefinitionRecord]] = [:]
    /// The APIServices whose group versions other servers serve.
    private(set) var remoteAPIServices: SortedSet<ObjectKey> = SortedSet()
    /// Pods that name no Node and are not finished or going.
    private var waiting: Set<ObjectKey> = []
    /// Those of them that are not in the scheduler's queue. A change that may let Pods fit names
    /// only these, or each binding would cost as much as there are Pods behind it.
    private var parked: Set<ObjectKey> = []
    /// Those of them for which room is being made, by Node.
    private var nominees: [String: Set<ObjectKey>] = [:]
    /// The same Nodes by Pod.
    private var nominations: [ObjectKey: String] = [:]

    /// The documents of Pods that came to wait in this step, which the scheduler looks at next, and
    /// of Events that came in it.
    private var fresh: [ObjectKey: JSON] = [:]

    /// UIDs of Pods whose deletion was asked for, until it is seen or refused.
    private var departing: Set<String> = []
    /// Nodes of Pods whose binding was asked for, until it is seen or refused.
    private var assumed: [ObjectKey: (uid: String, node: String)] = [:]

    /// What the daemon last told of each machine's liveness, by name.
    private(set) var machines: [String: (status: ControlInput.PeerStatus, since: Instant)] = [:]
    /// The operator has set `control.defaultTolerationSeconds`.
    let isTolerationConfigured: Bool
    /// When lost machines had their last contact, at most.
    private var contacts: [String: Instant] = [:]
    /// The same of machines that nobody has mentioned: those were in contact with no leader since.
    private(set) var leadsSince = Instant.distantFuture
    /// The time of the present step.
    var now = Instant.zero
    /// When each Node was seen to become Ready, or to stop being so.
    private(set) var readinessChanges: [String: Instant] = [:]

    package init(isTolerationConfigured: Bool = false) {
        self.isTolerationConfigured = isTolerationConfigured
    }

    /// Forgets the objects; what the mesh says stays.
    mutating func reset() {
        let known = machines
        self = ClusterState(isTolerationConfigured: isTolerationConfigured)
        machines = known
    }

    mutating func beginLeading(at now: Instant) { leadsSince = now }

    mutating func setContact(_ name: String, _ instant: Instant) { contacts[name] = instant }

    /// True when the status is a new one.
    mutating func setMachine(
        _ name: String, _ status: ControlInput.PeerStatus, since: Instant
    ) -> Bool {
        guard machines.updateValue((status, since), forKey: name)?.status != status else {
            return false
        }
        if status == .alive { contacts[name] = nil }
        if let node = nodes[name] { nodeTable.set(node, load(of: node)) }
        return true
    }

    mutating func park(_ key: ObjectKey) { if waiting.contains(key) { parked.insert(key) } }

    mutating func unpark(_ key: ObjectKey) { parked.remove(key) }
}

extension ClusterState {
    package func record(_ key: ObjectKey) -> ObjectRecord? { objects[key] }

    package func record(uid: String) -> ObjectRecord? { recordByUID[uid] }

    package func pod(_ key: ObjectKey) -> PodRecord? { pods[key] }

    package func node(named name: String) -> NodeRecord? { nodes[name] }

    /// All Nodes by name.
    package var sortedNodes: [NodeRecord] { nodeTable.nodes }

    /// The CustomResourceDefinitions of a group, in the order of their names.
    func definitions(inGroup group: String) -> [DefinitionRecord] {
        (definitions[group] ?? [:]).values.sorted { $0.key < $1.key }
    }

    func definition(_ key: ObjectKey) -> DefinitionRecord? {
        definitions[CustomResource.names(ofDefinition: key.name).group]?[key.name]
    }

    package func pods(onNode name: String) -> [PodRecord] {
        (ledgers[name]?.pods ?? []).sorted().compactMap { pods[$0] }
    }

    package func ledger(_ node: String) -> NodeLedger { ledgers[node] ?? NodeLedger() }

    /// What is on a Node, and what will be there before the given Pod: those for which room is
    /// being made, unless they are less important (`addGENominatedPods`).
    func ledger(_ node: String, before pod: PodRecord) -> NodeLedger {
        var ledger = ledger(node)
        for nominee in nominees(of: node, before: pod) { ledger.add(nominee) }
        return ledger
    }

    func nominees(of node: String, before pod: PodRecord) -> [PodRecord] {
        nominees(of: node).filter { $0.priority >= pod.priority && $0.key != pod.key }
    }

    func nominees(of node: String) -> [PodRecord] {
        (nominees[node] ?? []).sorted().compactMap { pods[$0] }
    }

    /// Names of Nodes that Pods name, whether the Nodes exist or not.
    package var nodeNamesInUse: [String] { ledgers.keys.sorted() }

    /// Pods that wait for a Node and are not in the scheduler's queue.
    var parkedPods: [ObjectKey] { parked.sorted() }

    var hasParkedPods: Bool { !parked.isEmpty }

    func isParked(_ key: ObjectKey) -> Bool { parked.contains(key) }

    var hasNominees: Bool { !nominees.isEmpty }

    /// The Nodes that keep room for a Pod, in no order.
    var nominatedNodes: some Sequence<String> { nominees.keys }

    package func isWaiting(_ key: ObjectKey) -> Bool { waiting.contains(key) }

    /// The Node that the Pod is on, or is being bound to.
    package func node(of pod: PodRecord) -> String? {
        pod.nodeName ?? assumed[pod.key].flatMap { $0.uid == pod.uid ? $0.node : nil }
    }

    /// The same as another Pod sees it that is to be placed: it leaves alone the room that is being
    /// made, unless that is for a less important one.
    func node(of other: PodRecord, before pod: PodRecord) -> String? {
        if let node = node(of: other) { return node }
        return other.priority >= pod.priority && other.key != pod.key
            ? nominations[other.key] : nil
    }

    /// Whether the Pod is being deleted or its deletion was asked for.
    package func isDeparting(_ pod: PodRecord) -> Bool {
        pod.isBeingDeleted || departing.contains(pod.uid)
    }

    /// Whether a deletion was asked for that is not seen yet.
    package func isDeletionUnderWay(uid: String) -> Bool { departing.contains(uid) }

    /// Whether the Pod counts as a replica (`controller.IsPodActive`).
    package func isActive(_ pod: PodRecord) -> Bool { !pod.isFinished && !isDeparting(pod) }

    /// After which a machine that is lost had no contact with the cluster; nil for one that is
    /// there, and for one of which nobody has said.
    func lastContact(of name: String) -> Instant? {
        switch machines[name]?.status {
        case .alive: nil
        case .failed, .left: contacts[name]
        case nil: leadsSince
        }
    }

    /// Whether the machine of that name is dead, as the mesh says, or its daemon has been away for
    /// too long.
    package func isMachineLost(_ name: String) -> Bool { machines[name]?.status == .failed }

    /// Whether no daemon answers there, although Pods may run on.
    package func isMachineAway(_ name: String) -> Bool {
        machines[name].map { $0.status != .alive } ?? false
    }

    func isMachineAlive(_ name: String) -> Bool { machines[name]?.status == .alive }
}

extension ClusterState {
    /// Takes a document in; nil when it is older than, or the same as, what is known.
    mutating func apply(_ key: ObjectKey, _ object: StoredObject) -> ObjectChange? {
        let old = objects[key]
        let record = ObjectRecord(key, object) { owner in
            old ?? owner.flatMap { dependents(ofUID: $0.uid).first }.flatMap { objects[$0] }
        }
        if let old, old.uid == record.uid, record.resourceVersion <= old.resourceVersion {
            return nil
        }
        let oldPod = pods[key]
        if let old { unindex(old) }
        objects[key] = record
        index(record, object)
        let change = ObjectChange(key: key, old: old, new: record, oldPod: oldPod)
        failover.follow(change, pods[key])
        updateTallies(change, object.json)
        leaseHolders.follow(change, at: now)
        if key.resource == .nodes, let old,
            Node(old.parse()).isReady != Node(record.parse()).isReady
        {
            readinessChanges[key.name] = now
        }
        return change
    }

    mutating func remove(_ key: ObjectKey) -> ObjectChange? {
        guard let old = objects[key] else { return nil }
        let oldPod = pods[key]
        unindex(old)
        objects[key] = nil
        if key.resource == .nodes {
            nodeTable.remove(key.name)
            readinessChanges[key.name] = nil
        }
        departing.remove(old.uid)
        assumed[key] = nil
        let change = ObjectChange(key: key, old: old, new: nil, oldPod: oldPod)
        failover.follow(change, nil)
        updateTallies(change, nil)
        leaseHolders.follow(change, at: now)
        return change
    }

    /// Counts a quota's namespace unless that is done. A standby, which reconciles nothing, is
    /// spared it.
    mutating func beginTally(of key: ObjectKey) {
        guard tallies[key] == nil, let quota = objects[key] else { return }
        tallies[key] = QuotaTally(of: quota, in: self)
    }

    private mutating func updateTallies(_ change: ObjectChange, _ document: JSON?) {
        guard !tallies.isEmpty else { return }
        if tallies[change.key]?.isFor(change.new) == false { tallies[change.key] = nil }
        for quota in keys(.resourceQuotas, inNamespace: change.key.namespace) {
            tallies[quota]?.follow(change, document)
        }
    }

    private mutating func index(_ record: ObjectRecord, _ object: StoredObject) {
        let key = record.key
        keysByType[key.resource, default: [:]][key.namespace, default: SortedSet()].insert(key)
        index.insert(key, under: record.topics)
        for selector in record.selectors { index.insert(key, selecting: selector, in: .init(key)) }
        recordByUID[record.uid] = record
        missingOwners.remove(record.uid)
        for owner in record.owners where recordByUID[owner.uid] == nil {
            missingOwners.insert(owner.uid)
        }
        switch key.resource {
        case .pods: indexPod(record, Pod(object.json))
        case .nodes:
            let node: NodeRecord = NodeRecord(record)
            nodes[key.name] = node
            nodeTable.set(node, load(of: node))
        case .persistentVolumes:
            if let volume = CSIVolume(VolumeRecord(record)) {
                csiVolumesByName[volume.name, default: []].insert(key)
            }
        case .volumeAttachments:
            attachmentsByNode[VolumeAttachment(record.parse()).nodeName, default: []].insert(key)
        case .customResourceDefinitions:
            let definition = DefinitionRecord(key, object.json)
            definitions[definition.group, default: [:]][key.name] = definition
        case .apiServices where !record.references.isEmpty: remoteAPIServices.insert(key)
        case .events: fresh[key] = object.json
        case .services:
            let service: ExposedService = ExposedService(object.json)
            if service.isExposed || service.isManaged { exposedServices.insert(key) }
        default: break
        }
    }

    private mutating func indexPod(_ record: ObjectRecord, _ document: Pod) {
        let key = record.key
        let pod = PodRecord(record, document)
        pods[key] = pod
        index.insert(key, under: pod.topics)
        for (selector, scope) in pod.selectors { index.insert(key, selecting: selector, in: scope) }
        if let ended = EndedPod(pod) { endedPods.insert(ended) }
        if pod.isBeingDeleted { departing.remove(pod.uid) }
        if pod.nodeName != nil || assumed[key]?.uid != pod.uid { assumed[key] = nil }
        enter(pod)
        fresh[key] = waiting.contains(key) ? document.json : nil
    }

    /// A Pod with its document, which need not be read anew in the step in which it came.
    func podWithDocument(_ key: ObjectKey) -> PodRecord? {
        pods[key].map { $0.keeping(fresh[key].map(Pod.init) ?? $0.parse()) }
    }

    /// An object's document, which need not be read anew in the step in which it came.
    func document(of record: ObjectRecord) -> JSON { fresh[record.key] ?? record.parse() }

    /// The step is over.
    mutating func forgetFreshDocuments() { fresh.removeAll(keepingCapacity: true) }

    private mutating func unindex(_ record: ObjectRecord) {
        let key = record.key
        keysByType[key.resource]?[key.namespace]?.remove(key)
        if keysByType[key.resource]?[key.namespace]?.isEmpty == true {
            keysByType[key.resource]?[key.namespace] = nil
        }
        index.remove(key, from: record.topics)
        for selector in record.selectors { index.remove(key, selecting: selector, in: .init(key)) }
        if recordByUID[record.uid]?.key == key {
            recordByUID[record.uid] = nil
            if !dependents(ofUID: record.uid).isEmpty { missingOwners.insert(record.uid) }
        }
        for owner in record.owners where dependents(ofUID: owner.uid).isEmpty {
            missingOwners.remove(owner.uid)
        }
        switch key.resource {
        case .nodes: nodes[key.name] = nil
        case .services: exposedServices.remove(key)
        case .persistentVolumes:
            if let volume = CSIVolume(VolumeRecord(record)) {
                Self.remove(key, from: &csiVolumesByName, at: volume.name)
            }
        case .volumeAttachments:
            let node: String = VolumeAttachment(record.parse()).nodeName
            Self.remove(key, from: &attachmentsByNode, at: node)
        case .customResourceDefinitions:
            definitions[CustomResource.names(ofDefinition: key.name).group]?[key.name] = nil
        case .apiServices: remoteAPIServices.remove(key)
        default: break
        }
        fresh[key] = nil
        guard let pod = pods.removeValue(forKey: key) else { return }
        index.remove(key, from: pod.topics)
        for (selector, scope) in pod.selectors { index.remove(key, selecting: selector, in: scope) }
        if let ended = EndedPod(pod) { endedPods.remove(ended) }
        leave(pod)
    }

    /// Counts the Pod on its Node, or among those that wait for one.
    private mutating func enter(_ pod: PodRecord) {
        if let node = node(of: pod) {
            ledgers[node, default: NodeLedger()].add(pod)
            count(pod, on: node, 1)
        } else if !pod.isFinished, !isDeparting(pod) {
            waiting.insert(pod.key)
            parked.insert(pod.key)
            nominate(pod.key, on: pod.nominatedNode)
        }
    }

    private mutating func leave(_ pod: PodRecord) {
        endWaiting(pod)
        guard let node = node(of: pod) else { return }
        ledgers[node]?.remove(pod)
        if ledgers[node]?.isEmpty ?? false { ledgers[node] = nil }
        count(pod, on: node, -1)
    }

    /// Follows a change of the Node's ledger.
    private mutating func count(_ pod: PodRecord, on node: String, _ change: Int) {
        nodeTable.setUsage(of: node, ledger(node))
        guard let owner = pod.controllerUID, !pod.isFinished, !pod.isBeingDeleted else { return }
        let count: Int = (replicaCounts[owner]?[node] ?? 0) + change
        replicaCounts[owner, default: [:]][node] = count > 0 ? count : nil
        if replicaCounts[owner]?.isEmpty == true { replicaCounts[owner] = nil }
    }

    private mutating func endWaiting(_ pod: PodRecord) {
        waiting.remove(pod.key)
        parked.remove(pod.key)
        nominate(pod.key, on: nil)
    }

    private static func remove<Key: Hashable>(
        _ key: ObjectKey, from index: inout [Key: Set<ObjectKey>], at place: Key
    ) {
        index[place]?.remove(key)
        if index[place]?.isEmpty ?? false { index[place] = nil }
    }
}

extension ClusterState {
    /// Counts an object as going from the moment its deletion is asked for.
    mutating func beginDeletion(of key: ObjectKey) -> ObjectChange? {
        guard let record = objects[key], departing.insert(record.uid).inserted else { return nil }
        if let pod = pods[key] { endWaiting(pod) }
        return ObjectChange(key: key, old: record, new: record, oldPod: pods[key])
    }

    /// The deletion was refused.
    mutating func cancelDeletion(of key: ObjectKey, uid: String) -> ObjectChange? {
        guard departing.remove(uid) != nil, let record = objects[key], record.uid == uid
        else { return nil }
        if let pod = pods[key], node(of: pod) == nil { enter(pod) }
        return ObjectChange(key: key, old: record, new: record, oldPod: pods[key])
    }

    /// Keeps room for a Pod that waits, from the moment this is asked for; nil: nowhere.
    mutating func nominate(_ key: ObjectKey, on node: String?) {
        if let old = nominations.removeValue(forKey: key) {
            Self.remove(key, from: &nominees, at: old)
        }
        guard let node, waiting.contains(key) else { return }
        nominations[key] = node
        nominees[node, default: []].insert(key)
    }

    /// Counts a Pod on a Node from the moment its binding is asked for.
    mutating func assume(_ key: ObjectKey, on node: String) {
        guard let pod = pods[key], pod.nodeName == nil else { return }
        leave(pod)
        assumed[key] = (pod.uid, node)
        enter(pod)
    }

    /// The binding was refused.
    mutating func cancelAssumption(of key: ObjectKey, uid: String) -> ObjectChange? {
        guard let assumption = assumed[key], assumption.uid == uid else { return nil }
        guard let pod = pods[key] else {
            assumed[key] = nil
            return nil
        }
        leave(pod)
        assumed[key] = nil
        enter(pod)
        return objects[key].map {
            ObjectChange(key: key, old: $0, new: $0, oldPod: pods[key])
        }
    }
}
