import Base
import Glibc
import HostSystem

/// A process of this machine that is known to be a container's.
///
/// It holds the process' directory in `/proc`, which never comes to stand for another process.
final class ContainerProcess: Sendable {
    private typealias SetNamespace = @convention(c) (Int32, Int32) -> Int32

    /// Swift's Glibc module leaves out GNU extensions.
    private static let setNamespace: SetNamespace = unsafeBitCast(
        dlsym(nil, "setns"), to: SetNamespace.self)

    private let directory: Int32

    /// Nil unless the process is in the container's cgroup, whose name has the container's ID.
    init?(_ pid: pid_t, of containerID: String) {
        directory = open("/proc/\(pid)", O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        let groups: String? = try? SystemFile.text(of: "/proc/self/fd/\(directory)/cgroup")
        guard groups?.containsBytes(containerID) == true else { return nil }
    }

    deinit { close(directory) }

    /// Moves the calling thread into the process' network for the rest of its life.
    func joinNetwork() throws(ShellError) {
        let namespace: Int32 = openat(directory, "ns/net", O_RDONLY | O_CLOEXEC)
        defer { close(namespace) }
        guard Self.setNamespace(namespace, 0) == 0 else { throw .system("enter the Pod's network") }
    }

    /// The session that the OCI runtime has made for a command. With runc the command leads it,
    /// and with crun a process that has ended. Nil if the command shares that of the shim.
    static func session(ofCommand pid: pid_t) -> pid_t? {
        guard let command = member(pid) else { return pid }
        let session: pid_t = getsid(pid)
        return session > 0 && session != getsid(command.parent) ? session : nil
    }

    /// Kills all of a container's processes in a session.
    ///
    /// Children go before their parents, which then reap them. Otherwise they would stay as zombies
    /// of the container's first process, which seldom reaps others.
    static func kill(session: pid_t, in containerID: String) {
        let roundsMax: Int = 20
        for round in 1...roundsMax {
            let members: [Member] = members(ofSession: session)
                .filter { ContainerProcess($0.pid, of: containerID) != nil || $0.isZombie }
            let parents: Set<pid_t> = Set(members.map(\.parent))
            let living: [Member] = members.filter { !$0.isZombie }
            guard !living.isEmpty else { return }
            for member in living where !parents.contains(member.pid) || round > roundsMax - 2 {
                Glibc.kill(member.pid, SIGKILL)
            }
            usleep(10_000)
        }
    }

    private typealias Member = (pid: pid_t, parent: pid_t, isZombie: Bool)

    private static func members(ofSession session: pid_t) -> [Member] {
        ((try? Folder.list("/proc")) ?? []).compactMap { pid_t($0) }
            .filter { getsid($0) == session }.compactMap(member)
    }

    private static func member(_ pid: pid_t) -> Member? {
        guard let text = try? SystemFile.text(of: "/proc/\(pid)/stat"),
            // The command's name, in parentheses, may hold anything (proc_pid_stat(5)).
            let nameEnd = text.lastByteIndex(of: ")")
        else { return nil }
        let fields: [Substring] = text[nameEnd...].splitBytes(separator: " ")
        guard fields.count > 2, let parent = pid_t(fields[2]) else { return nil }
        return (pid, parent, fields[1] == "Z")
    }
}
