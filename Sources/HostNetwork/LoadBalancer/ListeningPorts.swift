package import Base
import Glibc
package import Objects

/// Finds the ports on which host processes accept traffic for the node's address.
package struct ListeningPorts: Sendable {
    /// As `/proc/net` prints them: the wildcards, the node's address, and that mapped to IPv6.
    private let addresses: Set<String>

    /// From here on a UDP port is most likely a client's.
    private static let firstEphemeralPort: UInt16 = 32_768
    /// Bounds the Node's annotation; the lowest ports are kept.
    private static let countMax: Int = 1_000

    package init(address: IPv4Address) {
        let digits: String = String(address.number.bigEndian, radix: 16, uppercase: true)
        let own: String = String(repeating: "0", count: 8 - digits.count) + digits
        addresses = [
            "00000000", String(repeating: "0", count: 32), own, "0000000000000000FFFF0000\(own)",
        ]
    }

    /// In order.
    package func read() -> [TransportPort] {
        let found: [TransportPort] = ["tcp", "tcp6", "udp", "udp6"].flatMap { table in
            guard let file = fopen("/proc/net/\(table)", "re") else { return [TransportPort]() }
            defer { fclose(file) }
            var buffer: [CChar] = Array(repeating: 0, count: 512)
            let lines: AnyIterator<String> = AnyIterator {
                buffer.withUnsafeMutableBufferPointer { buffer in
                    fgets(buffer.baseAddress, Int32(buffer.count), file).map { String(cString: $0) }
                }
            }
            return ports(in: lines, isTCP: table.hasPrefix("tcp"))
        }
        let sorted: [TransportPort] = Set(found).sorted {
            ($0.number, $0.transport) < ($1.number, $1.transport)
        }
        return Array(sorted.prefix(Self.countMax))
    }

    /// Reads one of the kernel's tables. That of TCP lists the listeners first, so a busy node's
    /// connections are not read.
    package func ports(in lines: some Sequence<String>, isTCP: Bool) -> [TransportPort] {
        var ports: [TransportPort] = []
        for line in lines.dropFirst() {
            let words: [Substring] = line.split { $0 == " " || $0 == ":" }
            guard words.count > 5 else { continue }
            let isListening: Bool = words[5] == (isTCP ? "0A" : "07")
            if isTCP, !isListening { break }
            guard isListening, addresses.contains(String(words[1])),
                let number = UInt16(words[2], radix: 16), isTCP || number < Self.firstEphemeralPort
            else { continue }
            ports.append(TransportPort(number, isTCP ? "TCP" : "UDP"))
        }
        return ports
    }
}
