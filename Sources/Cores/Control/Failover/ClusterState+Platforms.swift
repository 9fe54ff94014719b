import JSON
import Objects

extension ClusterState {
    /// The architectures of the nodes that could not run a Pod's images, by what its node knows of
    /// them, or else its predecessor's. That node's own is never among them: images are often
    /// mislabelled, or emulated.
    func unsupportedArchitectures(of pod: PodRecord) -> Set<String> {
        let name: String? = pod.isRunning ? pod.nodeName : pod.failover.origin?.node ?? pod.nodeName
        guard let home = name.flatMap(node(named:)), !home.unsupportedImages.isEmpty else {
            return []
        }
        let document: Pod = pod.parsed().parse()
        // The image of a volume holds data, whatever architecture it states.
        let images: [String] = self.images(of: document)
            .prefix(document.initContainers.count + document.containers.count).map(\.reference)
        return Set(home.unsupportedImages.filter { !$0.value.isDisjoint(with: images) }.keys)
            .subtracting([home.architecture])
    }
}

extension ClusterState {
    /// What a successor of the Pod would run.
    func images(of pod: Pod) -> [PodImage] { pod.images { record($0)?.parse() } }
}
