import Base
import ClusterSetup
import ContainerRuntime
import Foundation
import HTTP
import HostSystem
import ImagePlan
import NIOConcurrencyHelpers
import NIOCore
import NodeConfiguration
import OutboundHTTP

/// The client of one node's ``ImageService``.
struct ImageLink: Sendable {
    /// The node works, and lacks what it was asked for.
    struct Absence: Error, CustomStringConvertible {
        let description: String
    }

    private static let connectTime: TimeAmount = .seconds(2)
    private static let responseBytesMax: Int = 2 << 20

    let node: String
    let isWorker: Bool
    private let client: HTTPClient

    init(to peer: NodePeer, _ trust: MachineTrust) {
        (node, isWorker) = (peer.name.text, peer.isWorker)
        client = peer.client(trust, timeout: Self.connectTime)
    }

    init(toOwnDaemon configuration: MachineConfiguration) {
        (node, isWorker) = (configuration.name.text, false)
        client = HTTPClient(
            target: .socket(AdministrationClient(configuration: configuration).socket))
    }

    func ask<Value: Decodable>(_ request: ImageRequest) async throws -> Value {
        let body: NIOLockedValueBox<[UInt8]> = NIOLockedValueBox([])
        try await stream(request, patience: .seconds(5)) { bytes in
            try body.withLockedValue {
                $0 += bytes
                if $0.count > Self.responseBytesMax { throw ImageError("its response is too long") }
            }
        }
        return try JSONDecoder().decode(Value.self, from: Data(body.withLockedValue { $0 }))
    }

    /// - Parameter patience: how long the other node may be silent.
    func stream(
        _ request: ImageRequest, patience: Span = .seconds(15),
        into sink: @escaping ContentStore.Sink
    ) async throws {
        let waitingSince: NIOLockedValueBox<Instant?> = NIOLockedValueBox(.now)
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask {
                try await receive(request) { bytes in
                    waitingSince.withLockedValue { $0 = nil }
                    if !bytes.isEmpty { try await sink(bytes) }
                    waitingSince.withLockedValue { $0 = .now }
                }
            }
            group.addTask {
                while waitingSince.withLockedValue({ $0.map { .now - $0 < patience } ?? true }) {
                    try await Task.sleep(for: .milliseconds(500))
                }
                throw ImageError("it has not responded for \(Int(patience.seconds)) s")
            }
            defer { group.cancelAll() }
            try await group.next()
        }
    }

    /// Gathers the small records of TLS into pieces. `take` gets no bytes while one is not full.
    private func receive(_ request: ImageRequest, _ take: ([UInt8]) async throws -> Void)
        async throws
    {
        // In a header, which the audit log leaves out.
        let text: String = Base64.encodeForURL(Array(try JSONEncoder().encode(request)))
        let enough: Int = request.action == .hold ? 0 : ContentStore.pieceBytes
        var piece: [UInt8] = []
        let rejection: HTTPClient.Response? = try await client.stream(
            ImageService.path, headers: [(ImageService.header, text)]
        ) { bytes in
            piece += bytes
            try await take(piece.count >= enough ? exchange(&piece, with: []) : [])
        }
        if let rejection {
            let message: String = AdministrationClient.message(in: rejection)
            let text: String = String(message.prefix(500)).escapedForTerminal
            throw rejection.code == 404 ? Absence(description: text) : ImageError(text)
        }
        try await take(piece)
    }
}
