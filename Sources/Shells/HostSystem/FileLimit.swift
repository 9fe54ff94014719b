import Glibc

/// How many files and connections a process may have open.
package enum FileLimit {
    /// Takes all that the system allows, for this process and those that it starts. Shells and
    /// systemd give 1,024 unless they are asked.
    package static func raise() {
        var limit = rlimit()
        let resource = __rlimit_resource_t(RLIMIT_NOFILE.rawValue)
        guard getrlimit(resource, &limit) == 0 else { return }
        limit.rlim_cur = limit.rlim_max
        setrlimit(resource, &limit)
    }
}
