import Glibc

/// Starts a process that outlives its parent.
package enum DetachedProcess {
    /// `POSIX_SPAWN_SETSID`, which Glibc does not export to Swift.
    private static let newSession: Int32 = 0x80

    /// The child has a session of its own and none of this process' files, so that the data
    /// directory's lock and the ports are free when the parent has ended.
    ///
    /// - Parameters:
    ///   - arguments: beginning with the name under which it runs.
    ///   - log: receives its output.
    ///   - inheriting: the descriptors that it gets nevertheless, under the same numbers.
    @discardableResult
    package static func start(
        _ program: String, _ arguments: [String], environment: [String], log: String = "/dev/null",
        inheriting: [Int32] = []
    ) throws(ShellError) -> Int32 {
        var files: posix_spawn_file_actions_t = posix_spawn_file_actions_t()
        posix_spawn_file_actions_init(&files)
        defer { posix_spawn_file_actions_destroy(&files) }
        posix_spawn_file_actions_addopen(&files, 0, "/dev/null", O_RDONLY, 0)
        posix_spawn_file_actions_addopen(&files, 1, log, O_WRONLY | O_CREAT | O_APPEND, 0o600)
        posix_spawn_file_actions_adddup2(&files, 1, 2)
        for descriptor in try Folder.list("/proc/self/fd").compactMap(Int32.init)
        where descriptor > 2 && !inheriting.contains(descriptor) {
            posix_spawn_file_actions_addclose(&files, descriptor)
        }
        // Duplicating a descriptor onto itself clears its FD_CLOEXEC.
        for descriptor in inheriting {
            posix_spawn_file_actions_adddup2(&files, descriptor, descriptor)
        }

        // The daemon ignores SIGTERM, by which a machine that shuts down ends the child.
        var attributes: posix_spawnattr_t = posix_spawnattr_t()
        posix_spawnattr_init(&attributes)
        defer { posix_spawnattr_destroy(&attributes) }
        var (all, none): (sigset_t, sigset_t) = (sigset_t(), sigset_t())
        sigfillset(&all)
        sigemptyset(&none)
        posix_spawnattr_setsigdefault(&attributes, &all)
        posix_spawnattr_setsigmask(&attributes, &none)
        let flags: Int32 = POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETSIGMASK | newSession
        posix_spawnattr_setflags(&attributes, Int16(flags))

        let words: [UnsafeMutablePointer<CChar>?] = arguments.map { strdup($0) } + [nil]
        let variables: [UnsafeMutablePointer<CChar>?] = environment.map { strdup($0) } + [nil]
        defer { for text in words + variables { free(text) } }
        var process: pid_t = 0
        let code: Int32 = posix_spawn(&process, program, &files, &attributes, words, variables)
        guard code == 0 else { throw .system("start \(arguments.joined(separator: " "))", code) }
        return process
    }
}
