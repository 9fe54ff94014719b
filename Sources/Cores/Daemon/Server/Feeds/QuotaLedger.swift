import APIServer
import JSON
import Store

/// What each node has used of each ``WorkerQuota``. It follows from the Store alone, so a worker
/// gains nothing from a new session, another server or a restart.
struct QuotaLedger: Sendable {
    struct Account: Hashable, Sendable {
        let node: String
        let quota: WorkerQuota
    }

    private var charges: [Key: (account: Account, bytes: Int)] = [:]
    private var totals: [Account: Int] = [:]

    func exhaustedQuotas(of node: String) -> Set<WorkerQuota> {
        Set(WorkerQuota.allCases.filter { isExhausted(Account(node: node, quota: $0)) })
    }

    /// Returns the account that the object counts against, if that is exhausted.
    mutating func update(_ key: Key, _ object: JSON?, bytes: Int) -> Account? {
        guard let quota = WorkerQuota(rawValue: key.resource) else { return nil }
        if let (account, bytes) = charges.removeValue(forKey: key) {
            totals[account, default: 0] -= bytes
            if totals[account] == 0 { totals[account] = nil }
        }
        guard let object, let charge = quota.charge(for: object, bytes: bytes) else { return nil }
        let account: Account = Account(node: charge.node, quota: quota)
        charges[key] = (account, charge.bytes)
        totals[account, default: 0] += charge.bytes
        return isExhausted(account) ? account : nil
    }

    private func isExhausted(_ account: Account) -> Bool {
        totals[account, default: 0] >= WorkerQuota.bytesMax
    }
}
