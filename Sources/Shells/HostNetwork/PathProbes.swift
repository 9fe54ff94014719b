import Base
import HostSystem
package import PodRoutes

extension PathMonitor.Probe {
    /// Sends them as ICMP echo requests (RFC 792), and returns those that are echoed in 1 s.
    /// It blocks.
    ///
    /// The kernel cuts one that exceeds its route's MTU into fragments of exactly that size.
    package static func send(_ probes: [PathMonitor.Probe]) throws -> Set<PathMonitor.Probe> {
        try Dictionary(grouping: probes, by: \.source).reduce(into: []) { passed, group in
            passed.formUnion(try send(group.value, from: group.key))
        }
    }

    private static func send(_ probes: [Self], from source: IPv4Address) throws -> [Self] {
        let socket: BlockingSocket = try BlockingSocket(.icmp, at: BlockingSocket.Endpoint(source))
        // By a random identifier, sequence number and first data, which no Pod can guess.
        var awaited: [[UInt8]: Self] = [:]
        var passed: [Self] = []
        func collect(until deadline: Instant) {
            while !awaited.isEmpty, let (bytes, _) = socket.receive(until: deadline) {
                let message: ArraySlice<UInt8> = bytes.dropFirst(Int((bytes.first ?? 0) & 15) * 4)
                let key: [UInt8] = [UInt8](message.dropFirst(4).prefix(12))
                if message.first == 0, let probe = awaited.removeValue(forKey: key) {
                    passed.append(probe)
                }
                guard Instant.now < deadline else { return }
            }
        }
        for probe in probes {
            let key: [UInt8] = (0..<12).map { _ in UInt8.random(in: 0 ... .max) }
            awaited[key] = probe
            socket.send(
                request(key, bytes: probe.bytes), to: BlockingSocket.Endpoint(probe.target))
            // So that neither the requests nor the replies overflow a queue.
            collect(until: .now + .milliseconds(2))
        }
        collect(until: .now + .seconds(1))
        return passed
    }

    private static func request(_ key: [UInt8], bytes: Int) -> [UInt8] {
        var sum: Int = key.enumerated().reduce(0x0800) {
            $0 + Int($1.element) << ($1.offset.isMultiple(of: 2) ? 8 : 0)
        }
        while sum > 0xFFFF { sum = sum & 0xFFFF + sum >> 16 }
        let head: [UInt8] = [8, 0, ~UInt8(sum >> 8), ~UInt8(sum & 0xFF)] + key
        let ipHeaderBytes: Int = 20
        return head + [UInt8](repeating: 0, count: bytes - ipHeaderBytes - head.count)
    }
}
