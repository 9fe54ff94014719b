package import Base
package import NIOCore
package import Store

/// The calls to the Store that came over links and wait for their answers, and the answers of
/// this turn of the loop. Confined to the daemon's event loop.
package struct CallTable {
    private struct Call {
        var number: UInt64
        var channel: any Channel
    }

    private var calls: [Ticket: Call] = [:]
    private var tickets = TicketCounter()
    /// Answers gather here, so that those of one link leave with one write and one TLS record.
    private var answers: [ObjectIdentifier: (channel: any Channel, bytes: ByteBuffer)] = [:]

    package init() {}

    /// Remembers where the answer of a call goes.
    package mutating func begin(_ number: UInt64, on channel: any Channel) -> Ticket {
        let ticket = tickets.next()
        calls[ticket] = Call(number: number, channel: channel)
        return ticket
    }

    /// Queues the answer of a call; it leaves with ``flush()``.
    package mutating func end(_ ticket: Ticket, _ answer: StoreAnswer) {
        guard let call = calls.removeValue(forKey: ticket) else { return }
        let frame = StoreCallCodec.encode(answer, number: call.number)
        answers[ObjectIdentifier(call.channel), default: (call.channel, ByteBuffer())]
            .bytes.writeFrame(frame)
    }

    /// Writes what has gathered. A caller that does not read its answers is hung up on.
    package mutating func flush() {
        guard !answers.isEmpty else { return }
        for (channel, bytes) in answers.values {
            if channel.isWritable {
                channel.writeAndFlush(bytes, promise: nil)
            } else {
                channel.close(promise: nil)
            }
        }
        answers.removeAll(keepingCapacity: true)
    }
}
