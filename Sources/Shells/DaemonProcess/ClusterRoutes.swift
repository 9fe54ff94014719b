import APIServer
import Backups
import Base
import ClusterSetup
import Daemon
import Foundation
import Gossip
import HTTP
import HostSystem
import Identity
import Images
import JSON
import Logging
import Monitoring
import NIOConcurrencyHelpers
import NIOCore
import NIOHTTP1
import NodeConfiguration
import Objects
import PKI
import Raft
import ReplicatedStorage
import Rollouts
import Store
import StoreViews

/// The paths under `/podmesh/v1/`: how newcomers join, and what the command line asks for.
///
///     GET    authority       the trusted authorities' certificates; anybody may ask
///     GET    certificate     this node's gossip certificate; anybody may ask
///     GET    network         this node's address and the cluster's ranges; anybody may ask
///     POST   join            certificates for a newcomer with a good token
///
/// for other machines
///
///     GET    usage           what this machine and its Pods use
///     GET    address         where gossip knows the caller to be; see ``CloneCheck``
///     GET    volume          on a worker, the data of a local volume; see ``VolumeTunnel``
///     GET    monitor         logs, sockets and disks, for servers; see ``NodeMonitor``
///     GET    image           blobs of images, and turns to pull them; see ``ImageService``
///     POST   rollout         upgrades and reboots, and with GET a package; see ``RolloutService``
///
/// and for the administration socket alone
///
///     GET    members         the mesh as this machine sees it
///     DELETE members/NAME    bar a machine and forget it; ?alive=true even if it is alive
///     POST   leave           the same for this machine, whose daemon then exits
///     GET    workers         fails if the cluster can have none yet
///     GET    keyring         the authorities and every machine's certificates
///     POST   keyring/rotate  change to a new authority; ?keepOldSeconds=N
///     POST   keyring/hurry   end that change at once
///     GET    status          this machine's part in the cluster
///     GET    problems        what `podmesh doctor` shows of the running daemon
///     GET    local-paths     the paths of the PVs that this node knows
///     GET    snapshot        the Store as a snapshot file
///     POST   kubeconfig      a new administrator's kubeconfig
package struct ClusterRoutes: Sendable {
    static let prefix = "/podmesh/v1/"
    package static let membersPath = prefix + "members"
    package static let leavePath: String = prefix + "leave"
    package static let statusPath = AdministrationClient.statusPath
    package static let kubeconfigPath = prefix + "kubeconfig"
    package static let snapshotPath = AdministrationClient.snapshotPath
    package static let keyringPath = prefix + "keyring"
    package static let rotatePath = prefix + "keyring/rotate"
    package static let hurryPath = prefix + "keyring/hurry"
    private static let workersPath: String = prefix + "workers"
    static let usagePath = prefix + "usage"
    static let addressPath: String = prefix + "address"
    static let certificatePath: String = prefix + "certificate"
    package static let problemsPath: String = prefix + "problems"
    package static let localPathsPath: String = prefix + "local-paths"
    package static let failoverPath: String = prefix + "failover"
    package static let healthPath: String = prefix + "health"

    private static let authorizedPaths: Set<String> = [
        DaemonShell.gossipPath, failoverPath, healthPath, prefix + "why", prefix + "logs",
    ]
    private static let workerPaths: Set<String> = [
        certificatePath, usagePath, membersPath, leavePath, statusPath, problemsPath,
        VolumeLink.path, addressPath, localPathsPath, ImageService.path, NodeMonitor.path,
        RolloutService.path,
    ]

    let configuration: MachineConfiguration
    let clusterID: String
    private let shell: DaemonShell
    private let images: ImageService
    private let monitor: NodeMonitor
    private let rollouts: RolloutService
    private let exports = SnapshotExport()

    init(
        configuration: MachineConfiguration, clusterID: String, shell: DaemonShell,
        images: ImageService, monitor: NodeMonitor, rollouts: RolloutService
    ) {
        (self.images, self.monitor, self.rollouts) = (images, monitor, rollouts)
        self.configuration = configuration
        self.clusterID = clusterID
        self.shell = shell
    }

    /// Whether ``respond(to:_:)`` takes the request. The API authorizes some of these paths first.
    func takes(_ request: HTTPRequest) -> Bool {
        guard request.head.uri.hasBytePrefix(Self.prefix) else { return false }
        let path = APIFront.split(request.head.uri).0
        return request.head.method != .GET || !Self.authorizedPaths.contains(path)
    }

    /// Nothing that a stranger sends reaches the daemon's loop.
    ///
    /// - Returns: the token of a valid join request, which needs a seat before ``join(_:with:)``.
    func respond(to request: HTTPRequest, _ exchange: HTTPExchange) -> Credential? {
        let (path, query) = APIFront.split(request.head.uri)
        if shell.isWorker, !Self.workerPaths.contains(path) {
            exchange.refuse(.needsServer)
            return nil
        }
        switch (request.head.method, path) {
        case (.GET, ClusterJoin.authorityPath):
            exchange.respond(
                code: 200, headers: [("content-type", "application/x-pem-file")],
                body: shell.certificates.withLockedValue { $0.authorities })
        case (.GET, Self.certificatePath):
            exchange.respond(
                code: 200, headers: [("content-type", "application/octet-stream")],
                body: shell.certificates.withLockedValue { $0.gossip })
        case (.GET, ClusterNetwork.path):
            let network: ClusterNetwork = ClusterNetwork(configuration)
            Self.send(Result { Array(try JSONEncoder().encode(network)) }, to: exchange)
        case (.POST, ClusterJoin.joinPath):
            do throws(StatusError) {
                let join = try Self.authenticate(request.body, shell.view.withLockedValue { $0 })
                let token = BootstrapToken("\(join.tokenID).\(join.tokenSecret)")
                return token.map(Credential.bootstrapToken) ?? Credential.none
            } catch {
                exchange.refuse(error)
            }
        case (.GET, VolumeLink.path) where VolumeTunnel.admits(request, onWorker: shell.isWorker):
            VolumeTunnel(shell: shell, exchange: exchange).open(to: query)
        case (.GET, ImageService.path) where images.respond(to: request, exchange): break
        case (.GET, NodeMonitor.path) where monitor.respond(to: request, exchange): break
        case (_, RolloutService.path) where rollouts.respond(to: request, exchange): break
        case (.GET, Self.addressPath) where Self.node(sending: request) != nil:
            let name: MachineName? = Self.node(sending: request)
            onLoop(exchange) { shell in
                Array((name.flatMap { shell.core.gossip[$0]?.address.ip } ?? "").utf8)
            }
        case (.GET, Self.usagePath) where request.isFromMachine:
            onLoop(exchange) { ($0.core.usageReport?.json ?? [:]).bytes }
        default:
            let isKnown =
                request.connection == .administrator
                && administer(request.head.method, path, query, exchange)
            if !isKnown {
                exchange.refuse(
                    StatusError(.notFound, "the server could not find the requested resource"))
            }
        }
        return nil
    }

    private static func node(sending request: HTTPRequest) -> MachineName? {
        guard case .certificate(let subject) = request.connection else { return nil }
        return subject.node
    }

    /// Serves a join request that has its seat, and gives the seat back.
    func join(_ ticket: Ticket, with shell: isolated DaemonShell) {
        guard let client = shell.exchanges[ticket] else { return }
        let reply: Reply = { [shell] result in
            Self.send(result, to: client.exchange)
            shell.assumeIsolated { $0.cancel(ticket) }
        }
        let body: [UInt8] = client.request.body
        shell.jobs.add {
            let result: Result<Void, any Error>
            do {
                result = .success(try await confirmReach(of: body))
            } catch {
                result = .failure(error)
            }
            shell.eventLoop.execute {
                shell.assumeIsolated { shell in
                    do {
                        try result.get()
                        try admit(Self.authenticate(body, shell.core.view), with: shell, reply)
                    } catch {
                        reply(.failure(error))
                    }
                }
            }
        }
    }

    /// Answers what only the machine's root may ask; false for an unknown path.
    private func administer(
        _ method: HTTPMethod, _ path: String, _ query: String, _ exchange: HTTPExchange
    ) -> Bool {
        switch (method, path) {
        case (.GET, Self.membersPath):
            onLoop(exchange) { MembersReport($0, at: .now).json.bytes }
        case (.DELETE, _) where path.hasBytePrefix(Self.membersPath + "/"):
            let name = String(path.dropFirstBytes(Self.membersPath.utf8.count + 1))
            onLoop(exchange) { try remove(name, query, with: $0, $1) }
        case (.POST, Self.leavePath):
            onLoop(exchange) { submit(.leave, to: $0, $1) { _ in Array("{}".utf8) } }
        // The command line of 0.17.0 asks before it creates a worker token.
        case (.GET, Self.workersPath): onLoop(exchange) { _ in Array("{}".utf8) }
        case (.GET, Self.keyringPath): onLoop(exchange) { try keyring(of: $0) }
        case (.POST, Self.rotatePath): onLoop(exchange) { try rotate(query, with: $0, $1) }
        case (.POST, Self.hurryPath):
            onLoop(exchange) { submit(.hurry, to: $0, $1) { try keyring(of: $0) } }
        case (.GET, Self.statusPath): onLoop(exchange) { status(of: $0).bytes }
        case (.GET, Self.problemsPath):
            onLoop(exchange) { Array(try JSONEncoder().encode($0.problems)) }
        case (.GET, Self.localPathsPath):
            onLoop(exchange) { shell in
                guard shell.core.currentRegistry != nil, shell.core.upstream != nil else {
                    throw StatusError(.serviceUnavailable, "this node's objects may be outdated")
                }
                let volumes: [PersistentVolume] = shell.core.store.snapshot.all()
                return Array(try JSONEncoder().encode(volumes.compactMap(\.localPath)))
            }
        case (.GET, Self.snapshotPath): exportSnapshot(to: exchange)
        case (.POST, Self.kubeconfigPath): onLoop(exchange) { try kubeconfig(with: $0) }
        default: return false
        }
        return true
    }

    /// Other errors than a `StatusError` are the machine's own fault.
    typealias Reply = @Sendable (Result<[UInt8], any Error>) -> Void

    private func onLoop(
        _ exchange: HTTPExchange,
        _ answer: @escaping @Sendable (isolated DaemonShell) throws -> [UInt8]
    ) {
        onLoop(exchange) { shell, reply in reply(.success(try answer(shell))) }
    }

    /// For answers that come later.
    private func onLoop(
        _ exchange: HTTPExchange,
        _ answer: @escaping @Sendable (isolated DaemonShell, @escaping Reply) throws -> Void
    ) {
        let reply: Reply = { Self.send($0, to: exchange) }
        shell.eventLoop.execute {
            shell.assumeIsolated { shell in
                do {
                    try answer(shell, reply)
                } catch {
                    reply(.failure(error))
                }
            }
        }
    }

    private static func send(_ result: Result<[UInt8], any Error>, to exchange: HTTPExchange) {
        switch result {
        case .success(let body):
            exchange.respond(
                code: 200, headers: [("content-type", "application/json")], body: body)
        case .failure(let error):
            exchange.refuse(error as? StatusError ?? StatusError(.internalError, "\(error)"))
        }
    }

    /// Hands a change of identities in; what is replied when it is done, `answer` says.
    func submit(
        _ change: IdentityRequest, to shell: isolated DaemonShell, _ reply: @escaping Reply,
        _ answer: @escaping @Sendable (isolated DaemonShell) throws -> [UInt8]
    ) {
        shell.request(change) { shell, error in
            do {
                if let error { throw error }
                reply(.success(try answer(shell)))
            } catch {
                reply(.failure(error))
            }
        }
    }

    private func exportSnapshot(to exchange: HTTPExchange) {
        shell.eventLoop.execute {
            guard let (store, metadata) = shell.assumeIsolated({ $0.core.server?.appliedState })
            else { return }
            exports.send(store, metadata, to: exchange)
        }
    }

    // MARK: Administration

    private func status(of shell: isolated DaemonShell) -> JSON {
        let raft = shell.liveness.status.raft
        let counters = shell.sealer.counters
        return [
            "name": .string(configuration.name.text), "cluster": .string(clusterID),
            "raft": [
                "role": .string(raft?.role.rawValue ?? "worker"),
                "server": shell.core.feedServer.map { .string($0.text) } ?? .null,
                "leader": raft?.leader.map { .string($0.text) } ?? .null,
                "term": .integer(Int64(clamping: raft?.term ?? 0)),
                "commitIndex": .integer(Int64(clamping: raft?.commitIndex ?? 0)),
                "voters": .array(raft?.membership.voters.map { .string($0.text) } ?? []),
                "learners": .array(raft?.membership.learners.map { .string($0.text) } ?? []),
            ],
            "store": [
                "revision": .integer(Int64(clamping: shell.core.store.revision.number)),
                "objects": .integer(Int64(shell.core.store.snapshot.count)),
            ],
            "mesh": [
                "members": .integer(Int64(shell.core.gossip.sortedMembers.count)),
                "health": .integer(Int64(shell.core.gossip.healthScore)),
                "datagramsOpened": .integer(Int64(clamping: counters.opened)),
                "datagramsDropped": .integer(Int64(clamping: counters.dropped)),
            ],
        ]
    }

    private func kubeconfig(with shell: isolated DaemonShell) throws -> [UInt8] {
        guard let issuing = shell.issuing else { throw Self.noAuthority }
        let file = try Kubeconfig(
            ofAdministratorBy: issuing.secrets.authority(), trusting: shell.identity.trustedPEM,
            configuration, at: .now)
        return Array(file.yaml.utf8)
    }
}
