import ArgumentParser
import Bench
import Foundation

struct BenchPodsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "pods",
        abstract: "Compare the start of many Pods with the container runtime alone.",
        discussion: """
            Needs root and a node with a container runtime, the busybox image and no daemon. \
            Creates the Pods first by driving the runtime directly, then through a temporary \
            daemon. See docs/performance.md.
            """)

    @OptionGroup var options: BenchOptions

    @Option(help: "This node's configuration file.", completion: .file(extensions: ["yaml"]))
    var config = "/etc/podmesh/config.yaml"

    @Option(help: "How many Pods start at once.")
    var pods = 100

    @Option(help: "A directory for Pod files and logs; its contents are removed at the end.")
    var directory = "/var/tmp"

    func run() async throws {
        guard (1...250).contains(pods) else {
            throw ValidationError("--pods must be from 1 to 250")
        }
        let bench = try PodsBench(
            configuration: config, pods: options.quick ? min(pods, 20) : pods,
            directory: directory)
        try await options.run(bench.run)
    }
}

struct BenchProbesCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "probes",
        abstract: "Measure the daemon's cost of Pods with one exec probe per second.",
        discussion: """
            The container runtime is a stub, so the results cover only the daemon. Needs root and \
            a node without a daemon. See docs/performance.md.
            """)

    @OptionGroup var options: BenchOptions

    @Option(help: "This node's configuration file.", completion: .file(extensions: ["yaml"]))
    var config = "/etc/podmesh/config.yaml"

    @Option(help: "How many Pods.")
    var pods = 250

    @Option(help: "A directory for Pod files and logs; its contents are removed at the end.")
    var directory = "/var/tmp"

    func run() async throws {
        guard (1...1_000).contains(pods) else {
            throw ValidationError("--pods must be from 1 to 1000")
        }
        let bench = try ProbesBench(
            configuration: config, pods: pods, seconds: options.quick ? 5 : 20,
            directory: directory)
        try await options.run(bench.run)
    }
}
