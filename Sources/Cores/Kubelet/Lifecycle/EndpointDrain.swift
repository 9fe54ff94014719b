import Base
import JSON
import Objects

/// The first part of a deleted Pod's grace period, in which it serves on while nodes and ingress
/// controllers drop its endpoints.
///
/// Invariants:
/// 1. It takes at most half of the grace period, and leaves the containers the least time that they
///    always get.
/// 2. Once over, it does not begin again.
struct EndpointDrain: Sendable {
    /// As long as a replica waits at its node's shutdown, by default.
    private static let replacementWaitMax: Span = .seconds(15)
    /// Traefik can take over 3 s to apply a change on a busy node.
    private static let replicaTime: Span = .seconds(5)

    private var time: Span = .zero
    private(set) var end: Instant = .zero
    private var endMax: Instant = .zero

    func isUnderWay(at now: Instant) -> Bool { now < end }

    mutating func begin(for pod: Pod, graceSeconds: Int64, _ turn: PodTurn) {
        // The longer time is for Pods whose end holds up neither a successor nor a shutdown.
        let isUnhurried: Bool =
            pod.metadata.controller?.keepsReplicas == true && pod.mobility == nil
            && !turn.isDraining
        let standard: Span = isUnhurried ? Self.replicaTime : PodLifecycle.drainTime
        time = turn.configuration.endpointDrainTime ?? standard
        (end, endMax) = (turn.instant + time, turn.instant + (Self.replacementWaitMax + time))
        fit(graceSeconds: graceSeconds, turn)
    }

    /// - Parameter graceSeconds: what is left of the grace period.
    mutating func fit(graceSeconds: Int64, _ turn: PodTurn) {
        let grace: Int64 = min(max(0, graceSeconds), Int64(Int32.max))
        let spare: Span = .seconds(max(0, grace - turn.limits.gracePeriodMinSeconds))
        endMax = min(endMax, turn.instant + min(spare, .milliseconds(grace * 500)))
        end = min(end, endMax)
    }

    /// A Pod that awaits its replacement leaves its Services only when that is Ready.
    mutating func follow(_ pod: Pod, _ turn: PodTurn) {
        guard isUnderWay(at: turn.instant) else { return }
        end = pod.awaitsReplacement && pod.isReady ? endMax : min(end, turn.instant + time)
    }
}

extension PodLifecycle {
    /// Whether a Service may lead new connections to the Pod. A daemon that has just started does
    /// not know the Services yet.
    func mayBeEndpoint(_ turn: PodTurn) -> Bool {
        let labels: [String: String] = pod.metadata.labels
        // In a namespace that is being deleted, no other Pod could take the clients.
        guard stage == .active, !labels.isEmpty,
            !turn.sources.endingNamespaces.contains(pod.namespace)
        else { return false }
        let isReady: Bool = pod.isReady
        guard let services = turn.sources.services[pod.namespace] else { return isReady }
        return services.values.contains {
            SelectingService($0).publishes(labels: labels, isReady: isReady)
        }
    }

    /// A preStop hook that begins with a sleep may run during the drain. Any other may stop the
    /// server, as `nginx -s quit` does.
    func sleepsBeforeStop(_ container: ContainerTrack) -> Bool {
        guard let hook = preStop(of: container) else { return false }
        if hook["sleep"] != nil { return true }
        let command: [String] = (hook["exec"]?["command"]).strings
        let line: String =
            command.count > 2 && command[1] == "-c" ? command[2] : command.first ?? ""
        return line.prefix(beforeByte: " ").splitBytes(separator: "/").last == "sleep"
    }
}

/// A view of what a `v1.Service` asks of its Pods.
private struct SelectingService: KubernetesObject {
    static var resource: Resource { .services }
    var json: JSON

    init(_ json: JSON) { self.json = json }

    func publishes(labels: [String: String], isReady: Bool) -> Bool {
        let spec: JSON = json["spec"] ?? [:]
        let selector: [String: String] = spec["selector"].stringMap
        return !selector.isEmpty && selector.allSatisfy { labels[$0.key] == $0.value }
            && spec["type"]?.string != "ExternalName"
            && (isReady || spec["publishNotReadyAddresses"]?.bool == true)
    }
}
