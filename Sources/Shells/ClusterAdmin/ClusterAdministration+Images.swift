import Base
import ClusterSetup
import ImagePlan
import Images
import JSON
package import NodeConfiguration
import Objects
import ReplicatedStorage

/// `podmesh images list` and `remove`.
package struct PushedImages: Sendable {
    private let configuration: MachineConfiguration
    private let api: StorageAPI

    package init(_ configuration: MachineConfiguration) {
        (self.configuration, api) = (configuration, StorageAPI(configuration))
    }

    private func records() async throws -> [PushedImage] {
        let all: [PushedImage] = try await api.list(in: PushedImage.recordNamespace)
        return all.filter { PushedImage.isRecord(namespace: $0.namespace, name: $0.name) }
            .sorted { ($0.podNamespace, $0.imageName) < ($1.podNamespace, $1.imageName) }
    }

    package func list(as form: OutputForm) async throws -> String {
        let images: [PushedImage] = try await records()
        let holders: [String: [String]] = images.isEmpty ? [:] : try await holders()
        guard form != .json else {
            let entries: [JSON] = images.map { image in
                [
                    "namespace": .string(image.podNamespace), "name": .string(image.imageName),
                    "digest": .string(image.digest), "bytes": .integer(image.bytes),
                    "nodes": .array((holders[image.digest] ?? []).sorted().map(JSON.string)),
                ]
            }
            return ClusterAdministration.indented(.array(entries))
        }
        var table: TextTable = TextTable(["NAMESPACE", "NAME", "DIGEST", "SIZE", "NODES"])
        for image in images {
            table.append([
                image.podNamespace, image.imageName,
                form == .wide ? image.digest : String(image.digest.prefix(19)),
                sizeText(max(image.bytes, 1 << 20)),
                holders[image.digest]?.sorted().joined(separator: ",") ?? "<none>",
            ])
        }
        return table.text
    }

    /// Throws if this server has the only copy of an image, and another server is still to get one.
    package func requireCopiesElsewhere() async throws {
        guard let images = try? await records(), !images.isEmpty,
            let nodes: [Node] = try? await api.list(), nodes.count(where: { !$0.isWorker }) > 1
        else { return }
        let holders: [String: [String]] = try await holders()
        guard let image = images.first(where: { holders[$0.digest] == [configuration.name.text] })
        else { return }
        throw ImageError(
            "this server has the only copy of the pushed image \(image.imageName); wait until "
                + "\"podmesh images list\" shows another, or add --force to give it up")
    }

    /// The servers that say that they have an image, by its digest.
    private func holders() async throws -> [String: [String]] {
        let nodes: [Node] = try await api.list()
        return await withTaskGroup(of: (String, [String]).self) { group in
            for server in nodes.filter({ !$0.isWorker }).map(\.name) {
                group.addTask { (server, await configuration.pushedImages(on: server)) }
            }
            var holders: [String: [String]] = [:]
            for await (server, digests) in group {
                for digest in digests { holders[digest, default: []].append(server) }
            }
            return holders
        }
    }

    package func remove(_ text: String, from namespace: String, force: Bool) async throws -> String
    {
        let name: String = try ImagePush.shortName(text)
        let key: ObjectKey = PushedImage.key(of: name, in: namespace)
        guard let record = try await records().first(where: { $0.key == key }) else {
            throw ImageError(
                "namespace \"\(namespace.escapedForTerminal)\" has no pushed image \(name); see "
                    + "\"podmesh images list\"")
        }
        let pods: [Pod] = force ? [] : try await api.list(in: namespace)
        let users: [String] = pods.filter { pod in
            !pod.isFinished && !pod.isBeingDeleted
                && pod.imageNames.contains { PushedImage.key(of: $0, in: namespace) == key }
        }.map(\.name)
        guard users.isEmpty else {
            throw ImageError(
                "\(name) is used by Pod \(users[0])"
                    + (users.count > 1 ? " and \(users.count - 1) more" : "")
                    + "; delete the workload first, or add --force to let its new containers ask "
                    + "a registry for that name")
        }
        try await api.perform(.delete(key, uid: record.uid))
        return "Removed \(name) from namespace \(namespace)."
    }
}
