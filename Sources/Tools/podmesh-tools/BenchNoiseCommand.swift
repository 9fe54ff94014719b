import ArgumentParser
import Base
import Bench

struct BenchNoiseCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "noise",
        abstract: "Flood a node's gossip port with datagrams that it must reject.",
        discussion: """
            Shows what invalid traffic costs. Run it against a cluster on this host, and watch the \
            daemon's CPU time, its metrics (podmesh_gossip_datagrams_dropped_total) and whether \
            it suspects any node. The target must be on a directly attached network. \
            docs/internals/gossip.md explains how a node handles these datagrams.
            """)

    @Argument(help: "The node's gossip address, as ADDRESS or ADDRESS:PORT.")
    var target: String

    @Option(help: "random, stranger, forged or certificate: how much the sender knows.")
    var kind = NoiseFlood.Kind.random

    @Option(help: "Datagrams per second.")
    var rate = 100_000

    @Option(help: "Duration in seconds, at most 60.")
    var seconds = 10

    @Option(help: "Datagram size in bytes.")
    var bytes = 200

    @Option(help: "The target's keyID, from \"podmesh members --output json\".")
    var recipient = "0"

    @Option(help: "The keyID of the peer that forged datagrams impersonate.")
    var sender = "0"

    func validate() throws {
        guard (1...NoiseFlood.secondsMax).contains(seconds), rate > 0 else {
            throw ValidationError(
                "--seconds must be 1 to \(NoiseFlood.secondsMax), --rate positive")
        }
    }

    func run() async throws {
        let parts = target.splitBytes(separator: ":", omittingEmptySubsequences: false)
        guard let address = parts.first.flatMap({ IPv4Address(String($0)) }), parts.count <= 2,
            let port = parts.count == 2 ? UInt16(parts[1]) : 7_946,
            let recipient = UInt64(recipient, radix: 16), let sender = UInt64(sender, radix: 16)
        else {
            throw ValidationError("expected ADDRESS:PORT, and key IDs in hexadecimal")
        }
        let flood = NoiseFlood(
            target: NoiseFlood.PeerTarget(address: address, port: port), kind: kind,
            perSecond: rate, seconds: seconds, bytes: bytes, recipient: recipient, sender: sender)
        let result = try flood.run()
        print(
            "sent \(result.sent) datagrams in \(Int(result.seconds.rounded())) s, "
                + "\(Int(Double(result.sent) / result.seconds)) a second")
    }
}

extension NoiseFlood.Kind: ExpressibleByArgument {}
