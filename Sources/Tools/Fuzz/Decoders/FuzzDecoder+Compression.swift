import Base
import LogCompression
import Raft
import Store

extension FuzzDecoder {
    static let compressedLog: FuzzDecoder = FuzzDecoder(
        "compressed-log", "compressed appends, on links between nodes",
        seeds: {
            let entries: [RaftEntry] = StoreSamples.transactions.enumerated().map {
                RaftEntry(index: UInt64($0 + 1), term: 1, payload: .command($1.encode()))
            }
            let append: RaftAppend = RaftAppend(
                term: 1, previousIndex: 0, previousTerm: 0, entries: entries, commit: 0)
            return [compressedFrame(of: append)]
        },
        check: { bytes in
            guard case .append(let append)? = try? LogDecompressor().message(in: bytes) else {
                return .refused
            }
            // Without these rules of Raft's, index and term would not identify an entry.
            let indexes: [UInt64] = append.entries.map(\.index)
            guard Set(indexes).count == indexes.count else { return .refused }
            let again: RaftMessage? = try? LogDecompressor().message(
                in: compressedFrame(of: append))
            return again == .append(append)
                ? .accepted : .broken("what was read, compressed and read differs")
        })

    private static func compressedFrame(of append: RaftAppend) -> [UInt8] {
        var window: LogWindow = LogWindow()
        return LogCompressor().frame(of: append, for: &window)
    }
}
