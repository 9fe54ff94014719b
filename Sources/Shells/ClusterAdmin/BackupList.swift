import Backups
import Base
import JSON
package import NodeConfiguration

/// `podmesh snapshot list`. It needs neither a daemon nor a key.
package struct BackupList {
    private let entries: [BackupDirectory.Entry]

    package init(_ configuration: MachineConfiguration) throws {
        entries = try BackupDirectory.entries(in: configuration.backupDirectory)
    }

    package var table: String {
        var table: TextTable = TextTable(["SAVED", "BYTES", "FILE"])
        for entry in entries {
            table.append([entry.savedAt.rfc3339, "\(entry.bytes)", entry.path])
        }
        return table.text
    }

    package var json: String {
        let list: [JSON] = entries.map {
            [
                "saved": .string($0.savedAt.rfc3339), "bytes": .integer(Int64($0.bytes)),
                "file": .string($0.path),
            ]
        }
        return String(decoding: JSON.indented(JSON.array(list).bytes), as: UTF8.self)
    }
}
