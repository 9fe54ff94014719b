package import Base
import Objects
package import Raft

/// Everything that an operator sets for one machine; read from one YAML file.
///
/// Every field but `name` and `address` has a default, so the smallest configuration is two lines.
package struct MachineConfiguration: Sendable, Equatable {
    /// The machine's name in the mesh and the name of its Node object.
    package var name: MachineName
    /// The IPv4 address by which the other machines and clients reach this one.
    package var address: String
    /// Where the log, snapshots, keys and the administration socket live.
    package var dataDirectory = Self.defaultDataDirectory
    package static let defaultDataDirectory: String = "/var/lib/podmesh"
    package var node: Registration = Registration()
    package var api = API()
    package var mesh = Mesh()
    package var raft = Raft()
    package var dns = DNS()
    package var containerRuntime = ContainerRuntime()
    package var network = Network()
    package var kubelet = Kubelet()
    package var control = Control()
    package var fencing = Fencing()
    package var audit = Audit()
    package var loadBalancer: LoadBalancer = LoadBalancer()
    package var addOns: AddOns = AddOns()
    package var storage: Storage = Storage()
    package var backup: Backup = Backup()
    /// `error`, `warning`, `info` or `debug`.
    package var logLevel = "info"
    /// The daemon's nice value; 0 leaves it as it was started.
    package var niceness = -10
    /// The fields of the file that no longer have an effect.
    package var retiredFields: [String] = []
    package var retiredWarnings: [String] {
        retiredFields.map { "\($0) is retired and ignored; remove it from the configuration" }
    }

    package struct API: Sendable, Equatable {
        /// The HTTPS port of the Kubernetes API.
        package var port = 6443
        /// An address that moves when its holder fails, so that one address serves clients whatever
        /// machine dies; empty for none. Equal on all machines, free in their network segment.
        package var virtualAddress = ""
        /// Further DNS names and addresses for this node's certificate.
        package var tlsSANs: [String] = []
    }

    /// The address that clients outside of the cluster are given.
    package var clientAddress: String {
        api.virtualAddress.isEmpty ? address : api.virtualAddress
    }

    /// The folder of static Pods' manifests.
    package var staticPodDirectory: String {
        kubelet.staticPodDirectory.isEmpty
            ? "\(dataDirectory)/manifests" : kubelet.staticPodDirectory
    }

    /// Manifests in it are applied to the cluster.
    package var addOnDirectory: String {
        addOns.directory.isEmpty ? "\(dataDirectory)/addons" : addOns.directory
    }

    /// Image archives in it are imported when the daemon starts.
    package var imageDirectory: String { "\(dataDirectory)/images" }

    /// Where the daemon and the runtime must be able to write.
    package var writtenDirectories: [String] {
        [dataDirectory, kubelet.podDirectory, kubelet.logDirectory, "/run"]
            + [hasOwnContainerd ? "\(dataDirectory)/containerd" : "/var/lib/containerd"]
    }

    /// Whether the node runs a containerd instance of its own, instead of the system's.
    package var hasOwnContainerd: Bool { containerRuntime.endpoint == Self.ownContainerdSocket }
    package static let ownContainerdSocket: String = "/run/podmesh/containerd/containerd.sock"

    package struct Mesh: Sendable, Equatable {
        /// The UDP port of the gossip protocol.
        package var port = 7946
        /// How often a peer is probed.
        package var probeIntervalMilliseconds = 200
        /// How long a probe waits for its acknowledgement before it is sent through others.
        package var probeTimeoutMilliseconds = 100
        /// How long a node that missed a probe is suspected, at least, before it counts as failed.
        package var suspicionMilliseconds = 600
    }

    package struct Raft: Sendable, Equatable {
        /// The TCP port of the replicated log.
        package var port = 7947
        /// How many machines vote; the rest follow the log. An odd number.
        package var voters = 3
        /// This node stays a learner, and so never leads.
        package var neverVote: Bool = false
        package var heartbeatIntervalMilliseconds = 100
        package var electionTimeoutMilliseconds = 500
        /// How a leader knows that what it answers is current: `readIndex` asks a majority for
        /// each batch of reads, `lease` trusts the clocks of the voters for a while.
        package var reads = RaftReadMode.readIndex
        /// For leases: how much faster one machine's clock may run than another's, in percent.
        package var clockDriftMaxPercent = 10
    }

    package struct DNS: Sendable, Equatable {
        package var port = 53
        package var clusterDomain = "cluster.local"
        /// Servers that answer what the cluster does not know; empty means the machine's own.
        package var upstream: [String] = []
        /// Servers for the names below a domain, by that domain in lower case.
        package var stubDomains: [String: [String]] = [:]
        /// The text of ``FixedNames``, which is a cluster setting.
        var hosts: String = ""
        /// Whose queries are forwarded, besides those of Pods and nodes; nil means private ranges.
        package var forwardFor: [IPv4Network]?
        /// The bound of the cache of forwarded responses; 0 disables it.
        package var cacheMegabytes: Int = 4
    }

    package struct ContainerRuntime: Sendable, Equatable {
        /// The path of the runtime's CRI socket.
        package var endpoint = "/run/containerd/containerd.sock"
    }

    package struct Network: Sendable, Equatable {
        /// The range out of which each machine receives a block of 256 Pod addresses.
        package var podCIDR = "10.244.0.0/16"
        /// The range of Service addresses.
        package var serviceCIDR = "10.96.0.0/16"
        package var bridge = "podmesh0"
        /// Where the CNI configuration is written for the container runtime.
        package var cniConfigurationDirectory = "/etc/cni/net.d"
        package var mtu = 1500
        /// For networks that drop packets whose addresses are none of its machines'.
        package var alwaysTunnel = false
        /// Whether Pod traffic to and from other nodes must go through WireGuard.
        package var isEncrypted: Bool = false
        package var wireGuardPort: Int = 51_871

        package init() {}
    }

    /// These fields apply to the whole cluster; nil and empty leave them to other nodes.
    package struct LoadBalancer: Sendable, Equatable {
        package var isEnabled: Bool?
        /// The entries of the address pool.
        package var addresses: [String] = []
        package var usesAllNodeAddresses: Bool?
    }

    package struct AddOns: Sendable, Equatable {
        /// Empty means `addons` in the data directory.
        package var directory: String = ""
        /// Applies to the whole cluster; nil leaves it to other nodes.
        package var isTraefikEnabled: Bool?
        var traefikSettings: [ClusterSettings.Field: String] = [:]
    }

    package struct Storage: Sendable, Equatable {
        /// Where this node creates local volumes.
        package var localDirectory: String = LocalProvisioner.root
    }

    package struct Kubelet: Sendable, Equatable {
        package var podDirectory = "/var/lib/podmesh/pods"
        package var logDirectory = "/var/log/pods"
        package var maxPods = 110
        /// For machines without a registry: an image that is present is used as it is, even
        /// where the Pod's imagePullPolicy is Always.
        package var acceptPresentImages = false
        package var startWithoutQuorum: Bool = true
        /// Images pulled at once; 1 pulls one after the other.
        package var parallelPulls = 100
        /// A container's log is set aside at this size, and the oldest beyond the number go.
        package var logMegabytes = 10
        package var logFiles = 5
        /// The limits of the logs that are kept of containers that are gone.
        package var keepLogsDays: Int = 7
        package var keepLogsMegabytes: Int = 512
        /// Processes and threads of one Pod; 0 is without limit.
        package var podProcesses = 0
        /// For Pods with `hostUsers: false`: the lowest number of the machine that stands for one
        /// of their users and groups, and how many each Pod has.
        package var firstPodUser = 65_536
        package var usersPerPod = 65_536
        /// How long Pods may take to end when the machine is switched off in order, and what of
        /// that is kept for the critical ones, which end last.
        package var shutdownGracePeriodSeconds = 30
        package var shutdownGracePeriodCriticalPodsSeconds = 10
        package var keepPodsOnShutdown: Bool = true
        package var endpointDrainSeconds: Int?
        package var warmImagesPercent: Int = 10
        package var shareImages: Bool = true
        /// Kernel settings beyond the safe ones that Pods may change, such as `net.core.*`.
        package var allowedUnsafeSysctls: [String] = []
        /// The folder whose manifests of static Pods run on this machine; empty means `manifests`
        /// in the data folder.
        package var staticPodDirectory = ""
        /// Where more of them are read from; empty for nowhere.
        package var staticPodURL = ""
        /// How often that is read again.
        package var staticPodPeriodSeconds = 20
    }

    package struct Fencing: Sendable, Equatable {
        /// How long a machine without contact may run Pods of StatefulSets.
        package var leaseMilliseconds = 5_000
        /// How long it may take to end them.
        package var marginMilliseconds = 1_000
        /// Resets the machine if it still has a CSI volume mounted after its lease; empty for none.
        package var watchdogDevice: String = ""
    }

    package struct Audit: Sendable, Equatable {
        /// A policy (`audit.k8s.io/v1`) that says what of requests is logged; empty for no log.
        package var policyFile = ""
        /// The file that events are written to, one a line; `-` is standard output.
        package var logPath = "/var/log/podmesh-audit.log"
        /// A larger file is set aside.
        package var maxSizeMegabytes = 100
        /// How many of those are kept; 0 keeps all.
        package var maxBackups = 10
        /// Those that are older go; 0 keeps all.
        package var maxAgeDays = 0

        package init() {}
    }

    package struct Control: Sendable, Equatable {
        /// How long a Pod without a toleration of its own stays bound to a machine that failed.
        /// Nil is 300 s, with replicas replaced at once.
        package var defaultTolerationSeconds: Int?
        /// How many Pods that have ended stay (`terminated-pod-gc-threshold`); 0 for all.
        package var terminatedPods = 12_500
        package var nodeMonitorGraceSeconds: Int = 50
        /// Applies to the whole cluster; nil leaves it to other nodes.
        package var isRespreadEnabled: Bool?
        /// Likewise.
        package var fencesWithOneVoter: Bool?
        /// Likewise.
        package var deniesExternalIPs: Bool?
    }
}
