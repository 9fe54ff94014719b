import Foundation
import PKI

/// Kubernetes' control plane in one namespace: etcd, API server, controller manager and scheduler,
/// with their defaults. Its certificates are those of a podmesh that never runs, so that TLS costs
/// both the same.
struct KubernetesServers: RaftServers {
    let processes: [ChildProcess]
    private let machine: Int
    private let identity: ClientIdentity

    private static let port = 6443

    /// - Parameters:
    ///   - programs: the folder with `kube-apiserver` and the others, and with `etcd` unless that
    ///     of the system will do.
    ///   - components: what runs beside the API server, with further arguments for each.
    init(
        programs: String, machine: Int, network: BenchNetwork, folder: String,
        components: [String: [String]] = ["kube-controller-manager": [], "kube-scheduler": []]
    ) throws {
        self.machine = machine
        try PodmeshServers.configure(machine, voters: 1, folder)
        let (own, address) = ("\(folder)/\(machine)", BenchNetwork.address(machine))
        let kubeconfig = "\(own)/kubeconfig"
        let command = network.command(
            machine, ChildProcess.podmesh,
            ["init", "--config", "\(own)/config.yaml", "--kubeconfig", kubeconfig])
        try ChildProcess.run(command.program, command.arguments)
        identity = try ClientIdentity(kubeconfig: kubeconfig, dataDirectory: "\(own)/data")
        let keys = try IdentityDirectory(dataDirectory: "\(own)/data").read()
        func file(_ name: String, _ text: String) throws -> String {
            try text.write(toFile: "\(own)/\(name)", atomically: true, encoding: .utf8)
            return "\(own)/\(name)"
        }
        func start(_ name: String, _ arguments: [String]) throws -> ChildProcess {
            var path = "\(programs)/\(name)"
            if !FileManager.default.isExecutableFile(atPath: path) {
                guard let installed = PeerProgram(rawValue: name)?.find() else {
                    throw BenchError("there is no program \(name) in \(programs)")
                }
                path = installed
            }
            let command = network.command(machine, path, arguments)
            return try ChildProcess(command.program, command.arguments, log: "\(own)/\(name).log")
        }
        let key = try file("key.pem", keys.privateKeyPEM)
        let certificate = try file("certificate.pem", keys.certificatePEM)
        let authority = try file("authority.pem", keys.authorities.map(\.certificatePEM).joined())
        var processes = [
            try start("etcd", ["--data-dir=\(own)/etcd"]),
            try start(
                "kube-apiserver",
                [
                    "--etcd-servers=http://127.0.0.1:2379", "--advertise-address=\(address)",
                    "--tls-cert-file=\(certificate)",
                    "--tls-private-key-file=\(key)", "--client-ca-file=\(authority)",
                    "--service-account-key-file=\(certificate)",
                    "--service-account-signing-key-file=\(key)",
                    "--service-account-issuer=https://\(address)", "--authorization-mode=Node,RBAC",
                    "--service-cluster-ip-range=10.96.0.0/16",
                ]),
        ]
        try Self.waitUntilReady(network, machine, kubeconfig, logs: own)
        for (name, arguments) in components.sorted(by: { $0.key < $1.key }) {
            let alone = ["--leader-elect=false", "--secure-port=0"]
            processes.append(try start(name, ["--kubeconfig=\(kubeconfig)"] + alone + arguments))
        }
        self.processes = processes
    }

    private static func waitUntilReady(
        _ network: BenchNetwork, _ machine: Int, _ kubeconfig: String, logs: String
    ) throws {
        let command = network.command(
            machine, "kubectl", ["--kubeconfig", kubeconfig, "get", "--raw", "/readyz"])
        let watch = Stopwatch()
        while (try? ChildProcess.run(command.program, command.arguments)) == nil {
            guard watch.elapsedSeconds < 60 else {
                let log = try String(contentsOfFile: "\(logs)/kube-apiserver.log", encoding: .utf8)
                throw BenchError("kubectl found no Kubernetes within 60 s: \(log.suffix(500))")
            }
            usleep(500_000)
        }
    }

    func settings(
        _ server: LoadSettings.Server, _ operation: LoadSettings.Operation
    ) -> LoadSettings {
        var settings = LoadSettings(
            server: server, operation: operation, host: BenchNetwork.address(machine),
            port: Self.port)
        settings.identity = identity
        return settings
    }
}
