package import APIResources
package import APIServer
package import Base
package import Control
package import Gossip
package import Identity
package import Kubelet
package import Liveness
package import Objects
package import PodRoutes
package import Raft
package import Services
package import Store
package import Wire

/// What the shell must do for one machine, in order. What is large and rare stands in a box, as in
/// ``DaemonInput``.
package enum DaemonEffect: Sendable {
    /// Post it in the ``LivenessMailbox``.
    case liveness(LivenessRequest)

    // The mesh.
    /// A member appeared or changed: remember it on disk.
    case memberChanged(GossipMember)
    /// A member was dead for so long that nothing of it is kept any more.
    case memberForgotten(MachineName)
    /// Another live machine had this machine's name first: end the process with an error.
    case nameConflict(GossipMember)
    /// The goodbye is out; the process may end.
    case left

    // Identities.
    /// The answer to `.identity`: done, or why not.
    case identityAnswered(Ticket, StatusError?)
    /// ``DaemonCore/identities`` changed: trust and bar whom it says from now on.
    case trustChanged
    /// Make this machine new keys, have them certified by `.identity(.renew)`, put them into use
    /// and say `.certificateInstalled`.
    case renewCertificates(IdentityBook.RenewalReason)

    // Workers.
    case sendFeed(to: MachineName, address: PeerAddress, PeerFrame)
    /// Answer with `.signedForWorker`.
    indirect case signForWorker(WorkerCall, WorkerSigning)
    /// Find out whether the worker holds its TLS key at that address, and learn its gossip key.
    /// Respond with `.workerProbed`.
    case probeWorker(MachineName, address: String)
    /// The answer to `.certify`.
    indirect case certified(WorkerResult)
    /// Replace the saved view, encrypted and durably, or else remove it; answer `.viewSaved`.
    indirect case saveView(SavedView)

    // Snapshots.
    /// Encode the Store and save it as the newest snapshot. Give the liveness core
    /// `RaftInput.snapshotSaved` or `.snapshotFailed`.
    indirect case saveSnapshot(RaftSnapshotMetadata, StoreCore)
    /// Check the file at the side, read the Store from it, and make it the newest snapshot; answer
    /// `.snapshotInstalled` or `.snapshotRefused`.
    case installSnapshot(RaftSnapshotMetadata)

    // Clients.
    case respond(Ticket, APIResponse)
    /// A request that bypasses the authorizer has its seat, and keeps it until `.cancelled`.
    case seated(Ticket)
    /// The answer to `.barrier`: its reads may be evaluated with the newest view, or are refused.
    case barrierPassed(Ticket, StatusError?)
    /// Evaluate it on another thread, give the client a response if it comes to one, and answer
    /// with `.scanned`. For a watch, first wait until its client has read what it was sent.
    indirect case scan(Ticket, Scan)
    case beginWatch(Ticket, contentType: String)
    /// The same for many clients.
    case watchBytes([Ticket], [UInt8])
    case endWatch(Ticket)
    indirect case openStream(Ticket, StreamTarget)
    case issueToken(Ticket, TokenIssue)
    case answerCall(Ticket, StoreAnswer)
    /// An authorized client wants the counters of this machine, its shell's included.
    case serveMetrics(Ticket, MetricsPage)
    /// An authorized client wants a file or a folder of the machine's own logs.
    case serveMachineLogs(Ticket, path: String)
    /// Admission has annotated a connection, which the next effect for this ticket serves.
    case annotateAudit(Ticket, [AuditAnnotation])
    /// An authorized client wants to know what these use, by this machine's report and the others'.
    case gatherUsage(Ticket, UsageQuery, [MachineContact])
    /// The autoscalers want to know what all Pods use: answer with `.usage`.
    case measureUsage([MachineContact])
    /// A controller wants a certificate or a token: answer with `.signed`.
    indirect case sign(Ticket, SigningRequest)
    /// An authorized client wants the public keys that tokens are checked with.
    case serveOpenIDKeys(Ticket)
    /// Streams the members and their changes to this client.
    case watchGossip(Ticket)
    /// Responds with a ``FailoverQuery``, which is too much work for the loop.
    case forecastFailover(Ticket, node: String?)
    /// Searches logs, or looks for what is wrong, beside the loop.
    indirect case inspect(Ticket, Inspection)
    /// Ask a webhook about the write under that number: answer with `.webhookAnswered`.
    indirect case callWebhook(Ticket, WebhookCall)
    /// Ask a server that extends the API what it has; answer with `.extensionAnswered`.
    indirect case probeExtension(Ticket, ExtensionProbe)

    // Pods.
    case runtime(Ticket, RuntimeRequest)
    /// No Pod runs on this machine any more, as `.kubelet(.shutdown)` wished.
    case podsEnded
    /// Log that the node has reached no quorum, and starts Pods by what its disk says.
    case recalled
    /// Log that the Pod was stopped because its lease ended.
    case podFenced(ObjectKey)
    /// The kubelet asks for a service account token of this Pod.
    case issuePodToken(Ticket, TokenIssue)
    /// The Pods of this machine have this range: write the CNI configuration.
    case configureNetwork(Ticket, podCIDR: String)
    /// The complete set of routes to other machines' Pods.
    case setRoutes([PodRoute])
    /// The complete rules for Service addresses.
    /// The shell writes them on a thread of its own, which takes a second in the largest clusters.
    /// `isProvisional`: the node has only begun to hear of the Services, so the rules of an earlier
    /// run are better.
    indirect case setProxyRules(ServiceProxy, isProvisional: Bool)
    /// All that the rules for connections of this machine's Pods depend on.
    indirect case setPolicyRules(PolicySources)
    /// Nil unless the cluster is a rehearsal. No sandbox may start before the kernel has them.
    indirect case setRehearsalRules(RehearsalRules?)
    /// Reset or probe TCP connections, off the daemon's loop.
    indirect case sweepConnections(ConnectionSweep)
    /// This machine leads, or no longer does: take or give up the API's virtual address.
    case holdVirtualAddress(Bool)
    /// Answer ARP for exactly these LoadBalancer addresses, and tell the neighbours so.
    case announceAddresses([IPv4Address])
    /// The zone changed; the responder reads it from the core.
    case zoneChanged

    /// A rare branch was taken; tests and metrics count these.
    case mark(String)
}

/// One of the pages that Prometheus reads.
package enum MetricsPage: String, Sendable {
    /// That of the API's port.
    case daemon
    // Those of a kubelet, which stand below its own path.
    case kubelet = "/metrics"
    case resources = "/metrics/resource"
    case containers = "/metrics/cadvisor"
    case probes = "/metrics/probes"
}

/// Where a request goes that is not answered here: to a container, another machine or an address.
package enum StreamTarget: Sendable, Equatable {
    /// The container runs here.
    case local(StreamRequest, containerID: String, logPath: String, sandboxID: String)
    /// The container runs on that machine, whose API server takes the request over.
    case remote(TunnelTarget)
    /// A server that speaks HTTP.
    case address(ProxyRequest, host: String, port: Int, isTLS: Bool)
}

/// Where a client's request is passed on to.
package struct TunnelTarget: Sendable, Equatable {
    package let node: MachineContact
    /// Replaces the client's path and query.
    package let uri: String?
}
