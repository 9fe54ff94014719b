import Base
import ClusterSetup
import Daemon
import Disk
import Gossip
import HostSystem
import Kubelet
import Logging
import NodeConfiguration
import Objects
import PKI

/// What a server signs for workers, and what a worker keeps on its disk.
extension DaemonShell {
    func sign(_ signing: WorkerSigning, for call: WorkerCall) {
        switch signing {
        case .token(let issue):
            receive(.signedForWorker(call, podToken(issue).map(WorkerResponse.token), nil))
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
                        + "\"podmesh members\" there lists this node"))
        }
        if let address = core.identities.worker(configuration.name)?.address,
            address != configuration.address
        {
            problems.append(
                HostProblem(
                    "this worker has joined with the address \(address), and may use no other",
                    fix: "restore that address, or run \"podmesh reset\" and join again"))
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
