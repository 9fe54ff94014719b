package import Base
import Dispatch
import Foundation
import Synchronization

/// Runs a program of the system and reads what it says.
package enum SystemCommand {
    package static let timeoutProgram: String = timeoutProgram(in: "/usr/bin")

    /// Before version 0.10, uutils' `timeout` notices a program's end only every 100 ms. Ubuntu,
    /// which has that one, also has GNU's under another name.
    package static func timeoutProgram(in directory: String) -> String {
        "\(directory)/\(access("\(directory)/gnutimeout", X_OK) == 0 ? "gnutimeout" : "timeout")"
    }

    /// Executes the program that the first word names.
    package static func replaceProcess(with words: [String]) throws(ShellError) -> Never {
        // The runtime of this process has blocked signals on this thread.
        var none: sigset_t = sigset_t()
        sigprocmask(SIG_SETMASK, &none, nil)
        execvp(words[0], words.map { strdup($0) } + [nil])
        throw .system("run \(words[0])")
    }

    /// The output on success; otherwise an error with what the program wrote to its standard error.
    ///
    /// - Parameter limit: a program that takes longer is ended, with those that it has started.
    @discardableResult
    package static func run(
        _ program: String, _ arguments: [String], input: String = "", limit: Span = .minutes(1)
    ) throws(ShellError) -> String {
        let (stdin, output, errors) = (Pipe(), Pipe(), Pipe())
        let ends: [FileHandle] = [
            stdin.fileHandleForReading, output.fileHandleForWriting, errors.fileHandleForWriting,
        ]
        guard ends.allSatisfy({ $0.fileDescriptor >= 0 }) else {
            throw .system("run \(program)", EMFILE)
        }
        let process: Int32 = try Spawn(
            program: timeoutProgram,
            arguments: ["timeout", "--verbose", "--kill-after=5", "\(limit.seconds)", program]
                + arguments,
            environment: ProcessInfo.processInfo.environment.map { "\($0)=\($1)" }
        ).start(standard: ends.map(\.fileDescriptor))
        for end in ends { try? end.close() }
        // Read beside the output: a program that complains at length would wait for its reader.
        let complaint = Mutex("")
        let reading = DispatchGroup()
        DispatchQueue(label: "podmesh.complaints").async(group: reading) {
            let text = Self.text(of: errors)
            complaint.withLock { $0 = text }
        }
        // One that ends before it has read everything says itself why.
        try? stdin.fileHandleForWriting.write(contentsOf: Data(input.utf8))
        try? stdin.fileHandleForWriting.close()
        let text = Self.text(of: output)
        reading.wait()
        guard Spawn.wait(for: process) else {
            throw ShellError(
                .other, "run \(program) \(arguments.joined(separator: " "))",
                underlying: complaint.withLock { $0 }
                    .trimmingCharacters(in: .whitespacesAndNewlines))
        }
        return text
    }

    private static func text(of pipe: Pipe) -> String {
        String(decoding: pipe.fileHandleForReading.readDataToEndOfFile(), as: UTF8.self)
    }
}
