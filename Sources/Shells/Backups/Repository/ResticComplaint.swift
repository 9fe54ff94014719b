import BackupPlan
import Base

/// What restic says on its standard error. Its exit code does not tell these apart.
enum ResticComplaint {
    case wrongPassword
    case noRepository
    case noListing
    case unreadableSnapshot
    case notRemoved
    case failedCheck
    case damagedData
    /// A pack or a snapshot does not have the contents that its name promises.
    case damagedFile
    case missingBlob
    /// A restore has gone through all files, and could not write some.
    case skippedFiles

    /// The words of restic 0.14 and later.
    fileprivate var texts: [String] {
        switch self {
        case .wrongPassword: ["Fatal: wrong password"]
        case .noRepository: ["Is there a repository"]
        case .noListing: ["could not load snapshots"]
        case .unreadableSnapshot: ["load snapshot", "Ignoring \""]
        case .notRemoved: ["unable to remove"]
        case .failedCheck: ["repository contains errors", "LoadIndex returned errors"]
        case .damagedData:
            [
                "ciphertext verification failed", "Unknown blob", "not found in repository",
                "invalid data returned", "wrong data returned",
            ]
        case .damagedFile: ["does not match ID", "invalid data returned"]
        case .missingBlob: ["> not found", "not found in repository"]
        case .skippedFiles: ["Fatal: There were"]
        }
    }
}

extension ResticProcess.Outcome {
    func has(_ complaint: ResticComplaint) -> Bool {
        complaint.texts.contains { errors.containsBytes($0) }
    }
}

extension ResticProcess {
    /// Returns the first line that has the complaint, without credentials.
    func line(with complaint: ResticComplaint, in outcome: Outcome) -> String? {
        outcome.errors.splitBytes(separator: "\n")
            .first { line in complaint.texts.contains { line.containsBytes($0) } }
            .map { credentials.redacting(String($0)) }
    }

    func failure(_ command: String, _ outcome: Outcome) -> BackupError {
        let lines: [Substring] = outcome.errors.splitBytes(separator: "\n")
        // Retries come first, and advice or a stack trace last.
        let fatal: Int = lines.lastIndex { $0.containsBytes("Fatal:") } ?? 0
        let cause: String = lines.dropFirst(max(0, fatal - 1)).prefix(4).joined(separator: " ")
        return .failed("restic \(command): \(credentials.redacting(cause))")
    }

    /// Tells damage from other failures of a command that reads a backup's data.
    func requireSuccess(of command: String, _ outcome: Outcome) throws {
        guard outcome.exitCode != 0 else { return }
        let lostPack: Regex<Substring> = /Load\(<data\/.*(?:no such file|not exist|EOF|too short).*/
        let sign: String? =
            line(with: .damagedData, in: outcome)
            ?? outcome.errors.prefix(10_000).firstMatch(of: lostPack).map { String($0.output) }
        guard let sign else { throw failure(command, outcome) }
        throw BackupError.damage(credentials.redacting(sign))
    }
}
