package import APIResources
package import APIServer
package import Base
package import Control
package import Gossip
package import Identity
package import Kubelet
package import Liveness
package import Raft
package import Services
package import Store

/// What happened to one machine. Its size is that of its largest case that is not `indirect`, and
/// inputs are moved often, so a whole Store lies elsewhere.
package enum DaemonInput: Sendable {
    /// The deadline has come.
    case wake
    /// The calendar clock; the shell gives it before other inputs.
    case wallTime(WallTime)
    /// What the ``LivenessMailbox`` held.
    case liveness(LivenessNews)
    /// The answer to `.signForWorker`, with what the worker's record is to say of certificates.
    indirect case signedForWorker(WorkerCall, WorkerResult, MachineRecord.Certified?)
    /// The result of `.probeWorker`.
    indirect case workerProbed(MachineName, address: String, isThere: Bool)
    /// On a worker: the keys that `.renewCertificates` asked for; answered by `.certified`.
    indirect case certify(WorkerRequest.PublicKeys)
    case viewSaved(ViewSaving)
    /// The daemon begins: join the mesh through these machines and catch up with the log.
    case start(seeds: [GossipSeed])
    /// Further nodes to join the mesh through.
    case seeds([GossipSeed])
    /// The leader's snapshot is durable, and this is what it holds.
    indirect case snapshotInstalled(RaftSnapshotMetadata, StoreCore)
    /// It could not be read.
    case snapshotRefused(RaftSnapshotMetadata)
    /// A client's request; answered by `.respond` or another of the effects for clients.
    indirect case request(Ticket, APIRequest)
    /// A client's write that was evaluated with a ``RequestView`` of this machine. Its
    /// preconditions say what it rests on, so an old view costs another evaluation, no more.
    indirect case evaluated(Ticket, APIRequest, EvaluatedWrite)
    /// Reads wait beside the loop until this machine holds every write that was acknowledged before
    /// now; answered by `.barrierPassed`.
    case barrier(Ticket)
    /// The answer to `.scan`: its result, or nil when the client has its response or has left.
    indirect case scanned(Ticket, ScanResult?)
    /// A call to the Store from a machine's link; answered by `.answerCall`.
    case call(Ticket, StoreCall)
    /// The client of a request or watch is gone.
    case cancelled(Ticket)
    /// Documents that a new cluster starts from. They go into the Store together unless the
    /// first of them is there already; proposed as often as it takes.
    case bootstrap([Operation])
    /// A change of identities; answered by `.identityAnswered`.
    case identity(Ticket, IdentityRequest)
    /// The certificates that `.renewCertificates` asked for are in use, the mesh's is this one.
    case certificateInstalled(GossipCertificate)
    /// Anything for the kubelet: facts of the machine, answers of the runtime.
    indirect case kubelet(KubeletInput)
    /// The subnets in which this machine can announce LoadBalancer addresses.
    case subnets([IPv4Network])
    case secondaryAddresses([SecondaryAddress])
    /// The answer to `.measureUsage`: what the machines told in time.
    case usage([UsageReport])
    /// The answer to `.sign`.
    case signed(Ticket, SigningResult)
    /// The answer to `.callWebhook`, with the call's UID.
    indirect case webhookAnswered(Ticket, uid: String, WebhookAnswer)
    /// The answer to `.probeExtension`, with the name of the APIService.
    indirect case extensionAnswered(Ticket, name: String, ExtensionAnswer)
    /// Hand over what can be handed over and say goodbye to the mesh.
    case leave

    /// Whether what follows from it may wait for the other inputs that arrived with it.
    var mayGather: Bool {
        switch self {
        case .liveness(.surveyed), .liveness(.shunned), .liveness(.leases): false
        case .liveness, .request, .evaluated, .barrier, .call: true
        default: false
        }
    }
}
