package import Base
import Dispatch
import Foundation
import Synchronization

/// Runs a program of the system and reads what it says.
package enum SystemCommand {
    /// The output on success; otherwise an error with what the program wrote to its standard error.
    ///
    /// - Parameter limit: a program that takes longer is ended, with those that it has started.
    @discardableResult
    package static func run(
        _ program: String, _ arguments: [String], input: String = "", limit: Span = .minutes(1)
    ) throws(ShellError) -> String {
        let process = Process()
        process.executableURL = URL(fileURLWithPath: "/usr/bin/timeout")
        process.arguments =
            ["--verbose", "--kill-after=5", "\(limit.seconds)", program] + arguments
        let (stdin, output, errors) = (Pipe(), Pipe(), Pipe())
        process.standardInput = stdin
        process.standardOutput = output
        process.standardError = errors
        do {
            try process.run()
        } catch {
            throw ShellError(.other, "run \(program)", underlying: "\(error)")
        }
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
        process.waitUntilExit()
        guard process.terminationStatus == 0 else {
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
