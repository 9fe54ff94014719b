package import Base
package import HostSystem

/// The interface that has the machine's own address.
package struct MachineInterface: Equatable, Sendable {
    package let name: String
    /// The network segment that it leads to.
    package let segment: IPv4Network

    package init(name: String, segment: IPv4Network) {
        self.name = name
        self.segment = segment
    }

    /// Asks the kernel.
    package init(of address: String) throws(ShellError) {
        let listing = try SystemCommand.run("ip", ["-o", "-4", "addr", "show"])
        guard let interface = Self(of: address, in: listing) else {
            throw ShellError(.other, "find the interface that has the address \(address)")
        }
        self = interface
    }

    /// Reads what `ip -o -4 addr show` lists.
    package init?(of address: String, in listing: String) {
        for line in listing.splitBytes(separator: "\n") {
            let words = line.splitBytes(separator: " ").map(String.init)
            // A point-to-point address is followed by `peer` and the other end's network.
            let isPaired: Bool = words.count > 5 && words[3] == address && words[4] == "peer"
            guard words.count > 3, isPaired || words[3].hasBytePrefix("\(address)/"),
                let segment = IPv4Network(words[isPaired ? 5 : 3])
            else { continue }
            self.init(name: words[1], segment: segment)
            return
        }
        return nil
    }
}
