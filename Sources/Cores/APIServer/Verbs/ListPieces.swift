import APIResources
import Base
import JSON
import Objects
import Store

/// A list that is too long to be written at once.
final class LongList: Sendable, Equatable {
    let list: DocumentList
    let format: ResponseFormat
    let now: WallTime

    init(_ list: DocumentList, _ format: ResponseFormat, _ now: WallTime) {
        (self.list, self.format, self.now) = (list, format, now)
    }

    func bytes(of documents: [Document]) -> [UInt8] {
        list.bytes(of: documents, in: format, now: now)
    }

    static func == (left: LongList, right: LongList) -> Bool { left === right }
}

/// Writes a long list piece by piece, so that its text is never in memory as a whole.
package struct ListPieces: Sendable {
    /// A piece ends with the document that takes it beyond this.
    package static let bytesMin: Int = 512 * 1_024

    private static let keptBytesMax: Int = 8 << 20

    private enum Encoding: Sendable {
        case json, indentedJSON, yaml, protobuf
    }

    private let source: LongList
    private var list: DocumentList
    private let encoding: Encoding
    /// The text of the list without items, whose array is its last member.
    private let frame: [UInt8]
    private var position: Int = 0
    /// Protobuf tells its length first, so all items are encoded before any is sent. Those that
    /// are not among the ``kept`` ones are encoded again.
    private var isCounting: Bool
    private var countedBytes: Int = 0
    private var kept: ArraySlice<[UInt8]> = []
    private var keptCount: Int = 0
    package private(set) var isDone: Bool = false

    /// Nil unless the response is a long list.
    package init?(_ response: APIResponse, prefersProtobuf: Bool, isIndented: Bool) {
        guard let source = response.longList else { return nil }
        self.source = source
        list = source.list
        frame = source.bytes(of: [])
        encoding =
            if source.format.isYAML {
                .yaml
            } else if prefersProtobuf, ProtobufEnvelope.body(of: frame) != nil {
                .protobuf
            } else {
                isIndented ? .indentedJSON : .json
            }
        isCounting = encoding == .protobuf
    }

    package var contentType: String {
        encoding == .protobuf ? ProtobufEnvelope.mediaType : source.format.contentType
    }

    /// The memory that it holds besides the Store's.
    package var heldBytes: Int {
        let keptBytes: Int = isCounting ? list.documents.reduce(0) { $0 + $1.bytes.count } : 0
        return list.documents.count * MemoryLayout<Document>.stride
            + min(keptBytes, Self.keptBytesMax)
    }

    /// The next bytes of the body, which may be none.
    package mutating func next() -> [UInt8] {
        if !isCounting, let piece = kept.popFirst() {
            isDone = kept.isEmpty && position == list.documents.count
            return piece
        }
        let isFirst: Bool = position == 0
        if isFirst, case .table = source.format.shape {
            list.documents = list.definition.inRowOrder(list.documents) {
                source.list.definition.served($0).parse()
            }
        }
        let documents: [Document] = list.piece(from: position)
        position += documents.count
        let isLast: Bool = position == list.documents.count
        let items: [UInt8] = items(of: source.bytes(of: documents))
        guard !isCounting else {
            count(items, isLast: isLast)
            return []
        }
        isDone = isLast
        return (isFirst ? head : separator) + items + (isLast ? tail : [])
    }

    private mutating func count(_ items: [UInt8], isLast: Bool) {
        countedBytes += items.count
        if countedBytes <= Self.keptBytesMax {
            kept.append(items)
            keptCount = position
        }
        guard isLast else { return }
        (isCounting, position) = (false, keptCount)
        if !kept.isEmpty { kept.insert(head, at: 0) }
    }

    private var member: String {
        if case .table = source.format.shape { "rows" } else { "items" }
    }

    private var head: [UInt8] {
        switch encoding {
        case .json: return frame.dropLast(tail.count)
        case .indentedJSON:
            let text: [UInt8] = JSON.indented(frame)
            return text.lastIndex(of: UInt8(ascii: "[")).map { Array(text[...$0]) } ?? []
        case .yaml:
            var list: JSON = JSON(stored: frame)
            list[member] = .none
            return list.yaml + "\(member):\n".utf8
        case .protobuf:
            return ProtobufEnvelope.head(ofList: frame, itemBytes: countedBytes)
        }
    }

    private var separator: [UInt8] {
        encoding == .json || encoding == .indentedJSON ? [UInt8(ascii: ",")] : []
    }

    private var tail: [UInt8] {
        switch encoding {
        case .json: Array("]}\n".utf8)
        case .indentedJSON: Array("\n  ]\n}".utf8)
        case .yaml, .protobuf: []
        }
    }

    /// The items of a short list's text, as they stand in the long one.
    private func items(of text: [UInt8]) -> [UInt8] {
        switch encoding {
        case .json: return Array(text.dropFirst(frame.count - tail.count).dropLast(tail.count))
        case .indentedJSON:
            let indented: [UInt8] = JSON.indented(text)
            // What would grow too much stays on one line.
            return indented == text
                ? Array(text.dropFirst(frame.count - 3).dropLast(3))
                : Array(indented.dropFirst(head.count).dropLast(tail.count))
        case .yaml: return JSON(stored: text)[member]?.yaml ?? []
        case .protobuf: return ProtobufEnvelope.items(ofList: text)
        }
    }
}
