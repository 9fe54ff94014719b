import Base
import JSON
import Objects

/// Writes the status of LoadBalancer Services. All share one key, so that no two get the same
/// address or port.
enum LoadBalancerController: Controller {
    private static let component: String = "podmesh-load-balancer"
    /// How long another controller may take before a Service is told that nobody serves it.
    private static let patience: Span = .seconds(10)

    static func keys(affectedBy change: ObjectChange, in state: ClusterState) -> [ObjectKey] {
        let isRelevant: Bool =
            switch change.key.resource {
            case .services:
                state.exposedServices.contains(change.key)
                    || change.old.map { ExposedService($0.parse()).isExposed } ?? false
            case .nodes: true
            case .configMaps: change.key == ClusterSettings.key
            case .pods: (state.pod(change.key) ?? change.oldPod)?.hostPorts.isEmpty == false
            case .endpointSlices:
                change.record?.labels[EndpointSlices.serviceLabel].map {
                    state.exposedServices.contains(
                        ObjectKey(.services, namespace: change.key.namespace, name: $0))
                } ?? false
            default: false
            }
        return isRelevant && !state.exposedServices.isEmpty ? [ClusterSettings.key] : []
    }

    static func reconcile(
        _ key: ObjectKey, in state: ClusterState, _ context: ControlContext
    ) -> Reconciliation {
        let settings: ClusterSettings = ClusterSettings(state.record(key)?.parse() ?? [:])
        let services: [ExposedService] = servedFirst(in: state)
        let ours: [ExposedService] =
            settings.isLoadBalancerEnabled ? services.filter(\.wantsLoadBalancer) : []
        var result: Reconciliation = Reconciliation()
        for (service, placement) in zip(ours, place(ours, among: services, settings, in: state))
        where !setFinalizer(!service.isBeingDeleted, of: service, in: state, &result) {
            write(placement, to: service, in: state, context, &result)
        }
        for service in services where !settings.isLoadBalancerEnabled || !service.wantsLoadBalancer
        {
            release(service, in: state, context, &result)
        }
        if result.proposals.count > context.configuration.burstMax {
            result.proposals.removeLast(result.proposals.count - context.configuration.burstMax)
            result.requeue(after: .zero)
        }
        return result
    }

    /// Returns whether that takes a write. The finalizer is added only beside this controller's
    /// condition, by which it is later told from a cloud provider's.
    private static func setFinalizer(
        _ isWanted: Bool, of service: ExposedService, in state: ClusterState,
        _ result: inout Reconciliation
    ) -> Bool {
        let finalizer: String = ExposedService.finalizer
        guard service.metadata.finalizers.contains(finalizer) != isWanted,
            let record = state.record(service.key)
        else { return false }
        guard isWanted else {
            result.propose(
                .removeFinalizer(finalizer, from: record.key, uid: record.uid),
                why: "it is no longer served")
            return true
        }
        guard service.isManaged else { return false }
        result.propose(.addFinalizer(finalizer, to: record), why: "it is served")
        return true
    }

    /// Those that have an address come first, and then the older ones.
    private static func servedFirst(in state: ClusterState) -> [ExposedService] {
        let ranked: [(rank: (Int, WallTime, ObjectKey), service: ExposedService)] =
            state.exposedServices.compactMap { state.record($0) }.map { record in
                let service: ExposedService = ExposedService(record.parse())
                return ((service.ingress.isEmpty ? 1 : 0, record.createdAt, record.key), service)
            }
        return ranked.sorted { $0.rank < $1.rank }.map(\.service)
    }

    private static func place(
        _ ours: [ExposedService], among services: [ExposedService], _ settings: ClusterSettings,
        in state: ClusterState
    ) -> [LoadBalancerPlacement] {
        guard !ours.isEmpty else { return [] }
        guard let pool = settings.pool else {
            let message: String =
                "loadBalancer.addresses in the ConfigMap kube-system/podmesh-settings is "
                + "malformed; set it in a server's configuration and restart that daemon"
            return ours.map {
                LoadBalancerPlacement(addresses: $0.addresses, problem: ("InvalidPool", message))
            }
        }
        let nodes: [Node] = state.records(.nodes).map { Node($0.parse()) }
        func explained(_ placement: LoadBalancerPlacement, _ service: ExposedService)
            -> LoadBalancerPlacement
        {
            guard placement.problem == nil,
                let message = NodeEligibility.problem(of: service, among: nodes, in: state)
            else { return placement }
            return LoadBalancerPlacement(
                addresses: placement.addresses, problem: (NodeEligibility.reason, message))
        }
        guard pool.isEmpty else {
            var allocator: PoolAllocator = PoolAllocator(
                pool: pool, services: services, nodes: nodes)
            return ours.map { explained(allocator.place($0), $0) }
        }
        var allocator: NodePortAllocator = NodePortAllocator(
            services: services, nodes: nodes, settings, in: state)
        return ours.map { explained(allocator.place($0), $0) }
    }

    private static func write(
        _ placement: LoadBalancerPlacement, to service: ExposedService, in state: ClusterState,
        _ context: ControlContext, _ result: inout Reconciliation
    ) {
        guard let record = state.record(service.key) else { return }
        if let (reason, message) = placement.problem {
            result.events.append(event(about: service, isWarning: true, reason, message))
        }
        let isServed: Bool = !placement.addresses.isEmpty
        let idle: String =
            service.keepsExternalTraffic ? "no Ready node has a ready endpoint" : "no node is Ready"
        let (reason, message): (String, String) =
            placement.problem ?? (isServed ? ("Serving", "") : ("NoNodes", idle))
        var status: JSON = record.parseStatus()
        var conditions: ConditionList = ConditionList(status["conditions"], now: context.wall)
        // An address of the pool stays assigned while no node may announce it.
        let isReady: Bool = isServed && reason != NodeEligibility.reason
        conditions.set(
            ExposedService.conditionType, isReady ? "True" : "False", reason: reason,
            message: message, renewing: conditions[ExposedService.conditionType]?.message != message
        )
        status["conditions"] = conditions.json
        let ingress: [JSON] = placement.addresses.map { ["ip": .string("\($0)"), "ipMode": "VIP"] }
        status["loadBalancer"] = isServed ? ["ingress": .array(ingress)] : [:]
        result.proposeStatus(status, of: record, why: "it says where the Service is served")
    }

    /// Takes back what this controller wrote, and leaves the Service to another.
    private static func release(
        _ service: ExposedService, in state: ClusterState, _ context: ControlContext,
        _ result: inout Reconciliation
    ) {
        guard let record = state.record(service.key) else { return }
        if service.isManaged {
            if setFinalizer(false, of: service, in: state, &result) { return }
            var status: JSON = record.parseStatus()
            var conditions: ConditionList = ConditionList(status["conditions"], now: context.wall)
            conditions.remove(ExposedService.conditionType)
            status["conditions"] = conditions.conditions.isEmpty ? nil : conditions.json
            status["loadBalancer"] = [:]
            return result.proposeStatus(status, of: record, why: "it is no longer served")
        }
        guard service.wantsLoadBalancer || service.isBeingDeleted, service.ingress.isEmpty
        else { return }
        let due: WallTime = (service.metadata.deletionTimestamp ?? record.createdAt) + patience
        guard due <= context.wall else { return result.requeue(after: due - context.wall) }
        // Nobody has given it an address, so its finalizer came with it from another cluster.
        guard !service.isBeingDeleted else {
            _ = setFinalizer(false, of: service, in: state, &result)
            return
        }
        result.events.append(
            event(
                about: service, isWarning: false, "LoadBalancerDisabled",
                "no controller has assigned an address; to use the built-in one, set "
                    + "loadBalancer.enabled in a server's configuration and restart its daemon"))
    }

    private static func event(
        about service: ExposedService, isWarning: Bool, _ reason: String, _ message: String
    ) -> EventDraft {
        EventDraft(
            about: service.key, uid: service.uid, isWarning: isWarning, reason: reason,
            message: message, component: component)
    }
}
