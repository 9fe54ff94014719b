import Base
import Ceph
import Daemon
import HostNetwork
import HostSystem
import Kubelet
import NodeConfiguration
import Objects
import Services

/// Tells the cluster what it must know of the machine's network: the ports in use, the subnets, and
/// the WireGuard key.
actor NetworkWatch {
    private let configuration: MachineConfiguration
    private let shell: DaemonShell
    private var ports: [TransportPort]?
    private var knownAddresses: Set<IPv4Address> = []
    private var subnets: [IPv4Network] = []
    private var secondaryAddresses: [SecondaryAddress] = []
    private var isKeyReported: Bool = false
    private var hasHadAddress: Bool = false

    private static let period: Duration = .seconds(5)

    init(_ configuration: MachineConfiguration, _ shell: DaemonShell) {
        self.configuration = configuration
        self.shell = shell
    }

    func run() async {
        while await Tick.wait(every: Self.period) { await report() }
    }

    func report() async {
        await reportEncryption()
        if let (addresses, listening) = try? await onBlockingThread({
            (HostInterface.addresses, ListeningPorts.read())
        }) {
            reportPorts(listening)
            reportSecondaryAddresses(addresses, listening)
            if !addresses.isEmpty {
                await reportOwnAddress(among: addresses)
                await closeStaleConnections(keeping: addresses)
            }
        }
        let interfaces: [HostInterface] = HostInterface.all
        shell.arp.update(interfaces)
        // Without its rules, a node would drop what it attracts.
        let found: [IPv4Network] =
            shell.network.problems.isEmpty ? interfaces.flatMap(\.subnets) : []
        if found != subnets { shell.deliver(.subnets(found)) }
        subnets = found
    }

    /// A key is published once it works, and stays published when WireGuard fails later: peers then
    /// lose packets instead of sending them in plain.
    private func reportEncryption() async {
        guard !isKeyReported else { return shell.network.restoreEncryption() }
        var endpoint: WireGuardEndpoint?
        if configuration.network.isEncrypted {
            endpoint = await shell.network.startEncryption()
            guard endpoint != nil else { return }
        }
        shell.deliver(.kubelet(.nodeAnnotation(Node.wireGuardAnnotation, endpoint?.description)))
        isKeyReported = true
    }

    /// An address that no interface ever had is not lost: it may work through a local route.
    private func reportOwnAddress(among addresses: Set<IPv4Address>) async {
        let isPresent: Bool = IPv4Address(configuration.address).map(addresses.contains) == true
        if isPresent { hasHadAddress = true }
        await shell.noteAddress(isLost: hasHadAddress && !isPresent)
    }

    private func closeStaleConnections(keeping addresses: Set<IPv4Address>) async {
        guard addresses != knownAddresses, let own = IPv4Address(configuration.address) else {
            return
        }
        knownAddresses = addresses
        try? await onBlockingThread { [shell] in
            StaleConnections.close(keeping: addresses.union([own]), logger: shell.logger)
        }
    }

    private func reportSecondaryAddresses(
        _ addresses: Set<IPv4Address>, _ listening: ListeningPorts
    ) {
        let excluded: [IPv4Network] = [
            "\(configuration.address)/32", "127.0.0.0/8", configuration.network.podCIDR,
        ].compactMap { IPv4Network($0) }
        let found: [SecondaryAddress] = addresses.sorted().compactMap { address in
            if excluded.contains(where: { $0.contains(address) }) { return nil }
            let ports: [TransportPort] = listening.ports(on: address)
            return SecondaryAddress(address, busyPorts: Set(ports.map(\.description)))
        }
        guard found != secondaryAddresses else { return }
        secondaryAddresses = found
        shell.deliver(.secondaryAddresses(found))
    }

    private func reportPorts(_ listening: ListeningPorts) {
        guard var found = IPv4Address(configuration.address).map(listening.ports) else { return }
        let wireGuard: TransportPort = TransportPort(
            UInt16(configuration.network.wireGuardPort), "UDP")
        if configuration.network.isEncrypted, !found.contains(wireGuard) { found.append(wireGuard) }
        guard found != ports else { return }
        ports = found
        let text: String = found.map(\.description).joined(separator: ",")
        shell.deliver(.kubelet(.nodeAnnotation(Node.listeningPortsAnnotation, text)))
    }
}
