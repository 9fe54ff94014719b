package import NIOCore

/// The body of one request as it comes in.
package struct IncomingBody {
    private let limits: HTTPLimits
    private var bytes: [UInt8] = []
    private var receivedCount = 0

    package init(_ limits: HTTPLimits) { self.limits = limits }

    /// Nothing of it is kept then, and the request is refused when it has ended.
    package var isTooLarge: Bool { receivedCount > limits.bodyBytes }

    /// False when so much has come of a refused body that the client is not listened to any longer.
    package mutating func append(_ buffer: ByteBuffer) -> Bool {
        receivedCount += buffer.readableBytes
        if isTooLarge { bytes = [] } else { bytes.append(contentsOf: buffer.readableBytesView) }
        return receivedCount <= limits.refusedBytes
    }

    /// The whole body; the next request's begins.
    package mutating func take() -> [UInt8] {
        defer { self = IncomingBody(limits) }
        return bytes
    }
}
