import Base
import ClusterSetup
import ContainerRuntime
import DaemonProcess
import HostSystem
import JSON
import NodeConfiguration
import Objects
import OutboundHTTP

/// Finds the data of local volumes that the cluster has forgotten, as by restoring a snapshot that
/// is older than their PVCs.
enum OrphanedVolumes {
    static func problems(_ configuration: MachineConfiguration) async -> [HostProblem] {
        let roots: LocalVolumeDirectories = .init(dataDirectory: configuration.dataDirectory)
        // The directories are listed first, because a PV is created before its directory.
        let paths: [String] = ((try? roots.read()) ?? []).flatMap { root in
            ((try? Folder.list(root)) ?? [])
                .filter {
                    $0.hasBytePrefix(LocalProvisioner.volumePrefix) && !$0.containsBytes(".")
                }
                .map { "\(root)/\($0)" }
        }
        let client: AdministrationClient = AdministrationClient(configuration: configuration)
        guard !paths.isEmpty, let bytes = try? await client.get(ClusterRoutes.localPathsPath),
            let known = (try? JSON(parsing: bytes))?.array
        else { return [] }
        return Set(paths).subtracting(known.compactMap(\.string))
            .filter { (try? Folder.list($0))?.isEmpty == false }.sorted()
            .map {
                HostProblem(
                    "\($0) holds data, but has no PV",
                    fix: "see \"An orphaned volume\" in docs/guides/storage.md", isError: false)
            }
    }
}
