import ArgumentParser
import Foundation
import HostSystem

/// Has the program `podmesh-tools` parse and run a command, in place of this process.
private func handOver(_ words: [String]) throws -> Never {
    let program: String = "\(Installation.programDirectory)/podmesh-tools"
    guard access(program, F_OK) == 0 else {
        throw CleanExit.failure(
            "\(program) is missing; install podmesh's package again or, in a checkout, run "
                + "docker-compose-free-scripts/setup --tools")
    }
    try SystemCommand.replaceProcess(with: [program] + words)
}

struct SimulateCommand: ParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "simulate",
        abstract: "Simulate whole clusters in virtual time, with injected faults.", helpNames: [])

    @Argument(parsing: .captureForPassthrough, help: "See \"podmesh simulate --help\".")
    var arguments: [String] = []

    func run() throws { try handOver(["simulate"] + arguments) }
}

struct BenchCommand: ParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "bench",
        abstract: "Benchmark podmesh on this host against the programs it replaces.", helpNames: [])

    @Argument(parsing: .captureForPassthrough, help: "See \"podmesh bench --help\".")
    var arguments: [String] = []

    func run() throws { try handOver(["bench"] + arguments) }
}
