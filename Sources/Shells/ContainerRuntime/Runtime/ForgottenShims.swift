import Base
import Glibc
import HostSystem

/// Shims that containerd 1.6 began and knows no more, as it happens when whoever asked for a
/// sandbox is killed before the answer. Their folders are gone, so they can serve nobody.
package struct ForgottenShims: Sendable {
    /// Between two looks at the machine's processes.
    static let period = Duration.seconds(10)
    private static let program = "/containerd-shim"

    /// The path of the runtime's socket, which every shim of it was told.
    let endpoint: String

    package init(of endpoint: String) { self.endpoint = endpoint }

    /// Kills those that there are now.
    package func end() {
        for entry in (try? FileTree.entries(of: "/proc")) ?? [] {
            guard let process = pid_t(entry), isForgotten("/proc/\(entry)") else { continue }
            kill(process, SIGKILL)
        }
    }

    private func isForgotten(_ process: String) -> Bool {
        // A process may end while it is looked at, and then has neither.
        guard FileTree.target(of: "\(process)/cwd")?.hasByteSuffix(" (deleted)") == true,
            let text = try? SystemFile.bytes(of: "\(process)/cmdline")
        else { return false }
        let words = text.split(separator: 0).map { String(decoding: $0, as: UTF8.self) }
        return words.first?.contains(Self.program) == true && words.contains(endpoint)
    }
}
