import BackupPlan
import Backups
import Base
import Glibc
import HostSystem
import NodeConfiguration
import TestSupport
import Testing

@Suite struct BackupDirectoryTests {
    private let folder: DiskFolder

    init() throws { folder = try DiskFolder() }

    private func directory(_ fields: String, cluster: String = "one") throws -> BackupDirectory {
        let text = "name: a\naddress: 192.0.2.1\nbackup: {directory: \(folder.path), \(fields)}"
        return BackupDirectory(try MachineConfiguration(yaml: text, file: ""), clusterID: cluster)
    }

    private func add(_ size: Int, to directory: BackupDirectory, at seconds: Int64 = 0) throws {
        try directory.add(at: WallTime(seconds: seconds)) {
            try File(opening: $0, O_WRONLY | O_CREAT).truncate(to: size)
        }
    }

    private var sizes: [Int] {
        get throws { try BackupDirectory.entries(in: folder.path).map(\.bytes) }
    }

    @Test func `the last ones stay whatever the clock says, and so do another cluster's`() throws {
        try add(99, to: directory("", cluster: "old"))
        for size in 1...11 { try add(size, to: directory("retention: 2"), at: 99 - Int64(size)) }
        #expect(try sizes == [99, 10, 11])
    }

    @Test func `the size limit spares only the newest, and a failure deletes nothing`() throws {
        let directory = try directory("maxSizeMegabytes: 1")
        for size in [1, 2, 2 << 20] { try add(size, to: directory) }
        #expect(throws: ShellError.self) { try add(-1, to: directory) }
        #expect(try sizes == [2 << 20] && folder.names.count == 1)
    }

    @Test func `a backup is complete once it is copied, and no error quotes the command`() throws {
        let failing = try directory("passphraseFile: /p, copyCommand: 'echo hunter2; false; true'")
        try add(1, to: failing)
        let error = try #require(throws: ShellError.self) { try failing.copyNewest() }
        #expect(!error.description.contains("hunter2") && failing.lastSuccess == nil)
        #expect(try folder.read("copy.log") == Array("hunter2\n".utf8))
        let working = try directory(#"passphraseFile: /p, copyCommand: 'cp "$1" "${1%/*}/copy"'"#)
        try working.copyNewest()
        #expect(try folder.read("copy") == [0])
        #expect(working.lastSuccess != nil && failing.lastSuccess == nil)
        #expect(throws: ConfigurationError.self) { try directory("copyCommand: 'true'") }
    }

    @Test(arguments: [(nil, 1), (20, 40), (999, 1), (-999, 1)] as [(Int64?, Int64)])
    func `a restart keeps the schedule, and a failing copy does not stop it`(
        _ age: Int64?, _ due: Int64
    ) {
        var schedule = BackupSchedule(interval: .minutes(60), age: age.map(Span.minutes), at: .zero)
        var saves: [Int64] = []
        for minute in 0...110 as ClosedRange<Int64> {
            let now = Instant.zero + .minutes(minute)
            while let step = schedule.dueStep(at: now) {
                if step == .save { saves.append(minute) }
                schedule.finish(step, succeeded: step == .save, at: now)
            }
        }
        #expect(saves == [due, due + 60])
    }
}
