import Foundation
import JSON

/// The links between the nodes and their switch.
extension BenchNetwork {
    /// Limits each link in both directions, with a FIFO queue of 50 ms.
    func throttle(megabitsPerSecond: Int) throws {
        for (number, name) in namespaces.enumerated() {
            for (namespace, device) in [(name, "eth0"), (bridge, "port\(number)")] {
                try ChildProcess.run(
                    "/usr/sbin/tc",
                    ["-n", namespace, "qdisc", "replace", "dev", device, "root", "tbf", "rate"]
                        + ["\(megabitsPerSecond)mbit", "burst", "32k", "latency", "50ms"])
            }
        }
    }

    /// Its peers get no reset from the node's kernel, as after a power cut.
    func unplug(_ number: Int) throws {
        try Self.run(in: bridge, "link set port\(number) nomaster")
    }

    /// By node, with all headers from Ethernet's on.
    func traffic() throws -> [(sent: Int, received: Int)] {
        let text: String = try ChildProcess.run(Self.ip, ["-n", bridge, "-json", "-stats", "link"])
        let links: [JSON] = try JSON(parsing: Array(text.utf8)).array ?? []
        return try namespaces.indices.map { number in
            let counters: JSON? = links.first { $0["ifname"] == .string("port\(number)") }?[
                "stats64"]
            guard let sent = counters?["rx"]?["bytes"]?.integer,
                let received = counters?["tx"]?["bytes"]?.integer
            else { throw BenchError("ip shows no counters of port\(number)") }
            return (Int(sent), Int(received))
        }
    }
}
