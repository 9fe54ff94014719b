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
    ///
    /// zlib is six times slower on data that is compressed already, such as Helm's Secrets, and
    /// saves a quarter of it at most. So a sample decides whether what follows is only stored.
    package func compress(_ bytes: [UInt8], isLast: Bool) -> [UInt8] {
        var output: [UInt8] = []
        var rest: ArraySlice<UInt8> = bytes[...]
        var storedCount: Int = Self.sampleBytes
        while !rest.isEmpty {
            let (sample, start): (Int, Int) = (min(Self.sampleBytes, rest.count), output.count)
            run(rest.prefix(sample), level: Z_BEST_SPEED, Z_BLOCK, into: &output)
            let isDense: Bool = (output.count - start) * 3 > sample * 2
            // The longer the dense data has lasted, the later comes the next sample.
            storedCount = isDense ? 4 * storedCount : Self.sampleBytes
            let next: ArraySlice<UInt8> = rest.dropFirst(sample)
                .prefix(isDense ? storedCount : 8 * Self.sampleBytes)
            run(next, level: isDense ? Z_NO_COMPRESSION : Z_BEST_SPEED, Z_BLOCK, into: &output)
            rest = rest.dropFirst(sample + next.count)
        }
        if isLast { run([], level: Z_BEST_SPEED, Z_FINISH, into: &output) }
        return output
    }

    private static let sampleBytes: Int = 8 * 1024
    private static let chunkBytes: Int = 64 * 1024

    /// The level changes between blocks, where nothing is pending.
    private func run(
        _ bytes: ArraySlice<UInt8>, level: Int32, _ flush: Int32, into output: inout [UInt8]
    ) {
        guard !bytes.isEmpty || flush == Z_FINISH else { return }
        withUnsafeTemporaryAllocation(of: UInt8.self, capacity: Self.chunkBytes) { chunk in
            stream.pointee.next_out = chunk.baseAddress
            stream.pointee.avail_out = UInt32(chunk.count)
            deflateParams(stream, level, Z_DEFAULT_STRATEGY)
            bytes.withUnsafeBufferPointer { input in
                stream.pointee.next_in = UnsafeMutablePointer(mutating: input.baseAddress)
                stream.pointee.avail_in = UInt32(input.count)
                var free: Int = 0
                while free == 0 {
                    deflate(stream, flush)
                    free = Int(stream.pointee.avail_out)
                    output += UnsafeBufferPointer(rebasing: chunk.dropLast(free))
                    stream.pointee.next_out = chunk.baseAddress
                    stream.pointee.avail_out = UInt32(chunk.count)
                }
            }
        }
    }
}
