import GRPCCore
import SwiftProtobuf

extension RuntimeClient {
    /// A power cut can take a new container's status file. containerd then leaves the container out
    /// of CRI's lists, and keeps its file system and its image's layers for good.
    ///
    /// No container may be in creation meanwhile, because it would look the same.
    func removeUnloadedContainers() async {
        let service: String = "containers.v1.Containers"
        let filter: WireMessage = .texts(#"labels."io.cri-containerd.kind"==container"#)
        guard let stored = try? await callContainerd(service, "List", filter),
            let loaded = try? await runtime.listContainers(
                .init(), options: .within(.now + .seconds(5)))
        else { return }
        let ids: Set<String> = Set(stored.messages(1).map { $0.text(1) })
        for id in ids.subtracting(loaded.containers.map(\.id)) {
            _ = try? await callContainerd(service, "Delete", .texts(id))
        }
    }
}
