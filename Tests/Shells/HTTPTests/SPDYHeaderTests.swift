import ContainerRuntime
import HTTP
import Testing

@Suite struct SPDYHeaderTests {
    @Test func `headers are read with the protocol's dictionary`() throws {
        var decoder = SPDYDecoder(readHeaders: SPDYHeaderReader().headers)
        // Compressed by Python's zlib, with the dictionary whose checksum is e3c6a7c2.
        let blocks: [[UInt8]] = [
            [
                120, 249, 227, 198, 167, 194, 2, 166, 35, 70, 72, 249, 91, 4, 74, 171, 76, 22, 6, 0,
                0, 0, 0, 255, 255,
            ], [66, 19, 97, 49, 53, 49, 54, 2, 0, 0, 0, 255, 255],
        ]
        for (block, port) in zip(blocks, ["80", "5432"]) {
            decoder.feed([0x80, 3, 0, 1, 0, 0, 0, UInt8(10 + block.count), 0, 0, 0, 1])
            decoder.feed([0, 0, 0, 0, 0, 0] + block)
            #expect(
                try decoder.next() == .synStream(stream: 1, headers: [SPDYHeader("port", port)]))
        }
        decoder.feed([0x80, 3, 0, 1, 0, 0, 0, 12, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0xFF, 0xFF])
        #expect(throws: SPDYDecoder.Malformed.self) { try decoder.next() }
    }
}
