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

    /// The names of those that no server has.
    package func lost() async throws -> [String] {
        let images: [PushedImage] = try await records()
        let holders: [String: [String]] = images.isEmpty ? [:] : try await holders()
        return images.filter { holders[$0.digest] == nil }.map {
            "\($0.podNamespace)/\($0.imageName)"
        }
    }

    /// It removes the name from all these namespaces, or from none.
    package func remove(_ text: String, from namespaces: [String], force: Bool) async throws
        -> String
    {
        let name: String = try ImagePush.shortName(text)
        let all: [PushedImage] = try await records()
        var chosen: [PushedImage] = []
        for namespace in namespaces {
            guard
                let record = all.first(where: { $0.key == PushedImage.key(of: name, in: namespace) }
                )
            else {
                throw ImageError(
                    "namespace \"\(namespace.escapedForTerminal)\" has no pushed image \(name); "
                        + "see \"podmesh images list\"")
            }
            if !force, let user = try await user(of: record) {
                throw ImageError(
                    "\(name) is used by \(user) in namespace \(namespace); delete that first, or "
                        + "add --force to let its new containers ask a registry for that name")
            }
            chosen.append(record)
        }
        for record in chosen { try await api.perform(.delete(record.key, uid: record.uid)) }
        return "Removed \(name) from namespace \(namespaces.joined(separator: ", "))."
    }

    /// A workload that has no Pods just now counts too.
    private func user(of record: PushedImage) async throws -> String? {
        let namespace: String = record.podNamespace
        let templates: [(Resource, [String])] = [
            (.deployments, ["spec", "template"]), (.statefulSets, ["spec", "template"]),
            (.daemonSets, ["spec", "template"]),
            (.cronJobs, ["spec", "jobTemplate", "spec", "template"]),
            (.pods, []),
        ]
        for (resource, path) in templates {
            let list: JSON? = try await api.get(ObjectKey(resource, namespace: namespace, name: ""))
            for item in list?["items"]?.array ?? [] {
                let pod: Pod = Pod(path.reduce(item) { $0[$1] ?? [:] })
                guard !pod.isFinished, !pod.isBeingDeleted,
                    pod.imageNames.contains(where: {
                        PushedImage.key(of: $0, in: namespace) == record.key
                    })
                else { continue }
                return "\(resource.kind) \(ObjectMeta(item["metadata"] ?? [:]).name)"
            }
        }
        return nil
    }
}
