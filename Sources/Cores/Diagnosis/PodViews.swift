import APISchema
package import Base
import JSON
package import Objects

/// A view of `v1.ContainerStatus`, with the container's spec.
package struct ContainerReport {
    /// A view of `v1.ContainerStateTerminated`.
    struct End {
        let json: JSON

        var exitCode: Int64 { json["exitCode"]?.integer ?? 0 }
        var reason: String { json["reason"]?.string ?? "" }
        var message: String { json["message"]?.string ?? "" }
        var startedAt: WallTime? { json["startedAt"].time }
        var finishedAt: WallTime? { json["finishedAt"].time }
        /// A reboot or a lost lease has ended it.
        var isOfNode: Bool { ["Unknown", "ContainerStatusUnknown", "Fenced"].contains(reason) }

        /// One that never ran has started in 1970.
        var duration: Span {
            guard let startedAt, startedAt.seconds > 0, let finishedAt else { return .zero }
            return finishedAt - startedAt
        }
    }

    /// After a run of this length, the kubelet forgets earlier crashes too.
    static let steadyTime: Span = .minutes(10)

    let json: JSON
    let spec: Container
    /// An init container that is no sidecar.
    let runsOnce: Bool
    /// When the Pod last got or lost its sandbox.
    let sandboxChangedAt: WallTime?

    var name: String { spec.name }
    var isReady: Bool { json["ready"] == true }
    var restartCount: Int64 { json["restartCount"]?.integer ?? 0 }
    var waitingReason: String? { json["state"]?["waiting"]?["reason"]?.string }
    var waitingMessage: String { json["state"]?["waiting"]?["message"]?.string ?? "" }
    var runningSince: WallTime? { json["state"]?["running"]?["startedAt"].time }
    var end: End? { json["state"]?["terminated"].map(End.init) }
    var lastEnd: End? { end ?? json["lastState"]?["terminated"].map(End.init) }
    var memoryLimit: String? { spec.json["resources"]?["limits"]?["memory"]?.string }

    /// The kind of probe that has to succeed next, if it has one.
    var pendingProbe: (kind: String, delay: Span)? {
        let kinds: [String] = json["started"] == true ? ["readiness"] : ["startup", "readiness"]
        for kind in kinds {
            guard let probe = spec.json["\(kind)Probe"] else { continue }
            return (kind, .seconds(probe["initialDelaySeconds"]?.integer ?? 0))
        }
        return nil
    }

    /// As at a graceful shutdown. The condition's time may be a moment later than a first run's.
    private func hasEndedWithSandbox(_ end: End) -> Bool {
        guard let change = sandboxChangedAt, let start = end.startedAt, let finish = end.finishedAt
        else { return false }
        return finish <= change && change - start >= .seconds(3)
    }

    /// Whether it has ended at least so often, each time soon after its start.
    ///
    /// - Parameter isPatient: a container counts until it has run for ten minutes. Otherwise it is
    ///   enough that it has clearly outlasted its last run.
    func keepsCrashing(restarts: Int64, isPatient: Bool, at now: WallTime) -> Bool {
        guard restartCount >= restarts, let last = lastEnd, !last.isOfNode,
            !hasEndedWithSandbox(last),
            last.duration < Self.steadyTime, !(runsOnce && end?.exitCode == 0)
        else { return false }
        guard let runningSince else { return true }
        let proof: Span = isPatient ? Self.steadyTime : last.duration * 2 + .seconds(10)
        return now - runningSince < min(proof, Self.steadyTime)
    }
}

extension Pod {
    /// In the order in which they start.
    var reports: [ContainerReport] {
        [(initContainers, "initContainerStatuses"), (containers, "containerStatuses")]
            .flatMap { specs, field -> [ContainerReport] in
                let statuses: [JSON] = status[field]?.array ?? []
                return specs.compactMap { spec in
                    statuses.first { $0["name"]?.string == spec.name }.map {
                        ContainerReport(
                            json: $0, spec: spec,
                            runsOnce: field != "containerStatuses"
                                && spec.json["restartPolicy"] != "Always",
                            sandboxChangedAt: condition("PodReadyToStartContainers")?.json[
                                "lastTransitionTime"
                            ].time)
                    }
                }
            }
    }

    var createdAt: WallTime { metadata.creationTimestamp ?? WallTime(seconds: 0) }
    /// Why the node has rejected or evicted it.
    var refusal: (reason: String, message: String)? {
        status["reason"]?.string.map { ($0, status["message"]?.string ?? "") }
    }
    var claimNames: [String] { volumes.compactMap(claimName) }

    /// Nil unless its sockets tell where it can be reached: another runtime hides them, and with
    /// NET_ADMIN it may redirect ports.
    package var inspectableContainerID: String? {
        let mayRedirect: Bool = (initContainers + containers).contains {
            let security: JSON? = $0.json["securityContext"]
            let added: [String] = (security?["capabilities"]?["add"]).strings
            return security?["privileged"] == true
                || added.contains { $0.hasByteSuffix("NET_ADMIN") || $0 == "ALL" }
        }
        guard !mayRedirect, spec["runtimeClassName"] == nil else { return nil }
        return reports.first { $0.runningSince != nil }?.json["containerID"]?.string?
            .splitBytes(separator: "/").last.map(String.init)
    }

    /// The number of a port that is given by number or by name.
    func port(_ port: JSON, _ transport: String) -> Int64? {
        port.integer
            ?? (containers + sidecars).flatMap(\.ports).first {
                $0["name"] == port && $0["protocol"]?.string ?? "TCP" == transport
            }?["containerPort"]?.integer
    }

    /// The name of a container that has crashed again and again.
    package func crashingContainer(isPatient: Bool, at now: WallTime) -> String? {
        guard !isFinished, !isBeingDeleted, condition("Ready")?.reason != Pod.nodeShutdownReason
        else { return nil }
        return reports.first { $0.keepsCrashing(restarts: 3, isPatient: isPatient, at: now) }?.name
    }
}

/// A socket on which a Pod waits for clients.
package struct Listener: Sendable, Hashable, Codable {
    let transport: String
    let port: Int64
    let isLoopback: Bool

    /// Reads a table such as `/proc/net/tcp` or `udp6`.
    package static func all(in table: String, transport: String) -> [Listener] {
        let waiting: Substring = transport == "TCP" ? "0A" : "07"
        return table.splitBytes(separator: "\n").compactMap { line in
            let fields: [Substring] = line.splitBytes(separator: " ", maxSplits: 4)
            guard fields.count > 4, fields[3] == waiting,
                let port = Int64(fields[1].suffix(fromByte: ":").dropFirstBytes(), radix: 16)
            else { return nil }
            // Each group of four bytes is reversed.
            let address: Substring = fields[1].prefix(beforeByte: ":")
            let isVersion4: Bool = address.utf8.count == 8 || address.containsBytes("0FFFF0000")
            return Listener(
                transport: transport, port: port,
                isLoopback: isVersion4
                    ? address.hasByteSuffix("7F") : address == "00000000000000000000000001000000")
        }
    }
}
