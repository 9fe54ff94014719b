import APIResources
import Base
import Disk
import HostSystem
import Identity
import Objects
import PKI
import Store

extension StoredState {
    static func read(_ dataDirectory: String) throws(ShellError) -> StoredState {
        let identity: IdentityDirectory = IdentityDirectory(dataDirectory: dataDirectory)
        return try read(dataDirectory, keys: identity.read().storageKeys ?? .none)
    }

    var members: [MachineRecord] { IdentityBook(store.snapshot).servers }

    func address(of node: MachineName) -> String? {
        store.snapshot[Key(group: "", resource: "nodes", name: node.text)]
            .flatMap { Node($0.parse()).internalAddress }
    }
}
