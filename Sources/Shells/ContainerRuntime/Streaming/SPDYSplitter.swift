/// Cuts a SPDY stream between frames, so that a frame can be taken out or put in. It holds at most
/// one frame, whose length has 24 bits.
package struct SPDYSplitter {
    private static let pingHead: [UInt8] = [0x80, 3, 0, 6, 0, 0, 0, 4]

    private var buffer: [UInt8] = []

    package init() {}

    /// Returns the frames that these bytes complete. The response to a ping is that same frame.
    package mutating func take(
        _ bytes: [UInt8], divertingPings: Bool
    ) -> (frames: [UInt8], pings: [UInt8]) {
        buffer += bytes
        var (frames, pings): ([UInt8], [UInt8]) = ([], [])
        var start: Int = 0
        while buffer.count - start >= 8 {
            let length: Int = buffer[(start + 5)..<(start + 8)].reduce(0) { $0 << 8 | Int($1) }
            let end: Int = start + 8 + length
            guard end <= buffer.count else { break }
            let frame: ArraySlice<UInt8> = buffer[start..<end]
            // A client's own pings have odd numbers.
            if divertingPings, frame.starts(with: Self.pingHead), buffer[end - 1] % 2 == 1 {
                pings += frame
            } else {
                frames += frame
            }
            start = end
        }
        buffer.removeFirst(start)
        return (frames, pings)
    }
}
