import NIOCore

/// Reads a stream only when the last piece has been passed on, and then all that has gathered. Each
/// piece costs a frame, a task switch and a system call on its way to the client.
enum BulkReading {
    static let bytesMax: Int = 256 * 1024

    /// On the channel's event loop.
    static func wrap<Outbound>(_ channel: any Channel) throws -> NIOAsyncChannel<
        ByteBuffer, Outbound
    > {
        try channel.syncOptions?.setOption(
            .recvAllocator,
            value: AdaptiveRecvByteBufferAllocator(minimum: 512, initial: 512, maximum: bytesMax))
        try channel.syncOptions?.setOption(.maxMessagesPerRead, value: 1)
        return try NIOAsyncChannel(
            wrappingChannelSynchronously: channel,
            configuration: .init(backPressureStrategy: .init(lowWatermark: 1, highWatermark: 1)))
    }
}
