package import Base
import Dispatch
import Glibc
import HostSystem
package import Logging

/// Answers ARP for the LoadBalancer addresses that this node holds.
///
/// The addresses are on no interface: the Service rules translate them before routing. So they
/// expose none of the host's own ports, and a daemon that dies stops answering.
package final class ARPResponder: Sendable {
    private let logger: Logger
    private let queue: DispatchQueue = DispatchQueue(label: "podmesh.arp")

    // Used on the queue only.
    private nonisolated(unsafe) var addresses: Set<IPv4Address> = []
    private nonisolated(unsafe) var interfaces: [HostInterface] = []
    private nonisolated(unsafe) var source: (any DispatchSourceRead)?
    private nonisolated(unsafe) var descriptor: Int32 = -1
    private nonisolated(unsafe) var generation: Int = 0

    /// Repeated, since one may be lost, and the previous holder may take a moment to give up.
    private static let announcementDelays: [DispatchTimeInterval] = [
        .seconds(0), .milliseconds(250), .seconds(1), .seconds(2), .seconds(4),
    ]

    package init(logger: Logger) { self.logger = logger }

    /// From now on answers for exactly these addresses, and tells the neighbours so.
    package func announce(_ addresses: [IPv4Address]) {
        queue.async { [self] in
            if self.addresses != Set(addresses) {
                logger.info("announcing LoadBalancer addresses \(addresses)")
            }
            self.addresses = Set(addresses)
            generation += 1
            guard !addresses.isEmpty else { return closeSocket() }
            interfaces = HostInterface.all
            guard openSocket() else { return }
            for delay in Self.announcementDelays {
                queue.asyncAfter(deadline: .now() + delay) { [self, generation] in
                    if generation == self.generation { sendAnnouncements() }
                }
            }
        }
    }

    /// Takes the machine's interfaces, which a restart of its network may have replaced.
    package func update(_ interfaces: [HostInterface]) {
        queue.async { [self] in
            self.interfaces = interfaces
            if !addresses.isEmpty { _ = openSocket() }
        }
    }

    private func openSocket() -> Bool {
        guard source == nil else { return true }
        let type: UInt32 = SOCK_DGRAM.rawValue | SOCK_NONBLOCK.rawValue | SOCK_CLOEXEC.rawValue
        descriptor = socket(AF_PACKET, Int32(type), Int32(ARPPacket.etherType.bigEndian))
        guard descriptor >= 0 else {
            let error: SystemError = SystemError("open a packet socket")
            logger.error("cannot answer ARP for LoadBalancer addresses: \(error)")
            return false
        }
        source = DispatchSource.makeReadSource(fileDescriptor: descriptor, queue: queue)
        source?.setEventHandler { [self] in respond() }
        source?.setCancelHandler { [descriptor] in close(descriptor) }
        source?.resume()
        return true
    }

    private func closeSocket() {
        source?.cancel()
        source = nil
    }

    private func respond() {
        var bytes: [UInt8] = Array(repeating: 0, count: 64)
        var link: LinkAddress = LinkAddress()
        var size: socklen_t = socklen_t(MemoryLayout<LinkAddress>.size)
        let count: Int = withUnsafeMutablePointer(to: &link) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                recvfrom(descriptor, &bytes, 64, 0, $0, &size)
            }
        }
        guard count > 0, !link.isForOtherHost, let request = ARPPacket(Array(bytes.prefix(count))),
            addresses.contains(request.target),
            let interface = interfaces.first(where: { $0.index == link.interface }),
            interface.reaches(request.target),
            let response = request.response(from: interface.hardwareAddress)
        else { return }
        send(response, to: request.senderHardware, on: interface)
    }

    private func sendAnnouncements() {
        for interface in interfaces {
            for address in addresses where interface.reaches(address) {
                for packet in ARPPacket.announcements(of: address, at: interface.hardwareAddress) {
                    send(packet, to: ARPPacket.broadcast, on: interface)
                }
            }
        }
    }

    /// A packet that cannot be sent is as good as lost; the neighbour asks again.
    private func send(_ packet: ARPPacket, to hardware: [UInt8], on interface: HostInterface) {
        var link: LinkAddress = LinkAddress()
        link.interface = interface.index
        link.hardwareAddress = hardware
        let bytes: [UInt8] = packet.bytes
        _ = withUnsafePointer(to: link) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                sendto(
                    descriptor, bytes, bytes.count, 0, $0, socklen_t(MemoryLayout<LinkAddress>.size)
                )
            }
        }
    }
}
