import Base
import JSON
import Objects

/// A provisioner that cannot create a volume for the selected node takes the annotation off the
/// PVC, so that the scheduler selects again. The feasible nodes are then tried in turn.
enum Reselection {
    /// On a PVC: when its node was last selected again. Without a pause, scheduler and provisioner
    /// would write in turns as fast as they can.
    static let annotation: String = "podmesh.io/reselected-at"
    private static let pause: Span = .seconds(3)

    /// A provisioner is named on a PVC only once that has had a node.
    static func isRequested(by claim: ClaimRecord) -> Bool {
        claim.selectedNode == nil
            && ClaimRecord.provisionerAnnotations.contains { claim.annotations[$0] != nil }
    }

    /// How much longer the PVCs must wait for their next node; nil when they need not.
    static func wait(of claims: [ClaimRecord], at wall: WallTime) -> Span? {
        claims.filter(isRequested)
            .compactMap { $0.annotations[annotation].flatMap(WallTime.init(rfc3339:)) }
            .filter { $0 <= wall && wall - $0 < pause }.map { pause - (wall - $0) }.max()
    }

    /// - Parameter nodes: sorted by name.
    static func node(after rejected: String, among nodes: [NodeRecord]) -> String? {
        (nodes.first { $0.name > rejected } ?? nodes.first)?.name
    }
}
