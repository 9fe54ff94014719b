import Base
import Daemon
import Gossip
import Identity
import Kubelet
import Leases
import Liveness
import LogCompression
import Services

/// A machine: a daemon's core when it runs, and what stays when it does not.
final class VirtualMachine {
    let number: Int
    let name: MachineName
    var address: String
    var core: DaemonCore?
    var liveness: LivenessCore?
    var mailbox: LivenessMailbox = LivenessMailbox(LivenessLimits())
    let stateThread: VirtualThread = VirtualThread(.state)
    let livenessThread: VirtualThread = VirtualThread(.liveness)
    /// There is a core. Asking the optional itself would copy what it holds.
    var isUp = false
    var clock: VirtualClock
    var disk: VirtualDisk
    var runtime: VirtualRuntime
    var random: Random
    /// Peers that the daemon remembers on its disk.
    var peers: [MachineName: GossipSeed] = [:]
    /// Counts the runs of the daemon.
    var life = 0
    /// Counts the boots of the machine.
    var boot = 0
    /// Its configuration, which the daemon reads when it starts.
    var neverVotes: Bool = false
    var labels: [String: String] = [:]
    var isWorker: Bool = false
    /// On a worker's disk.
    var savedView: [UInt8]?
    var lies: WorkerLies = WorkerLies()
    var architecture: String = "amd64"
    var isPowered = false
    var isPaused = false
    /// What it promised is lost: it left for good, or its disk is damaged. It never comes back
    /// under its name.
    var isLost = false
    /// An operator wants it removed from the cluster.
    var isRemovalAsked = false
    /// It is removed: the cluster bars it.
    var isBarred = false
    /// The operator does not power it off after its removal.
    var outlivesRemoval: Bool = false
    var certificateSerial: UInt64 = 1
    var certificateExpiry: WallTime = VirtualClock.epoch + IdentityBook.certificateLifetime
    var trust: VirtualTrust = VirtualTrust()
    var front: VirtualFront = VirtualFront()
    var compressor: LogCompressor = LogCompressor()
    /// By the number of the node that they lead to.
    var connections: [Int: CompressedConnection] = [:]
    var storageKeys: VirtualStorageKeys = VirtualStorageKeys()
    /// What is on its disk is not what was written.
    var isDamaged = false
    /// When the daemon that was told to end starts again; nil for never.
    var returnsAfter: Span?
    var isRebooting: Bool = false
    /// When the last snapshot that is being written will be.
    var snapshotsWrittenAt = Instant.zero
    /// The daemon's goodbye is out; it may end.
    var hasSaidGoodbye = false
    /// How long each input takes; zero as long as the machine is not slow.
    var timePerInput = Span.zero
    /// The power is cut when so many more effects are performed, and comes back after that.
    var crash: (afterEffects: Int, downFor: Span)?
    /// The machines through which it joined.
    var seeds: [GossipSeed] = []
    /// What its guard was told last, and when the guard looks next, in the world's time. Both end
    /// with the power.
    var guarded: [GuardDeadline] = []
    var guardArmedAt: Instant?
    var hasGuardFailed: Bool = false
    /// Its daemon has taken `api.virtualAddress`.
    var holdsVirtualAddress = false
    /// The LoadBalancer addresses that it answers ARP for.
    var announced: [IPv4Address] = []
    /// What judges the connections of its Pods; the kernel keeps it until the power is cut.
    var policyRules: PolicyRules { policyCompiler.rules }
    private var policyCompiler: PolicyCompiler = PolicyCompiler()
    /// How late the guard is.
    let guardDelay: Span
    /// What the shells gather for one step; nil when each input gets its own.
    var gathered: [DaemonInput]?
    var gatheredForLiveness: [LivenessInput]?
    /// When the core was last told the calendar's time, on the local clock.
    var wallToldAt: Instant?

    /// Nil unless its steps are measured.
    var meter: NodeMeter?
    /// The applied index at which its Store was last shared.
    var sharedIndex: UInt64 = 0

    /// What the sockets of a machine that is paused or busy keep.
    static let backlogMax = 4_000

    init(
        number: Int, name: MachineName, address: String, clock: VirtualClock, isFirst: Bool,
        random: Random
    ) {
        self.number = number
        self.name = name
        self.address = address
        self.clock = clock
        var random = random
        guardDelay = random.span(from: .milliseconds(1), to: .milliseconds(300))
        self.random = random
        disk = VirtualDisk(firstVoter: isFirst ? name : nil)
        runtime = VirtualRuntime(number: number)
    }

    /// Gives the kernel these rules, as a shell does.
    func load(_ sources: PolicySources) {
        guard !sources.isProvisional || policyRules.isEmpty else { return }
        policyCompiler.update(to: sources)
    }

    /// A slow machine is at work, or has work waiting.
    var isBusy: Bool { isBusy(livenessThread) }

    func isBusy(_ thread: VirtualThread) -> Bool {
        thread.isStalled || !thread.backlog.isEmpty || timePerInput > .zero
    }

    var threads: [VirtualThread] { [stateThread, livenessThread] }

    subscript(kind: DaemonThread) -> VirtualThread { kind == .state ? stateThread : livenessThread }

    /// The daemon runs and is not stopped by a signal.
    var isRunning: Bool { isUp && !isPaused }
}
