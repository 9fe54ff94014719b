import NIOCore

/// The writing side of a tunnel.
package struct TunnelWriter: Sendable {
    let outbound: NIOAsyncChannelOutboundWriter<ByteBuffer>

    /// Waits while the other side does not read.
    package func write(_ bytes: [UInt8]) async throws {
        try await outbound.write(ByteBuffer(bytes: bytes))
    }
}

/// The reading side of a tunnel.
package struct TunnelReader {
    var reader: StreamingReader

    /// What has arrived, at least one byte; nil at the end.
    package mutating func next() async throws -> [UInt8]? {
        try await reader.chunk().map { Array($0.readableBytesView) }
    }
}

extension RuntimeClient {
    /// Carries a client's own SPDY/3.1 connection to a session of ``streamingURL(of:)``.
    package func tunnel<Result>(
        to url: String, protocol name: String,
        _ body: (inout TunnelReader, TunnelWriter) async throws -> Result
    ) async throws -> Result {
        try await StreamingConnection.open(url, protocol: name) { reader, outbound in
            var tunnel = TunnelReader(reader: reader)
            return try await body(&tunnel, TunnelWriter(outbound: outbound))
        }
    }
}
