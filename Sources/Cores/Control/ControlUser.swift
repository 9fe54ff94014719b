import Objects

/// The ServiceAccounts in `kube-system` under which Kubernetes runs the controllers that podmesh
/// has too.
package enum ControllerAccount: String, CaseIterable, Sendable {
    case attachDetach = "attachdetach-controller"
    case autoscaler = "horizontal-pod-autoscaler"
    case certificate = "certificate-controller"
    case cronJob = "cronjob-controller"
    case daemonSet = "daemon-set-controller"
    case deployment = "deployment-controller"
    case disruption = "disruption-controller"
    case endpoints = "endpoint-controller"
    case endpointSlice = "endpointslice-controller"
    case endpointSliceMirroring = "endpointslicemirroring-controller"
    case ephemeralVolume = "ephemeral-volume-controller"
    case garbageCollector = "generic-garbage-collector"
    case job = "job-controller"
    case namespace = "namespace-controller"
    case node = "node-controller"
    case podGarbageCollector = "pod-garbage-collector"
    case pvBinder = "persistent-volume-binder"
    case pvProtection = "pv-protection-controller"
    case pvcProtection = "pvc-protection-controller"
    case replicaSet = "replicaset-controller"
    case replication = "replication-controller"
    case resourceQuota = "resourcequota-controller"
    case roleAggregation = "clusterrole-aggregation-controller"
    case rootCAPublisher = "root-ca-cert-publisher"
    case service = "service-controller"
    case serviceAccount = "service-account-controller"
    case serviceCIDRs = "service-cidrs-controller"
    case statefulSet = "statefulset-controller"
    case ttlAfterFinished = "ttl-after-finished-controller"
}

/// Who would make a controller's write in Kubernetes. Policies and webhooks see that user, because
/// their exemptions are written for it.
package enum ControlUser: Sendable, Equatable {
    case account(ControllerAccount)
    case scheduler
    case controllerManager
    /// The only one in `system:masters`. It must create nothing from a user's template.
    case apiServer
    case kubelet(node: String)
}

extension WorkItem {
    /// Some controllers do the work of several in Kubernetes.
    func user(of write: ObjectWrite) -> ControlUser {
        // No other controller force-deletes Pods in Kubernetes, so policies exempt only this one.
        if case .delete(let key, _, 0, _) = write, key.resource == .pods {
            return .account(.podGarbageCollector)
        }
        return switch (controller, write.resource, write) {
        case (.replicaSet, .pods, .patch(_, _, "status")),
            (.replication, .pods, .patch(_, _, "status")):
            .account(.node)
        case (.job, .jobs, .delete): .account(.ttlAfterFinished)
        case (.endpoints, .endpointSlices, _): .account(.endpointSlice)
        case (.storageProtection, .persistentVolumes, _): .account(.pvProtection)
        case (.migrations, .persistentVolumes, _): .account(.pvBinder)
        case (.serviceAccount, .configMaps, _): .account(.rootCAPublisher)
        case (.serviceAddresses, .ipAddresses, _): .apiServer
        default: user
        }
    }

    var user: ControlUser {
        switch controller {
        case .bootstrap, .flowSchemas, .definitions, .apiServices, .eventExpiry, .migrations:
            .apiServer
        case .nodeLifecycle, .nodeAddresses, .leaseRelease, .relocation, .connectionResets, .drain,
            .mobility, .warmImages, .encryption:
            .account(.node)
        case .nodeLeases: .kubelet(node: key.name)
        case .scheduler: .scheduler
        case .accountTokens: .controllerManager
        case .claims, .volumes, .volumeUse: .account(.pvBinder)
        case .attach, .detach: .account(.attachDetach)
        case .podGarbage: .account(.podGarbageCollector)
        case .deployment: .account(.deployment)
        case .replicaSet: .account(.replicaSet)
        case .replication: .account(.replication)
        case .statefulSet: .account(.statefulSet)
        case .daemonSet: .account(.daemonSet)
        case .job: .account(.job)
        case .cronJob: .account(.cronJob)
        case .ephemeralClaims: .account(.ephemeralVolume)
        case .storageProtection: .account(.pvcProtection)
        case .endpoints: .account(.endpoints)
        case .endpointMirrors: .account(.endpointSliceMirroring)
        case .disruption: .account(.disruption)
        case .autoscaler: .account(.autoscaler)
        case .serviceAccount: .account(.serviceAccount)
        case .certificates: .account(.certificate)
        case .serviceAddresses: .account(.serviceCIDRs)
        case .loadBalancers: .account(.service)
        case .roleAggregation: .account(.roleAggregation)
        case .quota: .account(.resourceQuota)
        case .namespace: .account(.namespace)
        case .garbage, .stuckDeletions: .account(.garbageCollector)
        }
    }
}

extension ObjectWrite {
    fileprivate var resource: Resource {
        switch self {
        case .create(let resource, _), .update(let resource, _, _): resource
        case .patch(let key, _, _), .delete(let key, _, _, _), .bind(let key, _, _): key.resource
        }
    }
}
