import APIServer
import Base
import ClusterSetup
import Control
import Daemon
import Gossip
import HostFacts
import HostSystem
import Kubelet
import NodeConfiguration
import Objects
import PKI
import Raft
import Services

extension DaemonConfiguration {
    /// Turns an operator's configuration into the settings of every core.
    init(
        _ machine: MachineConfiguration, identity: IdentityDirectory.Contents,
        certificate: GossipCertificate
    ) {
        let pods = Self.network(machine.network.podCIDR)
        let services = Self.network(machine.network.serviceCIDR)
        var gossip = GossipConfiguration()
        gossip.probeInterval = .milliseconds(Int64(machine.mesh.probeIntervalMilliseconds))
        gossip.probeTimeout = .milliseconds(Int64(machine.mesh.probeTimeoutMilliseconds))
        gossip.suspicionMin = .milliseconds(Int64(machine.mesh.suspicionMilliseconds))
        var raft = RaftConfiguration(name: machine.name)
        raft.heartbeatInterval = .milliseconds(Int64(machine.raft.heartbeatIntervalMilliseconds))
        raft.electionTimeoutMin = .milliseconds(Int64(machine.raft.electionTimeoutMilliseconds))
        raft.electionTimeoutMax = raft.electionTimeoutMin * 2
        raft.reads = machine.raft.reads
        raft.clockDriftMaxPercent = machine.raft.clockDriftMaxPercent
        var fencing = Fencing()
        fencing.lease = .milliseconds(Int64(machine.fencing.leaseMilliseconds))
        fencing.killMargin = .milliseconds(Int64(machine.fencing.marginMilliseconds))
        fencing.clockDriftMaxPercent = machine.raft.clockDriftMaxPercent
        fencing.hasWatchdog = !machine.fencing.watchdogDevice.isEmpty
        var kubelet = Self.kubelet(machine)
        kubelet.fencing = fencing
        let toleration = machine.control.defaultTolerationSeconds.map { Int64($0) }
        var control = ControlConfiguration(
            clusterCIDR: pods, serviceCIDR: services, authorityPEM: identity.trustedPEM,
            apiPort: machine.api.port, defaultTolerationSeconds: toleration,
            zones: ZoneFolder.zones)
        control.dnsPort = machine.dns.port
        control.fencing = fencing
        control.terminatedPodsMax = machine.control.terminatedPods
        control.nodeMonitorGracePeriod = .seconds(Int64(machine.control.nodeMonitorGraceSeconds))
        self.init(
            name: machine.name, address: machine.address, apiPort: UInt16(machine.api.port),
            meshPort: UInt16(machine.mesh.port), raftPort: UInt16(machine.raft.port),
            votersWanted: machine.raft.voters, epoch: .random(in: 0 ... .max),
            certificate: certificate, gossip: gossip, raft: raft,
            api: APIConfiguration(
                serviceNetwork: services, clusterDomain: machine.dns.clusterDomain,
                serverAddress: "\(machine.address):\(machine.api.port)",
                defaultTolerationSeconds: toleration, zones: ZoneFolder.zones),
            control: control, kubelet: kubelet,
            proxy: ServiceProxy.Configuration(clusterCIDR: pods, serviceCIDR: services),
            clusterDomain: machine.dns.clusterDomain)
        api.version.platform = "linux/\(MachineFacts.hostArchitecture)"
        proxy.nodeAddress = machine.address
        bridge = machine.network.bridge
        neverVotes = machine.raft.neverVote
        if !machine.kubelet.startWithoutQuorum { limits.recallDelay = nil }
        isWorker = certificate.isWorker
        hasMoved = !isWorker && !identity.isCertified(for: machine)
        // Its token has fixed them.
        if isWorker { (self.kubelet.nodeLabels, self.kubelet.nodeTaints) = ([:], []) }
    }

    private static func kubelet(_ machine: MachineConfiguration) -> KubeletConfiguration {
        var kubelet = KubeletConfiguration(
            nodeName: machine.name.text, addresses: [machine.address])
        kubelet.nodeLabels = machine.node.labels
        kubelet.nodeTaints = machine.node.taints
        kubelet.externalAddress = machine.node.externalAddress
        kubelet.clusterDNS = [machine.address]
        kubelet.clusterDomain = machine.dns.clusterDomain
        kubelet.podRoot = machine.kubelet.podDirectory
        kubelet.podLogRoot = machine.kubelet.logDirectory
        kubelet.cgroupRoot = KubeletConfiguration.standardCgroupRoot
        kubelet.acceptsPresentImages = machine.kubelet.acceptPresentImages
        kubelet.keepsPodsOnShutdown = machine.kubelet.keepPodsOnShutdown
        kubelet.endpointDrainTime = machine.kubelet.endpointDrainSeconds.map { .seconds(Int64($0)) }
        kubelet.limits.warmImagesPercent = Int64(machine.kubelet.warmImagesPercent)
        kubelet.staticPodSources = machine.kubelet.staticPodURL.isEmpty
            ? [.file] : [.file, .http]
        kubelet.version = Version.kubernetes
        kubelet.limits.quietRelistFactor = 5
        kubelet.limits.podsMax = machine.kubelet.maxPods
        kubelet.limits.parallelPullsMax = machine.kubelet.parallelPulls
        kubelet.limits.containerLogBytesMax = Int64(machine.kubelet.logMegabytes) << 20
        kubelet.limits.containerLogFilesMax = machine.kubelet.logFiles
        kubelet.podProcessesMax =
            machine.kubelet.podProcesses == 0 ? nil : Int64(machine.kubelet.podProcesses)
        kubelet.firstPodUser = UInt32(machine.kubelet.firstPodUser)
        kubelet.usersPerPod = UInt32(machine.kubelet.usersPerPod)
        kubelet.allowedUnsafeSysctls = machine.kubelet.allowedUnsafeSysctls
        return kubelet
    }

    /// The reader of the configuration has checked the text.
    private static func network(_ text: String) -> IPv4Network {
        guard let network = IPv4Network(text) else {
            preconditionFailure("an unchecked network reached the settings: \(text)")
        }
        return network
    }
}
