import Base
import JSON
package import Objects

/// Shows who has which address of the Service network: an IPAddress for each of a Service's, as
/// Kubernetes' allocator keeps them. podmesh allocates from the Services themselves, so these are
/// made and removed after the fact, and one that somebody deleted comes back. Blocks of addresses
/// are told to be ready, and stay while somebody has an address that is in no other.
package enum ServiceAddressController: Controller {
    static let blockFinalizer = "networking.k8s.io/service-cidr-finalizer"
    private static let manager = "ipallocator.k8s.io"

    package static func keys(
        affectedBy change: ObjectChange, in state: ClusterState
    ) -> [ObjectKey] {
        switch change.key.resource {
        case .services:
            let (old, new) = (addresses(of: change.old), addresses(of: change.new))
            return old == new ? [] : [change.key] + old.map(key)
        case .ipAddresses:
            // Only an address that goes can free a block.
            return [change.key] + [change.old, change.new].compactMap(parent)
                + (change.new == nil ? leavingBlocks(in: state) : [])
        case .serviceCIDRs: return [change.key] + leavingBlocks(in: state)
        default: return []
        }
    }

    package static func reconcile(
        _ key: ObjectKey, in state: ClusterState, _ context: ControlContext
    ) -> Reconciliation {
        guard let record = state.record(key) else { return .nothing }
        var result = Reconciliation()
        guard !record.isBeingDeleted else {
            if key.resource == .serviceCIDRs { dismiss(record, in: state, context, &result) }
            return result
        }
        if key.resource == .serviceCIDRs {
            welcome(record, context, &result)
        } else if key.resource == .services {
            for address in addresses(of: record) where state.record(Self.key(address)) == nil {
                result.propose(
                    .create(.ipAddresses, document(address, of: key)),
                    why: "the Service has the address")
            }
        } else if record.labels["ipaddress.kubernetes.io/managed-by"] == manager,
            !addresses(of: parent(record).flatMap { state.record($0) }).contains(key.name)
        {
            result.propose(.delete(key, uid: record.uid), why: "no Service has the address")
        }
        return result
    }

    private static func welcome(
        _ block: ObjectRecord, _ context: ControlContext, _ result: inout Reconciliation
    ) {
        guard block.finalizers.contains(blockFinalizer) else {
            return result.propose(
                .addFinalizer(blockFinalizer, to: block), why: "its addresses may be in use")
        }
        setReady(
            true, reason: "", "Kubernetes Service CIDR is ready", of: block, context, &result)
    }

    /// Lets a block go that is deleted, when nobody needs it any more.
    private static func dismiss(
        _ block: ObjectRecord, in state: ClusterState, _ context: ControlContext,
        _ result: inout Reconciliation
    ) {
        guard block.finalizers.contains(blockFinalizer) else { return }
        let own = networks(of: block)
        let others = state.records(.serviceCIDRs).filter { !$0.isBeingDeleted }.flatMap(networks)
        let isNeeded = state.keys(.ipAddresses).compactMap { IPv4Address($0.name) }
            .contains { address in
                own.contains { $0.contains(address) } && !others.contains { $0.contains(address) }
            }
        guard !isNeeded else {
            return setReady(
                false, reason: "Terminating",
                "There are still IPAddresses referencing the ServiceCIDR, please remove them or "
                    + "create a new ServiceCIDR", of: block, context, &result)
        }
        result.propose(
            .removeFinalizer(blockFinalizer, from: block.key, uid: block.uid),
            why: "nobody has an address of it")
    }

    private static func setReady(
        _ isReady: Bool, reason: String, _ message: String, of block: ObjectRecord,
        _ context: ControlContext, _ result: inout Reconciliation
    ) {
        var status = block.parseStatus()
        var list = ConditionList(status["conditions"], now: context.wall)
        list.set("Ready", isReady ? "True" : "False", reason: reason, message: message)
        status["conditions"] = list.json
        result.proposeStatus(
            status, of: block, why: "it says whether Services may have its addresses")
    }

    private static func leavingBlocks(in state: ClusterState) -> [ObjectKey] {
        Array(state.index[.beingDeleted(.init(.serviceCIDRs))])
    }

    private static func networks(of block: ObjectRecord) -> [IPv4Network] {
        block.parseSpec()["cidrs"].strings.compactMap { IPv4Network($0) }
    }

    private static func key(_ address: String) -> ObjectKey {
        ObjectKey(.ipAddresses, name: address)
    }

    private static func addresses(of service: ObjectRecord?) -> [String] {
        let all = service?.parseSpec()["clusterIPs"]?.array ?? []
        return all.compactMap(\.string).filter { !$0.isEmpty && $0 != "None" }
    }

    private static func parent(_ address: ObjectRecord?) -> ObjectKey? {
        guard let parent = address?.parseSpec()["parentRef"], parent["resource"] == "services",
            let name = parent["name"]?.string
        else { return nil }
        return ObjectKey(.services, namespace: parent["namespace"]?.string ?? "", name: name)
    }

    private static func document(_ address: String, of service: ObjectKey) -> JSON {
        [
            "apiVersion": .string(Resource.ipAddresses.apiVersion), "kind": "IPAddress",
            "metadata": [
                "name": .string(address),
                "labels": [
                    "ipaddress.kubernetes.io/ip-family": "IPv4",
                    "ipaddress.kubernetes.io/managed-by": .string(manager),
                ],
            ],
            "spec": [
                "parentRef": [
                    "resource": "services", "namespace": .string(service.namespace),
                    "name": .string(service.name),
                ]
            ],
        ]
    }
}
