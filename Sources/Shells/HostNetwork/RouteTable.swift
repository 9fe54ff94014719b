import Base
import Foundation
import HostSystem
package import PodRoutes

/// The kernel's routes to the Pods of other machines, with the tunnel that some of them need.
struct RouteTable {
    /// The machine's own.
    private let address: String
    /// As the core wants them; nil until it has said so.
    private var routes: [PodRoute]?
    /// The range of this machine's Pods; nil until it has one.
    private var podCIDR: String?

    /// A program of the host needs some route to a ClusterIP before the rules see its packet.
    private let serviceRoutes: [PodRoute]

    /// Of the address that probes come from and go to while no device has it.
    static let probeLabel: String = "lo:podmesh"

    init(address: String, serviceCIDR: String? = nil) {
        self.address = address
        // A daemon on loopback, such as a benchmark's, may run beside the machine's real one.
        let range: IPv4Network? =
            address.hasBytePrefix("127.") ? nil : IPv4Network(serviceCIDR ?? "")
        serviceRoutes = range.map { [PodRoute(podCIDR: $0.description, gateway: address)] } ?? []
    }

    /// Nil until the routes and the range are known.
    var wireGuardRules: WireGuardRules? {
        guard let routes, let podCIDR else { return nil }
        return WireGuardRules(routes: routes, podCIDR: podCIDR, address: address)
    }

    /// Whether some go through WireGuard, whose device has them; nil until they are known.
    var areSomeEncrypted: Bool? { routes?.contains { $0.wireGuard != nil } }

    mutating func load(_ routes: [PodRoute]) throws(ShellError) {
        self.routes = routes
        try restore()
    }

    /// Takes the range of this machine's Pods, in which its end of the tunnel has its address.
    mutating func setPodCIDR(_ podCIDR: String) throws(ShellError) {
        guard podCIDR != self.podCIDR else { return }
        self.podCIDR = podCIDR
        try restore()
    }

    /// Gives the kernel what it lacks, and removes routes that nobody wants any more.
    func restore() throws(ShellError) {
        guard routes != nil || !serviceRoutes.isEmpty else { return }
        let listing = try SystemCommand.run(
            "ip", ["-4", "route", "show", "proto", PodRoute.mark])
        let present = PodRoute.routes(in: listing)
        let wanted: [PodRoute] = (routes ?? []) + serviceRoutes
        // A network that is reached by another way now has its route replaced.
        let networks = Set(
            wanted.map(\.podCIDR)
                + wanted.filter(\.triesTunnel).map { PodTunnel.trialEnd(of: $0.podCIDR) })
        let gone = present.filter { routes != nil && !networks.contains($0.podCIDR) }
            .map(\.podCIDR).sorted()
        let missing = wanted.filter {
            !$0.isTunnelled && $0.wireGuard == nil
                && !present.contains(PodRoute(podCIDR: $0.podCIDR, gateway: $0.gateway))
        }
        // Where the kernel rejects a direct route, the tunnel is needed all the more.
        let direct: Result<Void, ShellError> = Result { () throws(ShellError) in
            try restoreProbeAddress()
            try Self.run(
                "ip",
                gone.map { "route del \($0) proto \(PodRoute.mark)" }
                    + missing.map {
                        "route replace \($0.podCIDR) via \($0.gateway) proto \(PodRoute.mark)"
                    })
        }
        if let routes { try restoreTunnel(routes) }
        try direct.get()
    }

    /// The bridge gets that address only with the first Pod.
    private func restoreProbeAddress() throws(ShellError) {
        guard !serviceRoutes.isEmpty,
            let end = podCIDR.flatMap({ IPv4Address(PodTunnel.end(of: $0)) }),
            !HostInterface.addresses.contains(end)
        else { return }
        let place: String = "dev lo label \(Self.probeLabel)"
        try Self.run("ip", ["addr flush \(place)", "addr add \(end)/32 scope host \(place)"])
    }

    private func restoreTunnel(_ routes: [PodRoute]) throws(ShellError) {
        let isThere = if_nametoindex(PodTunnel.device) != 0
        let tunnelled = routes.filter { $0.isTunnelled || $0.triesTunnel }
        guard !tunnelled.isEmpty, let podCIDR else {
            guard isThere, tunnelled.isEmpty else { return }
            try SystemCommand.run("ip", ["link", "delete", PodTunnel.device])
            try SystemCommand.run("nft", ["delete", "table", "ip", PodTunnel.device])
            return
        }
        let tunnel = PodTunnel(address: address, podCIDR: podCIDR)
        // Nothing must come out of it before its rules are there.
        try SystemCommand.run("nft", ["-f", "-"], input: PodTunnel.rules(for: routes))
        let interface: String = try MachineInterface(of: address).name
        let details: String =
            isThere ? try SystemCommand.run("ip", ["-d", "link", "show", PodTunnel.device]) : ""
        if !details.contains(" local \(address) ") || !details.contains(" dev \(interface) ") {
            if isThere { try SystemCommand.run("ip", ["link", "delete", PodTunnel.device]) }
            try SystemCommand.run("ip", tunnel.creation(on: interface))
        }
        try Self.run("bridge", PodTunnel.machines(behind: tunnelled))
        try Self.run("ip", tunnel.paths(to: tunnelled))
    }

    /// One process for all; what fails does not keep the rest from being done.
    static func run(_ program: String, _ lines: [String]) throws(ShellError) {
        guard !lines.isEmpty else { return }
        let input = lines.map { $0 + "\n" }.joined()
        try SystemCommand.run(program, ["-force", "-batch", "-"], input: input)
    }
}

extension PodRoute {
    /// Marks the kernel routes that are podmesh's (`ip route … proto`).
    static let mark = "112"

    /// Those that `ip route show` lists.
    package static func routes(in listing: String) -> Set<PodRoute> {
        Set(
            listing.splitBytes(separator: "\n").compactMap { line in
                let words = line.splitBytes(separator: " ").map(String.init)
                guard words.count > 2, words[1] == "via" else { return nil }
                return PodRoute(
                    podCIDR: words[0], gateway: words[2],
                    isTunnelled: words.contains(PodTunnel.device))
            })
    }
}
