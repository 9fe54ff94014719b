import Base
import JSON
import Kubelet
import Objects

/// The absence of the only voter stops no container on another node. Pods that are annotated
/// `fence` outlive only an absence that it has announced.
extension SimulatedCluster {
    /// A StatefulSet that is fenced however many nodes vote.
    package func startFencedLoad() {
        var set: JSON = Requests.statefulSet("fenced", replicas: 3)
        set[path: ["spec", "template", "metadata", "annotations", FailoverPolicy.annotation]] =
            "fence"
        create([namespaceObject, (Requests.statefulSets, set)])
    }

    /// Takes the only voter of a cluster at rest away, and returns what went wrong.
    func checkLossOfOnlyVoter(_ random: inout Random) -> String? {
        guard world.violation == nil, world.voters.count == 1, world.running.count > 1,
            let voter = world.leader
        else { return nil }
        let span: Span = random.span(from: .seconds(5), to: .seconds(90))
        let faults: [Fault] = [
            .crash(.leader, downFor: span), .endDaemon(.leader, downFor: span),
            .isolate(.leader, for: span), .pause(.leader, for: span),
        ]
        let isAnnounced: Bool = random.chance(0.33)
        // A Pod that an earlier outage has moved may be spread again at any time.
        let kept: [String] = objects(.pods).map(Pod.init).filter {
            !$0.isBeingDeleted && ($0.origin == nil || $0.isOfStatefulSet)
                && (isAnnounced || $0.failoverOverride != .fence)
        }.map(\.uid)
        let before: [String] = world.running.filter { $0 != voter }
            .flatMap { world.machines[$0].runtime.containersInOrder }
            .filter { $0.isLive && kept.contains($0.podUID) }.map(\.state.id)
        if isAnnounced {
            world.noteFault(nil, "orderly stop of the only voter")
            world.leave(voter, downFor: span, isReboot: random.chance(0.5))
        } else {
            world.hit(faults[random.below(faults.count)])
        }
        world.run(for: span + .seconds(40))
        return Set(before).subtracting(world.liveContainerNames).min().map {
            "the absence of the only voter for \(span.milliseconds) ms has stopped \($0)"
        }
    }

    /// The Pods that wait, as in Kubernetes, for a machine that will never return.
    var abandonedPods: [String] {
        let lost: [String] = world.machines.filter { $0.isLost && !$0.isPowered }.map(\.name.text)
        let isMassFailure: Bool = lost.count >= world.running.count
        return objects(.pods).map(Pod.init).filter {
            lost.contains($0.nodeName ?? "")
                && (isMassFailure || [.pinned, .pending].contains($0.mobility))
        }.map(\.name)
    }
}
