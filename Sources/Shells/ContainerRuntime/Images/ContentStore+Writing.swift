import Base
import GRPCCore
import HostSystem
package import ImagePlan
import NIOConcurrencyHelpers

extension ContentStore {
    /// The bytes of a blob were not those that its digest and size stand for.
    package struct Mismatch: Error, CustomStringConvertible {
        package let digest: String

        package var description: String { "the blob \(digest) does not match its digest" }
    }

    package typealias Source = @Sendable (_ sink: @escaping Sink) async throws -> Void

    /// Runs `body` with a store whose blobs stay until it returns. If it throws, they go at once.
    package func withLease<Value>(
        _ name: String, _ body: (ContentStore) async throws -> Value
    ) async throws -> Value {
        var request: WireMessage = .texts(name)
        let expiry: WallTime = .now + .minutes(24 * 60)
        request.append(3, WireMessage.texts("containerd.io/gc.expire", expiry.rfc3339).bytes)
        try await ignoringExisting { try await call("leases.v1.Leases", "Create", request) }
        var store: ContentStore = self
        store.lease = name
        do {
            let value: Value = try await body(store)
            _ = try? await call("leases.v1.Leases", "Delete", .texts(name))
            return value
        } catch {
            // A cancelled task could make no call.
            await Task { try? await endLease(name) }.value
            throw error
        }
    }

    /// Collects the garbage before it returns.
    package func endLease(_ name: String) async throws {
        try await ignoringNotFound {
            try await call("leases.v1.Leases", "Delete", ImageStore.deletion(of: name))
        }
    }

    /// Puts the blob under the lease if any namespace has it. Returns whether one does.
    package func link(_ blob: ImageBlob) async throws -> Bool {
        do {
            try await commit(blob, from: blob.size) { _ in }
        } catch is Mismatch {
            return false
        }
        if try await has(blob.digest) { return true }
        try await call("content.v1.Content", "Delete", .texts(blob.digest))
        return false
    }

    /// containerd checks the digest. Throws ``Mismatch``, or what the source has thrown.
    package func write(_ blob: ImageBlob, from source: @escaping Source) async throws {
        do {
            try await commit(blob, from: 0, source)
        } catch {
            await Task {
                _ = try? await call("content.v1.Content", "Abort", .texts(draft(of: blob)))
            }
            .value
            throw error
        }
    }

    private func draft(of blob: ImageBlob) -> String { "\(lease ?? "")-\(blob.hash)" }

    private func commit(_ blob: ImageBlob, from start: Int64, _ source: @escaping Source)
        async throws
    {
        @Sendable func message(isLast: Bool, at offset: Int64, _ bytes: [UInt8]) -> WireMessage {
            var message: WireMessage = WireMessage()
            message.append(1, isLast ? 2 : 1)
            message.append(2, draft(of: blob))
            message.append(3, UInt64(blob.size))
            message.append(4, blob.digest)
            message.append(5, UInt64(offset))
            message.append(6, bytes)
            return message
        }
        // gRPC does not hand on the error of a request's producer.
        let failure: NIOLockedValueBox<(any Error)?> = NIOLockedValueBox(nil)
        let request: StreamingClientRequest<WireMessage> = .init(metadata: metadata) { writer in
            let written: NIOLockedValueBox<Int64> = NIOLockedValueBox(start)
            do {
                try await source { bytes in
                    let offset: Int64 = written.withLockedValue {
                        exchange(&$0, with: $0 + Int64(bytes.count))
                    }
                    guard offset + Int64(bytes.count) <= blob.size else {
                        throw Mismatch(digest: blob.digest)
                    }
                    try await writer.write(message(isLast: false, at: offset, bytes))
                }
            } catch  where !(error is RPCError || Task.isCancelled) {
                failure.withLockedValue { $0 = error }
                throw error
            }
            try await writer.write(message(isLast: true, at: written.withLockedValue { $0 }, []))
        }
        do {
            try await ignoringExisting { try await send(request) }
        } catch let error as RPCError where [.failedPrecondition, .outOfRange].contains(error.code)
        {
            throw Mismatch(digest: blob.digest)
        } catch {
            throw failure.withLockedValue { $0 } ?? error
        }
        if let error = failure.withLockedValue({ $0 }) { throw error }
    }

    private func send(_ request: StreamingClientRequest<WireMessage>) async throws {
        var options: CallOptions = .within(.now)
        options.timeout = nil
        try await runtime.connection.bidirectionalStreaming(
            request: request,
            descriptor: MethodDescriptor(
                fullyQualifiedService: "containerd.services.content.v1.Content", method: "Write"),
            serializer: WireSerializer(), deserializer: WireDeserializer(), options: options
        ) { response in
            for try await _ in response.messages { continue }
        }
        try Task.checkCancellation()
    }

    package func add(labels: [String: String], to digest: String) async throws {
        guard !labels.isEmpty else { return }
        var (info, mask): (WireMessage, WireMessage) = (.texts(digest), WireMessage())
        for (name, value) in labels {
            info.append(5, WireMessage.texts(name, value).bytes)
            mask.append(1, "labels.\(name)")
        }
        var request: WireMessage = WireMessage()
        request.append(1, info.bytes)
        request.append(2, mask.bytes)
        try await call("content.v1.Content", "Update", request)
    }

    /// From then on the name keeps the blobs.
    package func name(_ root: ImageBlob, as name: String, keeping blobs: [ImageBlob]) async throws {
        let references: [(String, String)] = blobs.filter { $0.digest != root.digest }
            .map { ("containerd.io/gc.ref.content.\($0.hash)", $0.digest) }
        try await add(labels: Dictionary(references) { $1 }, to: root.digest)
        var image: WireMessage = .texts(name)
        image.append(3, root.descriptor.bytes)
        var request: WireMessage = WireMessage()
        request.append(1, image.bytes)
        try await ignoringExisting { try await call("images.v1.Images", "Create", request) }
    }

    package func removeImage(named name: String) async throws {
        try await ignoringNotFound {
            try await call("images.v1.Images", "Delete", ImageStore.deletion(of: name))
        }
    }

    /// Removes a blob's file, so that it can be written again.
    package func discard(_ blob: ImageBlob) async throws {
        for store in [ContentStore(.pods, of: runtime), ContentStore(.pushed, of: runtime)] {
            try await ignoringNotFound {
                try await store.call("content.v1.Content", "Delete", .texts(blob.digest))
            }
        }
        try await withLease("collect") { _ in try await endLease("collect") }
    }

    func ignoringExisting(_ body: () async throws -> Void) async throws {
        do { try await body() } catch let error as RPCError where error.code == .alreadyExists {}
    }
}

extension ImageBlob {
    var descriptor: WireMessage {
        var message: WireMessage = .texts(mediaType, digest)
        message.append(3, UInt64(size))
        return message
    }
}
