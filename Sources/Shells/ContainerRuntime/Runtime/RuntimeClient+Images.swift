import GRPCCore
import Kubelet
import SwiftProtobuf

extension RuntimeClient {
    /// Nil when the image is not on the machine.
    ///
    /// - Parameter name: what the image was asked for by, if `image` is its ID.
    func imageStatus(
        _ image: String, named name: String? = nil, _ options: CallOptions
    ) async throws -> ImageState? {
        do {
            let answer = try await images.imageStatus(
                .with { $0.image.image = image }, options: options)
            guard answer.hasImage else { return nil }
            var state: ImageState = ImageState(answer.image)
            await orderDigests(of: &state, for: name ?? image)
            return state
        } catch let error as RPCError where error.code == .notFound {
            return nil
        }
    }

    func listImages(_ options: CallOptions) async throws -> [ImageState] {
        let answer = try await connection.call(
            "runtime.v1.ImageService", "ListImages", WireMessage(), options)
        return answer.messages(1).map { image in
            var state = ImageState(
                id: image.text(1),
                repoDigests: image.messages(3).map { String(decoding: $0.bytes, as: UTF8.self) },
                sizeBytes: image.number(4))
            state.tags = image.messages(2).map { String(decoding: $0.bytes, as: UTF8.self) }
            state.isPinned = image.number(8) != 0
            return state
        }
    }

    func removeImage(_ id: String, _ options: CallOptions) async throws {
        try await ignoringNotFound {
            _ = try await images.removeImage(.with { $0.image.image = id }, options: options)
        }
    }
}
