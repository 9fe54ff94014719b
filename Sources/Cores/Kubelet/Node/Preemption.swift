import Objects

/// Which Pods go so that a critical one can start: BestEffort ones before Burstable ones before
/// Guaranteed ones, and of each class as few as can be (`getPodsToPreempt`).
struct Preemption {
    typealias Needs = [(resource: String, amount: Int64)]

    /// The Pods that may go.
    let candidates: [Pod]

    /// Nil when all of them together would not be enough.
    func victims(for needs: Needs) -> [Pod]? {
        let classes: [PodResources.QualityOfService] = [.bestEffort, .burstable, .guaranteed]
        let pods = classes.map { quality in
            candidates.filter { PodResources.qualityOfService($0) == quality }
        }
        var victims: [Pod] = []
        for (position, group) in pods.enumerated().reversed() {
            // What is cheaper goes first, so that only the rest is looked for here.
            let cheaper = pods.prefix(position).flatMap { $0 }
            let left = Self.rest(of: needs, after: cheaper + victims)
            guard let chosen = fewest(of: group, for: left) else { return nil }
            victims = chosen + victims
        }
        return victims
    }

    /// Takes the Pod that comes closest to what is missing, until nothing is.
    private func fewest(of pods: [Pod], for needs: Needs) -> [Pod]? {
        var (pods, needs, chosen) = (pods, needs, [Pod]())
        while !needs.isEmpty {
            let ranks = pods.map { Self.rank(of: $0, for: needs) }
            guard let best = pods.indices.min(by: { ranks[$0] < ranks[$1] }) else { return nil }
            needs = Self.rest(of: needs, after: [pods[best]])
            chosen.append(pods.remove(at: best))
        }
        return chosen
    }

    /// By the part of each need that stays open, then by the size of the Pod.
    private static func rank(of pod: Pod, for needs: Needs) -> (Double, Int64, Int64) {
        let distance = needs.reduce(0.0) { sum, need in
            let open = Double(max(0, need.amount - NodeFit.request(need.resource, pod)))
            let share = open / Double(need.amount)
            return sum + share * share
        }
        return (distance, NodeFit.request("memory", pod), NodeFit.request("cpu", pod))
    }

    private static func rest(of needs: Needs, after pods: [Pod]) -> Needs {
        needs.compactMap { need in
            let left = need.amount - pods.map { NodeFit.request(need.resource, $0) }.total
            return left > 0 ? (resource: need.resource, amount: left) : nil
        }
    }
}
