import Base
import Objects

extension MachineConfiguration {
    /// Scheduled snapshots of this node.
    package struct Backup: Sendable, Equatable {
        /// 0 turns them off.
        package var intervalMinutes: Int = 360
        package var retention: Int = 12
        package var maxSizeMegabytes: Int = 1_024
        /// Empty means `backups` in the data directory.
        package var directory: String = ""
        package var passphraseFile: String = ""
        /// For `sh`, with the new file as `$1`; empty for none.
        package var copyCommand: String = ""
        /// The section `restic`, which applies to the whole cluster.
        var resticSettings: [ClusterSettings.Field: String] = [:]
    }

    package var defaultBackupDirectory: String { "\(dataDirectory)/backups" }

    package var backupDirectory: String {
        backup.directory.isEmpty ? defaultBackupDirectory : backup.directory
    }

    mutating func readBackup(_ reader: ConfigurationReader) throws(ConfigurationError) {
        try reader.section("backup") { section throws(ConfigurationError) in
            backup.intervalMinutes = try section.integer(
                "intervalMinutes", or: backup.intervalMinutes, in: 0...525_600)
            backup.retention = try section.integer("retention", or: backup.retention, in: 1...1_000)
            backup.maxSizeMegabytes = try section.integer(
                "maxSizeMegabytes", or: backup.maxSizeMegabytes, in: 1...1_000_000)
            backup.directory = try section.path("directory", or: "")
            backup.passphraseFile = try section.path("passphraseFile", or: "")
            backup.copyCommand = try section.string("copyCommand", or: "")
            try section.check(
                "copyCommand", !backup.passphraseFile.isEmpty,
                "needs backup.passphraseFile: otherwise only the nodes' disks can decrypt a copy")
        }
    }

    mutating func readRestic(_ reader: ConfigurationReader) throws(ConfigurationError) {
        var fields: [ClusterSettings.Field: String] = [:]
        try reader.section("restic") { section throws(ConfigurationError) in
            let repository: String = try section.string("repository", or: "")
            try section.check(
                "repository", repository.isEmpty || ResticRepository(repository) != nil,
                ResticRepository.rule)
            let secret: String = try section.string("secret", or: "")
            try section.check(
                "secret", secret.isEmpty || DNSName.isSubdomain(secret),
                "must be the name of a Secret in kube-system")
            fields = [.resticRepository: repository, .resticSecret: secret]
            for number in ResticSettings.Number.allCases {
                let value: Int = try section.integer(number.rawValue, or: -1, in: number.range)
                if value >= 0 { fields[number.field] = "\(value)" }
            }
        }
        backup.resticSettings = fields.filter { !$0.value.isEmpty }
    }
}
