import Base
package import Objects

/// Choosing a backup by the ID that `podmesh backup list` shows.
extension StoredBackup {
    package static func isID(_ text: String) -> Bool {
        (8...64).contains(text.utf8.count)
            && text.utf8.allSatisfy("0123456789abcdef".utf8.contains)
    }

    /// Its PVC, or nil for a backup of the cluster. Throws if the command expects something else.
    package func claim(expecting isOfClaim: Bool, named name: ObjectKey?) throws(BackupError)
        -> ObjectKey?
    {
        guard label.title != BackupLabel.clusterTitle else {
            guard isOfClaim else { return nil }
            throw .failed(
                "the backup \(shortID) holds the cluster's objects, and no PVC; give it with "
                    + "--namespace or --cluster")
        }
        guard isOfClaim, let key = PrintedName.claim(label.title, in: nil), name ?? key == key
        else {
            throw .failed(
                "the backup \(shortID) is of PVC \(label.title); give its ID without --pvc, "
                    + "--namespace or --cluster")
        }
        return key
    }
}

extension [StoredBackup] {
    package func identified(by id: String) throws(BackupError) -> StoredBackup {
        let found: [StoredBackup] = filter { $0.id.hasBytePrefix(id) }
        guard found.count < 2 else {
            let lines: [String] = found.map { "\n    \($0.id): \($0.label.title), \($0.summary)" }
            throw .failed("several backups have the ID \(id); give one in full:" + lines.joined())
        }
        guard let backup = found.first else {
            throw .failed("no backup has the ID \(id); see \"podmesh backup list\"")
        }
        return backup
    }
}
