package import Base
package import Objects

/// What an operator may set, and every bound of ``ControlCore``.
package struct ControlConfiguration: Sendable {
    /// The network of all Pods; each Node gets a part of it.
    package var clusterCIDR: IPv4Network
    /// The prefix length of a Node's part, 24 for 254 Pods.
    package var nodePrefix: Int
    /// The network of Service addresses; its first address is the Service `default/kubernetes`.
    package var serviceCIDR: IPv4Network
    /// The port on which every machine serves the API.
    package var apiPort: Int
    /// The port on which every machine answers DNS.
    package var dnsPort = 53
    /// The certificate of the cluster's authority; goes into every namespace's `kube-root-ca.crt`.
    package var authorityPEM: String
    /// How long a Pod that says nothing about it stays on a Node that is not ready or unreachable.
    /// When the operator sets it, it counts like a Pod's own toleration: nothing is replaced early.
    package var defaultTolerationSeconds: Int64?
    /// How long a replica stays on such a Node although its replacement is Ready.
    package var replacedEvictionDelay = Span.seconds(30)
    /// From when Pods that must not run twice are replaced.
    package var fencing = Fencing()
    /// In which CronJobs may name their schedules.
    package var zones: TimeZones

    /// How many reconciliations and writes are begun in the steps of one instant; more wait for a
    /// wake-up, which is due at once. In between the daemon serves requests.
    package var workPerTurnMax = 256
    /// How many writes, Events included, are sent between two wake-ups. Every server applies
    /// what commits together in one turn, during which it serves no request.
    package var writesPerWakeMax: Int = 32
    /// How many loaded objects a new leader hands to its controllers before it reconciles them.
    package var reviewsPerTurnMax: Int = 2_048
    /// How many writes may be under way; reconciling pauses at this number.
    package var writesInFlightMax = 2_048
    /// How many creates or deletes one reconciliation of one object may ask for.
    package var burstMax = 128
    /// How many distinct Events are remembered so that repetitions are counted, not created anew.
    package var rememberedEventsMax = 4_096
    /// The span in which a repeated Event is passed over, unless it tells of something done.
    package var eventRepeatIntervalMin = Span.minutes(10)
    /// How many reports of what could not be done are written in a second, after a burst.
    package var reportsPerSecondMax = 100
    package var reportsBurstMax = 100
    /// A write without an answer for so long counts as failed. Webhooks may take their time, and
    /// what they still think about must not be made twice.
    package var writeTimeout = Span.seconds(60)
    /// The first pause after a refused write; it doubles with each further refusal.
    package var retryDelayMin = Span.milliseconds(20)
    package var retryDelayMax = Span.seconds(30)
    /// How long a Pod may name a Node that does not exist before it is collected.
    package var orphanedPodDelay = Span.seconds(10)
    /// How long after it was made a daemon's Pod that failed stays before it is made anew.
    package var daemonRetryDelay = Span.seconds(3)
    /// How many Pods that have ended stay (`terminated-pod-gc-threshold`); zero for all.
    package var terminatedPodsMax = 12_500
    /// For how long an unreachable Node is `Ready=False` before it is `Unknown`.
    package var nodeMonitorGracePeriod: Span = .seconds(50)

    package init(
        clusterCIDR: IPv4Network, serviceCIDR: IPv4Network, authorityPEM: String,
        apiPort: Int = 6443, nodePrefix: Int = 24, defaultTolerationSeconds: Int64? = nil,
        zones: TimeZones = .utc
    ) {
        self.clusterCIDR = clusterCIDR
        self.nodePrefix = nodePrefix
        self.serviceCIDR = serviceCIDR
        self.apiPort = apiPort
        self.authorityPEM = authorityPEM
        self.defaultTolerationSeconds = defaultTolerationSeconds
        self.zones = zones
    }
}
