import ArgumentParser
import Foundation
import HostNetwork
import HostSystem

/// Started by a daemon that stops, and by nobody else.
struct HoldDNSCommand: ParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: DNSSocketHolder.subcommand,
        abstract: "Keep the DNS sockets open for the next daemon.", shouldDisplay: false)

    @Argument(help: "The descriptor to which the next daemon connects.")
    var listener: Int32

    @Argument(help: "The descriptors of the DNS sockets.")
    var sockets: [Int32]

    func run() throws {
        try? File(opening: "/proc/self/comm", O_WRONLY).write(Array(DNSSocketHolder.name.utf8))
        try DNSSocketHolder.run(listener: listener, sockets: sockets)
    }
}
