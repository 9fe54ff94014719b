# Every field of a machine's configuration. Only name and address must be given. The others are shown
# with their defaults, or with an example where the comment names another default. An unknown or
# ill-typed field is refused with its line.

# The machine's name in the mesh and the name of its Node; a DNS name.
name: machine-1
# The IPv4 address by which other machines and clients reach this one.
address: 192.0.2.11
# Keys, the replicated log, snapshots and the administration socket. Keep it on a local disk.
dataDirectory: /var/lib/podmesh
# error, warning, info or debug.
logLevel: info
# The daemon's nice value, so that it gets CPU on a busy node; 0 leaves it as it was started.
niceness: -10
# fast, or patient for slow boards and Wi-Fi. patient changes these defaults: probe interval 1000, probe
# timeout 500, suspicion 5000, heartbeat 250, election timeout 2500, lease 20000, margin 3000.
# Equal on all machines.
failureDetection: fast

api:
    # HTTPS port of the Kubernetes API.
    port: 6443
    # An address that moves to another machine when its holder fails, so that clients need to know only
    # one. Equal on all machines and free in their network segment; none by default.
    # virtualAddress: 192.0.2.10

mesh:
    # UDP port of the gossip protocol.
    port: 7946
    # How often another machine is probed, and how long a probe waits before it takes a detour.
    probeIntervalMilliseconds: 200
    probeTimeoutMilliseconds: 100
    # How long a node that missed a probe is suspected before it is declared failed. False verdicts
    # stretch it up to eight times, for some minutes.
    suspicionMilliseconds: 600

raft:
    # TCP port between machines: the replicated log, and logs and sessions of Pods.
    port: 7947
    # How many machines vote (an odd number, 1 to 7); the others follow the log.
    voters: 3
    heartbeatIntervalMilliseconds: 100
    electionTimeoutMilliseconds: 500
    # How a leader knows that what it answers is current: readIndex asks a majority for each batch of
    # reads; lease trusts the voters' clocks for a while (docs/decisions/0021).
    reads: readIndex
    # For leases, these and those of fencing: how much faster one machine's clock may run than another's,
    # in percent.
    clockDriftMaxPercent: 10

dns:
    # UDP and TCP port of the DNS responder.
    port: 53
    clusterDomain: cluster.local
    # IPv4 addresses of the servers that answer everything else; none: those of /etc/resolv.conf.
    upstream: []

containerRuntime:
    # Path of the CRI socket.
    endpoint: /run/containerd/containerd.sock

network:
    # Each machine takes a block of 256 Pod addresses out of this range.
    podCIDR: 10.244.0.0/16
    # The addresses of Services.
    serviceCIDR: 10.96.0.0/16
    # The bridge that joins the Pods of a machine.
    bridge: podmesh0
    # Where the container runtime reads its network configuration.
    cniConfigurationDirectory: /etc/cni/net.d
    # Of Pods' interfaces; no more than that of the machines' network.
    mtu: 1500
    # Packets for Pods of machines in another segment go through a tunnel (VXLAN, UDP port 4789). This
    # takes all there, as clouds need that drop packets with addresses of Pods. Equal on all machines.
    alwaysTunnel: false

kubelet:
    # A folder for each Pod: volumes and generated files.
    podDirectory: /var/lib/podmesh/pods
    # A folder for each Pod: what its containers wrote.
    logDirectory: /var/log/pods
    maxPods: 110
    # Take images that are on the machine as they are, also with imagePullPolicy Always, and
    # pull only those that are not. For machines that have no registry.
    acceptPresentImages: false
    # Images pulled at once; 1 pulls one after the other.
    parallelPulls: 4
    # A container's log is set aside at this size; the oldest beyond so many files go.
    logMegabytes: 10
    logFiles: 5
    # How long Pods may take to end when the machine is switched off in order, and what of that is
    # kept for the critical ones, which end last.
    shutdownGracePeriodSeconds: 30
    shutdownGracePeriodCriticalPodsSeconds: 10
    # Processes and threads of one Pod; 0 is without limit.
    podProcesses: 0
    # Pods with hostUsers: false get users and groups of their own: so many each, out of the
    # machine's numbers from the first on. No user of the machine or of /etc/subuid should have those.
    firstPodUser: 65536
    usersPerPod: 65536
    # Kernel settings beyond the safe ones that Pods may change; a last * stands for all that begin so.
    allowedUnsafeSysctls: []
    # Manifests of static Pods: a folder that is looked at every second (manifests in the data
    # folder unless it is given), and a URL that is read again after the period (none unless it is given).
    staticPodDirectory: /etc/podmesh/manifests
    staticPodURL: https://192.0.2.1/static-pods.yaml
    staticPodPeriodSeconds: 20

control:
    # How long Pods without a toleration of their own stay bound to a machine that failed. By default
    # 300 s, and replicas are replaced at once. When it is set, nothing is replaced before its eviction.
    # defaultTolerationSeconds: 60
    # Of the Pods that have ended, the oldest beyond this number are deleted; 0 keeps all. It is
    # Kubernetes' terminated-pod-gc-threshold.
    terminatedPods: 12500

# Equal on all machines. A machine without contact to the cluster runs movable StatefulSet Pods for so long,
# and may take so long to end them; then the leader lets others run in their place. The lease is at
# least eight election timeouts, and longer by default where those are long.
fencing:
    leaseMilliseconds: 5000
    marginMilliseconds: 1000

audit:
    # A policy of kind audit.k8s.io/v1 Policy that says what of requests is logged; none: no log.
    policyFile: /etc/podmesh/audit-policy.yaml
    # Where events go, one a line; - is standard output.
    logPath: /var/log/podmesh-audit.log
    # A larger file is set aside; so many of those are kept, for so long (0: all, for ever).
    maxSizeMegabytes: 100
    maxBackups: 10
    maxAgeDays: 0
