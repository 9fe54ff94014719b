package import Base
import Glibc
package import Objects

/// The ports on which host processes accept traffic.
package struct ListeningPorts: Sendable {
    /// By address, as `/proc/net` prints it.
    private var ports: [String: Set<TransportPort>] = [:]

    /// From here on a UDP port is most likely a client's.
    private static let firstEphemeralPort: UInt16 = 32_768
    /// Bounds the Node's annotation; the lowest ports are kept.
    private static let countMax: Int = 1_000

    package init() {}

    /// The kernel walks all its hash buckets for each table, so read once for all addresses.
    package static func read() -> ListeningPorts {
        var listening: ListeningPorts = ListeningPorts()
        for table in ["tcp", "tcp6", "udp", "udp6"] {
            guard let file = fopen("/proc/net/\(table)", "re") else { continue }
            defer { fclose(file) }
            var buffer: [CChar] = Array(repeating: 0, count: 512)
            let lines: AnyIterator<String> = AnyIterator {
                buffer.withUnsafeMutableBufferPointer { buffer in
                    fgets(buffer.baseAddress, Int32(buffer.count), file).map { String(cString: $0) }
                }
            }
            listening.add(lines, isTCP: table.hasBytePrefix("tcp"))
        }
        return listening
    }

    /// In order: those of the wildcards, of the address, and of that mapped to IPv6.
    package func ports(on address: IPv4Address) -> [TransportPort] {
        let digits: String = String(address.number.bigEndian, radix: 16, uppercase: true)
        let own: String = String(repeating: "0", count: 8 - digits.count) + digits
        let addresses: [String] = [
            "00000000", String(repeating: "0", count: 32), own, "0000000000000000FFFF0000\(own)",
        ]
        let sorted: [TransportPort] = Set(addresses.flatMap { ports[$0] ?? [] }).sorted {
            ($0.number, $0.transport) < ($1.number, $1.transport)
        }
        return Array(sorted.prefix(Self.countMax))
    }

    /// Reads one of the kernel's tables. That of TCP lists the listeners first, so a busy node's
    /// connections are not read.
    package mutating func add(_ lines: some Sequence<String>, isTCP: Bool) {
        for line in lines.dropFirst() {
            let words: [String] = line.utf8
                .split(maxSplits: 6) { $0 == UInt8(ascii: " ") || $0 == UInt8(ascii: ":") }
                .map { String(decoding: $0, as: UTF8.self) }
            guard words.count > 5 else { continue }
            let isListening: Bool = words[5] == (isTCP ? "0A" : "07")
            if isTCP, !isListening { break }
            guard isListening, let number = UInt16(words[2], radix: 16),
                isTCP || number < Self.firstEphemeralPort
            else { continue }
            ports[words[1], default: []].insert(TransportPort(number, isTCP ? "TCP" : "UDP"))
        }
    }
}
