import JSON
import Objects

/// Turns a Pod into what CRI wants for its sandbox and containers.
struct ContainerBuilder {
    let pod: Pod
    let configuration: KubeletConfiguration
    let paths: PodPaths
    let machine: MachineFacts
    let sources: PodSources
    /// Nil with the machine's users.
    let users: UserRange?
    let cgroupPath: String?
    let reservedDevices: String?
    let isStatic: Bool

    private var podSecurity: JSON { pod.spec["securityContext"] ?? [:] }

    func sandbox(attempt: UInt32) -> SandboxConfiguration {
        var result = SandboxConfiguration(
            podName: pod.name, podNamespace: pod.namespace, podUID: pod.uid, attempt: attempt)
        result.hostname = PodNames.sandboxHostname(
            pod, clusterDomain: configuration.clusterDomain)
        result.logDirectory = paths.logDirectory
        result.dns = PodDNS.configuration(for: pod, configuration)
        result.portMappings = (pod.containers + pod.sidecars).flatMap(portMappings)
        result.labels = pod.metadata.labels.merging(PodLabels.labels(of: pod)) { $1 }
        result.annotations = pod.metadata.annotations
        result.annotations[PodLabels.configurationSource] =
            isStatic ? pod.metadata.annotations[PodLabels.configurationSource] : "api"
        result.annotations[PodLabels.gracePeriod] = String(pod.terminationGracePeriodSeconds)
        // In place of whatever the Pod's own annotations say.
        result.annotations[PodLabels.users] = users?.text
        result.annotations[PodLabels.cgroup] = cgroupPath
        result.annotations[PodLabels.devices] = reservedDevices
        result.cgroup = cgroup
        result.cgroupParent = cgroup?.path ?? ""
        if machine.runtime.hasUnprivilegedNetworking, !pod.usesHostNetwork {
            result.sysctls["net.ipv4.ip_unprivileged_port_start"] = "0"
            // The kernel rejects groups that a user namespace does not map.
            if users == nil { result.sysctls["net.ipv4.ping_group_range"] = "0 2147483647" }
        }
        for entry in podSecurity["sysctls"]?.array ?? [] {
            guard let name = entry["name"]?.string else { continue }
            result.sysctls[Sysctls.dotted(name)] = entry["value"]?.string ?? ""
        }
        result.namespaces = namespaces
        result.security.isPrivileged = (pod.initContainers + pod.containers).contains {
            $0.json["securityContext"]?["privileged"]?.bool == true
        }
        result.security.supplementalGroups = supplementalGroups
        result.security.hasOnlyTheseGroups = hasOnlyTheseGroups
        // The Pod's own profile is for its containers, and may allow less than the sandbox needs.
        result.security.seccomp = .runtimeDefault
        result.security.seLinux = label(podSecurity["seLinuxOptions"])
        result.runtimeHandler = runtimeHandler
        return result
    }

    /// Nil leaves it to the runtime.
    var cgroup: CgroupSettings? {
        cgroupPath.map { path in
            PodResources.cgroup(
                of: pod, on: machine, path: path, processesMax: configuration.podProcessesMax)
        }
    }

    /// The handler of the Pod's RuntimeClass. One that is not there is named to the runtime as it
    /// stands, which refuses what it does not know.
    var runtimeHandler: String {
        guard let name = pod.spec["runtimeClassName"]?.string, !name.isEmpty else {
            return machine.runtime.defaultHandler
        }
        return sources.document(.runtimeClasses, "", name)?["handler"]?.string ?? name
    }

    private var namespaces: NamespaceOptions {
        var options = NamespaceOptions()
        options.users = users
        if pod.usesHostNetwork { options.network = .machine }
        if pod.spec["hostIPC"]?.bool == true { options.ipc = .machine }
        if pod.spec["hostPID"]?.bool == true {
            options.processes = .machine
        } else if pod.spec["shareProcessNamespace"]?.bool == true {
            options.processes = .pod
        }
        return options
    }

    /// The Pod's own, and those that the files of its claimed volumes belong to.
    var supplementalGroups: [Int64] {
        var groups = (podSecurity["supplementalGroups"]?.array ?? []).compactMap(\.integer)
        if let group = podSecurity["fsGroup"]?.integer { groups.append(group) }
        for volume in pod.mountedVolumes {
            let claimed = try? ClaimedVolume.find(volume, of: pod, in: sources)
            if let group = claimed?.group, !groups.contains(group) { groups.append(group) }
        }
        return groups
    }

    var hasOnlyTheseGroups: Bool { podSecurity["supplementalGroupsPolicy"]?.string == "Strict" }

    private func portMappings(_ container: Container) -> [PortMapping] {
        container.ports.compactMap { port in
            guard !pod.usesHostNetwork,
                let number = port["containerPort"]?.integer.flatMap(UInt16.init(exactly:)),
                let hostPort = port["hostPort"]?.integer.flatMap(UInt16.init(exactly:)),
                hostPort != 0
            else { return nil }
            return PortMapping(
                protocol: port["protocol"]?.string ?? "TCP", containerPort: number,
                hostPort: hostPort, hostIP: port["hostIP"]?.string ?? "")
        }
    }

    func container(
        _ container: Container, attempt: UInt32, image: ImageState,
        environment: [EnvironmentVariable], addresses: [String]
    ) throws(ConfigurationError) -> ContainerConfiguration {
        if let fault = NULSearch.fault(in: container, environment: environment) {
            throw ConfigurationError(fault)
        }
        var result = ContainerConfiguration(
            name: container.name, attempt: attempt, image: image.id)
        result.userImage = container.image
        var values: [String: String] = [:]
        for variable in environment { values[variable.name] = variable.value }
        var expansion = Expansion()
        result.command = try expansion.expand(container.command) { values[$0] }
        result.args = try expansion.expand(container.args) { values[$0] }
        result.workingDirectory = container.workingDirectory
        result.environment =
            [EnvironmentVariable(name: "HOSTNAME", value: environmentHostname)]
            .filter { values[$0.name] == nil } + environment
        result.labels = PodLabels.labels(of: pod)
        result.labels[PodLabels.containerName] = container.name
        result.annotations = annotations(container, attempt: attempt)
        result.annotations[PodLabels.imageID] = image.repoDigests.first
        result.logPath = PodPaths.relativeLog(container.name, attempt: attempt)
        result.stdin = container.json["stdin"]?.bool ?? false
        result.stdinOnce = container.json["stdinOnce"]?.bool ?? false
        result.tty = container.json["tty"]?.bool ?? false
        result.resources = PodResources.linux(container, pod: pod, on: machine)
        result.namespaces = namespaces
        result.security = try security(container, image: image)
        result.preparation = [
            .directory(
                path: "\(paths.logDirectory)/\(container.name)", mode: 0o755, group: nil)
        ]
        try addMounts(to: &result, container, values)
        result.devices = try devices(of: container)
        addManagedFiles(to: &result, container, addresses: addresses)
        return result
    }

    /// The machine's own name with its network, as the runtime sets it there.
    private var environmentHostname: String {
        pod.usesHostNetwork ? configuration.nodeName : PodNames.hostname(pod)
    }

    private func annotations(_ container: Container, attempt: UInt32) -> [String: String] {
        [
            PodLabels.containerHash: PodLabels.hash(of: container),
            PodLabels.restartCount: String(attempt),
            PodLabels.terminationMessagePath: terminationMessagePath(container),
            PodLabels.terminationMessagePolicy:
                container.json["terminationMessagePolicy"]?.string ?? "File",
            PodLabels.gracePeriod: String(pod.terminationGracePeriodSeconds),
        ]
    }

    private func terminationMessagePath(_ container: Container) -> String {
        container.json["terminationMessagePath"]?.string ?? "/dev/termination-log"
    }

    /// The hosts file and the termination log, unless the Pod mounts something there itself.
    private func addManagedFiles(
        to result: inout ContainerConfiguration, _ container: Container, addresses: [String]
    ) {
        if !result.mounts.contains(where: { $0.containerPath == "/etc/hosts" }) {
            let text = HostsFile.text(
                pod: pod, addresses: addresses, clusterDomain: configuration.clusterDomain,
                machineText: configuration.hostsFile)
            result.preparation.append(
                .file(path: paths.hostsFile, content: Array(text.utf8), mode: 0o644))
            result.mounts.append(
                Mount(hostPath: paths.hostsFile, containerPath: "/etc/hosts"))
        }
        let log = paths.terminationLog(container.name, attempt: result.attempt)
        result.preparation.append(.touch(path: log, mode: 0o666))
        result.mounts.append(
            Mount(hostPath: log, containerPath: terminationMessagePath(container)))
    }
}
