import Base
import Daemon
import Identity

/// Which keys a node's identity file holds and which encrypt its files. Keys are numbers.
package struct VirtualStorageKeys {
    // On the disk.
    package fileprivate(set) var saved: [Int] = [1]
    package fileprivate(set) var walKey: Int = 1
    package fileprivate(set) var snapshotKey: Int = 1

    // In the daemon's memory.
    fileprivate var held: [Int] = []
    fileprivate var rotation: StorageKeyRotation = StorageKeyRotation(keyCount: 0)
    /// The last rotation failed, which leaves old keys until the next one or the next start.
    fileprivate var hasFailed: Bool = false

    fileprivate var lastGenerated: Int = 1

    /// Old keys remain although no failure excuses them.
    var hasOldKeys: Bool { saved.count > 1 && !hasFailed }
}

/// One atomic write of a storage-key rotation. A node may crash between any two.
enum StorageKeyWrite {
    case identity(keys: [Int])
    case wal(key: Int)
    case snapshot(key: Int)
}

extension World {
    package func storageKeys(of number: Int) -> VirtualStorageKeys { machines[number].storageKeys }

    /// What a node does after it has renewed its certificates.
    package func rotateStorageKey(of number: Int) {
        let node: VirtualMachine = machines[number]
        guard node.isUp else { return }
        perform(node.storageKeys.rotation.rotate(), on: node)
    }

    /// A real daemon waits for these steps before it serves; here they run beside it.
    func openStorageKeys(of node: VirtualMachine) {
        node.storageKeys.held = node.storageKeys.saved
        node.storageKeys.rotation = StorageKeyRotation(keyCount: node.storageKeys.saved.count)
        node.storageKeys.hasFailed = false
        perform(node.storageKeys.rotation.start(), on: node)
    }

    private func perform(_ step: StorageKeyRotation.Step?, on node: VirtualMachine) {
        guard let step else { return }
        let newest: [Int] = node.storageKeys.held.suffix(1)
        switch step {
        case .addKey:
            node.storageKeys.hasFailed = false
            node.storageKeys.lastGenerated += 1
            node.storageKeys.held.append(node.storageKeys.lastGenerated)
            begin(.identity(keys: node.storageKeys.held), on: node)
        case .reencrypt: begin(.wal(key: newest.first ?? 0), on: node)
        case .dropOldKeys:
            node.storageKeys.held = newest
            begin(.identity(keys: newest), on: node)
        }
    }

    private func begin(_ write: StorageKeyWrite, on node: VirtualMachine) {
        queue.add(
            .storageKeyWritten(machine: node.number, life: node.life, write),
            at: max(now, node.disk.stalledUntil) + Self.keyWriteTime)
    }

    func finish(_ write: StorageKeyWrite, on node: VirtualMachine) {
        guard !node.disk.isFull else {
            node.storageKeys.hasFailed = true
            return perform(node.storageKeys.rotation.finishStep(succeeded: false), on: node)
        }
        switch write {
        case .identity(let keys):
            trace.note("saves storage keys \(keys)", node.name.text, at: now)
            node.storageKeys.saved = keys
        case .wal(let key): node.storageKeys.walKey = key
        case .snapshot(let key): node.storageKeys.snapshotKey = key
        }
        checkReadable(node)
        if case .wal(let key) = write { return begin(.snapshot(key: key), on: node) }
        perform(node.storageKeys.rotation.finishStep(succeeded: true), on: node)
    }

    /// The invariant: after every write, the identity file's keys decrypt all of the disk.
    private func checkReadable(_ node: VirtualMachine) {
        let keys: VirtualStorageKeys = node.storageKeys
        for key in [keys.walKey, keys.snapshotKey] where !keys.saved.contains(key) {
            fail("\(node.name) has data under storage key \(key), but saved only \(keys.saved)")
        }
    }

    private static let keyWriteTime: Span = .milliseconds(5)
}
