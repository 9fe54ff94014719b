import Base
import ContainerRuntime
import Daemon
import HostSystem
import JSON
import Kubelet
import Logging
import NodeConfiguration
import OutboundHTTP
import YAML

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

    /// A folder that is missing holds no manifests. Files that begin with a dot are not read.
    private func watchFolder() async {
        let departed = DepartedFiles(of: directory)
        var folder = ManifestFolder()
        while !Task.isCancelled {
            let names = departed.take()
            let files = try? await onBlockingThread { try Self.files(in: directory) }
            for contents in folder.look(files, departed: names) {
                tell(.file, contents.map(\.text))
            }
            try? await Task.sleep(for: Self.folderPeriod)
        }
    }

    private static func files(in directory: String) throws -> [ManifestFolder.File] {
        try FileTree.entries(of: directory).filter { !$0.hasPrefix(".") }.compactMap { name in
            try? ManifestFolder.File(
                name: name, text: SystemFile.bytes(of: "\(directory)/\(name)"))
        }
    }

    // MARK: The URL

    /// What cannot be read changes nothing: the Pods that ran from it run on.
    private func watch(_ action: HTTPAction) async {
        var last: [UInt8]?
        while !Task.isCancelled {
            do {
                let answer = try await HTTPProbe.get(action, bytesMax: Self.bytesMax)
                if case .http(200, let body) = answer, body != last {
                    last = body
                    tell(.http, [body])
                }
            } catch {
                logger.warning(
                    "cannot read static Pod manifests",
                    metadata: ["url": "\(url)", "error": "\(error)"])
            }
            try? await Task.sleep(for: period)
        }
    }

    private func tell(_ source: StaticPodSource, _ texts: [[UInt8]]) {
        var manifests: [JSON] = []
        for text in texts {
            do {
                for document in try ManifestReader.documents(text) {
                    manifests += document["items"]?.array?.map(Self.pod) ?? [document]
                }
            } catch {
                logger.warning("a static Pod manifest is not valid YAML: \(error)")
            }
        }
        shell.deliver(.kubelet(.staticPods(source, manifests)))
    }

    /// The items of a list may leave out their kind.
    private static func pod(_ item: JSON) -> JSON {
        guard item["kind"] == nil else { return item }
        var pod = item
        pod["kind"] = "Pod"
        return pod
    }
}
