import Base
import Daemon
import Gossip
import Images
import NodeConfiguration
import Objects
import Store
import StoreViews

extension DaemonShell {
    var imageHost: ImageHost {
        ImageHost(configuration, isWorker: isWorker, runtime, trust, logger) {
            await self.imageView
        }
    }

    private var imageView: ImageHost.View {
        let view: DaemonView = daemonView
        // Gossip remembers for a while those that were removed.
        let servers: [String] = core.gossip.sortedMembers.filter { !$0.isWorker }.map(\.name.text)
            .filter { view.snapshot[ObjectKey(.nodes, name: $0)] != nil }
        return ImageHost.View(view, peers: peers, servers: servers)
    }
}
