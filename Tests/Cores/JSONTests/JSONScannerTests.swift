import Base
import JSON
import Testing

@Suite struct JSONScannerTests {
    private static let sample: JSON = [
        "a": "a long text with \"quotes\", a \\ and brackets: ]} é", "b": [[], [:], [1, [2]]],
        "c\"": ["d": .null, "e": true], "": "", "z": -12,
    ]

    private func read(_ scanner: inout JSONScanner) -> JSON {
        switch scanner.next {
        case UInt8(ascii: "["):
            var elements: [JSON] = []
            while scanner.nextElement() { elements.append(read(&scanner)) }
            return .array(elements)
        case UInt8(ascii: "{"):
            var object: JSON = [:]
            while let name = scanner.nextMember()?.range {
                let end = min(name.upperBound + 1, scanner.bytes.count)
                let text = scanner.parse(name.lowerBound - 1..<end).string ?? ""
                object[text] = .some(read(&scanner))
            }
            return object
        default:
            let range = scanner.skipValue()
            return scanner.parse(range)
        }
    }

    @Test func `a walk finds every value, and a search passes those before it`() {
        Self.sample.bytes.withUnsafeBufferPointer { bytes in
            var scanner = JSONScanner(bytes)
            #expect(read(&scanner) == Self.sample && scanner.position == bytes.count)
            scanner.position = 0
            let found = [scanner.find("z"), read(&scanner) == -12, scanner.find("a")]
            #expect(found == [true, true, false])
        }
    }

    @Test func `damaged text ends within its bytes`() {
        var random = Random(seed: 1)
        let marks = Array("\"\\{}[],:\0".utf8)
        for _ in 0..<5_000 {
            var text = Array(Self.sample.bytes.dropLast(random.below(40)))
            for _ in 0..<3 { text[random.below(text.count)] = marks[random.below(marks.count)] }
            text.withUnsafeBufferPointer { bytes in
                var scanner = JSONScanner(bytes)
                _ = read(&scanner)
                #expect(scanner.position <= bytes.count)
            }
        }
    }
}
