package import Base
package import Raft

/// The frames of a worker's lease: ``PeerFrame/feedKind``, 0 or 1 for the message, a stamp, and
/// further fields. Numbers are varints. The feed's own messages have higher numbers.
package enum LeaseCodec {
    private static let nameBytesMax: Int = 253

    /// Whether a frame that begins with ``PeerFrame/feedKind`` is one of these.
    package static func takes(_ frame: [UInt8]) -> Bool { frame.count > 1 && frame[1] <= 1 }

    package static func encode(_ message: WorkerLease.WorkerMessage) -> PeerFrame {
        switch message {
        case .response(let stamp): PeerFrame(.lease, head(0, stamp).bytes)
        case .request(let stamp): PeerFrame(.lease, head(1, stamp).bytes)
        }
    }

    package static func encode(_ message: WorkerLease.ServerMessage) -> PeerFrame {
        var writer: ByteWriter
        switch message {
        case .echo(let stamp, let index):
            writer = head(0, stamp)
            writer.writeVarint(index)
        case .grant(let stamp, let voters):
            writer = head(1, stamp)
            writer.writeCount(voters.count)
            for voter in voters { writer.writeString(voter.text) }
        }
        return PeerFrame(.lease, writer.bytes)
    }

    package static func decodeWorkerMessage(
        _ frame: [UInt8]
    ) throws(DecodeError) -> WorkerLease.WorkerMessage {
        var reader: ByteReader = ByteReader(frame)
        let (kind, stamp): (UInt8, UInt64) = try readHead(&reader)
        try reader.expectEnd()
        return kind == 0 ? .response(stamp: stamp) : .request(stamp: stamp)
    }

    package static func decodeServerMessage(
        _ frame: [UInt8]
    ) throws(DecodeError) -> WorkerLease.ServerMessage {
        var reader: ByteReader = ByteReader(frame)
        let (kind, stamp): (UInt8, UInt64) = try readHead(&reader)
        let message: WorkerLease.ServerMessage
        if kind == 0 {
            message = .echo(stamp: stamp, index: try reader.readVarint())
        } else {
            var voters: [MachineName] = []
            for _ in 0..<(try reader.readCount(atMost: reader.remaining)) {
                if let name = MachineName(try reader.readString(atMost: nameBytesMax)) {
                    voters.append(name)
                }
            }
            message = .grant(stamp: stamp, voters: voters)
        }
        try reader.expectEnd()
        return message
    }

    private static func head(_ kind: UInt8, _ stamp: UInt64) -> ByteWriter {
        var writer: ByteWriter = ByteWriter(capacity: 32)
        writer.writeByte(PeerFrame.feedKind)
        writer.writeByte(kind)
        writer.writeVarint(stamp)
        return writer
    }

    private static func readHead(
        _ reader: inout ByteReader
    ) throws(DecodeError) -> (kind: UInt8, stamp: UInt64) {
        guard try reader.readByte() == PeerFrame.feedKind, case let kind = try reader.readByte(),
            kind <= 1
        else { throw DecodeError(expected: "a frame of a lease", offset: 0) }
        return (kind, try reader.readVarint())
    }
}
