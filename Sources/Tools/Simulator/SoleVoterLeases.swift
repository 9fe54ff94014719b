import Base
package import Kubelet
package import Leases

extension KubeletInput {
    /// For a kubelet that runs without a daemon: the only voter's contact, which never ends.
    package static let endlessContact: KubeletInput = .contact(.distantFuture, tenure: 1)

    /// What such a kubelet hears in response to its orders.
    package static func endlessLeases(for orders: GuardOrders) -> [KubeletInput] {
        var keeper: LeaseKeeper = LeaseKeeper(lease: .zero, renewalStep: .zero)
        var out: Outbox<LeaseKeeper.Effect> = Outbox()
        keeper.step(.contact(.distantFuture), at: .zero, into: &out)
        keeper.step(.orders(.pods, orders), at: .zero, into: &out)
        guard case .report(let report) = out.take().last else { return [] }
        return [.leases(report)]
    }
}
