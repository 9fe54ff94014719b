package import Base
package import Objects

/// What ``KubeletCore`` wants done.
package enum KubeletEffect: Sendable, Equatable {
    case runtime(Ticket, RuntimeRequest)
    case write(Ticket, ObjectWrite)
    /// From now on tell of exactly these documents, and of all Services in these namespaces.
    /// Both lists are complete and sorted; each replaces the one before.
    case observe(documents: [ObjectKey], serviceNamespaces: [String])
    case requestToken(Ticket, TokenRequest)
    /// Write the CNI configuration for this range; answered by `.finished`.
    case configureNetwork(Ticket, podCIDR: String)
    /// No Pod runs any more, and the API knows it: the machine may be switched off.
    case podsEnded
    /// From now on end the processes of exactly these Pods when their instant has come, whether
    /// this daemon lives or not, and whatever starts in them later.
    case guardPods([GuardedPod])
    /// From now on let the watchdog reset the machine if one of these is mounted after its end.
    case guardMounts([GuardedMount])
    /// The guard has the leases with which Pods run on while the daemon is away.
    case mayStop
    /// The Pod's containers were killed because its lease ended; for the log.
    case podFenced(ObjectKey)
    /// A rare branch was taken; tests ask for it.
    case mark(String)
}

/// A Pod that must end when the machine's lease does.
package struct GuardedPod: Sendable, Equatable {
    package var uid: String
    /// The cgroup that holds all its processes.
    package var cgroup: String
    package var end: Instant

    package init(uid: String, cgroup: String, end: Instant) {
        self.uid = uid
        self.cgroup = cgroup
        self.end = end
    }
}

/// What a token is for (`authentication.k8s.io/v1` TokenRequest, bound to a Pod).
package struct TokenRequest: Sendable, Hashable {
    package var namespace: String
    package var serviceAccount: String
    /// Empty for the API server's own.
    package var audience: String
    package var expirationSeconds: Int64
    package var podName: String
    package var podUID: String

    package init(
        namespace: String, serviceAccount: String, audience: String, expirationSeconds: Int64,
        podName: String, podUID: String
    ) {
        self.namespace = namespace
        self.serviceAccount = serviceAccount
        self.audience = audience
        self.expirationSeconds = expirationSeconds
        self.podName = podName
        self.podUID = podUID
    }
}
