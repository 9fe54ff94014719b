import APIResources
import Base
import Daemon
import Disk
import HostSystem
import Objects
import PKI
import Store

extension StoredState {
    static func read(_ dataDirectory: String) throws(ShellError) -> StoredState {
        let identity: IdentityDirectory = IdentityDirectory(dataDirectory: dataDirectory)
        return try read(dataDirectory, keys: identity.read().storageKeys ?? .none)
    }

    var members: [MachineRecord] { IdentityBook(store.snapshot).members }

    func address(of node: MachineName) -> String? {
        store.snapshot[Key(group: "", resource: "nodes", name: node.text)]
            .flatMap { Node($0.json).internalAddress }
    }

    /// Encrypted for the members, and for the passphrase.
    func writeBackup(to path: String, passphrase: String?) throws(ShellError) {
        let recipients: KeyEnvelope.Recipients = KeyEnvelope.Recipients(
            machines: members.map { ($0.name, $0.vaultKey) }, passphrase: passphrase)
        try SnapshotWriter.write(
            store, metadata, to: path, .recipients(recipients), savedAt: WallTime.now.seconds)
    }
}
