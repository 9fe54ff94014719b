import GRPCCore
import ImagePlan
import JSON
import Kubelet
import NIOConcurrencyHelpers
import Objects

/// What containerd knows of an image's manifests, and CRI does not tell. Another runtime leaves it
/// unknown.
extension RuntimeClient {
    /// An image has a digest for each way in which it was pulled, such as its index and one
    /// platform's manifest. This puts first the one that the name has resolved to.
    func orderDigests(of image: inout ImageState, for name: String) async {
        guard image.repoDigests.count > 1 else { return }
        var request: WireMessage = WireMessage()
        request.append(1, ImageReference.listed(name))
        guard let record = try? await callContainerd("images.v1.Images", "Get", request).message(1),
            let index = image.repoDigests.firstIndex(
                of: "\(ImageReference.repository(name))@\(record.message(3).text(2))")
        else { return }
        image.repoDigests.swapAt(0, index)
    }

    func addingArchitectures(to images: [ImageState]) async -> [ImageState] {
        guard let list = try? await callContainerd("images.v1.Images", "List", WireMessage())
        else { return images }
        let known: [String: Set<String>] = architectures.withLockedValue { $0 }
        var byDigest: [String: Set<String>] = [:]
        var byName: [String: Set<String>] = [:]
        for record in list.messages(1) {
            let digest: String = record.message(3).text(2)
            if byDigest[digest] == nil { byDigest[digest] = known[digest] }
            if byDigest[digest] == nil { byDigest[digest] = try? await readArchitectures(digest) }
            byName[record.text(1)] = byDigest[digest]
        }
        architectures.withLockedValue { [byDigest] in $0 = byDigest }
        return images.map { image in
            var image: ImageState = image
            for name in image.tags + image.repoDigests { image.architectures[name] = byName[name] }
            return image
        }
    }

    /// Of an index or a manifest. One that is too large or does not parse has none.
    private func readArchitectures(_ digest: String) async throws -> Set<String> {
        guard let document = try await readBlob(digest) else { return [] }
        var platforms: [JSON?] = document["manifests"]?.array?.map { $0["platform"] } ?? []
        if let digest = document["config"]?["digest"]?.string {
            guard let configuration = try await readBlob(digest) else { return [] }
            platforms = [configuration]
        }
        let linux: [JSON?] = platforms.filter { $0?["os"]?.string != "windows" }
        return Set(linux.map { $0?["architecture"]?.string ?? "" })
    }

    func readBlob(_ digest: String) async throws -> JSON? {
        let bytes: [UInt8]? = try await ContentStore(.pods, of: self)
            .bytes(of: digest, count: Int(ImageBlob.documentBytesMax), limit: .seconds(5))
        guard let bytes else { throw RPCError(code: .notFound, message: "\(digest): not found") }
        return try? JSON(parsing: bytes)
    }
}
