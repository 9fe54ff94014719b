import Base
import Testing

@Suite struct Base64Tests {
    @Test(arguments: [(0, ""), (1, "-w"), (2, "-_8"), (3, "-_8A")])
    func `the alphabet for URLs has no padding`(count: Int, text: String) {
        let bytes: [UInt8] = Array([0xFB, 0xFF, 0].prefix(count))
        #expect(Base64.encodeForURL(bytes) == text && Base64.decodeFromURL(text) == bytes)
        #expect(Base64.decodeFromURL(text + "+/") == nil)
    }
}
