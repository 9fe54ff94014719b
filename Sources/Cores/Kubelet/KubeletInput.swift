package import Base
package import JSON
package import Leases
package import Objects

/// What happened, for ``KubeletCore``. Any input is legal in any state.
package enum KubeletInput: Sendable {
    /// The time of day; given before other inputs of a batch.
    case wallTime(WallTime)
    /// Given once at the start, and again when something of it changed.
    case machine(MachineFacts)
    /// Whether the runtime answers; the message says why not, or what its network is missing,
    /// which only Pods with the machine's own network do without.
    case runtimeReady(Bool, message: String)
    /// Why the machine cannot start Pods or load its rules, though the runtime is ready; nil if it
    /// can.
    case hostProblem(String?)
    /// Those of all Nodes; given at the start, and when they change.
    case architectures(Set<String>)
    /// Given before the first Pods, and when they change.
    case settings(ClusterSettings)
    /// Keeps an annotation of the Node at this value; nil keeps it absent.
    case nodeAnnotation(String, String?)
    /// This machine was in contact with the cluster at that instant, and knows what was decided
    /// about its Pods before. Before the first of a run, no fenced Pod is started.
    case contact(Instant, tenure: UInt64)
    /// What the guards go by: at the start, after new orders, and whenever a lease is extended or
    /// ends.
    case leases(LeaseReport)
    /// Records a warning Event on the Node.
    case nodeWarning(reason: String, message: String)
    /// The daemon is about to stop while its Pods run on. Answered by ``KubeletEffect/mayStop``.
    case stopping
    /// Whether an upgrade may yet replace this daemon with the previous one.
    case onTrial(Bool)
    /// The daemon got no CPU for a noticeable time.
    case daemonStalled

    /// The machine is about to be switched off: all Pods are to stop within this time, of which the
    /// last part is for the critical ones. Answered by ``KubeletEffect/podsEnded``.
    case shutdown(grace: Span, criticalGrace: Span)

    /// Pods bound to this Node, with nil for one that is gone. The first one carries all of them
    /// and may be empty; until then nothing found in the runtime is taken for an orphan.
    case podsChanged([(ObjectKey, JSON?)])
    /// Before those: the Pods that the node had at its last end, since it reaches no quorum.
    case podsRecalled([Pod])
    /// All manifests of static Pods that a source has; at first, also when there are none, and
    /// at each change.
    case staticPods(StaticPodSource, [JSON])
    /// ConfigMaps and Secrets that ``KubeletEffect/observe(documents:serviceNamespaces:)`` asked
    /// for; nil says that there is none. Each key is answered at first and at each change.
    case documentsChanged([(ObjectKey, JSON?)])
    /// All Services of a namespace that was asked for.
    case servicesChanged(namespace: String, [JSON])
    /// One Service of such a namespace, at each later change; nil when it is gone.
    case serviceChanged(ObjectKey, JSON?)
    /// PersistentVolumes; all of them at first, then each that changed, nil for one that is gone.
    case volumesChanged([(ObjectKey, JSON?)])
    /// This machine's own Node, nil when it does not exist; at first and at each change.
    case nodeChanged(JSON?)

    /// Where earlier daemons have staged and published CSI volumes; before the runtime is ready.
    case csiMountsFound([CSIMountPoint])
    /// The sockets in `plugins_registry` by path, each with a text that changes when it is
    /// replaced; at first and at each change.
    case pluginSockets([String: String])
    /// All namespaces that are being deleted.
    case endingNamespaces(Set<String>)
    /// A device plugin has listed its devices; nil when it is gone.
    case devicePlugin(resource: String, DevicePlugin?)

    /// The answer to a runtime request, or to ``KubeletEffect/configureNetwork(_:podCIDR:)``.
    case finished(Ticket, Result<RuntimeResponse, RuntimeError>)
    case written(Ticket, WriteResult)
    case token(Ticket, Result<ServiceAccountToken, StatusError>)

    /// A hint that a container ended, from the runtime's own events. The kubelet looks at once;
    /// without hints it looks every ``KubeletLimits/relistPeriod``.
    case containerExited(id: String)
    case wake
}
