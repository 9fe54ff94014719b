import Base
import JSON
package import Objects

/// Lists the Pods behind each Service with a selector, in its Endpoints and its EndpointSlices
/// (`endpoint-controller` and `endpointslice-controller`).
///
/// A Pod on a machine that the mesh declared failed is not ready here, whatever its status says,
/// and is left out when its eviction was asked for. With a Service its Endpoints go, whoever wrote
/// them.
package enum EndpointsController: Controller {
    package static func keys(
        affectedBy change: ObjectChange, in state: ClusterState
    ) -> [ObjectKey] {
        let namespace = change.key.namespace
        switch change.key.resource {
        case .services: return [change.key]
        case .endpoints:
            // What a user wrote may come before its Service.
            let key = ObjectKey(.services, namespace: namespace, name: change.key.name)
            let isOurs = change.record?.labels[EndpointsObject.managedByLabel] != nil
            return isOurs || state.record(key) != nil ? [key] : []
        case .endpointSlices:
            return [change.old, change.new].compactMap { $0?.labels[EndpointSlices.serviceLabel] }
                .map { ObjectKey(.services, namespace: namespace, name: $0) }
                .filter { state.record($0) != nil }
        case .pods:
            // An evicted Pod stays in its Service for as long as its successors start.
            guard !state.failover.evicted.isEmpty || change.oldPod?.disruptedSince != nil
                || !areAlike(change.oldPod, state.pod(change.key))
            else { return [] }
            return Set([change.old, change.new].compactMap { $0?.labels }).flatMap {
                state.keys(.services, selecting: $0, inNamespace: namespace)
            }
        default: return []
        }
    }

    /// Whether a Pod's endpoint stays as it is. Most changes of a starting Pod leave it so, and a
    /// reconciliation visits all Pods of the Service.
    private static func areAlike(_ old: PodRecord?, _ new: PodRecord?) -> Bool {
        guard old?.endpoint.address != nil || new?.endpoint.address != nil else { return true }
        // The same record stands for a change of its node, or of its deletion.
        guard let old, let new, old !== new else { return false }
        return old.uid == new.uid && old.labels == new.labels && old.endpoint == new.endpoint
            && (old.nodeName, old.isReady, old.isFinished, old.isBeingDeleted)
                == (new.nodeName, new.isReady, new.isFinished, new.isBeingDeleted)
    }

    package static func reconcile(
        _ key: ObjectKey, in state: ClusterState, _ context: ControlContext
    ) -> Reconciliation {
        var result = Reconciliation()
        let endpointsKey = ObjectKey(.endpoints, namespace: key.namespace, name: key.name)
        guard let service = state.record(key) else {
            if let orphan = state.record(endpointsKey), !orphan.isBeingDeleted {
                result.propose(
                    .delete(endpointsKey, uid: orphan.uid), why: "its Service is gone")
            }
            return result
        }
        guard !service.selectors.isEmpty else {
            return .refused("it has no selector; its endpoints are somebody else's")
        }
        if let namespace = state.record(ObjectKey(.namespaces, name: key.namespace)),
            namespace.isBeingDeleted
        {
            return .refused("its namespace is being deleted")
        }
        var ports = ServicePorts(of: service)
        var members = state.pods(behind: key)
            .compactMap { ServiceMember($0, of: service, &ports, in: state) }
        if !state.failover.evicted.isEmpty, !members.contains(where: \.isReady) {
            for index in members.indices { members[index].stayForReplacement(in: state) }
        }
        EndpointsObject.update(
            service, members, existing: state.record(endpointsKey), &result)
        let slices = EndpointSlices.all(of: service, madeBy: EndpointSlices.manager, in: state)
        EndpointSlices.update(service, members, existing: slices, &result)
        return result
    }
}

/// One Pod behind a Service.
struct ServiceMember {
    let address: String
    let hostname: String?
    let nodeName: String?
    let zone: String?
    let reference: JSON
    let uid: String
    private let portList: ServicePorts.List
    private(set) var isReady: Bool
    let isServing: Bool
    private(set) var isTerminating: Bool

    /// Nil when the Pod cannot be reached: without an address, finished or evicted for good.
    init?(
        _ record: PodRecord, of service: ObjectRecord, _ ports: inout ServicePorts,
        in state: ClusterState
    ) {
        let endpoint = record.endpoint
        guard !record.isFinished, let address = endpoint.address, !address.isEmpty
        else { return nil }
        nodeName = record.nodeName
        let isLost = nodeName.map(state.isMachineLost) ?? false
        if isLost, state.isDeletionUnderWay(uid: record.uid) { return nil }
        self.address = address
        let isNamed = endpoint.subdomain == service.key.name
        hostname = isNamed ? endpoint.hostname : nil
        zone = nodeName.flatMap { state.node(named: $0)?.labels["topology.kubernetes.io/zone"] }
        uid = record.uid
        reference = [
            "kind": "Pod", "namespace": .string(record.key.namespace),
            "name": .string(record.key.name), "uid": .string(record.uid),
        ]
        portList = ports.list(on: endpoint)
        isServing = record.isReady && !isLost
        isTerminating = state.isDeparting(record)
        let publishes = service.parseSpec()["publishNotReadyAddresses"]?.bool ?? false
        isReady = publishes || (isServing && !isTerminating)
    }

    /// Keeps an evicted Pod in a Service that has no other (``DrainController``). Unlike the nodes'
    /// rules, ingress controllers do not fall back on a terminating endpoint.
    mutating func stayForReplacement(in state: ClusterState) {
        guard let key = state.record(uid: uid)?.key, let pod = state.pod(key),
            state.mayAwaitReplacement(pod)
        else { return }
        (isReady, isTerminating) = (true, false)
    }

    /// The Service's ports as this Pod has them.
    var ports: [JSON] { portList.ports }

    /// Members by the ports that they have, in a fixed order.
    static func groups(_ members: [ServiceMember]) -> [(ports: [JSON], members: [ServiceMember])] {
        var groups: [String: (ports: [JSON], members: [ServiceMember])] = [:]
        for member in members {
            groups[member.portList.text, default: (member.ports, [])].members.append(member)
        }
        return groups.keys.sorted().compactMap { groups[$0] }
    }
}

/// The ports of a Service as its Pods have them. They are worked out once for all Pods that name
/// theirs alike: there may be thousands of both.
struct ServicePorts {
    struct List {
        /// Name, number, protocol and application protocol of each.
        let ports: [JSON]
        let text: String
    }

    private let wanted: [JSON]
    private var known: [[PodEndpoint.NamedPort]: List] = [:]

    init(of service: ObjectRecord) { wanted = service.parseSpec()["ports"]?.array ?? [] }

    mutating func list(on pod: PodEndpoint) -> List {
        if let list = known[pod.ports] { return list }
        let ports = wanted.compactMap { port -> JSON? in
            let transport = port["protocol"]?.string ?? "TCP"
            let target = port["targetPort"] ?? port["port"]
            let found = Self.number(of: target, transport, on: pod)
            guard let number = found ?? Self.fallback(target, port) else { return nil }
            var json: JSON = [
                "name": port["name"] ?? "", "port": .integer(number),
                "protocol": .string(transport),
            ]
            if let application = port["appProtocol"] { json["appProtocol"] = application }
            return json
        }
        let list = List(ports: ports, text: JSON.array(ports).text)
        known[pod.ports] = list
        return list
    }

    /// A target of 0 or "" stands for the Service's own port.
    private static func fallback(_ target: JSON?, _ port: JSON) -> Int64? {
        target?.string == "" || target?.integer == 0 ? port["port"]?.integer : nil
    }

    private static func number(
        of target: JSON?, _ transport: String, on pod: PodEndpoint
    ) -> Int64? {
        if let number = target?.integer { return number > 0 ? number : nil }
        guard let name = target?.string, !name.isEmpty else { return nil }
        return pod.port(named: name, transport)
    }
}
