import Base
import JSON
package import Objects
import Store
import StoreViews

/// Follows an Ingress, Service, workload, Pod, PVC or Node down to the cause of its trouble. It
/// trusts the objects' current status, and takes Events only to explain that.
package struct Diagnoser: Sendable {
    typealias Hidden = Evidence.Hidden

    let evidence: Evidence
    /// By Pod UID. Ports are not checked without them.
    package var listeners: [String: [Listener]] = [:]
    /// The Pods whose ``listeners`` the findings so far have lacked.
    package internal(set) var unchecked: [Pod] = []
    /// Services often share Pods, and each object may be examined twice.
    var censuses: [String: PodCensus] = [:]

    package init(_ evidence: Evidence) { self.evidence = evidence }

    package mutating func examine(_ key: ObjectKey) -> Finding {
        do {
            guard let json = try evidence.get(key) else { return Self.missing(key) }
            switch key.resource {
            case .ingresses: return try examine(Ingress(json))
            case .services: return try examine(Service(json), port: nil)
            case .pods: return examine(Pod(json))
            case .persistentVolumeClaims: return try examine(Claim(json))
            case .nodes: return examine(Node(json))
            case .cronJobs: return try examine(cronJob: Workload(.cronJobs, json))
            case .jobs: return try examine(job: Workload(.jobs, json))
            default: return try examine(Workload(key.resource, json))
            }
        } catch {
            return Finding(
                .unknown, key, "depends on \(error.key.resource.plural), which you may not read",
                fix: "ask for the role \"view\" in this namespace")
        }
    }

    static func missing(_ key: ObjectKey) -> Finding {
        let place: String = key.namespace.isEmpty ? "" : " in namespace \(key.namespace)"
        return Finding(
            .notFound, key, "does not exist\(place)", fix: "create it, or correct the name")
    }

    // MARK: Nodes

    private func examine(_ node: Node) -> Finding {
        if let finding = evidence.outage(of: node) { return finding }
        let pressures: [Condition] = node.conditions.filter {
            $0.isTrue && $0.type.hasByteSuffix("Pressure")
        }
        guard let pressure = pressures.first else {
            return Finding(
                healthy: node.key, node.isUnschedulable ? "is Ready, and cordoned" : "is Ready")
        }
        return Finding(
            pressure.type == "MemoryPressure" ? .outOfMemory : .unknown, node.key,
            "has \(pressure.type), and evicts Pods", fix: "run \"podmesh doctor\" there")
    }

    /// Nil also if the user may not know.
    func outage(ofNode name: String) -> Finding? {
        let key: ObjectKey = ObjectKey(.nodes, name: name)
        if evidence.lacks(key) {
            return Finding(.nodeDown, key, "is not in the cluster", fix: "join it, or use another")
        }
        if let json = try? evidence.get(key) { return evidence.outage(of: Node(json)) }
        return evidence.lostNodes.contains(name) ? Evidence.silence(of: key) : nil
    }

    // MARK: PVCs

    private func examine(_ claim: Claim) throws(Hidden) -> Finding {
        if let finding = obstacle(in: claim) { return finding }
        if claim.phase == "Bound" { return Finding(healthy: claim.key, "is bound") }
        let user: Pod? = try evidence.list(.pods, in: claim.namespace, mentioning: "\"volumes\"")
            .map(Pod.init).first { $0.claimNames.contains(claim.name) && !$0.isFinished }
        guard let user else {
            return Finding(
                .noPods, claim.key, "is pending, and no Pod uses it",
                fix: "start a Pod that mounts it; it gets its volume with the first")
        }
        return examine(user).under(claim.key, "is pending until its Pod has a node")
    }

    /// What keeps Pods from using it.
    func obstacle(in claim: Claim) -> Finding? {
        let volume: ObjectKey = ObjectKey(.persistentVolumes, name: claim.volumeName)
        switch claim.phase {
        case "Bound":
            // A user who may not read volumes finds that node in the PVC's annotations too.
            return evidence.snapshot[volume]?.parseObject().flatMap(LocalProvisioner.node)
                .flatMap(outage(ofNode:))?.under(claim.key, "has its data on one node")
        case "Lost":
            return Finding(
                .notFound, claim.key, "has lost its volume \(claim.volumeName)",
                fix: "restore it from a backup, or delete the PVC")
        default: break
        }
        if !volume.name.isEmpty, evidence.lacks(volume) {
            return Self.missing(volume).under(claim.key, "is pending")
        }
        guard let event = evidence.events(ofUID: claim.uid, in: claim.namespace).first,
            ["ProvisioningFailed", "FailedBinding", "ExternalProvisioning"].contains(event.reason)
        else { return nil }
        let message: String = "is pending: \(event.message)"
        if event.reason == "ExternalProvisioning" {
            let isRecent: Bool = evidence.isRecent(claim.metadata.creationTimestamp)
            return Finding(starting: claim.key, message, isRecent: isRecent)
        }
        return Finding(
            event.message.namesSomethingMissing ? .notFound : .unschedulable, claim.key, message,
            fix: "recreate the PVC with a class of \"kubectl get storageclasses\" that can serve it"
        )
    }
}

extension Evidence {
    /// Nil while the node is Ready. Its message is podmesh's own; a worker chooses the Node's.
    package func outage(of node: Node) -> Finding? {
        if node.isShuttingDown {
            return Finding(.nodeDown, node.key, "was shut down", fix: "start it")
        }
        if node.readiness == "Unknown" || lostNodes.contains(node.name) {
            return Self.silence(of: node.key)
        }
        guard !node.isReady else { return nil }
        return Finding(.nodeDown, node.key, "is not Ready", fix: "run \"podmesh doctor\" there")
    }

    fileprivate static func silence(of node: ObjectKey) -> Finding {
        Finding(
            .nodeDown, node, "does not respond",
            fix: "check its power, network and daemon; if it is gone for good, run "
                + "\"podmesh members remove \(node.name)\"")
    }
}

extension String {
    /// The words in which the API server and the kubelet say that a reference leads nowhere.
    var namesSomethingMissing: Bool {
        ["not found", "non-existent", "couldn't find key", "no PriorityClass with", "check failed"]
            .contains { containsBytes($0) }
    }
}
