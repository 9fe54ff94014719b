package import APIServer
package import Base
package import Control
package import Gossip
package import Kubelet
package import Liveness
import Objects
package import Raft
package import Services
import Store

/// What one machine's cores are configured with.
package struct DaemonConfiguration: Sendable {
    package var name: MachineName
    package var address: String
    package var apiPort: UInt16
    package var meshPort: UInt16
    package var raftPort: UInt16
    /// How many machines vote, as far as there are enough; an odd number.
    package var votersWanted: Int
    /// Asks the leader to keep this node a learner.
    package var neverVotes: Bool = false
    /// Chooses the ``NodeRole``.
    package var isWorker: Bool = false
    /// Drawn at random at each start; it tells this run's transactions from earlier ones.
    package var epoch: UInt64
    /// What the mesh knows this machine by; nil where datagrams are not sealed.
    package var certificate: GossipCertificate?
    /// Clients reach the machine at an address that its certificates do not name.
    package var hasMoved = false
    package var gossip: GossipConfiguration
    package var raft: RaftConfiguration
    package var api: APIConfiguration
    package var control: ControlConfiguration
    package var kubelet: KubeletConfiguration
    package var proxy: ServiceProxy.Configuration
    package var clusterDomain: String
    /// The interface that leads to the Pods of this machine.
    package var bridge = Self.podBridge
    package static let podBridge = "podmesh0"
    /// The machines of this network take packets for their Pods directly, others through a tunnel.
    package var neighbours: IPv4Network?
    package var limits = DaemonLimits()

    /// - Parameter wallTime: of the daemon's start.
    func liveness(at wallTime: WallTime) -> LivenessConfiguration {
        var fenced: RaftConfiguration = raft
        fenced.fencingLease = kubelet.fencing.end(after: .zero, toleration: .zero) - .zero
        let local: GossipMember = GossipMember(
            name: name, address: PeerAddress(ip: address, port: meshPort),
            incarnation: UInt64(max(0, wallTime.seconds)), certificate: certificate,
            tags: MeshTags(self).tags)
        return LivenessConfiguration(
            local: local, gossip: gossip, raft: fenced, limits: limits.liveness)
    }

    package init(
        name: MachineName, address: String, apiPort: UInt16, meshPort: UInt16, raftPort: UInt16,
        votersWanted: Int, epoch: UInt64, certificate: GossipCertificate?,
        gossip: GossipConfiguration, raft: RaftConfiguration, api: APIConfiguration,
        control: ControlConfiguration, kubelet: KubeletConfiguration,
        proxy: ServiceProxy.Configuration, clusterDomain: String
    ) {
        self.name = name
        self.address = address
        self.apiPort = apiPort
        self.meshPort = meshPort
        self.raftPort = raftPort
        self.votersWanted = votersWanted
        self.epoch = epoch
        self.certificate = certificate
        self.gossip = gossip
        self.raft = raft
        self.api = api
        self.control = control
        self.kubelet = kubelet
        self.proxy = proxy
        self.clusterDomain = clusterDomain
    }
}

/// The bounds of one daemon, with the answer when each is reached.
package struct DaemonLimits: Sendable, Equatable {
    /// Requests and writes that wait for the log; beyond it clients get 429.
    package var pendingMax = 4_096
    /// Reads that wait for barriers, without a seat; further ones wait for a seat.
    package var waitingReadsMax = 256
    /// Bytes of the requests among them; beyond it clients get 429.
    package var pendingBytesMax = 128 * 1_024 * 1_024
    /// Open watches; beyond it clients get 429.
    package var watchesMax = 20_000
    /// Of those, what one user who is no administrator may have.
    package var watchesPerUserMax = 10_000
    /// Scans at a time, of all limited priority levels together; each level has one at least.
    package var scanSeats = 8
    /// Clients' writes and watch replays that one step evaluates; more go to the scan threads.
    package var stepEvaluationsMax: Int = 64
    /// How long a client's request may wait for the log before it gets 504.
    package var requestTimeout = Span.seconds(30)
    /// How long a controller's or kubelet's write may wait before it is told to retry.
    package var writeTimeout = Span.seconds(10)
    /// After this a command that was not seen in the log is proposed again, if
    /// ``ProposalBackOff`` agrees; the Store knows a repetition by its identifier.
    package var proposalRepeat = Span.milliseconds(700)
    /// How long a read waits for a revision that the client saw elsewhere.
    package var revisionWait = Span.seconds(3)
    /// The pause after a refusal such as `noLeader`.
    package var retryPause = Span.milliseconds(30)
    /// How often an exec or log request asks a kubelet that is still starting.
    package var streamEvaluationsMax: Int = 300
    /// The pause between two writes in a ``WriteQueues``, in which other servers' clients can win.
    package var turnPause: Span = .milliseconds(5)
    /// How often a write outside of such a queue is evaluated again after a conflict.
    package var evaluationsMax = 6
    /// How often a watch that asked for them gets a bookmark.
    package var bookmarkInterval = Span.seconds(60)
    /// The pause between changes of the Raft membership.
    package var membershipPause = Span.milliseconds(50)
    /// How long a node that was admitted keeps its place in the cluster before it first runs.
    package var joinReservation: Span = .minutes(10)
    /// How long a voter must have failed before a healthy machine takes its place.
    package var voterReplacementDelay = Span.seconds(30)
    /// A machine that has a Node and that the mesh has not mentioned so long after this
    /// machine began to lead counts as failed.
    package var unheardAfter = Span.seconds(5)
    /// How long after its goodbye a daemon counts as failed. Its Pods run on, so a daemon that is
    /// replaced by a newer one disturbs none of them.
    package var returnDelay = Span.seconds(30)
    /// How often a leader looks for machines that do not answer it.
    package var silencePeriod = Span.milliseconds(500)
    /// How long after the first Service the others may take to be heard of.
    package var servicesPause = Span.seconds(1)
    /// How long a machine that starts waits for the first one before it takes its own Store's word.
    package var servicesSilenceMax = Span.seconds(5)
    /// Documents that new controllers are told of in one step.
    package var controlLoadMax = 256
    /// Objects in the Store from which on every voter keeps the controllers' cache loaded.
    package var standbyObjectsMin: Int = 4_096
    /// Rows of the assignment table that a new leader compares with the Store in one step.
    package var rowReviewMax: Int = 4_096
    /// Pods that new policies are told of in one step.
    package var policyLoadMax = 256
    /// Requests that a worker may send at once, and then each second; further ones get 429.
    package var workerBurst: Int = 2_000
    package var workerRequestsPerSecond: Int = 50
    /// So many bytes from a worker count as one more request.
    package var workerRequestBytes: Int = 8 << 10
    /// Further mirror Pods of a worker are rejected.
    package var workerMirrorPodsMax: Int = 110
    /// A worker's lease and margin together; servers wait no longer, whatever it gossips.
    package static let workerLeaseMax: Span = .minutes(5)
    /// How long each phase of a hurried CA rotation waits for live workers.
    package var workerRotationWait: Span = .seconds(30)
    /// A node that has reached no quorum so long after its start goes by its disk (``Recall``).
    package var recallDelay: Span? = .seconds(30)
    /// Turns of the loop between sibling cores in one step; more means a loop without end.
    package var turnsMax = 10_000
    package var liveness: LivenessLimits = LivenessLimits()

    package init() {}
}
