package import Base
import JSON
package import Objects
import ReplicatedStorage

/// A command that a Pod wants run before or after its volumes are read, by Velero's annotations.
package struct BackupHook: Sendable, Equatable, Codable {
    package enum Phase: String, Sendable, Codable {
        case pre, post
    }

    private static let timeoutMax: Span = .minutes(60)

    package let phase: Phase
    package let pod: String
    /// Nil in what version 0.17 has written.
    package let node: String?
    package let containerID: String
    package let command: [String]
    package let timeout: Span
    /// Whether its failure fails the backup.
    package let isRequired: Bool

    /// Nil if the Pod has none, or its container does not run.
    package init?(_ phase: Phase, of pod: Pod) throws(BackupError) {
        let annotations: [String: String] = pod.metadata.annotations
        // Velero's first annotations had no phase.
        let prefixes: [String] = (["\(phase.rawValue)."] + (phase == .pre ? [""] : []))
            .map { "\($0)hook.backup.velero.io/" }
        guard let prefix = prefixes.first(where: { annotations[$0 + "command"]?.isEmpty == false })
        else { return nil }
        func invalid(_ field: String, _ rule: String) -> BackupError {
            BackupError.failed("the annotation \(prefix)\(field) of Pod \(pod.name) must \(rule)")
        }
        let text: String = annotations[prefix + "command"] ?? ""
        let list: JSON? = try? JSON(parsing: Array(text.utf8))
        command = text.hasBytePrefix("[") ? list.strings : [text]
        guard !command.isEmpty, command.count == list?.array?.count ?? 1 else {
            throw invalid("command", "be a program, or a JSON array of strings")
        }
        guard let timeout = try? GoDuration.parse(annotations[prefix + "timeout"] ?? "30s"),
            timeout > .zero, timeout <= Self.timeoutMax
        else { throw invalid("timeout", "be a duration of at most 1h") }
        let name: String = annotations[prefix + "container"] ?? pod.containers.first?.name ?? ""
        guard (pod.containers + pod.sidecars).contains(where: { $0.name == name }) else {
            throw invalid("container", "name one of its containers")
        }
        let status: JSON? = pod.containerStatuses.first { $0["name"]?.string == name }
        guard status?["state"]?["running"] != nil, let id = status?["containerID"]?.string else {
            return nil
        }
        (self.phase, self.pod, node, self.timeout) = (phase, pod.name, pod.nodeName, timeout)
        containerID = String(id.splitBytes(separator: "/").last ?? "")
        isRequired = annotations[prefix + "on-error"] != "Continue"
    }

    private static let freezers: [Substring] = ["fsfreeze", "xfs_freeze"]

    fileprivate var isFreezer: Bool {
        Self.freezers.contains(command.first?.splitBytes(separator: "/").last ?? "")
    }

    fileprivate var mentionsFreezer: Bool {
        command.flatMap { $0.matches(of: /[\w.-]+/) }.contains { Self.freezers.contains($0.0) }
    }

    package func message(for failure: String) -> String {
        "the \(phase.rawValue) hook of Pod \(pod) failed: \(failure)"
    }
}

extension [BackupHook] {
    /// Those of a PVC's Pods, the pre hooks first. A Pod that is being deleted may be left over
    /// from a dead node, which its replicated volume has left.
    ///
    /// No hook may freeze a file system: a local volume's is the node's own, and any stays frozen
    /// if the container dies. So Velero's example is left out, and a script with it is rejected.
    package init(of target: BackupClaim, among pods: [Pod]) throws(BackupError) {
        var (before, after): ([BackupHook], [BackupHook]) = ([], [])
        for pod in pods where pod.uses(claim: target.claim.name) {
            guard target.volume?.image == nil || !pod.isBeingDeleted else { continue }
            let (pre, post): (BackupHook?, BackupHook?) = (
                try BackupHook(.pre, of: pod), try BackupHook(.post, of: pod)
            )
            guard pre?.mentionsFreezer != true || pre?.isFreezer == true else {
                throw .failed(
                    "the pre hook of Pod \(pod.name) freezes a file system, which can hang its "
                        + "node; take that out of its hooks, since podmesh does not need it")
            }
            if let pre, !pre.isFreezer { before.append(pre) }
            if let post, pre?.isFreezer != true || !post.isFreezer { after.append(post) }
        }
        self = before + after
    }

    /// - Parameter failures: their causes, by the hook's index.
    package func requireSuccess(of phase: BackupHook.Phase, _ failures: [Int: String])
        throws(BackupError)
    {
        for (index, hook) in enumerated() where hook.phase == phase && hook.isRequired {
            if let cause = failures[index] { throw .failed(hook.message(for: cause)) }
        }
    }
}
