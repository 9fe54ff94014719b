import Foundation
import Kubelet
import SwiftProtobuf

/// The kubelet's configurations in the messages of CRI.

extension Runtime_V1_PodSandboxConfig {
    init(_ sandbox: SandboxConfiguration) {
        self.init()
        metadata.name = sandbox.podName
        metadata.namespace = sandbox.podNamespace
        metadata.uid = sandbox.podUID
        metadata.attempt = sandbox.attempt
        hostname = sandbox.hostname
        logDirectory = sandbox.logDirectory
        if let dns = sandbox.dns {
            dnsConfig = .with {
                $0.servers = dns.servers
                $0.searches = dns.searches
                $0.options = dns.options
            }
        }
        portMappings = sandbox.portMappings.map(Runtime_V1_PortMapping.init)
        labels = sandbox.labels
        annotations = sandbox.annotations
        annotations[RuntimeClient.snapshotLabel] = "true"
        linux = .with {
            $0.cgroupParent = sandbox.cgroupParent
            $0.sysctls = sandbox.sysctls
            $0.securityContext = Runtime_V1_LinuxSandboxSecurityContext(
                sandbox.security, sandbox.namespaces)
        }
    }
}

extension Runtime_V1_PortMapping {
    init(_ mapping: PortMapping) {
        self.init()
        self.protocol =
            switch mapping.protocol {
            case "UDP": .udp
            case "SCTP": .sctp
            default: .tcp
            }
        containerPort = Int32(mapping.containerPort)
        hostPort = Int32(mapping.hostPort)
        hostIp = mapping.hostIP
    }
}

extension Runtime_V1_NamespaceOption {
    init(_ namespaces: NamespaceOptions) {
        self.init()
        network = Runtime_V1_NamespaceMode(namespaces.network)
        pid = Runtime_V1_NamespaceMode(namespaces.processes)
        ipc = Runtime_V1_NamespaceMode(namespaces.ipc)
        targetID = namespaces.targetID
        guard let users = namespaces.users else { return }
        // CRI `UserNamespace`, whose mode is POD where none is given.
        var options = WireMessage()
        options.append(2, WireMessage(users).bytes)
        options.append(3, WireMessage(users).bytes)
        add(5, options)
    }
}

extension Runtime_V1_NamespaceMode {
    init(_ mode: NamespaceOptions.Mode) {
        switch mode {
        case .pod: self = .pod
        case .target: self = .target
        case .container: self = .container
        case .machine: self = .node
        }
    }
}

extension Runtime_V1_SecurityProfile {
    init(_ profile: SecurityContext.Profile) {
        self.init()
        switch profile {
        case .runtimeDefault: profileType = .runtimeDefault
        case .unconfined: profileType = .unconfined
        case .localhost(let reference):
            profileType = .localhost
            localhostRef = reference
        }
    }
}

extension Runtime_V1_LinuxSandboxSecurityContext {
    init(_ security: SecurityContext, _ namespaces: NamespaceOptions) {
        self.init()
        namespaceOptions = Runtime_V1_NamespaceOption(namespaces)
        if let user = security.user {
            runAsUser.value = user
            // CRI refuses a group without a user.
            if let group = security.group { runAsGroup.value = group }
        }
        supplementalGroups = security.supplementalGroups
        if security.hasOnlyTheseGroups { add(11, 1) }
        readonlyRootfs = security.readOnlyRootFilesystem
        privileged = security.isPrivileged
        if let profile = security.seccomp { seccomp = .init(profile) }
        if let profile = security.appArmor { apparmor = .init(profile) }
        if let label = security.seLinux { add(2, WireMessage(label)) }
    }
}

extension Runtime_V1_ContainerConfig {
    init(_ container: ContainerConfiguration) {
        self.init()
        metadata.name = container.name
        metadata.attempt = container.attempt
        image.image = container.image
        command = container.command
        args = container.args
        workingDir = container.workingDirectory
        envs = container.environment.map { variable in
            .with {
                $0.key = variable.name
                $0.value = Data(variable.bytes)
            }
        }
        mounts = container.mounts.map { Runtime_V1_Mount($0, users: container.namespaces.users) }
        for device in container.devices { add(8, WireMessage(device)) }
        for name in container.cdiDevices {
            var device: WireMessage = WireMessage()
            device.append(1, name)
            add(17, device)
        }
        labels = container.labels
        annotations = container.annotations
        annotations[RuntimeClient.snapshotLabel] = "true"
        logPath = container.logPath
        stdin = container.stdin
        stdinOnce = container.stdinOnce
        tty = container.tty
        linux.resources = Runtime_V1_LinuxContainerResources(container.resources)
        linux.securityContext = Runtime_V1_LinuxContainerSecurityContext(
            container.security, container.namespaces)
    }
}

extension SwiftProtobuf.Message {
    /// Adds a part that the declarations in `Protocol` leave out.
    fileprivate mutating func add(_ field: UInt64, _ part: WireMessage) {
        var message = WireMessage()
        message.append(field, part.bytes)
        // It was written a moment ago, so it can be read.
        try? merge(serializedBytes: message.bytes)
    }

    fileprivate mutating func add(_ field: UInt64, _ number: UInt64) {
        var message = WireMessage()
        message.append(field, number)
        try? merge(serializedBytes: message.bytes)
    }
}

extension WireMessage {
    /// CRI `SELinuxOption`.
    fileprivate init(_ label: SecurityContext.Label) {
        self.init()
        append(1, label.user)
        append(2, label.role)
        append(3, label.type)
        append(4, label.level)
    }

    /// CRI `IDMapping`, whose `container_id` is zero.
    fileprivate init(_ users: UserRange) {
        self.init()
        append(1, UInt64(users.first))
        append(3, UInt64(users.count))
    }

    /// CRI `HugepageLimit`.
    fileprivate init(_ limit: HugePages) {
        self.init()
        append(1, limit.kernelName)
        append(2, UInt64(clamping: limit.bytes))
    }

    /// CRI `Device`.
    fileprivate init(_ device: Device) {
        self.init()
        append(1, device.containerPath)
        append(2, device.hostPath)
        append(3, device.isReadOnly ? "r" : "mrw")
    }
}

extension Runtime_V1_LinuxContainerResources {
    init(_ resources: LinuxResources) {
        self.init()
        cpuPeriod = resources.cpuPeriod
        cpuQuota = resources.cpuQuota
        cpuShares = resources.cpuShares
        memoryLimitInBytes = resources.memoryLimitBytes
        oomScoreAdj = resources.oomScoreAdjustment
        for limit in resources.hugePageLimits { add(8, WireMessage(limit)) }
        for (file, value) in resources.unified.sorted(by: { $0.key < $1.key }) {
            var entry = WireMessage()
            entry.append(1, file)
            entry.append(2, value)
            add(9, entry)
        }
    }
}

extension Runtime_V1_Mount {
    init(_ mount: Mount, users: UserRange?) {
        self.init()
        hostPath = mount.hostPath
        containerPath = mount.containerPath
        readonly = mount.readOnly
        if let users {
            add(6, WireMessage(users))
            add(7, WireMessage(users))
        }
        if mount.isRecursivelyReadOnly { add(8, 1) }
        propagation =
            switch mount.propagation {
            case .privately: .propagationPrivate
            case .hostToContainer: .propagationHostToContainer
            case .bidirectional: .propagationBidirectional
            }
    }
}

extension Runtime_V1_LinuxContainerSecurityContext {
    init(_ security: SecurityContext, _ namespaces: NamespaceOptions) {
        self.init()
        namespaceOptions = Runtime_V1_NamespaceOption(namespaces)
        if let user = security.user { runAsUser.value = user }
        runAsUsername = security.userName
        if let group = security.group { runAsGroup.value = group }
        supplementalGroups = security.supplementalGroups
        if security.hasOnlyTheseGroups { add(17, 1) }
        privileged = security.isPrivileged
        readonlyRootfs = security.readOnlyRootFilesystem
        noNewPrivs = security.noNewPrivileges
        capabilities.addCapabilities = security.addedCapabilities
        capabilities.dropCapabilities = security.droppedCapabilities
        maskedPaths = security.maskedPaths
        readonlyPaths = security.readOnlyPaths
        if let profile = security.seccomp { seccomp = .init(profile) }
        if let profile = security.appArmor { apparmor = .init(profile) }
        if let label = security.seLinux { add(4, WireMessage(label)) }
    }
}
