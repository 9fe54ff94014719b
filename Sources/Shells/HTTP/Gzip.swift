import CZlib

/// `Content-Encoding: gzip`, by zlib. One body's pieces are compressed one after the other.
package final class Gzip: Sendable {
    /// zlib keeps the address of the stream between calls, which must not overlap.
    private nonisolated(unsafe) let stream: UnsafeMutablePointer<z_stream> = .allocate(capacity: 1)

    /// Uses the fastest level, as kube-apiserver does. Nil when zlib runs out of memory.
    package init?() {
        stream.initialize(to: z_stream())
        // Adding 16 to the window size selects the gzip container; 8 is the default memory level.
        let started: Int32 = deflateInit2_(
            stream, Z_BEST_SPEED, Z_DEFLATED, MAX_WBITS + 16, 8, Z_DEFAULT_STRATEGY, ZLIB_VERSION,
            Int32(MemoryLayout<z_stream>.size))
        guard started == Z_OK else { return nil }
    }

    deinit {
        deflateEnd(stream)
        stream.deallocate()
    }

    /// A whole body; nil when zlib runs out of memory.
    package static func compress(_ bytes: [UInt8]) -> [UInt8]? {
        Gzip()?.compress(bytes, isLast: true)
    }

    /// Until the last piece, zlib may keep some of the output back.
    package func compress(_ bytes: [UInt8], isLast: Bool) -> [UInt8] {
        var output: [UInt8] = []
        var chunk = [UInt8](repeating: 0, count: 64 * 1024)
        bytes.withUnsafeBufferPointer { input in
            stream.pointee.next_in = UnsafeMutablePointer(mutating: input.baseAddress)
            stream.pointee.avail_in = UInt32(input.count)
            chunk.withUnsafeMutableBufferPointer { chunk in
                repeat {
                    stream.pointee.next_out = chunk.baseAddress
                    stream.pointee.avail_out = UInt32(chunk.count)
                    deflate(stream, isLast ? Z_FINISH : Z_NO_FLUSH)
                    output += chunk.dropLast(Int(stream.pointee.avail_out))
                } while stream.pointee.avail_out == 0
            }
        }
        return output
    }
}
