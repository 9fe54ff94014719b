package import ReplicatedStorage

/// An error of a backup, a restore or a command. Its case says how far the damage reaches.
package enum BackupError: Error, Equatable, CustomStringConvertible {
    /// One write is lost, because its object had changed. It can be repeated at once.
    case conflict(String)
    /// The run or the command has failed. The repository's backups are not in doubt.
    case failed(String)
    /// The repository has responded with wrong or missing data, which other backups may share.
    case damage(String)

    /// Much of what a peer reports is the text of its tenants, so this bounds and cleans it.
    package init(_ message: String, from peer: String) {
        self = .failed("\(peer): \(message.printable())")
    }

    package init(_ error: StorageError) {
        self = error.isConflict ? .conflict(error.description) : .failed(error.description)
    }

    package var description: String {
        switch self {
        case .conflict(let message), .failed(let message), .damage(let message): message
        }
    }

    var isConflict: Bool {
        if case .conflict = self { true } else { false }
    }
}

extension String {
    /// Makes the text of restic and of tenants' file names safe for the ledger and for terminals.
    func printable(bytesMax: Int = BackupLedger.errorBytesMax) -> String {
        let bytes: [UInt8] = utf8.prefix(bytesMax).map {
            $0 < 0x20 || $0 > 0x7E ? UInt8(ascii: " ") : $0
        }
        return String(decoding: bytes, as: UTF8.self)
    }
}
