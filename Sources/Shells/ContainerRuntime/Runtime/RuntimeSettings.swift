import Base
import Glibc
package import HostSystem
import JSON

/// What containerd reports of its own configuration, in the verbose response to CRI `Status`.
package struct RuntimeSettings: Sendable, Equatable {
    /// Whether its default runtime uses the systemd cgroup driver.
    package var usesSystemd: Bool = false
    /// The OCI runtime's program.
    package var program: String = "runc"
    /// A handler that runs runc with the same cgroup driver.
    package var runcHandler: String?
    /// Nil where containerd does not report it.
    package var sandboxImage: String?
    /// Nil where containerd does not report it: before 1.7 it lacks CDI, and from 2 on has it.
    package var hasCDI: Bool?
    package var pluginDirectories: [String] = []
    package var cniConfigurationDirectory: String = ""

    package static let plugins: [String] = [
        "bridge", "host-local", "portmap", "bandwidth", "loopback",
    ]
    /// Where Debian, the plugins' makers and Fedora put them.
    private static let usualDirectories: [String] = [
        "/usr/lib/cni", "/opt/cni/bin", "/usr/libexec/cni",
    ]

    /// A runtime that reports no such document has the defaults.
    package init(parsing text: String) {
        guard let json = try? JSON(parsing: Array(text.utf8)) else { return }
        let name: String = json[path: ["containerd", "defaultRuntimeName"]]?.string ?? ""
        let options: JSON? = json[path: ["containerd", "runtimes", name, "options"]]
        usesSystemd = options?["SystemdCgroup"]?.bool ?? false
        if let binary = options?["BinaryName"]?.string, !binary.isEmpty { program = binary }
        if let runc = json[path: ["containerd", "runtimes", "runc"]],
            runc["options"]?["SystemdCgroup"]?.bool ?? false == usesSystemd,
            runc["options"]?["BinaryName"]?.string?.hasByteSuffix("crun") != true
        {
            runcHandler = "runc"
        }
        sandboxImage = json["sandboxImage"]?.string.flatMap { $0.isEmpty ? nil : $0 }
        hasCDI = json["enableCDI"]?.bool
        let directories: [JSON] =
            (json[path: ["cni", "binDirs"]]?.array ?? []) + [
                json[path: ["cni", "binDir"]] ?? .null
            ]
        pluginDirectories = directories.compactMap(\.string).filter { !$0.isEmpty }
        cniConfigurationDirectory = json[path: ["cni", "confDir"]]?.string ?? ""
    }

    /// The first usual directory that has all plugins.
    package static var installedPluginDirectory: String? {
        usualDirectories.first { missingPlugins(in: [$0]).isEmpty }
    }

    /// containerd 2 asks for a version of the OCI specification that older ones reject.
    package static func isSupported(crun: [Int], byContainerd containerd: [Int]) -> Bool {
        containerd.lexicographicallyPrecedes([2]) || !crun.lexicographicallyPrecedes([1, 14, 3])
    }

    /// What keeps the runtime from starting Pods, though it reports itself as ready.
    package func problems(containerd version: String) -> [HostProblem] {
        var problems: [HostProblem] = []
        let missing: [String] = Self.missingPlugins(in: pluginDirectories)
        if let wanted = pluginDirectories.first, !missing.isEmpty {
            let source: String? = Self.installedPluginDirectory
            let install: String = source == nil ? "apt install containernetworking-plugins; " : ""
            problems.append(
                HostProblem(
                    "containerd finds no CNI plugin \(missing.joined(separator: ", ")) "
                        + "in \(wanted)",
                    fix: "\(install)mkdir -p \(wanted) && ln -s \(source ?? "/usr/lib/cni")/* "
                        + wanted))
        }
        if program.hasByteSuffix("crun"), case let crun = Programs.version(of: program),
            !crun.isEmpty,
            !Self.isSupported(crun: crun, byContainerd: Programs.version(in: version))
        {
            problems.append(
                HostProblem(
                    "containerd 2 needs crun 1.14.3 or newer",
                    fix: "sed -i '/default_runtime_name/s/crun/runc/' /etc/containerd/config.toml "
                        + "&& systemctl restart containerd"))
        }
        return problems
    }

    private static func missingPlugins(in directories: [String]) -> [String] {
        plugins.filter { name in !directories.contains { access("\($0)/\(name)", X_OK) == 0 } }
    }
}
