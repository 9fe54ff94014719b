import Base
import ContainerRuntime
import Foundation
import HostNetwork
import SwiftProtobuf

/// What the shell reads from its Ethernet segment, from the kernel and from containerd.
extension FuzzDecoder {
    static let arp: FuzzDecoder = FuzzDecoder(
        "arp", "ARP packets",
        seeds: {
            let sender: [UInt8] = [2, 0, 0, 0, 0, 1, 192, 0, 2, 1]
            let target: [UInt8] = [0, 0, 0, 0, 0, 0, 192, 0, 2, 50]
            let header: [UInt8] = [0, 1, 8, 0, 6, 4, 0, 1]
            return [header + sender + target, header + sender + sender]
        },
        check: { bytes in
            guard let packet = ARPPacket(bytes) else { return .refused }
            guard bytes.starts(with: packet.bytes) else { return .broken("a field is misread") }
            let hardware: [UInt8] = [2, 0, 0, 0, 0, 2]
            guard let response = packet.response(from: hardware) else { return .accepted }
            guard ARPPacket(response.bytes) == response, response.sender == packet.target,
                response.targetHardware == packet.senderHardware
            else { return .broken("the response does not match the request") }
            return response.response(from: hardware) == nil
                ? .accepted : .broken("two nodes would respond to each other for ever")
        })

    static let netlink: FuzzDecoder = FuzzDecoder(
        "netlink", "the kernel's notifications about routes and nftables",
        seeds: {
            let header: [UInt8] = [28, 0, 0, 0, 2, 10] + repeatElement(0, count: 14)
            return [header + [8, 0, 1, 0] + "nat\0".utf8]
        },
        check: { bytes in
            var decoder: NetlinkDecoder = NetlinkDecoder()
            return decoder.decode(bytes[...]).isEmpty ? .refused : .accepted
        })

    static let wireMessage: FuzzDecoder = FuzzDecoder(
        "wire-message", "containerd's responses that are read field by field",
        seeds: {
            var entry: WireMessage = WireMessage()
            entry.append(1, "key")
            entry.append(2, "value")
            var message: WireMessage = WireMessage()
            message.append(1, entry.bytes)
            message.append(2, UInt64.max)
            message.append(3, entry.bytes)
            return [entry.bytes, message.bytes, [0x0D, 1, 2, 3, 4, 0x11, 1, 2, 3, 4, 5, 6, 7, 8]]
        },
        check: { bytes in
            let message: WireMessage = WireMessage(bytes)
            var outcome: Outcome = .refused
            for field: UInt64 in 1...4 {
                let parts: [WireMessage] = message.messages(field)
                guard parts.reduce(0, { $0 + $1.bytes.count + 2 }) <= bytes.count,
                    message.map(field).count <= parts.count
                else { return .broken("field \(field) is larger than its message") }
                let (number, part): (UInt64, [UInt8]) = (
                    message.number(field), parts.last?.bytes ?? []
                )
                guard survivesWriting(number, part) else {
                    return .broken("field \(field) changes when it is written and read")
                }
                if number != 0 || !parts.isEmpty { outcome = .accepted }
            }
            return outcome
        })

    /// SwiftProtobuf is the reference for the encoding.
    private static func survivesWriting(_ number: UInt64, _ bytes: [UInt8]) -> Bool {
        var (first, second): (WireMessage, WireMessage) = (WireMessage(), WireMessage())
        first.append(1, number)
        second.append(1, bytes)
        let reference: Google_Protobuf_BytesValue? = try? .init(serializedBytes: second.bytes)
        return first.number(1) == number && second.message(1).bytes == bytes
            && (try? Google_Protobuf_UInt64Value(serializedBytes: first.bytes))?.value == number
            && reference?.value.elementsEqual(bytes) == true
    }
}
