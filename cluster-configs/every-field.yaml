# Every field of a node's configuration. Only name and address are required. The others are shown
# with their defaults, or with an example where the comment names another default. Unknown fields
# and invalid values are rejected with their line number.

# The node's name; a lower-case DNS name.
name: machine-1
# The IPv4 address at which other nodes and clients reach this node.
address: 192.0.2.11
# Keys, the WAL, snapshots and the administration socket. Keep it on a local disk.
dataDirectory: /var/lib/podmesh
# error, warning, info or debug.
logLevel: info
# The daemon's nice value, so that it gets CPU on a busy node; 0 leaves it as it was started.
niceness: -10
# fast, or patient for slow boards and Wi-Fi. patient changes these defaults: probe interval 1000,
# probe timeout 500, suspicion 5000, heartbeat 250, election timeout 2500, lease 20000, margin 3000.
# Equal on all nodes.
failureDetection: fast

api:
    # HTTPS port of the Kubernetes API.
    port: 6443
    # A virtual IP that moves to another node when its holder fails, so that clients need only one
    # address. Equal on all nodes and unused in their network segment; none by default.
    # virtualAddress: 192.0.2.10
    # Further DNS names and addresses for this node's certificate.
    tlsSANs: []

node:
    # Labels as KEY=VALUE, and taints as KEY=VALUE:EFFECT. Taints apply only when the node joins.
    labels: []
    taints: []
    # The Node's ExternalIP; none by default.
    # externalAddress: 203.0.113.11

mesh:
    # UDP port of the gossip protocol.
    port: 7946
    # Time between probes, and the wait before probing indirectly through peers.
    probeIntervalMilliseconds: 200
    probeTimeoutMilliseconds: 100
    # How long a node that missed a probe is suspected before it is declared failed. False alarms
    # lengthen it up to eight times, for some minutes.
    suspicionMilliseconds: 600

raft:
    # TCP port between nodes: Raft, and Pod logs and exec sessions.
    port: 7947
    # Number of voters (1, 3, 5 or 7); the other nodes are learners.
    voters: 3
    # Keeps this node a learner that never votes or leads, such as a board with an SD card.
    neverVote: false
    heartbeatIntervalMilliseconds: 100
    electionTimeoutMilliseconds: 500
    # How reads stay linearizable: readIndex asks a quorum for each batch of reads; lease relies on
    # the voters' clocks instead (docs/decisions/0021-lease-reads.md).
    reads: readIndex
    # The clock rate difference between nodes that read and fencing leases allow for.
    clockDriftMaxPercent: 10

dns:
    # UDP and TCP port of the DNS server.
    port: 53
    clusterDomain: cluster.local
    # IPv4 addresses of the resolvers for other names; if empty, those in /etc/resolv.conf.
    upstream: []
    # Resolvers for the names below a domain, such as "corp.example: [192.0.2.53]".
    stubDomains: {}
    # Fixed names for the whole cluster, such as "nas.example: 192.0.2.20". A name may start with
    # "*.", and has an address, a list of addresses or another name.
    hosts: {}
    # Clients besides Pods and nodes that may resolve names outside the cluster. Without this field,
    # those with private addresses.
    forwardFor: [10.0.0.0/8, 172.16.0.0/12, 192.168.0.0/16]
    # Memory for cached responses of those resolvers; 0 disables the cache.
    cacheMegabytes: 4

containerRuntime:
    # Path of the CRI socket. With /run/podmesh/containerd/containerd.sock, "podmesh up" runs a
    # containerd instance of podmesh's own.
    endpoint: /run/containerd/containerd.sock

network:
    # Pod addresses; each node gets a /24 from this range, so a /16 serves 256 nodes.
    podCIDR: 10.244.0.0/16
    # ClusterIP addresses of Services.
    serviceCIDR: 10.96.0.0/16
    # The bridge that connects a node's Pods.
    bridge: podmesh0
    # Where podmesh writes its CNI configuration for the container runtime.
    cniConfigurationDirectory: /etc/cni/net.d
    # MTU of Pod interfaces; at most that of the nodes' network.
    mtu: 1500
    # Pod traffic between subnets uses VXLAN (UDP port 4789). true uses it within a subnet too, for
    # clouds that drop packets with Pod addresses. Equal on all nodes.
    alwaysTunnel: false
    # wireguard encrypts all Pod traffic between this node and the others, through this UDP port.
    encryption: none
    wireGuardPort: 51871

# This section, addons.traefik and traefik apply to the whole cluster: set them on one node, or equal
# on several, and restart its daemon.
loadBalancer:
    # Serves Services of type LoadBalancer. Without this field it is on, except in clusters created
    # by version 0.13.
    enabled: true
    # Free addresses of the nodes' subnet, such as 192.0.2.240-192.0.2.250 or 192.0.2.16/28. Each
    # Service gets one. If empty, Services use the nodes' own addresses.
    addresses: []
    # Without a pool, Services also use the nodes' further addresses, such as a VPN's. Without this
    # field it is off in clusters created before version 0.15.
    allNodeAddresses: true

addons:
    # Manifests in this directory are applied to the cluster and kept applied.
    directory: /var/lib/podmesh/addons
    # Runs Traefik as the default IngressClass. Without this field it is on in clusters created by
    # "podmesh up".
    traefik: true

traefik:
    image: docker.io/library/traefik:v3.7.9
    # They follow podmesh's own, and override them.
    arguments: [--log.level=INFO]
    # Entry points and their ports, such as "dns: 53/UDP".
    ports: {web: 80, websecure: 443}
    # Backends see the client's address. Without this field it is off in clusters created before
    # version 0.15.
    preserveClientIP: true
    # Creates those of its CRDs that are missing. Without this field it is off in clusters created
    # before version 0.17.
    installCRDs: true

storage:
    # Where this node creates the volumes of the StorageClasses local and local-path.
    localDirectory: /var/lib/podmesh/volumes

kubelet:
    # Holds a directory for each Pod's volumes and generated files.
    podDirectory: /var/lib/podmesh/pods
    # Holds a directory for each Pod's container logs.
    logDirectory: /var/log/pods
    maxPods: 110
    # Use local images even with imagePullPolicy Always, and pull only missing ones. For nodes
    # without a registry.
    acceptPresentImages: false
    # After a power cut, starts Pods even if no quorum is reachable, except those of the class
    # "fence".
    startWithoutQuorum: true
    # Concurrent image pulls; 1 pulls serially.
    parallelPulls: 100
    # The share of the image disk for images that are pulled ahead of a failover; 0 turns that off.
    warmImagesPercent: 10
    # Copy images from other nodes before asking their registry, and let other nodes copy them.
    shareImages: true
    # Container log rotation: the size at which a log is rotated, and how many files are kept.
    logMegabytes: 10
    logFiles: 5
    # For how long the logs of containers that are gone are kept, and their total size on this node.
    keepLogsDays: 7
    keepLogsMegabytes: 512
    # Time for Pods to terminate at node shutdown, and the part of it that is reserved for critical
    # Pods, which terminate last.
    shutdownGracePeriodSeconds: 30
    shutdownGracePeriodCriticalPodsSeconds: 10
    # Pods that are not replaced restart with the node. False fails them, as Kubernetes does.
    keepPodsOnShutdown: true
    # How long a deleted Pod serves on after it has left its Services. 0 stops it at once, as
    # Kubernetes does. Unless set, it is 5 for replicas that may run twice, and 1 for other Pods.
    # endpointDrainSeconds: 5
    # PID limit for each Pod (processes and threads); 0 is unlimited.
    podProcesses: 0
    # Host user and group IDs for Pods with hostUsers: false: the first ID, and how many each Pod
    # gets. They must not overlap the host's users or /etc/subuid.
    firstPodUser: 65536
    usersPerPod: 65536
    # Unsafe sysctls that Pods may set: names, or prefixes ending in *.
    allowedUnsafeSysctls: []
    # Static Pod manifests: a directory that is checked every second (default: manifests in
    # dataDirectory), and a URL that is polled at the given period (default: none).
    staticPodDirectory: /etc/podmesh/manifests
    staticPodURL: https://192.0.2.1/static-pods.yaml
    staticPodPeriodSeconds: 20

control:
    # How long Pods without their own toleration stay bound to a failed node. By default 300 s, and
    # replicas are replaced at once. If it is set, no Pod is replaced before its eviction.
    # defaultTolerationSeconds: 60
    # Finished Pods to keep before the oldest are deleted; 0 keeps all. The same as Kubernetes'
    # terminated-pod-gc-threshold.
    terminatedPods: 12500
    # For how long an unreachable Node is Ready=False before it is Ready=Unknown.
    nodeMonitorGraceSeconds: 50
    # Spreads replicas again after an outage. It applies to the whole cluster.
    respread: true
    # true: StatefulSet and Recreate Pods fail over even while the cluster has one voter, and stop
    # when that voter fails. It applies to the whole cluster.
    fenceWithOneVoter: false
    # Rejects new externalIPs in Services, with which anybody who may create a Service can take the
    # traffic to any address. It applies to the whole cluster.
    denyServiceExternalIPs: false

# Equal on all nodes. A node that loses contact with the cluster keeps its Pods of the class "fence"
# until the lease expires, and has the margin to kill them; then the leader replaces them. The lease
# is at least eight election timeouts, and its default grows with them.
fencing:
    leaseMilliseconds: 5000
    marginMilliseconds: 1000
    # Resets the machine if it still has a CSI volume mounted when its lease has run out. By default
    # there is none.
    watchdogDevice: /dev/watchdog

backup:
    # How often this node saves a snapshot; 0 turns that off.
    intervalMinutes: 360
    # How many are kept, and their total size. The newest always stays.
    retention: 12
    maxSizeMegabytes: 1024
    # By default, backups in the data directory.
    directory: /var/lib/podmesh/backups
    # Its first line also decrypts the snapshots. By default there is none.
    passphraseFile: /etc/podmesh/backup-passphrase
    # Run by sh with each new snapshot as $1; needs passphraseFile. By default there is none.
    copyCommand: rclone --config /etc/podmesh/rclone.conf copy "$1" offsite:podmesh

# Backups of the cluster and its PVCs. This section applies to the whole cluster.
restic:
    # By default there is none, and backups are off.
    repository: s3:https://s3.example.com/podmesh
    # The Secret in kube-system with the repository's password and credentials.
    secret: podmesh-backup
    # Time between backups, counted from midnight UTC.
    intervalHours: 24
    # Keeps the newest backups, and the newest of each of the last days, weeks and months.
    keepLast: 3
    keepDaily: 7
    keepWeekly: 4
    keepMonthly: 6
    # restic's memory limit. Unless it is set, pruning and checks get half of the available memory.
    # memoryMegabytes: 512
    # How long a backup may pause the Pods of a local PVC; 0 turns the pause off.
    pauseSeconds: 5
    # All data in the repository is read back within this many days.
    verifyDays: 28

audit:
    # An audit.k8s.io/v1 Policy. By default there is none, and auditing is off.
    policyFile: /etc/podmesh/audit-policy.yaml
    # Where events are written, one per line; - is standard output.
    logPath: /var/log/podmesh-audit.log
    # Rotation size, and how many rotated files are kept for how long (0 is unlimited).
    maxSizeMegabytes: 100
    maxBackups: 10
    maxAgeDays: 0
