import Backups
import Base
import ClusterSetup
import ContainerRuntime
import DaemonProcess
import Foundation
import HostNetwork
import HostSystem
import Images
package import NodeConfiguration
import PKI

/// Checks whether a machine can be a node. It changes nothing.
package struct Doctor: Sendable {
    let configuration: MachineConfiguration
    /// `ADDRESS:PORT` of the API through which the machine is about to join.
    let server: String?

    package init(_ configuration: MachineConfiguration, joining server: String? = nil) {
        self.configuration = configuration
        self.server = server
    }

    /// With the configuration that `podmesh up` would use.
    package init() async throws {
        if let node = try MachineConfiguration.ofMember() {
            self.init(node)
        } else {
            self.init(try await NodeDefaults().plan(in: NodeDefaults.Surroundings()).node)
        }
    }

    /// - Parameter includingNode: also whether the Node is Ready, if the daemon runs.
    package func examine(includingNode: Bool = false) async -> DoctorReport {
        // Nil while the daemon does not run.
        let members: [ClusterMember]? = try? await ClusterMember.others(seenBy: configuration)
        if members == nil, let copy = await CloneCheck(configuration)?.problem() {
            // The other checks would advise it how to run as its original.
            return DoctorReport(checks: [("identity", [copy])])
        }
        let isWorker: Bool = IdentityDirectory(dataDirectory: configuration.dataDirectory).isWorker
        // On a server, the check of the cluster fails for a node that is down.
        let peers: (reach: [HostProblem], clock: [HostProblem]) =
            await examinePeers(members ?? [], isFailureAnError: includingNode && isWorker)
        var report: DoctorReport = DoctorReport(checks: [
            ("programs", programs), ("service", service), ("cgroups", CgroupControllers.problems),
            ("kernel", kernel),
            ("containerd", configuration.hasOwnContainerd ? ownRuntime : await systemRuntime()),
            ("apparmor", await appArmor()), ("network", network + proxy), ("nftables", nftables),
            ("firewall", firewall(hasPeers: server != nil || members?.isEmpty == false)),
            ("ports", members == nil ? ports : []), ("clock", clock + peers.clock),
            ("peers", peers.reach), ("dns", searchDomains), ("disk", disk),
        ])
        if members == nil, let damage = StateCheck(configuration).problem() {
            report.add([damage], to: "state")
        }
        if includingNode, members != nil {
            await addDaemonProblems(to: &report)
            if let damage = StateCheck(configuration).problemAtNextStart() {
                report.add([damage], to: "state")
            }
            report.add(await OrphanedVolumes.problems(configuration), to: "disk")
            if !isWorker {
                await addBackups(to: &report)
                await addCluster(to: &report)
            }
            let reason: String? = await NodeReadiness.obstacle(of: configuration)
            let problem: HostProblem? = reason.map {
                HostProblem("not Ready: \($0)", fix: remedy(forNotReady: $0))
            }
            let removal: HostProblem? =
                problem == nil ? nil : await NodeReadiness.removal(of: configuration)
            report.checks.append(("node", (removal ?? problem).map { [$0] } ?? []))
        } else if includingNode,
            IdentityDirectory(dataDirectory: configuration.dataDirectory).exists
        {
            let problem: HostProblem = HostProblem(
                "the daemon is not running", fix: NodeServices.logHint, isError: false)
            report.checks.append(("node", [problem]))
        }
        return report
    }

    private func remedy(forNotReady reason: String) -> String {
        guard reason.contains("container runtime is down") else { return NodeServices.logHint }
        let unit: String = configuration.hasOwnContainerd ? "podmesh-containerd" : "containerd"
        let restart: String = Systemd.isRunning ? "systemctl restart \(unit)" : "restart containerd"
        return "\(restart), which leaves Pods running, or see \(NodeServices.logHint)"
    }

    private var disk: [HostProblem] {
        // No error: `podmesh up` must start the daemon, which evicts Pods and removes images.
        FileSystemHealth.readOnly(configuration.writtenDirectories)
            + FileSystemHealth.full(configuration.writtenDirectories).map {
                HostProblem($0.message, fix: $0.fix, isError: false)
            }
    }

    private func addDaemonProblems(to report: inout DoctorReport) async {
        let client: AdministrationClient = AdministrationClient(configuration: configuration)
        guard let bytes = try? await client.get(ClusterRoutes.problemsPath),
            let found = try? JSONDecoder().decode([String: [HostProblem]].self, from: Data(bytes))
        else { return }
        for (name, problems) in found.sorted(by: { $0.key < $1.key }) {
            report.add(problems, to: name)
        }
    }

    private func addBackups(to report: inout DoctorReport) async {
        let found: (notes: [String], problems: [HostProblem]) = await BackupAdministration(
            configuration
        ) { _ in }.examine()
        let snapshot: HostProblem? = try? BackupDirectory(configuration).problem
        report.add((snapshot.map { [$0] } ?? []) + found.problems, to: "backup")
        if !found.notes.isEmpty { report.notes["backup"] = found.notes }
    }

    private var programs: [HostProblem] {
        var packages: [(program: String, package: String, isNeeded: Bool)] = [
            ("ip", "iproute2", true), ("nft", "nftables", true), ("iptables", "iptables", true),
            ("sysctl", "procps", true), ("conntrack", "conntrack", false),
            ("busybox", "busybox", false),
        ]
        if configuration.network.isEncrypted {
            packages.append(("wg", "wireguard-tools", true))
            if access("/sys/module/wireguard", F_OK) != 0,
                (try? SystemCommand.run("modprobe", ["--dry-run", "wireguard"])) == nil
            {
                packages.append(("wireguard-go", "wireguard-go", true))
            }
        }
        return packages.filter { Programs.path(of: $0.program) == nil }.map {
            HostProblem(
                "\($0.program) is not installed", fix: "apt install \($0.package)",
                isError: $0.isNeeded)
        }
    }

    private var service: [HostProblem] {
        guard Systemd.isRunning else {
            let message: String =
                "without systemd, nothing restarts the node after a crash or reboot"
            return [HostProblem(message, fix: "run \"podmesh up\" at each boot", isError: false)]
        }
        let units: [String] =
            ["podmesh"] + (configuration.hasOwnContainerd ? ["podmesh-containerd"] : [])
        var problems: [HostProblem] =
            units
            .filter { (try? SystemCommand.run("systemctl", ["cat", $0])) == nil }
            .map { HostProblem("\($0).service is missing", fix: "apt install ./podmesh_*.deb") }
        let manual: [String] = ["/etc/systemd/system/podmesh.service", "/usr/local/bin/podmesh"]
            .filter { access($0, F_OK) == 0 }
        if !manual.isEmpty, access("/lib/systemd/system/podmesh.service", F_OK) == 0 {
            problems.append(
                HostProblem(
                    "a manual installation hides the package",
                    fix: "rm \(manual.joined(separator: " ")) && systemctl reenable podmesh "
                        + "&& systemctl restart podmesh", isError: false))
        }
        return problems
    }

    private var kernel: [HostProblem] {
        let fileSystems: String = (try? SystemFile.text(of: "/proc/filesystems")) ?? ""
        let modules: [(name: String, isLoaded: Bool)] = [
            ("br_netfilter", access("/proc/sys/net/bridge", F_OK) == 0),
            ("overlay", fileSystems.contains("overlay")),
        ]
        return modules.filter {
            !$0.isLoaded && (try? SystemCommand.run("modprobe", ["--dry-run", $0.name])) == nil
        }.map {
            HostProblem(
                "the kernel lacks the module \($0.name)",
                fix: "apt install kmod linux-modules-extra-$(uname -r), or reboot into a new kernel"
            )
        }
    }

    // MARK: The container runtime

    private var ownRuntime: [HostProblem] {
        let version: [Int] = Programs.version(of: "containerd")
        var problems: [HostProblem] = Self.problems(ofContainerd: version)
        if OwnContainerd.runtimes.isEmpty {
            problems.append(
                HostProblem(
                    "no runc, and no crun that containerd supports", fix: "apt install runc"))
        }
        if RuntimeSettings.installedPluginDirectory == nil {
            problems.append(
                HostProblem(
                    "CNI plugins are missing", fix: "apt install containernetworking-plugins"))
        }
        return problems + mistakes(in: Registries.path, Registries.init(contentsOf:))
            + mistakes(in: ContainerdOverrides.path, ContainerdOverrides.init)
    }

    private var proxy: [HostProblem] {
        mistakes(in: ProxyEnvironment.path, ProxyEnvironment.init(contentsOf:))
    }

    private func mistakes(in path: String, _ parse: (String) throws -> Any) -> [HostProblem] {
        do {
            _ = try parse(path)
            return []
        } catch {
            let isFatal: Bool =
                LastValidFiles(dataDirectory: configuration.dataDirectory)
                .last(of: path, with: parse) == nil
            let effect: String =
                isFatal ? "containerd will not start" : "its last valid version stays in use"
            return [HostProblem("\(error); \(effect)", fix: "editor \(path)", isError: isFatal)]
        }
    }

    private func appArmor() async -> [HostProblem] {
        let settings: RuntimeSettings? = try? await RuntimeClient.connected(to: configuration) {
            await $0.readSettings()
        }
        guard let settings else { return [] }
        return CrunAppArmor().problems(
            of: settings, podLogDirectory: configuration.kubelet.logDirectory)
    }

    private func systemRuntime() async -> [HostProblem] {
        var found: (RuntimeSettings, String)?
        // On a busy machine, a request can time out.
        for _ in 1...3 where found == nil {
            found = try? await RuntimeClient.connected(to: configuration) {
                guard let settings = await $0.readSettings(), let version = await $0.version()
                else { return nil }
                return (settings, version)
            }
        }
        guard let (settings, version) = found else { return [await unusableRuntime()] }
        var problems: [HostProblem] =
            Self.problems(ofContainerd: Programs.version(in: version))
            + settings.problems(containerd: version) + cni(read: settings.cniConfigurationDirectory)
        if access(Registries.path, F_OK) == 0 {
            problems.append(
                HostProblem(
                    "the system's containerd does not read \(Registries.path)",
                    fix: "editor /etc/containerd/config.toml", isError: false))
        }
        return problems
    }

    private func unusableRuntime() async -> HostProblem {
        let endpoint: String = configuration.containerRuntime.endpoint
        let lacksCRI: Bool? = try? await RuntimeClient.connected(to: configuration) {
            await $0.lacksCRI()
        }
        guard lacksCRI == true else {
            return HostProblem(
                "the container runtime does not respond at \(endpoint)",
                fix: "systemctl start containerd, or see journalctl --unit containerd")
        }
        return HostProblem(
            "no CRI service at \(endpoint); Docker's build of containerd disables it",
            fix: "sed -i '/^disabled_plugins.*\"cri\"/d' /etc/containerd/config.toml && "
                + "systemctl restart containerd")
    }

    /// The runtime uses the first file of its directory.
    private func cni(read directory: String) -> [HostProblem] {
        let written: String = configuration.network.cniConfigurationDirectory
        guard
            directory.isEmpty
                || directory.splitBytes(separator: "/") == written.splitBytes(separator: "/")
        else {
            return [
                HostProblem(
                    "containerd reads CNI files from \(directory), not \(written)",
                    fix: "set network.cniConfigurationDirectory to \(directory)")
            ]
        }
        let own: String = CNIConfiguration.path(in: written)
        return ((try? Folder.list(written)) ?? []).map { "\(written)/\($0)" }
            .filter { path in
                path < own && [".conf", ".conflist", ".json"].contains { path.hasByteSuffix($0) }
            }
            .map {
                HostProblem("\($0) wins over podmesh's CNI file", fix: "mv \($0) \($0).disabled")
            }
    }

    private static func problems(ofContainerd version: [Int]) -> [HostProblem] {
        if version.lexicographicallyPrecedes([1, 6]) {
            return [
                HostProblem("containerd 1.6 or newer is missing", fix: "apt install containerd")
            ]
        }
        guard version == [2, 2, 0] || version == [2, 2, 1] else { return [] }
        return [
            HostProblem(
                "image volumes fail with containerd 2.2.0 and 2.2.1",
                fix: "apt install --only-upgrade containerd containerd.io", isError: false)
        ]
    }
}
