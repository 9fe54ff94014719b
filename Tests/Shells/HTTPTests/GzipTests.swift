import Base
import Foundation
import HTTP
import Testing

@Suite struct GzipTests {
    /// The gzip program also verifies the checksum and the length.
    private func decompress(_ bytes: [UInt8]) throws -> [UInt8] {
        let file = FileManager.default.temporaryDirectory.appending(path: "podmesh-\(UUID()).gz")
        try Data(bytes).write(to: file)
        defer { try? FileManager.default.removeItem(at: file) }
        let (process, output) = (Process(), Pipe())
        process.executableURL = URL(filePath: "/bin/gzip")
        process.arguments = ["--decompress", "--stdout", file.path]
        process.standardOutput = output
        try process.run()
        let data = output.fileHandleForReading.readDataToEndOfFile()
        process.waitUntilExit()
        try #require(process.terminationStatus == 0)
        return Array(data)
    }

    @Test(arguments: [0, 3, 65_536, 1_000_000])
    func `gzip reads back incompressible bytes`(_ count: Int) throws {
        var random = Random(seed: 1)
        let bytes = (0..<count).map { _ in UInt8(random.below(256)) }
        let packed = try #require(Gzip.compress(bytes))
        #expect(try decompress(packed) == bytes)
    }

    @Test func `text before and after dense data is still compressed`() throws {
        var random = Random(seed: 1)
        let dense = Array(Base64.encode((0..<150_000).map { _ in UInt8(random.below(256)) }).utf8)
        let text = Array(String(repeating: #"{"name":"web","ready":true},"#, count: 80_000).utf8)
        let packed = try #require(Gzip.compress(text + dense + text))
        #expect(try decompress(packed) == text + dense + text)
        #expect(packed.count < 4 * dense.count)
    }

    @Test func `pieces make one body`() throws {
        var random = Random(seed: 1)
        let pieces = [0, 300_000, 5, 70_000].map { (0..<$0).map { _ in UInt8(random.below(256)) } }
        let gzip = try #require(Gzip())
        let packed = pieces.enumerated().flatMap { gzip.compress($1, isLast: $0 == 3) }
        #expect(try decompress(packed) == pieces.flatMap { $0 })
    }

    @Test(arguments: 1...20)
    func `repeated words shrink to less than half and come back`(_ seed: Int) throws {
        var random = Random(seed: UInt64(seed))
        let words = (0..<20).map { _ in
            (0..<(1 + random.below(30))).map { _ in UInt8(random.below(256)) }
        }
        var bytes: [UInt8] = []
        while bytes.count < seed * 20_000 { bytes += words[random.below(words.count)] }
        let packed = try #require(Gzip.compress(bytes))
        #expect(try decompress(packed) == bytes)
        #expect(packed.count < bytes.count / 2)
    }
}
