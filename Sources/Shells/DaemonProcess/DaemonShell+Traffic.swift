import AddOns
import Base
import Control
import Daemon
import HostSystem
import Objects
import Store
import StoreViews

extension DaemonShell {
    /// What keeps outside traffic from arriving. They are warnings, since this node itself works.
    var trafficProblems: [HostProblem] {
        let snapshot: Snapshot = core.store.snapshot
        // This runs on the daemon's loop, so other Services are not parsed.
        let search: ByteSearch = ByteSearch(for: Array("LoadBalancer".utf8))
        let services: [ExposedService] = snapshot.documents(.services)
            .filter { search.isFound(in: $0.bytes) }.compactMap { $0.parseObject() }.map {
                ExposedService($0)
            }
        return ([Traefik.placementProblem(in: snapshot)] + services.map(\.loadBalancerProblem))
            .compactMap { $0 }.map { HostProblem($0.message, fix: $0.fix, isError: false) }
    }
}
