import APIResources
import AddOns
import Base
import ClusterSetup
import Daemon
import HostSystem
import Logging
import NIOCore
import NIOHTTP1
import NodeConfiguration
import Objects
import OutboundHTTP
import PKI
import Store

/// Runs the ``AddOnCore``: shows it the add-on directory and the Store once a second, and sends
/// its requests to this node's own API.
struct AddOnWatch {
    private let shell: DaemonShell
    private let client: HTTPClient
    private let skipLog: ProblemLog
    private var directory: AddOnDirectory
    private var core: AddOnCore

    /// The cluster settings of the last published file. They go when the node's identity goes.
    private var publishedKeys: Set<String>
    private let identityPath: String

    private static let keysName: String = "published-settings"
    private static let period: Span = .seconds(1)
    /// After a write, which the next one may have waited for.
    private static let busyPeriod: Span = .milliseconds(100)

    /// It ends with the process: a request cannot be cancelled, and must not delay the exit.
    static func start(_ shell: DaemonShell) {
        Task {
            var watch: AddOnWatch = AddOnWatch(shell)
            await watch.run()
        }
    }

    private init(_ shell: DaemonShell) {
        let configuration: MachineConfiguration = shell.configuration
        let fields: [ClusterSettings.Field: String] = configuration.clusterSettings
        identityPath = IdentityDirectory(dataDirectory: configuration.dataDirectory).path
        let lines: String = (try? SystemFile.text(of: "\(identityPath)/\(Self.keysName)")) ?? ""
        publishedKeys = Set(lines.splitBytes(separator: "\n").map(String.init))
        core = AddOnCore(
            node: configuration.name.text,
            settings: SettingsPublisher(
                node: configuration.name.text, fields: fields, formerKeys: publishedKeys),
            traefik: Traefik(
                version: Version.text, apiPort: configuration.api.port, startedAt: .now))
        // Longer than a webhook may take.
        client = HTTPClient(
            target: .socket(AdministrationClient(configuration: configuration).socket),
            timeout: .seconds(40))
        directory = AddOnDirectory(path: configuration.addOnDirectory)
        skipLog = ProblemLog(shell.logger)
        self.shell = shell
    }

    private mutating func run() async {
        var nextScan: Instant = .now
        var isBusy: Bool = false
        while !Task.isCancelled {
            if !isBusy || Instant.now >= nextScan {
                await scan()
                nextScan = .now + Self.period
            }
            isBusy = false
            if let cluster = await shell.addOnInput { isBusy = await step(cluster) }
            if core.hasPublishedSettings { await savePublishedKeys() }
            let pause: Span = isBusy ? Self.busyPeriod : Self.period
            await Tick.wait(every: .nanoseconds(pause.nanoseconds))
        }
    }

    /// After a failure, the next turn tries again.
    private mutating func savePublishedKeys() async {
        let keys: Set<String> = Set(shell.configuration.clusterSettings.keys.map(\.rawValue))
        guard keys != publishedKeys else { return }
        let saved: Void? = try? await onBlockingThread { [identityPath] in
            let lines: [[UInt8]] = keys.sorted().map { Array("\($0)\n".utf8) }
            try Folder.replace(Self.keysName, in: identityPath, with: lines)
        }
        if saved != nil { publishedKeys = keys }
    }

    private mutating func scan() async {
        do {
            directory = try await onBlockingThread { [directory] in
                var scanned: AddOnDirectory = directory
                try scanned.scan()
                return scanned
            }
            skipLog.report(directory.skipped)
            await step(.files(directory.files))
        } catch {
            await step(.directoryFailed("cannot read add-ons: \(error)"))
        }
    }

    /// Returns whether the input had effects.
    @discardableResult
    private mutating func step(_ input: AddOnInput) async -> Bool {
        var out: Outbox<AddOnEffect> = Outbox()
        core.step(input, at: .now, into: &out)
        for effect in out.effects {
            switch effect {
            case .warn(let message): shell.logger.warning("\(message)")
            case .request(let ticket, let request): await step(await send(request, ticket))
            }
        }
        return !out.isEmpty
    }

    private func send(_ request: AddOnRequest, _ ticket: Ticket) async -> AddOnInput {
        do {
            let response: HTTPClient.Response = try await client.request(
                HTTPMethod(rawValue: request.method.rawValue), "\(request.path)?\(request.query)",
                headers: [("content-type", request.contentType), ("user-agent", "podmesh-addon")],
                body: request.body)
            return .response(ticket, code: response.code, body: response.body)
        } catch {
            return .response(ticket, code: 0, body: Array(HTTPClient.reason(of: error).utf8))
        }
    }
}

extension DaemonShell {
    fileprivate var addOnInput: AddOnInput? {
        core.currentRegistry.map { .cluster(core.store.snapshot, $0, .now) }
    }
}
