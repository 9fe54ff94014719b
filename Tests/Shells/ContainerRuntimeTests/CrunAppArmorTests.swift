import ContainerRuntime
import Foundation
import HostSystem
import TestSupport
import Testing

/// `test-vms` covers the same with a kernel that has AppArmor.
@Suite struct CrunAppArmorTests {
    private let root: TestFolder
    private let appArmor: CrunAppArmor

    init() throws {
        root = try TestFolder()
        appArmor = CrunAppArmor(root: root.path)
    }

    private func write(_ text: String, to path: String) throws {
        let file = URL(filePath: "\(root.path)/\(path)")
        try FileManager.default.createDirectory(
            at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
        try Data(text.utf8).write(to: file)
    }

    @Test(arguments: [
        ("crun (unconfined)", #""runc": {"options": null}"#, "runc", 0),
        ("lsb_release (enforce)", #""runc": {"options": null}"#, "", 0),
        ("crun (unconfined)", #""kata": {}"#, "", 1),
        ("crun (unconfined)", #""runc": {"options": {"SystemdCgroup": true}}"#, "", 1),
        ("crun (unconfined)", #""runc": {"options": {"BinaryName": "crun"}}"#, "", 1),
    ])
    func `runc replaces a crun that has a profile, or there is a warning`(
        profile: String, other: String, handler: String, warnings: Int
    ) throws {
        try write("man (enforce)\n\(profile)\n", to: "sys/kernel/security/apparmor/profiles")
        let settings = RuntimeSettings(
            parsing: """
                {"containerd": {"defaultRuntimeName": "crun", "runtimes": {
                  "crun": {"options": {"BinaryName": "/usr/bin/crun"}}, \(other)}}}
                """)
        #expect(appArmor.defaultHandler(for: settings) == handler)
        #expect(appArmor.problems(of: settings, podLogDirectory: root.path).count == warnings)
    }

    @Test func `only Pods that run under both profiles are named`() throws {
        for (process, label) in [(1, " (enforce)"), (2, "//&crun (mixed)")] {
            try write("containerd\(label)", to: "proc/\(process)/attr/apparmor/current")
            try write("0::/kubepods-poda_\(process).slice/c", to: "proc/\(process)/cgroup")
            try write("", to: "logs/shop_db-\(process)_a-\(process)/0.log")
        }
        let problems = appArmor.problems(
            of: RuntimeSettings(parsing: ""), podLogDirectory: "\(root.path)/logs")
        #expect(problems.map(\.fix) == ["recreate it: kubectl --namespace shop delete pod db-2"])
    }
}
