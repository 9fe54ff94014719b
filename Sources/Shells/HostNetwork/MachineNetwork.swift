import Dispatch
import Foundation
package import HostSystem
package import Logging
import NIOConcurrencyHelpers
import NIOCore
package import NodeConfiguration
package import Objects
package import PodRoutes
package import Services

/// Gives the kernel the routes and rules that the core decided on, one change after the other on
/// a queue of its own. Of several rule sets that wait, only the newest is loaded.
///
/// Others change the machine's network, too: whoever restarts it, or its firewall, takes routes,
/// rules and addresses along. So what is missing is restored when the kernel reports that, and
/// from time to time for the changes that it does not report.
package final class MachineNetwork: Sendable {
    package let connections: ConnectionSweeper
    private let machine: MachineConfiguration
    private var configuration: MachineConfiguration.Network { machine.network }
    private let address: String
    private let virtualAddress: String
    private let health: ProxyHealthServer
    private let logger: Logger
    private let queue = DispatchQueue(label: "podmesh.network")
    private let waitingRules = NIOLockedValueBox<(proxy: ServiceProxy, isProvisional: Bool)?>(nil)
    private let waitingPolicies = NIOLockedValueBox<PolicySources?>(nil)
    private let failures: NIOLockedValueBox<[RuleSet: String]> = NIOLockedValueBox([:])
    private let waitingDamage: NIOLockedValueBox<NetworkDamage> = NIOLockedValueBox([])
    private let isRehearsal: NIOLockedValueBox<Bool> = NIOLockedValueBox(false)

    private enum RuleSet: String, CaseIterable {
        case services = "Service"
        case policies = "NetworkPolicy"
        case encryption = "WireGuard"
        case rehearsal
    }

    /// Why the kernel lacks the current rules; empty while it has them.
    package var problems: [HostProblem] {
        RuleSet.allCases.compactMap { rules in
            failures.withLockedValue { $0[rules] }.map {
                HostProblem("cannot load \(rules.rawValue) rules: \($0)", fix: "podmesh doctor")
            }
        }
    }

    // Used on the queue only.
    private nonisolated(unsafe) var routes: RouteTable
    private nonisolated(unsafe) var wireGuard: WireGuardDevice
    private nonisolated(unsafe) var services = ServiceTable()
    private nonisolated(unsafe) var holdsVirtualAddress = false
    private nonisolated(unsafe) var policies = PolicyTable()
    private nonisolated(unsafe) var rehearsal: RehearsalTable = RehearsalTable()
    private nonisolated(unsafe) var hasKeptConnections = false
    private nonisolated(unsafe) var hostPorts: HostPortRules

    private static let restorePeriod = DispatchTimeInterval.seconds(30)
    /// Lets one repair follow a burst of changes.
    private static let repairDelay: DispatchTimeInterval = .milliseconds(50)

    package init(
        configuration: MachineConfiguration, wireGuardKey: [UInt8], health: ProxyHealthServer,
        pluginDirectory: String?, logger: Logger
    ) {
        hostPorts = HostPortRules(pluginDirectory: pluginDirectory)
        connections = ConnectionSweeper(configuration: configuration, logger: logger)
        machine = configuration
        wireGuard = WireGuardDevice(configuration: configuration, privateKey: wireGuardKey)
        address = configuration.address
        routes = RouteTable(
            address: configuration.address, serviceCIDR: configuration.network.serviceCIDR)
        virtualAddress = configuration.api.virtualAddress
        self.health = health
        self.logger = logger
    }

    /// Lets the machine forward Pods' packets. Routes and rules of an earlier run serve its Pods
    /// until the core has read what they should be.
    package func prepare(onRulesLost: @escaping @Sendable () -> Void) {
        attempt { () throws(ShellError) in
            try NetlinkWatch.start { [self] damage in
                if damage.contains(.tables) { onRulesLost() }
                repairSoon(damage)
            }
        }
        queue.async { [self] in
            attempt { () throws(ShellError) in try FormerNetwork.replace(with: machine) }
            attempt(forwardPackets)
            attempt(filterBridge)
            attempt { () throws(ShellError) in try routes.restore() }
            repair([.firewall, .hostPorts])
            health.start()
            // Removes one that the last daemon left, unless the core has taken it meanwhile.
            if !virtualAddress.isEmpty { updateVirtualAddress(isNews: false) }
            restoreLater()
        }
    }

    private func forwardPackets() throws(ShellError) {
        try SystemCommand.run("sysctl", ["-q", "-w", "net.ipv4.ip_forward=1"])
    }

    private func restoreLater() {
        queue.asyncAfter(deadline: .now() + Self.restorePeriod) { [self] in
            repair(.all)
            restoreLater()
        }
    }

    private func repairSoon(_ damage: NetworkDamage) {
        let isFirst: Bool = waitingDamage.withLockedValue { waiting in
            defer { waiting.formUnion(damage) }
            return waiting.isEmpty
        }
        guard isFirst else { return }
        queue.asyncAfter(deadline: .now() + Self.repairDelay) { [self] in
            repair(waitingDamage.withLockedValue { exchange(&$0, with: []) })
        }
    }

    /// What protects Pods comes first.
    private func repair(_ damage: NetworkDamage) {
        if damage.contains(.tables) {
            attempt(loading: .rehearsal) { () throws(ShellError) in try rehearsal.restore() }
            attempt(loading: .policies) { () throws(ShellError) in try policies.restore() }
        }
        if !damage.isDisjoint(with: [.tables, .routes]) {
            loadEncryption()
            attempt { () throws(ShellError) in try routes.restore() }
        }
        if damage.contains(.tables) {
            loadServices { () throws(ShellError) in try services.restore() }
        }
        if damage.contains(.hostPorts) {
            attempt { () throws(ShellError) in try hostPorts.restore() }
        }
        if damage.contains(.firewall) { attempt(FirewallExceptions(configuration).restore) }
        guard damage.contains(.routes) else { return }
        // What a machine forbids was said at the start.
        try? forwardPackets()
        try? filterBridge()
        if holdsVirtualAddress { updateVirtualAddress(isNews: false) }
    }

    /// Leads packets between Pods of this machine through the rules: a Pod that answers to a
    /// Service's client beside it would else answer under its own address, and no NetworkPolicy
    /// would be asked about the two.
    private func filterBridge() throws(ShellError) {
        if !FileManager.default.fileExists(atPath: "/proc/sys/net/bridge") {
            try SystemCommand.run("modprobe", ["br_netfilter"])
        }
        try SystemCommand.run("sysctl", ["-q", "-w", "net.bridge.bridge-nf-call-iptables=1"])
    }

    /// Takes the API's virtual address and tells the segment so, or gives it up.
    package func holdVirtualAddress(_ isHolder: Bool) {
        guard !virtualAddress.isEmpty else { return }
        queue.async { [self] in
            holdsVirtualAddress = isHolder
            updateVirtualAddress(isNews: true)
        }
    }

    private func updateVirtualAddress(isNews: Bool) {
        attempt { () throws(ShellError) in
            let interface = try MachineInterface(of: address).name
            let isHeld = try SystemCommand.run("ip", ["-o", "addr", "show", "dev", interface])
                .contains(" \(virtualAddress)/")
            // Who has just become the holder tells the segment in any case.
            guard isHeld != holdsVirtualAddress || (isHeld && isNews) else { return }
            let change = holdsVirtualAddress ? "replace" : "del"
            try SystemCommand.run("ip", ["addr", change, "\(virtualAddress)/32", "dev", interface])
            guard holdsVirtualAddress else { return }
            // Neighbours that remember the former holder learn the new one (RFC 5227 §3).
            try SystemCommand.run(
                "busybox",
                ["arping", "-U", "-c", "1", "-w", "1", "-I", interface, "-s", virtualAddress,
                    virtualAddress])
        }
    }

    package func setRoutes(_ routes: [PodRoute]) {
        queue.async { [self] in
            attempt { () throws(ShellError) in try self.routes.load(routes) }
            loadEncryption()
        }
    }

    /// Starts WireGuard, and returns how peers reach it; nil if it does not work.
    package func startEncryption() async -> WireGuardEndpoint? {
        await withCheckedContinuation { continuation in
            queue.async { [self] in
                continuation.resume(returning: loadEncryption() ? try? wireGuard.endpoint() : nil)
            }
        }
    }

    /// Starts `wireguard-go` again if it has died.
    package func restoreEncryption() {
        queue.async { [self] in
            if !WireGuardDevice.exists { loadEncryption() }
        }
    }

    /// A node whose encryption was switched off keeps the device until its peers know.
    @discardableResult
    private func loadEncryption() -> Bool {
        attempt(loading: .encryption) { () throws(ShellError) in
            if configuration.isEncrypted || routes.areSomeEncrypted == true {
                try wireGuard.load(routes.wireGuardRules)
            } else if routes.areSomeEncrypted == false {
                try wireGuard.remove()
            }
        }
        return failures.withLockedValue { $0[.encryption] == nil }
    }

    package func setProxyRules(of proxy: ServiceProxy, isProvisional: Bool) {
        waitingRules.withLockedValue { $0 = (proxy, isProvisional) }
        queue.async { [self] in
            let newest = waitingRules.withLockedValue { $0.take() }
            guard let newest else { return }
            loadServices { () throws(ShellError) in
                try services.load(newest.proxy, isProvisional: newest.isProvisional)
            }
        }
    }

    private func loadServices(_ load: () throws(ShellError) -> ProxyRules?) {
        attempt(loading: .services) { () throws(ShellError) in
            guard let loaded = try load() else { return }
            keepConnections()
            deleteStaleFlows(loaded.datagramTargets)
            health.update(loaded.healthChecks)
        }
    }

    package func setPolicyRules(_ sources: PolicySources) {
        waitingPolicies.withLockedValue { $0 = sources }
        queue.async { [self] in
            let newest = waitingPolicies.withLockedValue { $0.take() }
            guard let newest else { return }
            attempt(loading: .policies) { () throws(ShellError) in try policies.load(newest) }
        }
    }

    package func setRehearsalRules(_ rules: RehearsalRules?) {
        isRehearsal.withLockedValue { $0 = rules != nil }
        queue.async { [self] in
            attempt(loading: .rehearsal) { () throws(ShellError) in try rehearsal.load(rules) }
        }
    }

    /// In a rehearsal, waits for its rules, and says why the kernel lacks them.
    package func rehearsalProblem() async -> String? {
        guard isRehearsal.withLockedValue({ $0 }) else { return nil }
        await withCheckedContinuation { continuation in queue.async { continuation.resume() } }
        return failures.withLockedValue { $0[.rehearsal] }.map {
            "cannot load the rules that isolate this rehearsal: \($0)"
        }
    }

    /// Gives connections the time and the room that kube-proxy gives them. The kernel has these
    /// settings once it has rules; in a network namespace it may refuse them.
    private func keepConnections() {
        guard !hasKeptConnections else { return }
        hasKeptConnections = true
        let prefix = "net.netfilter.nf_conntrack_"
        var settings: [(String, Int)] = [
            (prefix + "tcp_timeout_established", 86_400),
            (prefix + "tcp_timeout_close_wait", 3_600),
            // A packet out of its window would pass without translation, and end the connection.
            (prefix + "tcp_be_liberal", 1),
            // Node ports answer on `localhost`; the rules keep neighbours out of there.
            ("net.ipv4.conf.all.route_localnet", 1),
        ]
        let wanted = max(131_072, 32_768 * System.coreCount)
        let room = try? SystemCommand.run("sysctl", ["-n", prefix + "max"])
        if let room = room.flatMap({ Int($0.trimmingCharacters(in: .whitespacesAndNewlines)) }),
            room < wanted
        {
            settings.append((prefix + "max", wanted))
        }
        for (name, value) in settings {
            attempt { () throws(ShellError) in
                try SystemCommand.run("sysctl", ["-q", "-w", "\(name)=\(value)"])
            }
        }
    }

    /// Without the program `conntrack` such flows end when their clients pause.
    private func deleteStaleFlows(_ targets: DatagramTargets) {
        let flows = ["--proto", "udp"]
        guard !targets.isEmpty,
            let listing = try? SystemCommand.run("conntrack", ["--dump"] + flows)
        else { return }
        for chosen in targets.staleFlows(in: listing) {
            // It fails when the last of them ended meanwhile.
            _ = try? SystemCommand.run("conntrack", ["--delete"] + flows + chosen)
        }
    }

    /// Writes the CNI configuration from which the runtime gives Pods their addresses.
    package func configure(
        podCIDR: String, completion: @escaping @Sendable (Result<Void, ShellError>) -> Void
    ) {
        queue.async { [self] in
            attempt { () throws(ShellError) in try routes.setPodCIDR(podCIDR) }
            loadEncryption()
            let encrypted: Int? =
                configuration.isEncrypted ? try? WireGuardDevice.mtu(machine) : nil
            let text = CNIConfiguration.conflist(
                podCIDR: podCIDR, bridge: configuration.bridge, mtu: encrypted ?? configuration.mtu)
            let path = CNIConfiguration.path(in: configuration.cniConfigurationDirectory)
            // The runtime has no network while it reads a new file.
            guard FileManager.default.contents(atPath: path) != Data(text.utf8) else {
                return completion(.success(()))
            }
            do {
                try FileManager.default.createDirectory(
                    atPath: configuration.cniConfigurationDirectory,
                    withIntermediateDirectories: true)
                try Folder.replace(
                    URL(fileURLWithPath: path).lastPathComponent,
                    in: configuration.cniConfigurationDirectory, with: [Array(text.utf8)])
                completion(.success(()))
            } catch {
                completion(
                    .failure(ShellError(.inputOutput, "write \(path)", underlying: "\(error)")))
            }
        }
    }

    private func attempt(_ action: () throws(ShellError) -> Void) { attempt(loading: nil, action) }

    private func attempt(loading rules: RuleSet?, _ action: () throws(ShellError) -> Void) {
        var failure: String?
        defer { if let rules { failures.withLockedValue { $0[rules] = failure } } }
        do throws(ShellError) {
            try action()
        } catch {
            // nft goes on to quote the script.
            failure = String(error.description.prefix { $0 != "\n" }.prefix(300))
            logger.error(
                "failed to configure the node's network", metadata: ["error": "\(error)"])
        }
    }
}
