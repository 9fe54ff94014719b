import Glibc

/// Starts a process that outlives its parent.
package enum DetachedProcess {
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
        let input: File = try File(opening: "/dev/null", O_RDONLY)
        let output: File = try File(opening: log, O_WRONLY | O_CREAT | O_APPEND)
        defer { withExtendedLifetime((input, output)) {} }
        return try Spawn(program: program, arguments: arguments, environment: environment)
            .start(
                standard: [input, output, output].map(\.descriptor), inheriting: inheriting,
                inNewSession: true)
    }
}
