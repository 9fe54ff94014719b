import Base
import Glibc
import HostSystem
import NodeConfiguration
import Objects
import PodRoutes

/// This node's WireGuard interface: the kernel's, or else one of `wireguard-go`. Both outlive the
/// daemon.
struct WireGuardDevice {
    private let configuration: MachineConfiguration
    /// In Base64. It reaches `wg` on standard input only.
    private let privateKey: String
    /// A `wireguard-go` that this daemon started, and so has to reap.
    private var process: pid_t?
    private var isRemoved: Bool = false

    private static let name: String = WireGuardRules.device

    init(configuration: MachineConfiguration, privateKey: [UInt8]) {
        self.configuration = configuration
        self.privateKey = Base64.encode(privateKey)
    }

    static var exists: Bool { if_nametoindex(name) != 0 }

    /// What fits through the device on the interface that has the node's address.
    static func mtu(_ configuration: MachineConfiguration) throws(ShellError) -> Int {
        let interface: String = try MachineInterface(of: configuration.address).name
        let words: [Substring] = try SystemCommand.run(
            "ip", ["-o", "link", "show", "dev", interface]
        )
        .splitBytes(separator: " ")
        let outer: Int? = words.drop { $0 != "mtu" }.dropFirst().first.flatMap { Int($0) }
        return min(configuration.network.mtu, (outer ?? 1_500) - WireGuardRules.overhead)
    }

    /// How peers reach it.
    func endpoint() throws(ShellError) -> WireGuardEndpoint? {
        let key: String = try SystemCommand.run("wg", ["pubkey"], input: privateKey)
        return WireGuardEndpoint(
            "\(key.prefix { !$0.isWhitespace }):\(configuration.network.wireGuardPort)")
    }

    /// Creates the device if it is missing. Without rules it keeps the peers of an earlier run.
    mutating func load(_ rules: WireGuardRules?) throws(ShellError) {
        isRemoved = false
        let network: MachineConfiguration.Network = configuration.network
        if let rules {
            try SystemCommand.run("nft", ["-f", "-"], input: rules.script(network))
        }
        guard Programs.path(of: "wg") != nil else {
            throw ShellError(.other, "find the program wg; install wireguard-tools")
        }
        if !Self.exists { try create() }
        let settings: String = """
            [Interface]
            PrivateKey = \(privateKey)
            ListenPort = \(network.wireGuardPort)
            \(rules?.peers ?? "")
            """
        let verb: String = rules == nil ? "addconf" : "syncconf"
        try SystemCommand.run("wg", [verb, Self.name, "/dev/stdin"], input: settings)
        let mtu: Int = try Self.mtu(configuration)
        try SystemCommand.run("ip", ["link", "set", Self.name, "mtu", "\(mtu)", "up"])
        try RouteTable.run("ip", rules?.paths ?? [])
    }

    /// `wireguard-go` ends with its interface.
    mutating func remove() throws(ShellError) {
        guard !isRemoved else { return }
        let name: String = Self.name
        if Self.exists { try SystemCommand.run("ip", ["link", "delete", name]) }
        let script: String = "table ip \(name)\ndelete table ip \(name)\n"
        try SystemCommand.run("nft", ["-f", "-"], input: script)
        isRemoved = true
    }

    private mutating func create() throws(ShellError) {
        if let process = process.take() { waitpid(process, nil, WNOHANG) }
        let kernel: [String] = ["link", "add", Self.name, "type", "wireguard"]
        guard (try? SystemCommand.run("ip", kernel)) == nil else { return }
        guard let program = Programs.path(of: "wireguard-go") else {
            throw ShellError(
                .other, "create \(Self.name)",
                underlying: "the kernel has no WireGuard module; install wireguard-go")
        }
        let log: String = "\(configuration.dataDirectory)/wireguard-go.log"
        unlink(log)
        process = try DetachedProcess.start(
            program, [program, "--foreground", Self.name], environment: [], log: log)
        for _ in 0..<100 {
            if (try? SystemCommand.run("wg", ["show", Self.name, "listen-port"])) != nil { return }
            usleep(20_000)
        }
        throw ShellError(.other, "start wireguard-go", underlying: "see \(log)")
    }
}
