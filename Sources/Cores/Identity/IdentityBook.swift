package import Base
import Gossip
import JSON
package import Objects
package import Store

/// The cluster's identities as this machine's Store holds them, and the decisions about them: who
/// may be admitted, renewed, removed, and how one authority follows another.
///
/// Every decision is a pure function to a transaction whose preconditions name the documents that
/// it read, so two machines that decide at once cannot both be right.
package struct IdentityBook: Sendable {
    package private(set) var keyring: Keyring?
    package private(set) var records: [MachineName: MachineRecord] = [:]
    /// Names of ``records``, in order.
    package private(set) var names: [MachineName] = []
    private var revisions: [Key: Revision] = [:]

    /// Certificates live for a year and are renewed when a third of that is left.
    package static let certificateLifetime = Span.seconds(365 * 86_400)
    /// Names remembered, removed ones included; further machines are refused.
    package static let recordsMax = 4_096

    package init() {}

    package init(_ snapshot: Snapshot) {
        if let document = snapshot[Keyring.key] { apply(Keyring.key, document) }
        for (key, document) in snapshot.list(MachineRecord.all) { apply(key, document) }
    }

    /// Takes over what the Store says of a key; true when that concerns identities.
    @discardableResult
    package mutating func apply(_ key: Key, _ document: Document?) -> Bool {
        guard key.group == Keyring.key.group else { return false }
        let json = document.flatMap { try? JSON(parsing: $0.bytes) }
        if key == Keyring.key {
            keyring = json.flatMap(Keyring.init)
        } else if key.resource == "machines", let name = MachineName(key.name) {
            let wasKnown: Bool = records[name] != nil
            records[name] = json.flatMap(MachineRecord.init)
            if records[name] == nil {
                names.removeAll { $0 == name }
            } else if !wasKnown {
                names.insert(name, at: names.lastIndex { $0 < name }.map { $0 + 1 } ?? 0)
            }
        } else {
            return false
        }
        revisions[key] = document?.modRevision
        return true
    }

    /// Whether a certificate of that name and serial is refused.
    package func bars(_ name: MachineName, serial: UInt64) -> Bool {
        (records[name]?.barredUpTo ?? 0) >= serial
    }

    package func isRemoved(_ name: MachineName) -> Bool { records[name]?.isRemoved == true }

    package var servers: [MachineRecord] {
        names.compactMap { records[$0] }.filter { !$0.isRemoved && $0.worker == nil }
    }

    package var workers: [MachineName] { names.filter { worker($0) != nil } }

    /// Nil for a server, and for a worker that was removed.
    package func worker(_ name: MachineName) -> WorkerProfile? {
        records[name].flatMap { $0.isRemoved ? nil : $0.worker }
    }

    /// The machines that were removed and did not come back.
    package var removed: Set<MachineName> { Set(names.filter(isRemoved)) }

    /// The serial of the next certificate of a name: time, but always above the ones before.
    package func nextSerial(of name: MachineName, at wall: WallTime) -> UInt64 {
        let record = records[name]
        let last = max(record?.certified.serial ?? 0, record?.barredUpTo ?? 0)
        return max(UInt64(max(1, wall.seconds)), last == .max ? last : last + 1)
    }

    // MARK: Decisions

    /// The writes of a decision with what must hold for them; no writes when all is done already.
    package struct Decision: Sendable, Equatable {
        package var preconditions: [Precondition]
        package var operations: [Operation]

        package init(preconditions: [Precondition] = [], operations: [Operation] = []) {
            self.preconditions = preconditions
            self.operations = operations
        }
    }

    package func decide(
        _ request: IdentityRequest, _ view: IdentityView
    ) throws(StatusError) -> Decision {
        switch request {
        case .admit(let name, let certified, let vaultKey, let boxes, let token):
            var decision = try admit(name, certified, vaultKey, boxes, view)
            decision.preconditions.append(token)
            return decision
        case .admitWorker(let name, let certified, let profile, let token):
            var decision = try admit(name, certified, [], [:], view, as: profile)
            decision.preconditions.append(token)
            return decision
        case .moveWorker(let name, let address): return try move(name, to: address)
        case .ofWorker(let call, let request, _):
            guard worker(call.worker) != nil else { throw Self.removedSelf }
            var view: IdentityView = view
            view.local = call.worker
            return try decide(request, view)
        case .renew(let certified): return try renew(certified, view)
        case .remove(view.local, _):
            throw StatusError(
                .forbidden, "a node cannot remove itself; run the command on another server")
        case .remove(let name, let evenIfAlive): return try remove(name, evenIfAlive, view)
        case .leave: return try remove(view.local, true, view)
        case .rotate(let authority, let keepOld): return try rotate(authority, keepOld, view)
        case .hurry: return try hurry()
        case .acknowledge(let generation): return acknowledge(generation, view)
        case .advance: return advance(view)
        }
    }

    /// Why a name may not be admitted; nil when it may.
    package func refusal(ofNewcomer name: MachineName, _ view: IdentityView) -> StatusError? {
        if view.live.contains(name) {
            return StatusError(
                .conflict,
                "a node named \"\(name)\" is a live member of the cluster; set another \"name\" in"
                    + " the configuration")
        }
        if let record = records[name], record.hasEntered, !record.isRemoved {
            return StatusError(
                .conflict,
                "\"\(name)\" is an unreachable member of the cluster and was not removed; if its"
                    + " data directory is lost, run \"podmesh members remove \(name)\" on a server,"
                    + " and join with a new token: \(TokenAdvice.text(for: record.worker))")
        }
        if view.voters.contains(name), isRemoved(name) {
            return StatusError(
                .serviceUnavailable,
                "\"\(name)\" was removed and is still leaving the Raft group; try again",
                retryAfterSeconds: 1)
        }
        if records[name] == nil, records.count >= Self.recordsMax {
            return StatusError(
                .tooManyRequests, "the cluster has reached its limit of node identities")
        }
        return nil
    }

    private func admit(
        _ name: MachineName, _ certified: MachineRecord.Certified, _ vaultKey: [UInt8],
        _ boxes: [String: [UInt8]], _ view: IdentityView, as worker: WorkerProfile? = nil
    ) throws(StatusError) -> Decision {
        if let refusal = refusal(ofNewcomer: name, view) { throw refusal }
        guard var keyring else { throw Self.noKeyring }
        guard keyring.issuing?.id == certified.authority,
            certified.serial == nextSerial(of: name, at: certified.issuedAt)
        else { throw Self.outdated }
        for index in keyring.authorities.indices {
            let box: [UInt8]? = boxes[keyring.authorities[index].id]
            guard box != nil || worker != nil else { throw Self.outdated }
            keyring.authorities[index].vault.keys[name] = box
        }
        var record = MachineRecord(name: name, certified: certified, vaultKey: vaultKey)
        record.worker = worker
        record.barredUpTo = records[name].map { max($0.barredUpTo, $0.certified.serial) } ?? 0
        return Decision(
            preconditions: [unchanged(Keyring.key), unchanged(MachineRecord.key(of: name))],
            operations: [put(keyring), put(record)])
    }

    private func renew(
        _ certified: MachineRecord.Certified, _ view: IdentityView
    ) throws(StatusError) -> Decision {
        guard var record = records[view.local], !record.isRemoved else { throw Self.removedSelf }
        guard keyring?.issuing?.id == certified.authority,
            certified.serial > record.certified.serial
        else { throw Self.outdated }
        record.certified = certified
        return Decision(
            preconditions: [
                unchanged(Keyring.key), unchanged(MachineRecord.key(of: record.name)),
            ], operations: [put(record)])
    }

    private func acknowledge(_ generation: UInt64, _ view: IdentityView) -> Decision {
        guard var record = records[view.local], !record.isRemoved,
            record.acknowledged < generation, keyring?.generation == generation
        else { return Decision() }
        record.acknowledged = generation
        return Decision(
            preconditions: [unchanged(MachineRecord.key(of: record.name))],
            operations: [put(record)])
    }

    // MARK: Removal

    private func remove(
        _ name: MachineName, _ evenIfAlive: Bool, _ view: IdentityView
    ) throws(StatusError) -> Decision {
        guard records[name] != nil || view.known.contains(name) else {
            throw StatusError(
                .notFound,
                "node \"\(name)\" not found; \"podmesh members\" lists the nodes")
        }
        if isRemoved(name) { return Decision() }
        guard evenIfAlive || !view.live.contains(name) else {
            throw StatusError(
                .conflict,
                "\"\(name)\" is alive; stop it first, or add --yes to remove it while it is running"
            )
        }
        try checkQuorum(without: name, view)
        guard var keyring else { throw Self.noKeyring }
        for index in keyring.authorities.indices {
            keyring.authorities[index].vault.keys[name] = nil
        }
        // A machine that no record is kept of is barred whatever its serial.
        let blank = MachineRecord.Certified(
            serial: UInt64(max(1, view.wall.seconds)), authority: "", issuedAt: view.wall,
            expiry: view.wall + Self.certificateLifetime)
        var record =
            records[name] ?? MachineRecord(name: name, certified: blank, vaultKey: [])
        record.barredUpTo = record.certified.serial
        record.removedAt = view.wall
        return Decision(
            preconditions: [unchanged(Keyring.key), unchanged(MachineRecord.key(of: name))],
            operations: [
                put(keyring), put(record),
                .delete(Key(group: "", resource: "nodes", name: name.text)),
            ])
    }

    /// The voters that remain must be able to decide without the machine.
    private func checkQuorum(
        without name: MachineName, _ view: IdentityView
    ) throws(StatusError) {
        guard view.voters.contains(name) else { return }
        let remaining = view.voters.filter { $0 != name }
        guard !remaining.isEmpty else {
            throw StatusError(
                .conflict,
                "removing \"\(name)\" would lose quorum: it is the only voter, so its cluster "
                    + "would end; join more servers first")
        }
        let healthy = remaining.filter(view.live.contains)
        guard healthy.count >= remaining.count / 2 + 1 else {
            let away = remaining.filter { !view.live.contains($0) }.map(\.text)
            throw StatusError(
                .conflict,
                "removing \"\(name)\" would lose quorum: only \(healthy.count) of the"
                    + " \(remaining.count) remaining voters would be alive"
                    + (away.isEmpty ? "" : " (\(away.joined(separator: ", ")) unreachable)")
                    + "; bring voters back or join more servers first")
        }
    }

    // MARK: Documents

    func unchanged(_ key: Key) -> Precondition {
        revisions[key].map { .unchanged(key, since: $0) } ?? .absent(key)
    }

    func put(_ keyring: Keyring) -> Operation { .put(Keyring.key, keyring.document.bytes) }

    func put(_ record: MachineRecord) -> Operation {
        .put(MachineRecord.key(of: record.name), record.document.bytes)
    }

    static let noKeyring = StatusError(
        .serviceUnavailable, "the cluster's keyring is not in the store yet",
        retryAfterSeconds: 1)
    static let outdated = StatusError(
        .serviceUnavailable, "the cluster's identities were modified concurrently; try again",
        retryAfterSeconds: 1)
    package static let removedSelf = StatusError(
        .forbidden, "this node was removed from the cluster")
}
