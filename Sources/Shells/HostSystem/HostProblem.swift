import Base
import Glibc

/// Something about a machine that keeps podmesh from working, and the command that fixes it.
package struct HostProblem: Sendable, Equatable, Codable, CustomStringConvertible {
    package let message: String
    package let fix: String
    /// False when only some features are affected.
    package let isError: Bool

    package init(_ message: String, fix: String, isError: Bool = true) {
        self.message = message
        self.fix = fix
        self.isError = isError
    }

    package var description: String { "\(message); to fix: \(fix)" }
}

/// Programs of the system.
package enum Programs {
    /// Nil when no directory of `PATH` has it.
    package static func path(of name: String) -> String? {
        let directories: String = getenv("PATH").map { String(cString: $0) } ?? ""
        return directories.splitBytes(separator: ":").map { "\($0)/\(name)" }
            .first { access($0, X_OK) == 0 }
    }

    /// The first number with a dot in what `PROGRAM --version` prints; empty if there is none.
    package static func version(of program: String) -> [Int] {
        version(in: (try? SystemCommand.run(program, ["--version"])) ?? "")
    }

    package static func version(in text: String) -> [Int] {
        text.split { !$0.isNumber && $0 != "." }.lazy
            .map { $0.splitBytes(separator: ".").compactMap { Int($0) } }.first { $0.count > 1 }
            ?? []
    }
}
