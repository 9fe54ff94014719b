import Base
import ContainerRuntime
import Daemon
import HostSystem
import Kubelet
import Logging
import NodeConfiguration
import Objects
import OutboundHTTP

/// Reads the manifests of static Pods again and again, and tells the kubelet when they changed.
package struct StaticPodWatch {
    private let directory: String
    private let url: String
    private let period: Duration
    private let shell: DaemonShell
    private let logger: Logger

    private static let folderPeriod = Duration.seconds(1)
    private static let bytesMax = 10 * 1_024 * 1_024

    init(_ configuration: MachineConfiguration, _ shell: DaemonShell, _ logger: Logger) {
        directory = configuration.staticPodDirectory
        url = configuration.kubelet.staticPodURL
        period = .seconds(configuration.kubelet.staticPodPeriodSeconds)
        self.shell = shell
        self.logger = logger
    }

    func run() async {
        await withTaskGroup(of: Void.self) { group in
            group.addTask { await watchFolder() }
            if let action = HTTPAction(url: url) { group.addTask { await watch(action) } }
        }
    }

    // MARK: The folder

    /// A folder that is missing holds no manifests.
    private func watchFolder() async {
        let departed = DepartedFiles(of: directory)
        var folder = ManifestFolder()
        let (readLog, contentLog): (ProblemLog, ProblemLog) = (.init(logger), .init(logger))
        while !Task.isCancelled {
            let names = departed.take()
            var files: [ManifestFolder.File]?
            do {
                let found = try await onBlockingThread { try StaticManifests.files(in: directory) }
                files = found.files
                readLog.report(found.problems)
            } catch {
                readLog.report(["cannot read static Pod manifests: \(error)"])
            }
            for contents in folder.look(files, departed: names) {
                tell(.file, StaticManifests(contents, prefix: "\(directory)/"), contentLog)
            }
            await Tick.wait(every: Self.folderPeriod)
        }
    }

    // MARK: The URL

    /// What cannot be read changes nothing: the Pods that ran from it run on.
    private func watch(_ action: HTTPAction) async {
        var last: [UInt8]?
        // The URL itself may hold a password.
        let name: String = "kubelet.staticPodURL"
        let (readLog, contentLog): (ProblemLog, ProblemLog) = (.init(logger), .init(logger))
        while !Task.isCancelled {
            var problems: [String] = []
            do {
                switch try await HTTPProbe.get(action, bytesMax: Self.bytesMax) {
                case .http(200, let body) where body != last:
                    last = body
                    let file: ManifestFolder.File = ManifestFolder.File(name: name, text: body)
                    tell(.http, StaticManifests([file], prefix: ""), contentLog)
                case .http(let code, _) where code != 200: problems = ["HTTP status \(code)"]
                default: break
                }
            } catch {
                problems = ["\(error)"]
            }
            readLog.report(problems.map { "cannot read static Pod manifests from \(name): \($0)" })
            try? await Task.sleep(for: period)
        }
    }

    private func tell(_ source: StaticPodSource, _ found: StaticManifests, _ log: ProblemLog) {
        log.report(found.problems)
        shell.deliver(.kubelet(.staticPods(source, found.manifests)))
    }
}
