import Base
import Foundation
import Glibc
import HostSystem

/// A program that a bench started. It ends when the value is stopped, when the bench ends, and
/// when the user interrupts it.
package final class ChildProcess: Sendable {
    private let process: Process
    package let identifier: Int32

    /// Starts a program; what it writes goes to `log`, or nowhere.
    package init(
        _ program: String, _ arguments: [String], log: String? = nil
    ) throws(BenchError) {
        Cleanup.install()
        process = try Self.start(program, arguments, output: Self.output(log))
        identifier = process.processIdentifier
        let identifier = identifier
        Cleanup.add(.process(identifier)) { _ = kill(identifier, SIGKILL) }
    }

    deinit { stop() }

    package var isRunning: Bool { process.isRunning }

    /// Ends the program at once and waits until it is gone.
    package func stop() {
        if process.isRunning { kill(identifier, SIGKILL) }
        process.waitUntilExit()
        Cleanup.remove(.process(identifier))
    }

    /// Asks the program to end and waits until it has.
    package func waitAfterTerminating() {
        if process.isRunning { process.terminate() }
        process.waitUntilExit()
        Cleanup.remove(.process(identifier))
    }

    /// What a bench measures, and what puts others under load.
    static let podmesh: String = "\(Installation.programDirectory)/podmesh"

    /// Resident bytes of the program now; nil when it is gone.
    package var residentBytes: Int? { Self.residentBytes(of: "\(identifier)") }

    /// - Parameter process: its number, or `self`.
    static func residentBytes(of process: String) -> Int? {
        let text = try? String(contentsOfFile: "/proc/\(process)/statm", encoding: .utf8)
        let pages = text?.splitBytes(separator: " ").dropFirst().first.flatMap { Int($0) }
        return pages.map { $0 * Int(sysconf(Int32(_SC_PAGESIZE))) }
    }

    /// The most that was ever resident of the program.
    var peakBytes: Int? {
        let text = try? String(contentsOfFile: "/proc/\(identifier)/status", encoding: .utf8)
        let line = text?.splitBytes(separator: "\n").first { $0.hasBytePrefix("VmHWM:") }
        return line.flatMap { Int($0.filter(\.isNumber)) }.map { $0 * 1_024 }
    }

    /// Resident bytes of the program once it no longer grows.
    func settledBytes() throws(BenchError) -> Int {
        var last = 0
        for _ in 0..<20 {
            guard let bytes = residentBytes else {
                throw BenchError("the server ended while it was measured")
            }
            if abs(bytes - last) < 1_048_576 { return bytes }
            last = bytes
            usleep(500_000)
        }
        return last
    }

    /// Processor seconds that the program has used; nil when it is gone.
    package var processorSeconds: Double? {
        let path = "/proc/\(identifier)/stat"
        guard let text = try? String(contentsOfFile: path, encoding: .utf8),
            let end = text.lastByteIndex(of: ")")
        else { return nil }
        // Behind the name: the state is field 3, user and system ticks are fields 14 and 15.
        let fields = text[text.index(after: end)...].splitBytes(separator: " ")
        guard fields.count > 12, let user = Double(fields[11]), let system = Double(fields[12])
        else { return nil }
        return (user + system) / Double(sysconf(Int32(_SC_CLK_TCK)))
    }

    private static func output(_ log: String?) throws(BenchError) -> FileHandle {
        guard let log else { return .nullDevice }
        guard FileManager.default.createFile(atPath: log, contents: nil),
            let handle = FileHandle(forWritingAtPath: log)
        else { throw BenchError("\(log) cannot be written") }
        return handle
    }

    private static func start(
        _ program: String, _ arguments: [String], output: Any
    ) throws(BenchError) -> Process {
        let process: Process = Process()
        process.executableURL = URL(fileURLWithPath: program)
        process.arguments = arguments
        process.standardInput = FileHandle.nullDevice
        process.standardOutput = output
        process.standardError = output
        do {
            try process.run()
        } catch {
            throw BenchError("\(program) cannot be started: \(error)")
        }
        return process
    }

    /// Runs a program to its end and returns its output; throws what it complained.
    @discardableResult
    package static func run(
        _ program: String, _ arguments: [String]
    ) throws(BenchError) -> String {
        let output: Pipe = Pipe()
        let process: Process = try start(program, arguments, output: output)
        let data = output.fileHandleForReading.readDataToEndOfFile()
        process.waitUntilExit()
        let text = String(decoding: data, as: UTF8.self)
            .trimmingCharacters(in: .whitespacesAndNewlines)
        guard process.terminationStatus == 0 else {
            throw BenchError("\(program) \(arguments.joined(separator: " ")): \(text)")
        }
        return text
    }
}
