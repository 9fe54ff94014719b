import APIServer
import Base
import ClusterSetup
import Daemon
import Disk
import Gossip
import HTTP
import HostSystem
import Identity
import Kubelet
import Logging
import NIOCore
import NIOHTTP1
import NodeConfiguration
import Objects
import OutboundHTTP
import PKI

/// What a server signs for workers, and what a worker keeps on its disk.
extension DaemonShell {
    func sign(_ signing: WorkerSigning, for call: WorkerCall) {
        switch signing {
        case .token(let issue):
            receive(.signedForWorker(call, podToken(issue).map(WorkerResponse.token), nil))
        case .review(let access):
            var claims: TokenClaims?
            if case .token(let token) = access.client { claims = front?.claims(of: token) }
            let result: WorkerResult = core.view.review(
                access, claims: claims, for: call.worker, at: .now)
            receive(.signedForWorker(call, result, nil))
        case .certificates(let keys):
            do throws(StatusError) {
                let subject: MachineCertificate.Subject = MachineCertificate.Subject(
                    worker: call.worker, publicKeyPEM: keys.tlsPEM, meshPublicKey: keys.gossip)
                let certificate: MachineCertificate = try certify(subject)
                var certified: MachineRecord.Certified = certificate.certified
                certified.previousSerial = min(keys.serial, certified.serial)
                let response: WorkerResponse = .certificates(
                    tlsPEM: certificate.certificatePEM, gossip: certificate.mesh)
                receive(.signedForWorker(call, .success(response), certified))
            } catch {
                receive(.signedForWorker(call, .failure(error), nil))
            }
        }
    }

    /// The worker must not choose the port: a NodePort leads to its Pods from any node's address.
    func probe(worker name: MachineName, at address: String) {
        var client: HTTPClient = HTTPClient(
            target: .tls(host: address, port: configuration.api.port, context: trust.peerClient),
            timeout: .seconds(3), answerBytesMax: 4_096)
        client.verify = trust.verifier(of: name, admitsWorker: true)
        Task { [client] in
            let body: [UInt8]? = try? await client.request(.GET, ClusterRoutes.certificatePath).body
            if let certificate = try? GossipCertificate(decoding: body ?? []),
                certificate.name == name
            {
                liveness.learn(certificate)
            }
            deliver(.workerProbed(name, address: address, isThere: body != nil))
        }
    }

    func save(_ view: SavedView) {
        viewFile.save(view.encoded) { [self] result in
            switch result {
            case .success(let bytes):
                viewLog.report([])
                deliver(.viewSaved(.saved(bytes: bytes)))
            case .failure(let error):
                viewLog.report(["this worker cannot start its Pods without a server: \(error)"])
                deliver(.viewSaved((try? viewFile.remove()) == nil ? .failed : .removed))
            }
        }
    }

    var workerProblems: [HostProblem] {
        var problems: [HostProblem] = []
        if core.feedServer == nil {
            problems.append(
                HostProblem(
                    "no server with a quorum feeds this worker",
                    fix: "run \"podmesh doctor\" on the servers; check that tcp port "
                        + "\(configuration.raft.port) is open in both directions, and that "
                        + "\"podmesh members\" there lists this node; if it does not, run "
                        + "\"podmesh reset --force\" here, and join again: "
                        + TokenAdvice.text(for: WorkerProfile())))
        }
        if let address = core.identities.worker(configuration.name)?.address,
            address != configuration.address
        {
            problems.append(
                HostProblem(
                    "the cluster still has the address \(address) for this worker",
                    fix: "on a server, \"kubectl describe node \(configuration.name)\" says why"))
        }
        if !configuration.node.labels.isEmpty || !configuration.node.taints.isEmpty {
            problems.append(
                HostProblem(
                    "node.labels and node.taints have no effect on a worker",
                    fix:
                        "remove them; use \"kubectl label\" and \"kubectl taint\", or give them to "
                        + "\"podmesh token create --worker\"", isError: false))
        }
        let settings: [String] = configuration.clusterSettings.keys.map(\.rawValue).sorted()
        if !settings.isEmpty {
            problems.append(
                HostProblem(
                    "cluster settings have no effect on a worker: "
                        + settings.joined(separator: ", "),
                    fix: "move them to a server's configuration", isError: false))
        }
        return problems
    }
}
