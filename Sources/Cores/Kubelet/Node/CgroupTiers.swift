import APISchema
import Base
import Objects

/// The cgroups above those of Pods, laid out as by Kubernetes' cgroupfs driver. The root holds all
/// Pods together to the node's allocatable; below it, CPU is shared by QoS class.
///
///     /kubepods/pod<UID>                Guaranteed
///     /kubepods/burstable/pod<UID>
///     /kubepods/besteffort/pod<UID>
struct CgroupTiers: Sendable {
    private var wanted: [CgroupSettings] = []
    private var applied: [CgroupSettings] = []
    private var ticket: Ticket?
    private var retry: Retry = Retry()

    /// - Parameter pods: those that hold resources, with their cgroups.
    mutating func update(
        for pods: [(cgroup: String, pod: Pod)], on machine: MachineFacts, root: String
    ) {
        func tier(_ path: String, milliCPU: Int64, memory: Int64? = nil) -> CgroupSettings {
            CgroupSettings(
                path: path, cpuShares: PodResources.shares(milli: milliCPU), cpuQuota: nil,
                cpuPeriod: PodResources.period, memoryLimitBytes: memory, processesMax: nil)
        }
        let burstable = PodResources.QualityOfService.burstable.tier(below: root)
        let requested = pods.filter { $0.cgroup.hasBytePrefix(burstable) }
            .reduce(Quantity.zero) { $0 + Quantity(milli: NodeFit.request("cpu", $1.pod)) }
        // A limit of zero would kill every Pod of a machine whose memory could not be read.
        let memory = machine.allocatableMemoryBytes
        wanted = [
            tier(root, milliCPU: machine.cpuMilli, memory: memory > 0 ? memory : nil),
            tier(burstable, milliCPU: requested.milli),
            tier(PodResources.QualityOfService.bestEffort.tier(below: root), milliCPU: 0),
        ]
    }

    /// When a failed request is repeated.
    var deadline: Instant? { ticket == nil && wanted != applied ? retry.at : nil }

    mutating func advance(
        _ now: Instant, _ tickets: inout TicketCounter, into out: inout Outbox<KubeletEffect>
    ) {
        guard ticket == nil, wanted != applied, retry.isDue(now) else { return }
        let next = tickets.next()
        (ticket, applied) = (next, wanted)
        out.append(.runtime(next, .configureCgroups(wanted)))
    }

    /// True when the ticket was this type's.
    mutating func onFinished(
        _ finished: Ticket, _ result: Result<RuntimeResponse, RuntimeError>,
        _ limits: KubeletLimits, now: Instant
    ) -> Bool {
        guard finished == ticket else { return false }
        ticket = nil
        switch result {
        case .success: retry.noteSuccess()
        case .failure:
            applied = []
            retry.noteFailure(limits, now: now)
        }
        return true
    }
}

extension PodResources.QualityOfService {
    fileprivate func tier(below root: String) -> String {
        self == .guaranteed ? root : "\(root)/\(rawValue.lowercased())"
    }
}

extension KubeletConfiguration {
    /// Nil leaves it to the runtime.
    func cgroup(ofPod uid: String, _ quality: PodResources.QualityOfService) -> String? {
        cgroupRoot.isEmpty ? nil : "\(quality.tier(below: cgroupRoot))/pod\(uid)"
    }

    /// Version 0.13 did not annotate its sandboxes, and put all Pods directly below the root.
    func cgroup(of sandbox: SandboxState) -> String? {
        sandbox.annotations[PodLabels.cgroup] ?? cgroup(ofPod: sandbox.podUID, .guaranteed)
    }

    /// Wherever the Pod may have left a cgroup. The QoS class of an orphan is not known.
    package func cgroups(ofPod uid: String) -> [String] {
        [.guaranteed, .burstable, .bestEffort].compactMap { cgroup(ofPod: uid, $0) }
    }
}

extension KubeletCore {
    mutating func updateTiers() {
        guard !configuration.cgroupRoot.isEmpty, let machine = node.machine else { return }
        let holders = pods.values.filter { $0.stage != .finished && $0.stage != .removed }
        tiers.update(
            for: holders.map { ($0.cgroup ?? "", $0.grantedPod) }, on: machine,
            root: configuration.cgroupRoot)
    }

    /// The cgroup of each Pod, by its UID.
    package var podCgroups: [String: String] { pods.compactMapValues(\.cgroup) }
}
