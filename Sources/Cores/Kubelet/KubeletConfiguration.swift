package import Base
package import Objects

/// What one machine's kubelet is told at its start and keeps until its end, but for what
/// ``MachineFacts`` say anew.
package struct KubeletConfiguration: Sendable, Equatable {
    /// The name of the machine and of its Node.
    package var nodeName: String
    /// The machine's addresses in the mesh; the first is its `hostIP`.
    package var addresses: [String]
    /// Where the kubelet's pages are served: programs for monitoring have it built in.
    package static let port = 10_250
    /// Labels for the Node besides those that every kubelet sets.
    package var nodeLabels: [String: String] = [:]
    /// Those with which the Node is created.
    package var nodeTaints: [Taint] = []
    /// The Node's `ExternalIP`.
    package var externalAddress: String?
    /// The servers for Pods with dnsPolicy ClusterFirst.
    package var clusterDNS: [String] = []
    /// Such as `cluster.local`.
    package var clusterDomain = "cluster.local"
    /// The machine's own resolv.conf.
    package var resolver = DNSConfiguration()
    /// The text of the machine's own hosts file, for Pods with its network.
    package var hostsFile = ""
    /// One folder for each Pod, named by its UID, is made in here.
    package var podRoot = "/var/lib/podmesh/pods"
    /// One log folder for each Pod is made in here.
    package var podLogRoot = "/var/log/pods"
    /// The cgroup above all Pods; empty leaves the choice to the runtime.
    package var cgroupRoot = ""
    package static let standardCgroupRoot: String = "/kubepods"
    /// Processes and threads of one Pod (`podPidsLimit`); nil is without limit.
    package var podProcessesMax: Int64?
    /// The lowest number of the machine that stands for a user or group of a user namespace.
    package var firstPodUser: UInt32 = 65_536
    /// How many users, and as many groups, such a namespace has (`userNamespaces.idsPerPod`).
    package var usersPerPod: UInt32 = 65_536
    /// Where `seccompProfile.localhostProfile` is looked for.
    package var seccompRoot = "/var/lib/kubelet/seccomp"
    /// Sysctls outside of the safe set that Pods may set; one that ends with `*` allows all that
    /// begin so.
    package var allowedUnsafeSysctls: [String] = []
    /// What the Node says as `kubeletVersion`.
    package var version = "v1.36.0+podmesh"
    /// True on a machine whose images are imported, not pulled: one that is present satisfies
    /// imagePullPolicy Always. One that is absent is pulled all the same.
    package var acceptsPresentImages = false
    /// False ends every Pod for good at a shutdown, as Kubernetes does.
    package var keepsPodsOnShutdown: Bool = true
    /// How long a deleted Pod serves on after it has left its Services; nil chooses by the Pod.
    package var endpointDrainTime: Span?
    package var fencing = Fencing()
    /// Where this node creates local volumes, or once did.
    package var localVolumeDirectories: [String] = [LocalProvisioner.root]
    /// The sources of static Pods that the machine has; each tells what it holds at the start.
    package var staticPodSources: [StaticPodSource] = []
    package var limits = KubeletLimits()

    package init(nodeName: String, addresses: [String]) {
        self.nodeName = nodeName
        self.addresses = addresses
    }

    package var hostAddress: String { addresses.first ?? "" }
}

/// What the kubelet learns of its machine from the shell.
package struct MachineFacts: Sendable, Equatable {
    package var cpuMilli: Int64
    package var memoryBytes: Int64
    /// For services of the node that run outside of Pods.
    package var reservedMemoryBytes: Int64 = 0
    package var ephemeralStorageBytes: Int64
    /// Such as `Debian GNU/Linux 12 (bookworm)`.
    package var osImage = ""
    package var kernelVersion = ""
    /// Go's names: `amd64`, `arm64`.
    package var architecture = "amd64"
    package var machineID = ""
    package var systemUUID = ""
    package var bootID = ""
    /// Such as `containerd://1.6.20`.
    package var containerRuntimeVersion = ""
    /// Whether the kernel enforces AppArmor profiles.
    package var hasAppArmor = false
    /// Whether all control groups are of version 2.
    package var hasUnifiedCgroups = false
    /// Whether such a group may be kept from swapping.
    package var hasSwapLimits = false
    /// Zero without swap space.
    package var swapBytes: Int64 = 0
    /// What is set aside of ``memoryBytes``, for each size that the kernel knows.
    package var hugePages: [HugePages] = []
    /// Each CPU's `thermal_throttle`, whose counters tell a container what others compute.
    package var thermalThrottlePaths: [String] = []
    package var runtime = RuntimeFeatures()
    /// Its own resolv.conf and hosts file now; nil leaves what the configuration says.
    package var resolver: DNSConfiguration?
    package var hostsFile: String?

    package init(cpuMilli: Int64, memoryBytes: Int64, ephemeralStorageBytes: Int64) {
        self.cpuMilli = cpuMilli
        self.memoryBytes = memoryBytes
        self.ephemeralStorageBytes = ephemeralStorageBytes
    }
}
