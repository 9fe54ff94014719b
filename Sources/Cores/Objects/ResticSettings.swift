package import Base

/// The ``ClusterSettings`` of backups to a restic repository.
package struct ResticSettings: Sendable, Equatable {
    package enum Number: String, Sendable, CaseIterable {
        case intervalHours, keepLast, keepDaily, keepWeekly, keepMonthly, memoryMegabytes
        case pauseSeconds, verifyDays

        package var range: ClosedRange<Int> {
            switch self {
            case .intervalHours: 1...720
            case .keepLast: 1...1_000
            case .keepDaily, .keepWeekly, .keepMonthly: 0...1_000
            case .memoryMegabytes: 128...1_000_000
            case .pauseSeconds: 0...300
            // restic divides a repository into at most so many parts.
            case .verifyDays: 1...256
            }
        }

        fileprivate var standard: Int {
            switch self {
            case .intervalHours: 24
            case .keepLast: 3
            case .keepDaily: 7
            case .keepWeekly: 4
            case .keepMonthly: 6
            case .memoryMegabytes: 512
            case .pauseSeconds: 5
            case .verifyDays: 28
            }
        }
    }

    package let repository: String
    /// Holds the repository's password and credentials.
    package let secret: ObjectKey
    /// What is wrong with a ConfigMap that was edited by hand. Nothing runs until it is corrected.
    package private(set) var problem: String?
    private var numbers: [Number: Int] = [:]

    /// Nil while backups are off.
    package init?(_ settings: ClusterSettings) {
        guard let repository = settings[.resticRepository], !repository.isEmpty else { return nil }
        let name: String = settings[.resticSecret] ?? "podmesh-backup"
        self.repository = repository
        secret = ObjectKey(.secrets, namespace: "kube-system", name: name)
        func reject(_ key: String, _ rule: String) {
            problem = "\(key) in the ConfigMap kube-system/\(ClusterSettings.key.name) \(rule)"
        }
        if ResticRepository(repository) == nil {
            reject("restic.repository", ResticRepository.rule)
        }
        if !DNSName.isSubdomain(name) { reject("restic.secret", "must be the name of a Secret") }
        for number in Number.allCases {
            guard let text = settings[number.field] else { continue }
            numbers[number] = Int(text).flatMap { number.range.contains($0) ? $0 : nil }
            if numbers[number] == nil {
                reject(
                    number.field.rawValue,
                    "must be between \(number.range.lowerBound) and \(number.range.upperBound)")
            }
        }
    }

    package subscript(number: Number) -> Int { numbers[number] ?? number.standard }

    package func isSet(_ number: Number) -> Bool { numbers[number] != nil }

    package var interval: Span { .minutes(60 * Int64(self[.intervalHours])) }
}

extension ResticSettings.Number {
    package var field: ClusterSettings.Field {
        switch self {
        case .intervalHours: .resticInterval
        case .keepLast: .resticKeepLast
        case .keepDaily: .resticKeepDaily
        case .keepWeekly: .resticKeepWeekly
        case .keepMonthly: .resticKeepMonthly
        case .memoryMegabytes: .resticMemory
        case .pauseSeconds: .resticPause
        case .verifyDays: .resticVerifyDays
        }
    }
}

/// The kinds of repository that podmesh uses, in restic's notation.
package enum ResticRepository: Sendable, Equatable {
    case directory
    /// With the destination for `ssh`.
    case sftp(String)
    case s3

    package static let rule: String =
        "must be /DIRECTORY, sftp:USER@HOST:/PATH or s3:https://HOST/BUCKET, without a password"

    package init?(_ text: String) {
        guard text.utf8.count <= 1_024, text.utf8.allSatisfy({ $0 >= 0x20 }) else { return nil }
        if text.hasBytePrefix("/") {
            self = .directory
        } else if text.hasBytePrefix("s3:"), text.containsBytes("/"), !text.containsBytes("@") {
            self = .s3
        } else if text.hasBytePrefix("sftp:") {
            let isURL: Bool = text.hasBytePrefix("sftp://")
            let rest: Substring = text.dropFirstBytes(isURL ? 7 : 5)
            let login: Substring = rest.prefix(beforeByte: isURL ? "/" : ":")
            // It becomes a word of ssh's command line.
            let isPlain: Bool = login.allSatisfy {
                $0.isASCII && ($0.isLetter || $0.isNumber || ".-_@:".contains($0))
            }
            let hasPassword: Bool =
                rest.prefix(beforeByte: "/").suffix(fromByte: ":").containsBytes("@")
            guard isPlain, !hasPassword, !login.isEmpty, !login.hasBytePrefix("-"),
                rest.utf8.count > login.utf8.count + 1
            else { return nil }
            self = .sftp(isURL ? "ssh://\(login)" : String(login))
        } else {
            return nil
        }
    }
}
