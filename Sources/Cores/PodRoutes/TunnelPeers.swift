import Base
package import Objects

/// The nodes of its own subnet to which a node has found direct routing broken. Both nodes of a
/// pair follow the later stage that either names, so that both directions take the same path.
package struct TunnelPeers: Sendable, Equatable {
    package enum Stage: Sendable, Comparable {
        case direct, trial, inUse
    }

    /// Node names with commas between them, and with `?` behind those on trial.
    package static let annotation: String = "podmesh.io/tunnel-peers"

    private var stages: [String: Stage] = [:]

    package init(_ node: Node) {
        for entry in (node.metadata.annotations[Self.annotation] ?? "").splitBytes(separator: ",") {
            self[String(entry.prefix(beforeByte: "?"))] = entry.hasByteSuffix("?") ? .trial : .inUse
        }
    }

    package subscript(node: String) -> Stage {
        get { stages[node] ?? .direct }
        set { stages[node] = newValue == .direct ? nil : newValue }
    }

    package var text: String {
        stages.map { $1 == .trial ? "\($0)?" : $0 }.sorted().joined(separator: ",")
    }
}
