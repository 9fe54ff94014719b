import APIServer
import Base
import Store

/// The API and the Store of a cluster without a log: what a request comes to is applied at once.
struct SmallServer: Sendable {
    var api: APICore
    private(set) var store = StoreCore()
    private let origin: MachineName

    init(seed: UInt64) {
        guard let network = IPv4Network("10.96.0.0/16"), let name = MachineName("machine-1") else {
            preconditionFailure("a network and a name")
        }
        api = APICore(
            configuration: APIConfiguration(serviceNetwork: network), random: Random(seed: seed))
        origin = name
    }

    mutating func handle(_ request: APIRequest, at wall: WallTime) -> APIOutcome {
        api.handle(request, snapshot: store.snapshot, at: wall)
    }

    mutating func apply(_ commit: Commit) -> Applied {
        let number = store.appliedIndex + 1
        let transaction = Transaction(
            id: CommandID(origin: origin, epoch: 1, sequence: number),
            preconditions: commit.preconditions, operations: commit.operations)
        return store.apply(transaction.encode(), index: number)
    }
}
