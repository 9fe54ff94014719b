import CZlib

/// `Content-Encoding: gzip`, by zlib.
package enum Gzip {
    /// Uses the fastest level, as kube-apiserver does. Nil when zlib runs out of memory.
    package static func compress(_ bytes: [UInt8]) -> [UInt8]? {
        guard let count = UInt32(exactly: bytes.count) else { return nil }
        // zlib keeps the address of the stream between calls.
        let stream = UnsafeMutablePointer<z_stream>.allocate(capacity: 1)
        defer { stream.deallocate() }
        stream.initialize(to: z_stream())
        // Adding 16 to the window size selects the gzip container; 8 is the default memory level.
        let started: Int32 = deflateInit2_(
            stream, Z_BEST_SPEED, Z_DEFLATED, MAX_WBITS + 16, 8, Z_DEFAULT_STRATEGY, ZLIB_VERSION,
            Int32(MemoryLayout<z_stream>.size))
        guard started == Z_OK else { return nil }
        defer { deflateEnd(stream) }

        var output: [UInt8] = []
        var chunk = [UInt8](repeating: 0, count: 64 * 1024)
        var status: Int32 = Z_OK
        bytes.withUnsafeBufferPointer { input in
            stream.pointee.next_in = UnsafeMutablePointer(mutating: input.baseAddress)
            stream.pointee.avail_in = count
            chunk.withUnsafeMutableBufferPointer { chunk in
                while status == Z_OK {
                    stream.pointee.next_out = chunk.baseAddress
                    stream.pointee.avail_out = UInt32(chunk.count)
                    status = deflate(stream, Z_FINISH)
                    output += chunk.dropLast(Int(stream.pointee.avail_out))
                }
            }
        }
        return status == Z_STREAM_END ? output : nil
    }
}
