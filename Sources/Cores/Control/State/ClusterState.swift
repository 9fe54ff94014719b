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
    private var keys: [Resource: [String: Set<ObjectKey>]] = [:]
    /// Pods and ReplicaSets that no controller manages.
    private var unmanaged: [Scope: Set<ObjectKey>] = [:]
    private var podsByLabel: [ScopedLabel: Set<ObjectKey>] = [:]
    /// Services by the first member of their selector.
    private var servicesBySelector: [ScopedLabel: Set<ObjectKey>] = [:]
    /// Services that are reached from outside, or still have the load balancer's condition.
    private(set) var exposedServices: Set<ObjectKey> = []
    private var podsByClaim: [ObjectKey: Set<ObjectKey>] = [:]
    /// PersistentVolumes by the claim that they are for; those that are free under nil.
    private var volumesByClaim: [ObjectKey?: Set<ObjectKey>] = [:]
    /// PersistentVolumes by ``CSIVolume/name``.
    private(set) var csiVolumesByName: [String: Set<ObjectKey>] = [:]
    private(set) var attachmentsByNode: [String: Set<ObjectKey>] = [:]
    /// Claims that are not bound yet.
    private var unbound: Set<ObjectKey> = []
    private var keysByOwner: [String: Set<ObjectKey>] = [:]
    private var recordByUID: [String: ObjectRecord] = [:]
    /// CustomResourceDefinitions by the group of their resources and by name.
    private var definitions: [String: [String: DefinitionRecord]] = [:]
    /// The APIServices of other servers, by the Services of these.
    private var apiServices: [ObjectKey: Set<ObjectKey>] = [:]
    /// Pods that name no Node and are not finished or going.
    private var waiting: Set<ObjectKey> = []
    /// Those of them that are not in the scheduler's queue. A change that may let Pods fit names
    /// only these, or each binding would cost as much as there are Pods behind it.
    private var parked: Set<ObjectKey> = []
    /// Those of them for which room is being made, by Node.
    private var nominees: [String: Set<ObjectKey>] = [:]
    /// The same Nodes by Pod.
    private var nominations: [ObjectKey: String] = [:]

    private var choosy: Set<ObjectKey> = []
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

    /// A type within a namespace.
    private struct Scope: Hashable {
        let resource: Resource
        let namespace: String

        init(_ key: ObjectKey) {
            resource = key.resource
            namespace = key.namespace
        }

        init(_ resource: Resource, _ namespace: String) {
            self.resource = resource
            self.namespace = namespace
        }
    }

    /// A label of an object, or a label that a selector asks for, within a namespace.
    private struct ScopedLabel: Hashable {
        let namespace: String
        let name: String
        let value: String
    }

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

    /// All objects of a type, in the order of their keys.
    package func records(_ resource: Resource) -> [ObjectRecord] {
        keys(resource).compactMap { objects[$0] }
    }

    /// The types of which there are objects, in order.
    package var resources: [Resource] { keys.keys.sorted() }

    package func keys(_ resource: Resource) -> [ObjectKey] {
        (keys[resource] ?? [:]).values.flatMap { $0 }.sorted()
    }

    /// In an order that is the same on every node.
    var allKeys: [ObjectKey] {
        keys.sorted { $0.key < $1.key }.flatMap { _, namespaces in
            namespaces.sorted { $0.key < $1.key }.flatMap { $0.value.sorted() }
        }
    }

    /// All objects in a namespace, of any type.
    package func keys(inNamespace namespace: String) -> [ObjectKey] {
        keys.values.flatMap { $0[namespace] ?? [] }.sorted()
    }

    /// Objects of a type in a namespace.
    package func records(_ resource: Resource, inNamespace namespace: String) -> [ObjectRecord] {
        (keys[resource]?[namespace] ?? []).sorted().compactMap { objects[$0] }
    }

    /// Pods or ReplicaSets in a namespace that no controller manages.
    func unmanaged(_ resource: Resource, inNamespace namespace: String) -> [ObjectRecord] {
        (unmanaged[Scope(resource, namespace)] ?? []).sorted().compactMap { objects[$0] }
    }

    /// Pods with all these labels; none when there are no labels.
    func pods(withLabels labels: [(String, String)], inNamespace namespace: String) -> [PodRecord] {
        let sets = labels.map { label in
            podsByLabel[
                ScopedLabel(namespace: namespace, name: label.0, value: label.1), default: []]
        }
        guard let fewest = sets.min(by: { $0.count < $1.count }) else { return [] }
        return fewest.sorted().compactMap { pods[$0] }.filter { pod in
            labels.allSatisfy { pod.labels[$0.0] == $0.1 }
        }
    }

    /// Pods with a volume that is the claim's.
    func pods(using claim: ObjectKey) -> [PodRecord] {
        (podsByClaim[claim] ?? []).sorted().compactMap { pods[$0] }
    }

    /// The volumes that are for the claim; for nil, those that are free.
    func volumes(for claim: ObjectKey?) -> [VolumeRecord] {
        (volumesByClaim[claim] ?? []).sorted().compactMap { objects[$0] }.map(VolumeRecord.init)
    }

    var unboundClaims: [ObjectKey] { unbound.sorted() }

    /// Services in a namespace whose selector these labels satisfy.
    func services(
        selecting labels: [String: String], inNamespace namespace: String
    ) -> [ObjectKey] {
        var keys: Set<ObjectKey> = []
        for (name, value) in labels {
            let label = ScopedLabel(namespace: namespace, name: name, value: value)
            for key in servicesBySelector[label] ?? [] {
                let selector = objects[key]?.selector ?? []
                if selector.allSatisfy({ labels[$0.0] == $0.1 }) { keys.insert(key) }
            }
        }
        return keys.sorted()
    }

    package func node(named name: String) -> NodeRecord? { nodes[name] }

    /// All Nodes by name.
    package var sortedNodes: [NodeRecord] { nodeTable.nodes }

    /// Objects that name this UID among their owners.
    package func dependents(ofUID uid: String) -> [ObjectKey] {
        (keysByOwner[uid] ?? []).sorted()
    }

    /// Objects that name owners which are not there.
    var bereft: [ObjectKey] {
        keysByOwner.filter { recordByUID[$0.key] == nil }.values.flatMap { $0 }.sorted()
    }

    /// The CustomResourceDefinitions of a group, in the order of their names.
    func definitions(inGroup group: String) -> [DefinitionRecord] {
        (definitions[group] ?? [:]).values.sorted { $0.key < $1.key }
    }

    /// The APIServices whose server is behind a Service.
    func apiServices(behind service: ObjectKey) -> [ObjectKey] {
        apiServices.isEmpty ? [] : (apiServices[service] ?? []).sorted()
    }

    /// All APIServices whose group versions other servers serve.
    var remoteAPIServices: [ObjectKey] {
        apiServices.isEmpty ? [] : apiServices.values.joined().sorted()
    }

    func definition(_ key: ObjectKey) -> DefinitionRecord? {
        definitions[CustomResource.names(ofDefinition: key.name).group]?[key.name]
    }

    /// The objects of a type that this UID controls.
    func records(_ resource: Resource, controlledBy uid: String) -> [ObjectRecord] {
        dependents(ofUID: uid).compactMap { objects[$0] }.filter {
            $0.key.resource == resource && $0.controller?.uid == uid
        }
    }

    /// Pods that this UID controls.
    package func pods(controlledBy uid: String) -> [PodRecord] {
        dependents(ofUID: uid).compactMap { pods[$0] }.filter { $0.controllerUID == uid }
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

    var hasNominees: Bool { !nominees.isEmpty }

    /// The Nodes that keep room for a Pod, in no order.
    var nominatedNodes: some Sequence<String> { nominees.keys }

    /// Pods with wishes about the Pods near them, in no order.
    var podsWithAffinity: [PodRecord] { choosy.compactMap { pods[$0] } }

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
            old ?? owner.flatMap { keysByOwner[$0.uid]?.first }.flatMap { objects[$0] }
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
        leaseHolders.follow(change, at: now)
        if key.resource == .nodes, let old, Node(old.json).isReady != Node(record.json).isReady {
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
        leaseHolders.follow(change, at: now)
        return change
    }

    private mutating func index(_ record: ObjectRecord, _ object: StoredObject) {
        let key = record.key
        keys[key.resource, default: [:]][key.namespace, default: []].insert(key)
        for owner in record.owners { keysByOwner[owner.uid, default: []].insert(key) }
        if record.controller == nil, key.resource == .pods || key.resource == .replicaSets {
            unmanaged[Scope(key), default: []].insert(key)
        }
        if let label = selectorLabel(of: record) {
            servicesBySelector[label, default: []].insert(key)
        }
        recordByUID[record.uid] = record
        switch key.resource {
        case .pods: indexPod(record, Pod(object.json))
        case .nodes:
            let node: NodeRecord = NodeRecord(record)
            nodes[key.name] = node
            nodeTable.set(node, load(of: node))
        case .persistentVolumes:
            volumesByClaim[VolumeRecord(record).claim, default: []].insert(key)
            if let volume = CSIVolume(VolumeRecord(record)) {
                csiVolumesByName[volume.name, default: []].insert(key)
            }
        case .volumeAttachments:
            attachmentsByNode[VolumeAttachment(record.json).nodeName, default: []].insert(key)
        case .persistentVolumeClaims where !ClaimRecord(record).isBound: unbound.insert(key)
        case .customResourceDefinitions:
            let definition = DefinitionRecord(key, object.json)
            definitions[definition.group, default: [:]][key.name] = definition
        case .apiServices:
            if let served = RemoteGroupVersion(apiService: object.json) {
                apiServices[served.service, default: []].insert(key)
            }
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
        for claim in pod.claims { podsByClaim[claim, default: []].insert(key) }
        for label in scopedLabels(of: pod) { podsByLabel[label, default: []].insert(key) }
        if pod.affinity != nil { choosy.insert(key) }
        if pod.isBeingDeleted { departing.remove(pod.uid) }
        if pod.nodeName != nil || assumed[key]?.uid != pod.uid { assumed[key] = nil }
        enter(pod)
        fresh[key] = waiting.contains(key) ? document.json : nil
    }

    /// A Pod with its document, which need not be read anew in the step in which it came.
    func podWithDocument(_ key: ObjectKey) -> PodRecord? {
        pods[key].map { $0.keeping(fresh[key].map(Pod.init) ?? $0.pod) }
    }

    /// An object's document, which need not be read anew in the step in which it came.
    func document(of record: ObjectRecord) -> JSON { fresh[record.key] ?? record.json }

    /// The step is over.
    mutating func forgetFreshDocuments() { fresh.removeAll(keepingCapacity: true) }

    private mutating func unindex(_ record: ObjectRecord) {
        let key = record.key
        Self.remove(key, from: &keys[key.resource, default: [:]], at: key.namespace)
        Self.remove(key, from: &unmanaged, at: Scope(key))
        if let label = selectorLabel(of: record) {
            Self.remove(key, from: &servicesBySelector, at: label)
        }
        for owner in record.owners { Self.remove(key, from: &keysByOwner, at: owner.uid) }
        if recordByUID[record.uid]?.key == key { recordByUID[record.uid] = nil }
        switch key.resource {
        case .nodes: nodes[key.name] = nil
        case .services: exposedServices.remove(key)
        case .persistentVolumes:
            Self.remove(key, from: &volumesByClaim, at: VolumeRecord(record).claim)
            if let volume = CSIVolume(VolumeRecord(record)) {
                Self.remove(key, from: &csiVolumesByName, at: volume.name)
            }
        case .volumeAttachments:
            Self.remove(key, from: &attachmentsByNode, at: VolumeAttachment(record.json).nodeName)
        case .persistentVolumeClaims: unbound.remove(key)
        case .customResourceDefinitions:
            definitions[CustomResource.names(ofDefinition: key.name).group]?[key.name] = nil
        case .apiServices:
            if let served = RemoteGroupVersion(apiService: record.json) {
                Self.remove(key, from: &apiServices, at: served.service)
            }
        default: break
        }
        fresh[key] = nil
        guard let pod = pods.removeValue(forKey: key) else { return }
        for claim in pod.claims { Self.remove(key, from: &podsByClaim, at: claim) }
        for label in scopedLabels(of: pod) { Self.remove(key, from: &podsByLabel, at: label) }
        choosy.remove(key)
        leave(pod)
    }

    private func scopedLabels(of pod: PodRecord) -> [ScopedLabel] {
        pod.labels.map {
            ScopedLabel(namespace: pod.key.namespace, name: $0.key, value: $0.value)
        }
    }

    private func selectorLabel(of record: ObjectRecord) -> ScopedLabel? {
        guard record.key.resource == .services else { return nil }
        return record.selector.first.map {
            ScopedLabel(namespace: record.key.namespace, name: $0.0, value: $0.1)
        }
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

    package func isAssumed(_ key: ObjectKey) -> Bool { assumed[key] != nil }
}
