import ArgumentParser
import ClusterAdmin
import Diagnosis
import Foundation
import PodLogs
import UserClient

/// The options of the commands that act with a user's rights.
struct KubeconfigOption: ParsableArguments {
    @Option(
        help: "The kubeconfig. (default: $KUBECONFIG, ~/.kube/config or /etc/podmesh/kubeconfig)",
        completion: .file())
    var kubeconfig: String?

    @Option(help: "The kubeconfig context. (default: the current one)")
    var context: String?

    @Option(help: "The URL of an API server, in place of the context's.")
    var server: String?

    func read() throws -> ClientConfiguration {
        let paths: [String] =
            kubeconfig.map { [$0] }
            ?? ClientConfiguration.defaultPaths(in: ProcessInfo.processInfo.environment)
        return try ClientConfiguration(paths: paths, context: context, server: server)
    }
}

struct WhyCommand: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "why", abstract: "Find out why an application does not work.",
        discussion: """
            Follows an Ingress, Service, workload, Pod, PVC or Node down to the root cause, and \
            prints it with a fix. Exits with 0 only if the object is healthy.
            """)

    @Argument(help: ArgumentHelp("Such as ingress/shop or deployment/web.", valueName: "type/name"))
    var subject: String

    @Option(name: .shortAndLong, help: "The namespace. (default: that of the context)")
    var namespace: String?

    @Option(name: .shortAndLong, help: "The output format.")
    var output: OutputForm = .table

    @OptionGroup var client: KubeconfigOption

    func run() async throws {
        let finding: Finding = try await Inquiry(
            client.read(), namespace: namespace, about: subject
        ).why()
        print(output == .json ? finding.jsonText : finding.text)
        if !finding.isHealthy { throw ExitCode.failure }
    }
}

struct LogsCommand: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "logs",
        abstract: "Search and follow logs across nodes, also of Pods that are gone.",
        discussion: """
            Merges the lines of all containers by time. Exits with 1 if the lines of a node are \
            missing.
            """)

    @Argument(
        help: ArgumentHelp(
            "A Pod, workload or Service, such as deployment/web. (default: the whole namespace)",
            valueName: "type/name"))
    var subject: String?

    @Option(name: .shortAndLong, help: "The namespace. (default: that of the context)")
    var namespace: String?

    @Option(name: [.customShort("l"), .long], help: "Only Pods with these labels.")
    var selector: String?

    @Option(name: .shortAndLong, help: "Only containers of this name.")
    var container: String?

    @Option(help: "Only lines that are newer than this, such as 10m, 12h or 2d.")
    var since: String?

    @Option(
        parsing: .unconditional,
        help: "Only lines that match this regular expression (RE2); (?i) ignores case.")
    var grep: String?

    @Option(parsing: .unconditional, help: "Only the last so many of those lines.")
    var tail: Int?

    @Flag(name: .shortAndLong, help: "Go on with new lines, also of new Pods.")
    var follow: Bool = false

    @Option(name: .shortAndLong, help: "json prints one object for each line.")
    var output: OutputForm = .table

    @OptionGroup var client: KubeconfigOption

    func run() async throws {
        // `head` ends it without a word.
        signal(SIGPIPE, SIG_DFL)
        let inquiry: Inquiry = try Inquiry(client.read(), namespace: namespace, about: subject)
        let tail: Int? = tail == -1 ? nil : tail
        let options: [String: String?] = [
            "selector": selector, "container": container, "since": since, "grep": grep,
            "tail": tail.map(String.init), "follow": follow ? "true" : nil,
        ]
        var isComplete: Bool = true
        let count: Int = try await inquiry.logs(
            options, with: LogPrinter(output == .json ? .json : .text, tail: tail)
        ) {
            isComplete = false
            remark("warning: \($0)\n")
        }
        guard isComplete else { throw ExitCode.failure }
        guard count == 0 else { return }
        if let absence = await inquiry.absence() { throw CleanExit.failure(absence) }
        remark("No line matches.\n")
    }
}
