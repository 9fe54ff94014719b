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

    @OptionGroup var client: KubeconfigOption

    @Option(name: .shortAndLong, help: "Show only the Pods of this namespace.")
    var namespace: String?

    @Option(help: "The port to listen on. (default: any free one)")
    var port: UInt16?

    func run() async throws {
        try await DashboardServer(client.read(), namespace: namespace).run(port: port ?? 0) { url in
            // Unbuffered, for a script that waits for the line.
            try? FileHandle.standardOutput.write(contentsOf: Data("Open once: \(url)\n".utf8))
        }
    }
}
