import BackupPlan
import Base
import JSON
import Objects
import ReplicatedStorage
import Testing

@Suite struct BackupInputTests {
    private func hook(_ fields: [String: String], prefix: String = "pre.") throws -> BackupHook? {
        var annotations: JSON = [:]
        for (name, value) in fields {
            annotations["\(prefix)hook.backup.velero.io/\(name)"] = .string(value)
        }
        return try BackupHook(.pre, of: BackupWorld.pod(using: "data", annotations: annotations))
    }

    @Test func `hooks are read as Velero reads them`() throws {
        let full = try hook([
            "command": #"["sh", "-c", "a b"]"#, "timeout": "2m", "container": "main",
        ])
        #expect(full?.command == ["sh", "-c", "a b"] && full?.timeout == .minutes(2))
        let plain = try hook(["command": "/bin/dump now"], prefix: "")
        #expect(plain?.command == ["/bin/dump now"] && plain?.timeout == .seconds(30))
        #expect(try plain?.containerID == "c1" && hook(["container": "main"]) == nil)
    }

    @Test(arguments: [
        ["command": "[sh]"], ["command": "[]"], ["command": #"["a", 1]"#],
        ["command": "a", "timeout": "9999h"], ["command": "a", "timeout": "soon"],
        ["command": "a", "container": "other"],
    ])
    func `a hook that cannot run fails the backup`(fields: [String: String]) {
        #expect(throws: BackupError.self) { try hook(fields) }
    }

    @Test(arguments: [
        (#"["/sbin/fsfreeze", "--freeze", "/v"]"#, #"["/sbin/fsfreeze", "-u", "/v"]"#, ""),
        (#"["xfs_freeze", "-f", "/v"]"#, "notify", "notify"),
        ("fsfreeze.sh", #"["fsfreeze", "-u", "/v"]"#, "fsfreeze.sh fsfreeze"),
        (#"["sh", "-c", "dump;/sbin/fsfreeze -f /v"]"#, "thaw", "rejected"),
        (#"["sudo", "fsfreeze", "-f", "/v"]"#, "thaw", "rejected"),
    ])
    func `no hook is seen to freeze a file system`(pre: String, post: String, programs: String) {
        let annotations: JSON = [
            "pre.hook.backup.velero.io/command": .string(pre),
            "post.hook.backup.velero.io/command": .string(post),
        ]
        let hooks = try? [BackupHook](
            of: BackupClaim(VolumeClaim(["metadata": ["name": "data"]]), nil),
            among: [BackupWorld.pod(using: "data", annotations: annotations)])
        #expect(hooks?.map { $0.command[0] }.joined(separator: " ") ?? "rejected" == programs)
    }

    @Test(
        arguments: [
            ("/mnt/a b", .directory), ("s3:https://host:9000/bucket", .s3),
            ("sftp:me@nas:/srv/x", .sftp("me@nas")),
            ("sftp://me@nas:22//x", .sftp("ssh://me@nas:22")),
            ("relative", nil), ("rclone:remote:", nil), ("s3:https://id:key@host/bucket", nil),
            ("sftp://me:secret@nas/x", nil), ("sftp:me:secret@nas:/x", nil), ("sftp:nas", nil),
            ("sftp:-oProxyCommand=x:/y", nil), ("sftp:a b:/y", nil), ("/a\nb", nil),
        ] as [(String, ResticRepository?)])
    func `a repository is a directory, SFTP or S3, without a password`(
        text: String, kind: ResticRepository?
    ) {
        #expect(ResticRepository(text) == kind)
    }

    @Test(arguments: [("keepLast", "0"), ("intervalHours", "daily"), ("secret", "../x")])
    func `a setting that was edited by hand is named`(field: String, value: String) {
        let data: JSON = ["restic.repository": "/x", "restic.\(field)": .string(value)]
        #expect(ResticSettings(ClusterSettings(["data": data]))?.problem?.contains(field) == true)
    }

    @Test func `snapshots that podmesh has not made are passed over`() {
        let own: JSON = [
            "id": .string(String(repeating: "a", count: 64)), "hostname": "default/data",
            "time": "2026-03-01T12:00:00.123456789+01:00", "tags": ["podmesh", "series=s"],
        ]
        #expect(StoredBackup(own)?.time.rfc3339 == "2026-03-01T11:00:00Z")
        for change: JSON in [["tags": ["other"]], ["id": "--help"], ["hostname": "\u{1B}[2J"]] {
            #expect(StoredBackup(own.merged(with: change)) == nil)
        }
    }
}
