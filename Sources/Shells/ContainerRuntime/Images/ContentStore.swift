import Base
import GRPCCore
package import ImagePlan
import JSON

/// The blobs and the names of images in one of containerd's namespaces. Namespaces share the files
/// of equal blobs, and containerd removes a blob once no name and no lease leads to it.
package struct ContentStore: Sendable {
    package enum Space: String, Sendable {
        /// That of CRI, and so of the kubelet's garbage collection.
        case pods = "k8s.io"
        /// Where servers keep pushed images.
        case pushed = "podmesh"
    }

    package typealias Sink = @Sendable ([UInt8]) async throws -> Void

    /// How much of a blob is in memory at a time.
    package static let pieceBytes: Int = 256 << 10

    let runtime: RuntimeClient
    private let space: Space
    /// Holds what is written.
    package internal(set) var lease: String?

    package init(_ space: Space, of runtime: RuntimeClient) {
        (self.space, self.runtime) = (space, runtime)
    }

    /// By digest.
    package func sizes() async throws -> [String: Int64] {
        let blobs: [WireMessage] = try await stream("content.v1.Content", "List", WireMessage())
            .flatMap { $0.messages(1) }
        return Dictionary(blobs.map { ($0.text(1), Int64(clamping: $0.number(2))) }) { $1 }
    }

    /// containerd syncs a blob's bytes before it records the blob, but not always its file's name.
    package func has(_ digest: String) async throws -> Bool {
        try await bytes(of: digest, count: 1) != nil
    }

    /// Nil if there is no such blob.
    func bytes(
        of digest: String, from offset: Int64 = 0, count: Int, limit: Duration = .seconds(120)
    )
        async throws -> [UInt8]?
    {
        var request: WireMessage = .texts(digest)
        request.append(2, UInt64(offset))
        request.append(3, UInt64(count))
        do {
            return try await stream("content.v1.Content", "Read", request, limit: limit)
                .reduce(into: []) { $0 += $1.message(2).bytes }
        } catch let error as RPCError where error.code == .notFound {
            return nil
        }
    }

    /// It reads piece by piece, because gRPC would buffer megabytes of one long response.
    package func read(_ blob: ImageBlob, into sink: ([UInt8]) async throws -> Void) async throws {
        var offset: Int64 = 0
        while offset < blob.size {
            guard let piece = try await bytes(of: blob.digest, from: offset, count: Self.pieceBytes)
            else { throw ImageError("the blob \(blob.digest) is missing") }
            guard !piece.isEmpty else { return }
            offset += Int64(piece.count)
            try await sink(piece)
        }
    }

    /// Nil if its manifest or index is missing.
    package func tree(of digest: String) async throws -> ImageTree? {
        let count: Int = Int(ImageBlob.documentBytesMax)
        guard let root = try await bytes(of: digest, count: count) else { return nil }
        var tree: ImageTree = ImageTree([ImageBlob(document: root, digest: digest)])
        tree.take(try? JSON(parsing: root))
        while let blob = tree.next {
            let document: [UInt8]? = try await bytes(of: blob.digest, count: count)
            tree.take(document.flatMap { try? JSON(parsing: $0) })
        }
        return tree
    }

    package func labels(of digest: String) async throws -> [String: String] {
        try await call("content.v1.Content", "Info", .texts(digest)).message(1).map(5)
    }

    /// The digests of the images, by name.
    package func images() async throws -> [String: String] {
        let records: [WireMessage] =
            try await call("images.v1.Images", "List", WireMessage()).messages(1)
        return Dictionary(records.map { ($0.text(1), $0.message(3).text(2)) }) { $1 }
    }

    package func digest(ofImage name: String) async -> String? {
        try? await call("images.v1.Images", "Get", .texts(name)).message(1).message(3).text(2)
    }

    /// On the disk that holds the blobs.
    package func directory() async throws -> String { try await ImageStore(of: runtime).directory }

    package func sync() async throws { try await ImageStore(of: runtime).sync() }

    var metadata: Metadata {
        var metadata: Metadata = ["containerd-namespace": .string(space.rawValue)]
        if let lease { metadata.addString(lease, forKey: "containerd-lease") }
        return metadata
    }

    /// Its time limit allows for unpacking a large layer on a slow disk.
    @discardableResult
    func call(_ service: String, _ method: String, _ request: WireMessage) async throws
        -> WireMessage
    {
        try await runtime.connection.call(
            "containerd.services.\(service)", method, request, metadata: metadata,
            .within(.now + .seconds(1_800)))
    }

    func stream(
        _ service: String, _ method: String, _ request: WireMessage, limit: Duration = .seconds(120)
    ) async throws -> [WireMessage] {
        try await runtime.connection.serverStreaming(
            request: ClientRequest(message: request, metadata: metadata),
            descriptor: MethodDescriptor(
                fullyQualifiedService: "containerd.services.\(service)", method: method),
            serializer: WireSerializer(), deserializer: WireDeserializer(),
            options: .within(.now + limit)
        ) { response in
            try await response.messages.reduce(into: []) { $0.append($1) }
        }
    }
}
