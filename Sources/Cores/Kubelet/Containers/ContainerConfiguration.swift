package import Base

/// CRI `ContainerConfig`, with the files that must be there first.
package struct ContainerConfiguration: Sendable, Equatable {
    package var name: String
    /// The restart count of the container.
    package var attempt: UInt32
    /// What the shell makes before it asks the runtime: log folder, hosts file, termination log.
    package var preparation: [PreparationStep] = []
    /// The image to run, as the runtime resolved it (``ImageState/id``).
    package var image: String
    /// The image as the Pod names it.
    package var userImage: String
    package var command: [String] = []
    package var args: [String] = []
    /// Empty for the image's own.
    package var workingDirectory = ""
    /// In order; later entries of a name win.
    package var environment: [EnvironmentVariable] = []
    package var mounts: [Mount] = []
    package var devices: [Device] = []
    /// The shell adds what their plugins ask for, before it calls the runtime.
    package var deviceGrants: [DeviceGrant] = []
    package var cdiDevices: [String] = []
    package var labels: [String: String] = [:]
    package var annotations: [String: String] = [:]
    /// Relative to the sandbox's log directory: `<container>/<attempt>.log`.
    package var logPath = ""
    package var stdin = false
    package var stdinOnce = false
    package var tty = false
    package var resources = LinuxResources()
    package var namespaces = NamespaceOptions()
    package var security = SecurityContext()

    package init(name: String, attempt: UInt32, image: String) {
        self.name = name
        self.attempt = attempt
        self.image = image
        userImage = image
    }
}

/// CRI `KeyValue` of a container's environment.
package struct EnvironmentVariable: Sendable, Equatable {
    package var name: String
    /// A Secret may hold what is no text.
    package var bytes: [UInt8]

    package var value: String { String(decoding: bytes, as: UTF8.self) }

    package init(name: String, value: String) { self.init(name: name, bytes: Array(value.utf8)) }

    package init(name: String, bytes: [UInt8]) {
        self.name = name
        self.bytes = bytes
    }
}

/// CRI `Mount`.
package struct Mount: Sendable, Equatable {
    package enum Propagation: Sendable, Equatable {
        case privately
        case hostToContainer
        case bidirectional
    }

    package var hostPath: String
    package var containerPath: String
    package var readOnly: Bool
    /// Whether what is mounted below it on the machine is read-only too.
    package var isRecursivelyReadOnly = false
    package var propagation: Propagation

    package init(
        hostPath: String, containerPath: String, readOnly: Bool = false,
        propagation: Propagation = .privately
    ) {
        self.hostPath = hostPath
        self.containerPath = containerPath
        self.readOnly = readOnly
        self.propagation = propagation
    }
}

/// CRI `Device`: a device of the machine that a container may use.
package struct Device: Sendable, Equatable {
    package var hostPath: String
    package var containerPath: String
    package var isReadOnly: Bool

    package init(hostPath: String, containerPath: String, isReadOnly: Bool = false) {
        self.hostPath = hostPath
        self.containerPath = containerPath
        self.isReadOnly = isReadOnly
    }
}

/// CRI `LinuxContainerResources`; zero leaves a value to the runtime.
package struct LinuxResources: Sendable, Equatable {
    package var cpuShares: Int64
    /// Microseconds of CPU time in each ``cpuPeriod``.
    package var cpuQuota: Int64
    /// Microseconds.
    package var cpuPeriod: Int64
    package var memoryLimitBytes: Int64
    package var oomScoreAdjustment: Int64
    package var hugePageLimits: [HugePages] = []
    /// Files of a version 2 control group and what is written to them.
    package var unified: [String: String] = [:]
    /// What the Pod's own group becomes with it, when a container that runs is changed.
    package var ofPod: CgroupSettings?

    package init(
        cpuShares: Int64 = 0, cpuQuota: Int64 = 0, cpuPeriod: Int64 = 0,
        memoryLimitBytes: Int64 = 0, oomScoreAdjustment: Int64 = 0
    ) {
        self.cpuShares = cpuShares
        self.cpuQuota = cpuQuota
        self.cpuPeriod = cpuPeriod
        self.memoryLimitBytes = memoryLimitBytes
        self.oomScoreAdjustment = oomScoreAdjustment
    }
}

/// One thing that must be on the machine's disk for a Pod. Paths are absolute; parent folders
/// are made with mode 0755 when they are missing.
package enum PreparationStep: Sendable, Equatable {
    /// A folder; one that exists gets the mode and, when given, the group.
    case directory(path: String, mode: UInt32, group: Int64?)
    /// A folder that everyone may write to; one that exists is left as it is.
    case emptyDirectory(path: String, group: Int64?)
    /// Gives a folder and all in it to a group that may write; with `onlyOnMismatch` nothing is
    /// done when the folder itself is as it should be (`fsGroupChangePolicy`).
    case group(path: String, group: Int64, onlyOnMismatch: Bool)
    /// A tmpfs mounted on a folder, once; without a limit the kernel's own holds.
    case memoryDirectory(path: String, sizeLimit: Int64?, group: Int64?)
    /// A hugetlbfs with pages of this size mounted on a folder, once.
    case hugePageDirectory(path: String, pageBytes: Int64, group: Int64?)
    /// A file with this content, written in place, since containers have it mounted.
    case file(path: String, content: [UInt8], mode: UInt32)
    /// A file of the kubelet's own, for root alone. It is replaced as a whole, so that neither a
    /// full disk nor a power cut leaves a part of it.
    case record(path: String, content: [UInt8])
    /// An empty file unless there is one.
    case touch(path: String, mode: UInt32)
    /// A folder that holds exactly these files and is replaced as a whole by the rename of a
    /// symbolic link (`..data`), so that readers see all of the old or all of the new.
    case fileSet(path: String, files: [VolumeFile], group: Int64?)
    /// Mounts a folder of an NFS server (`server:/folder`), once.
    case nfs(source: String, path: String, options: [String])
    /// Checks the directory of a provisioned local volume, or creates that of a new one.
    case provisionedVolume(path: String, mayCreate: Bool)
    /// Links to a directory, or mounts a block device, once.
    case localVolume(LocalMount)
    /// Checks, or makes, a `hostPath` by its type (`v1.HostPathType`, such as
    /// `DirectoryOrCreate`); fails with ``RuntimeError/Code/invalidArgument`` and Kubernetes'
    /// words, such as `hostPath type check failed: /x is not a directory`.
    case hostPath(path: String, type: String)
    /// Fails with `reason` unless `path` holds data, or has done so at an earlier check, which
    /// leaves the file `proof`.
    case expectedData(path: String, proof: String, reason: String)
    /// Binds a folder or file inside a volume to `target`, in place of what was bound there. It
    /// is made as a folder when it is missing. No link, not even one that a container changes
    /// meanwhile, leads out of the volume; failures are
    /// ``RuntimeError/Code/misconfigured`` with `reason`.
    case subPath(volume: String, path: RelativePath, target: String, reason: String)
    /// Shows a Pod under `/var/lib/kubelet/pods`, where backup agents look for it, with these
    /// directories by their paths below `volumes`.
    case kubeletDirectory(uid: String, volumes: [String: String])

    /// The absolute paths that it uses on this node.
    package var paths: [String] {
        switch self {
        case .directory(let path, _, _), .emptyDirectory(let path, _), .group(let path, _, _),
            .memoryDirectory(let path, _, _), .hugePageDirectory(let path, _, _),
            .file(let path, _, _), .record(let path, _), .touch(let path, _),
            .fileSet(let path, _, _), .nfs(_, let path, _), .hostPath(let path, _),
            .provisionedVolume(let path, _):
            [path]
        case .expectedData(let path, let proof, _): [path, proof]
        case .localVolume(let mount): [mount.source, mount.path]
        case .subPath(let volume, _, let target, _): [volume, target]
        case .kubeletDirectory(let uid, let volumes): [uid] + volumes.flatMap { [$0.key, $0.value] }
        }
    }

    var isGroup: Bool { if case .group = self { true } else { false } }
}

/// A file of a configMap, secret, downwardAPI or projected volume.
package struct VolumeFile: Sendable, Equatable {
    package var path: RelativePath
    package var content: [UInt8]
    package var mode: UInt32
    /// The owner, when it is not root (service-account tokens).
    package var user: Int64?

    package init(path: RelativePath, content: [UInt8], mode: UInt32, user: Int64? = nil) {
        self.path = path
        self.content = content
        self.mode = mode
        self.user = user
    }
}
