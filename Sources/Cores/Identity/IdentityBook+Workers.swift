package import Base
import JSON
import Objects
package import Store

extension IdentityBook {
    func move(_ name: MachineName, to address: String) throws(StatusError) -> Decision {
        guard var record = records[name], worker(name) != nil else { throw Self.removedSelf }
        guard let keyring else { throw Self.noKeyring }
        guard record.worker?.address != address else { return Decision() }
        record.worker?.address = address
        // Moves and admissions conflict on the keyring, so that no two take the same address.
        return Decision(
            preconditions: [unchanged(Keyring.key), unchanged(MachineRecord.key(of: name))],
            operations: [put(keyring), put(record)])
    }

    /// Whether a worker that has the certificates of this serial gets new ones. The signer's clock
    /// decides, because a worker with a wrong one would find each new certificate outdated too.
    package func mayRenew(_ name: MachineName, holding serial: UInt64, at wall: WallTime) -> Bool {
        records[name]?.certified.serial != serial || renewal(of: name, at: wall) != nil
    }
}

extension IdentityBook.Decision {
    /// Gives a worker's Node the address that its record gets. The worker cannot do that itself:
    /// each of its writes is rejected while the two differ.
    package mutating func readdressNode(
        of name: MachineName, to address: String, in snapshot: Snapshot
    ) {
        let key: Key = Key(group: "", resource: "nodes", name: name.text)
        guard let document = snapshot[key], var json = try? JSON(parsing: document.bytes),
            Node(json).internalAddress != address
        else { return }
        let own: JSON = ["type": "InternalIP", "address": .string(address)]
        let others: [JSON] = (json["status"]?["addresses"]?.array ?? [])
            .filter { $0["type"]?.string != "InternalIP" }
        json[path: ["status", "addresses"]] = .array([own] + others)
        preconditions.append(.unchanged(key, since: document.modRevision))
        operations.append(.put(key, json.bytes))
    }
}
