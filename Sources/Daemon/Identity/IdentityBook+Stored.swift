import Raft
import Store

extension IdentityBook {
    /// The identities as of the end of the WAL, which a node applies only once it has a leader.
    init(_ store: StoreCore, applying entries: [RaftEntry]) {
        var store: StoreCore = store
        for entry in entries where entry.index > store.appliedIndex {
            if case .command(let bytes) = entry.payload {
                _ = store.apply(bytes, index: entry.index)
            } else {
                store.skip(index: entry.index)
            }
        }
        self.init(store.snapshot)
    }
}
