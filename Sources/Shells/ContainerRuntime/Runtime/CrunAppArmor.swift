import Base
package import HostSystem

/// AppArmor 4 has a profile for crun. In a container with `allowPrivilegeEscalation: false`, crun
/// stacks it on the container's profile, whose processes then cannot signal each other. runc
/// replaces its own profile instead, so Pods on such a machine use runc.
package struct CrunAppArmor: Sendable {
    private let root: String

    /// - Parameter root: the directory that holds `proc` and `sys`.
    package init(root: String = "") { self.root = root }

    /// The handler for Pods without a RuntimeClass; empty for the runtime's default.
    package func defaultHandler(for settings: RuntimeSettings) -> String {
        affects(settings) ? settings.runcHandler ?? "" : ""
    }

    /// What ``defaultHandler(for:)`` cannot repair.
    package func problems(of settings: RuntimeSettings, podLogDirectory: String) -> [HostProblem] {
        if affects(settings), settings.runcHandler == nil {
            return [
                HostProblem(
                    "with crun and AppArmor, signals fail in containers with "
                        + "allowPrivilegeEscalation: false",
                    fix: "apt install runc, and restart containerd with a runtime \"runc\" that "
                        + "has crun's cgroup driver", isError: false)
            ]
        }
        let cgroups: [String] = stackedCgroups
        // A Pod's log directory is named NAMESPACE_NAME_UID.
        return ((try? Folder.list(podLogDirectory)) ?? []).compactMap { directory in
            let parts: [Substring] = directory.splitBytes(separator: "_")
            guard parts.count == 3, cgroups.contains(where: { $0.contains("pod\(parts[2])") })
            else { return nil }
            return HostProblem(
                "Pod \(parts[0])/\(parts[1]) runs under crun's AppArmor profile, so its processes "
                    + "cannot signal each other",
                fix: "recreate it: kubectl --namespace \(parts[0]) delete pod \(parts[1])",
                isError: false)
        }
    }

    private func affects(_ settings: RuntimeSettings) -> Bool {
        settings.program.hasByteSuffix("crun")
            && text("sys/kernel/security/apparmor/profiles").splitBytes(separator: "\n").contains {
                $0.hasBytePrefix("crun (")
            }
    }

    /// Those of the processes with both profiles. The systemd driver spells UIDs with underscores.
    private var stackedCgroups: [String] {
        ((try? Folder.list("\(root)/proc")) ?? [])
            .filter { text("proc/\($0)/attr/apparmor/current").contains("//&crun") }
            .map { text("proc/\($0)/cgroup").replacing("_", with: "-") }
    }

    private func text(_ path: String) -> String {
        (try? SystemFile.text(of: "\(root)/\(path)")) ?? ""
    }
}
