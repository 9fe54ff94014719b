package import Base
import JSON
package import Store

/// An upgrade or a reboot of the cluster, as far as it has come.
///
/// It is a document of the Store that the API does not serve, so no role can start one. Two
/// releases read and write it during an upgrade, so a new field must be optional.
package struct Rollout: Sendable, Equatable, Codable {
    package enum Kind: String, Sendable, Codable {
        case upgrade, reboot
    }

    /// Of a node, and of the whole.
    package enum State: String, Sendable, Codable {
        case waiting, running, done, skipped, cancelled, failed
        case rolledBack = "rolled-back"
    }

    package enum Phase: String, Sendable, Codable {
        /// Nothing has been changed yet.
        case checking, saving
        case rolling, closed
    }

    /// One node's part.
    package struct Step: Sendable, Equatable, Codable {
        package let name: String
        let isWorker: Bool
        let architecture: String
        package internal(set) var state: State = .waiting
        package internal(set) var message: String = ""
        /// Nil until the node has passed its checks.
        var bootID: String?
        /// How often the machine has rebooted during its upgrade.
        var interruptions: Int = 0
        /// Whether the cluster has no leader without it.
        var isOnlyVoter: Bool = false

        var isOpen: Bool { state == .waiting || state == .running }
    }

    /// The output of `--status`.
    package struct Status: Sendable, Equatable, Codable {
        package struct Node: Sendable, Equatable, Codable {
            package let name: String
            package let state: State
            package let message: String
        }

        package let state: State
        package let message: String
        package let nodes: [Node]

        package static let none: Status = Status(state: .done, message: "None has run.", nodes: [])
    }

    /// Where the last upgrade, the last reboot and the last dry run are.
    package static let keys: [Key] = [key(of: .upgrade), key(of: .reboot), key(named: "dry-run")]

    package let request: RolloutRequest
    package internal(set) var state: State = .running
    package internal(set) var phase: Phase = .checking
    /// What the whole waits for, or why it has ended.
    package internal(set) var message: String = ""
    package internal(set) var steps: [Step]
    /// The alert about this or an earlier failure of its kind, until one succeeds.
    package internal(set) var unresolved: String?
    /// What must be Ready again before the next node reboots.
    var readyCounts: [ReadyCount] = []
    /// The workloads of which a Pod was evicted for the node whose turn it is.
    var thinned: [String] = []

    package static func key(of kind: Kind) -> Key { key(named: kind.rawValue) }

    private static func key(named name: String) -> Key {
        Key(group: "podmesh.io", resource: "rollouts", name: name)
    }

    package var kind: Kind { request.upgrade == nil ? .reboot : .upgrade }
    package var key: Key { request.isDryRun ? Self.key(named: "dry-run") : Self.key(of: kind) }
    /// One that has been stopped still follows the nodes that had begun.
    package var isActive: Bool { phase != .closed }

    package var status: Status {
        let nodes: [Status.Node] = steps.map { step in
            step.state == .waiting && state != .running
                ? Status.Node(name: step.name, state: .cancelled, message: "")
                : Status.Node(name: step.name, state: step.state, message: step.message)
        }
        return Status(state: state, message: message, nodes: nodes)
    }

    /// Stops it after the nodes that have begun, and dismisses the alert about a failure.
    package mutating func cancel() {
        unresolved = nil
        if state == .running { (state, message) = (.cancelled, "It was stopped with --cancel.") }
    }

    /// What a restored cluster must write, so that it does not go on with its original's.
    package static func cancellations(in snapshot: Snapshot) -> [Operation] {
        keys.compactMap { key in
            guard var json = snapshot[key].flatMap({ try? JSON(parsing: $0.bytes) }),
                json["state"]?.string == State.running.rawValue
            else { return nil }
            json["state"] = .string(State.cancelled.rawValue)
            json["message"] = "It was cancelled, because the cluster was restored."
            return .put(key, json.bytes)
        }
    }

    // MARK: Notifications

    /// Whether Pods and storage may be missing a node, or recovering, because of it.
    package var isRebooting: Bool {
        kind == .reboot && !request.isDryRun && state == .running && phase == .rolling
            && steps.contains { $0.state == .running || $0.state == .done }
    }

    package func isRebooting(_ node: String) -> Bool {
        isRebooting && steps.contains { $0.name == node && $0.state == .running }
    }

    /// Nobody is there to end the rollout if the only voter does not return.
    package func explainsLostQuorum(lasting span: Span) -> Bool {
        isRebooting && span < RolloutCore.patience
            && steps.contains { $0.isOnlyVoter && $0.state == .running }
    }
}
