import Base
import Glibc

/// Starts a program with default signal handling, and with no descriptor but those it is given.
///
/// Foundation's `Process` closes only the descriptors that were open a moment before. A pipe that
/// another thread opens in between stays open in the child, and its reader waits for that child.
package struct Spawn {
    let program: String
    /// Beginning with the name under which it runs.
    let arguments: [String]
    let environment: [String]

    package init(program: String, arguments: [String], environment: [String]) {
        (self.program, self.arguments, self.environment) = (program, arguments, environment)
    }

    private typealias CloseFrom =
        @convention(c) (UnsafeMutablePointer<posix_spawn_file_actions_t>, Int32) -> Int32

    // GNU extensions, which Glibc does not export to Swift.
    private static let newSession: Int32 = 0x80
    private static let closeFrom: CloseFrom = unsafeBitCast(
        dlsym(nil, "posix_spawn_file_actions_addclosefrom_np"), to: CloseFrom.self)

    /// Returns its PID.
    ///
    /// - Parameters:
    ///   - standard: its standard input, output and error.
    ///   - inheriting: further descriptors, which keep their numbers.
    package func start(
        standard: [Int32], inheriting: [Int32] = [], inNewSession: Bool = false
    ) throws(ShellError) -> Int32 {
        guard !(arguments + environment).contains(where: \.containsNUL) else {
            throw ShellError(
                .badRequest, "start \(program)", underlying: "an argument contains a NUL character")
        }
        var files: posix_spawn_file_actions_t = posix_spawn_file_actions_t()
        posix_spawn_file_actions_init(&files)
        defer { posix_spawn_file_actions_destroy(&files) }
        for (target, source) in standard.enumerated() {
            posix_spawn_file_actions_adddup2(&files, source, Int32(target))
        }
        let end: Int32 = inheriting.reduce(2, max) + 1
        for descriptor in 3..<end {
            if inheriting.contains(descriptor) {
                // Duplicating a descriptor onto itself clears its FD_CLOEXEC.
                posix_spawn_file_actions_adddup2(&files, descriptor, descriptor)
            } else {
                posix_spawn_file_actions_addclose(&files, descriptor)
            }
        }
        _ = Self.closeFrom(&files, end)

        // The daemon ignores SIGTERM, by which a machine that shuts down ends the child.
        var attributes: posix_spawnattr_t = posix_spawnattr_t()
        posix_spawnattr_init(&attributes)
        defer { posix_spawnattr_destroy(&attributes) }
        var (all, none): (sigset_t, sigset_t) = (sigset_t(), sigset_t())
        sigfillset(&all)
        sigemptyset(&none)
        posix_spawnattr_setsigdefault(&attributes, &all)
        posix_spawnattr_setsigmask(&attributes, &none)
        let group: Int32 = inNewSession ? Self.newSession : POSIX_SPAWN_SETPGROUP
        let flags: Int32 = POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETSIGMASK | group
        posix_spawnattr_setflags(&attributes, Int16(flags))

        let words: [UnsafeMutablePointer<CChar>?] = arguments.map { strdup($0) } + [nil]
        let variables: [UnsafeMutablePointer<CChar>?] = environment.map { strdup($0) } + [nil]
        defer { for text in words + variables { free(text) } }
        var process: pid_t = 0
        let code: Int32 = posix_spawn(&process, program, &files, &attributes, words, variables)
        guard code == 0 else { throw .system("start \(program)", code) }
        return process
    }

    /// Waits for a child to end, and returns whether it succeeded.
    package static func wait(for process: Int32) -> Bool {
        var status: Int32 = -1
        while waitpid(process, &status, 0) < 0, errno == EINTR { continue }
        return status == 0
    }
}
