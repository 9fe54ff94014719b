import ArgumentParser
import Dashboard
import Foundation

struct DashboardCommand: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "dashboard",
        abstract: "Serve a live, read-only view of the cluster to your browser.",
        discussion: """
            Listens on 127.0.0.1 and prints a URL that opens the dashboard once. It uses your \
            kubeconfig, and moves to another node when its server fails.
            """)

    @Option(
        help: "The kubeconfig. (default: $KUBECONFIG, ~/.kube/config or /etc/podmesh/kubeconfig)",
        completion: .file())
    var kubeconfig: String?

    @Option(help: "The kubeconfig context. (default: the current one)")
    var context: String?

    @Option(help: "The URL of the first API server, in place of the context's.")
    var server: String?

    @Option(name: .shortAndLong, help: "Show only the Pods of this namespace.")
    var namespace: String?

    @Option(help: "The port to listen on. (default: any free one)")
    var port: UInt16?

    func run() async throws {
        let paths: [String] =
            kubeconfig.map { [$0] }
            ?? ClientConfiguration.defaultPaths(in: ProcessInfo.processInfo.environment)
        let configuration: ClientConfiguration =
            try ClientConfiguration(paths: paths, context: context, server: server)
        try await DashboardServer(configuration, namespace: namespace).run(port: port ?? 0) { url in
            // Unbuffered, for a script that waits for the line.
            try? FileHandle.standardOutput.write(contentsOf: Data("Open once: \(url)\n".utf8))
        }
    }
}
