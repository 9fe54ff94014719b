import Objects

extension ClusterState {
    /// The origin of a successor of the Pod. A Node that is gone may have been a worker's.
    func origin(after pod: PodRecord) -> PodOrigin {
        let isOnWorker: Bool = pod.nodeName.map { node(named: $0)?.isWorker ?? true } ?? false
        return PodOrigin(after: pod.parse(), isOnWorker: isOnWorker)
    }
}
