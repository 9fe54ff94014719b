import HostSystem
import JSON

/// A network interface with its IPv4 addresses.
package struct HostLink: Sendable {
    package let name: String
    package let mtu: Int
    package let addresses: [String]

    package init(name: String, mtu: Int, addresses: [String]) {
        self.name = name
        self.mtu = mtu
        self.addresses = addresses
    }

    static func all() throws(ShellError) -> [HostLink] {
        let listing: String = try SystemCommand.run("ip", ["-json", "-4", "address", "show"])
        return ((try? JSON(parsing: Array(listing.utf8)))?.array ?? []).map { link in
            HostLink(
                name: link["ifname"]?.string ?? "", mtu: Int(link["mtu"]?.integer ?? 1_500),
                addresses: (link["addr_info"]?.array ?? []).compactMap { $0["local"]?.string })
        }
    }
}
