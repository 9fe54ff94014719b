import Base
import ContainerRuntime
import Foundation
import HostNetwork
import HostSystem
import NodeConfiguration
import NodeSetup
import PKI
import Testing

/// What `podmesh up` and the daemon make of machines that the end-to-end tests do not have.
@Suite struct NodeSetupTests {
    @Test func `a point-to-point address has an interface`() {
        let listing = "4: ppp0    inet 198.51.100.7 peer 203.0.113.1/32 scope global ppp0"
        #expect(MachineInterface(of: "198.51.100.7", in: listing)?.name == "ppp0")
        #expect(MachineInterface(of: "203.0.113.1", in: listing) == nil)
    }

    @Test func `a token may carry a server`() throws {
        var token = JoinToken.make(fingerprint: String(repeating: "a", count: 64))
        #expect(try JoinToken(parsing: token.description).server == nil)
        token.server = "192.0.2.5:6443"
        #expect(try JoinToken(parsing: token.description) == token)
    }

    @Test func `a Raspberry Pi without the memory controller is told its boot option`() {
        let file = "/boot/firmware/cmdline.txt"
        let problems = CgroupControllers.problems(listing: "cpuset cpu io pids\n", bootFile: file)
        #expect(problems.map(\.fix) == ["sed -i '1s/$/ cgroup_enable=memory/' \(file) && reboot"])
        let legacy = "5:memory:/\n3:cpu,cpuacct:/\n"
        #expect(CgroupControllers.problems(listing: legacy, bootFile: nil).isEmpty)
    }

    @Test func `the runtime's configuration tells its cgroup driver and missing plugins`() {
        let settings = RuntimeSettings(
            parsing: """
                {"containerd": {"defaultRuntimeName": "runc", "runtimes": {
                  "kata": {"options": null}, "runc": {"options": {"SystemdCgroup": true}}}},
                 "cni": {"binDir": "", "binDirs": ["/nonexistent/bin"]}}
                """)
        #expect(settings.usesSystemd && !RuntimeSettings(parsing: "").usesSystemd)
        let problems = settings.problems(containerd: "containerd://2.1.4")
        #expect(problems.map { $0.message.hasSuffix("loopback in /nonexistent/bin") } == [true])
        #expect(
            SystemdSlice(cgroup: "/kubepods/burstable/poda-b").path
                == "/kubepods.slice/kubepods-burstable.slice/kubepods-burstable-poda_b.slice")
    }

    @Test(arguments: [
        ("crun version 1.8.1", "containerd github.com/containerd/containerd 1.6.20~ds1", true),
        ("crun version 1.8.1", "containerd github.com/containerd/containerd/v2 v2.1.4", false),
        ("crun version 1.21", "containerd containerd.io 2.2.0", true),
    ])
    func `an old crun is not used with containerd 2`(crun: String, containerd: String, isOK: Bool) {
        let (crun, containerd) = (Programs.version(in: crun), Programs.version(in: containerd))
        #expect(RuntimeSettings.isSupported(crun: crun, byContainerd: containerd) == isOK)
    }

    @Test func `exceptions are added to a dropping firewall once`() throws {
        let node = try MachineConfiguration(yaml: "{name: a, address: 192.0.2.5}", file: "")
        let firewall = FirewallExceptions(node.network)
        #expect(firewall.script(given: "-P INPUT ACCEPT\n-P FORWARD ACCEPT\n") == nil)
        let policies = "-P INPUT DROP\n-P FORWARD DROP\n"
        let script = try #require(firewall.script(given: policies))
        #expect(script.contains("-A PODMESH-INPUT -i podmesh0 -s 10.244.0.0/16 -j ACCEPT"))
        #expect(firewall.script(given: policies + script.replacing("-I ", with: "-A ")) == nil)
    }

    @Test func `podmesh's CNI file comes first, unless version 0.13 has written one`() throws {
        let directory = NSTemporaryDirectory() + UUID().uuidString
        try Folder.make(directory)
        defer { try? FileTree.remove(directory) }
        #expect(CNIConfiguration.path(in: directory) < "\(directory)/05-cilium.conflist")
        try Data().write(to: URL(filePath: "\(directory)/10-podmesh.conflist"))
        #expect(CNIConfiguration.path(in: directory) == "\(directory)/10-podmesh.conflist")
    }

    private func registries(_ text: String) throws -> Registries {
        let file = NSTemporaryDirectory() + UUID().uuidString
        try Data(text.utf8).write(to: URL(filePath: file))
        defer { unlink(file) }
        return try Registries(contentsOf: file)
    }

    @Test(arguments: [
        ("b:5000, 'https://b:5000/'", ["https://b:5000/v2"]),
        ("localhost:5000", ["http://localhost:5000/v2"]),
        ("docker.io", ["https://registry-1.docker.io/v2"]),
        ("b/v2/hub", ["https://b/v2/hub"]), ("b/hub", ["https://b/hub/v2", "https://b/hub"]),
    ])
    func `an endpoint is completed to its API root`(list: String, urls: [String]) throws {
        #expect(
            try registries("mirrors: {a: {endpoint: [\(list)]}}").mirrors["a"]?.map(\.url) == urls)
    }

    @Test func `credentials may be encoded, and unused fields blank`() throws {
        let access = try registries("configs: {a: {auth: {auth: dTpwOnE=, username: ''}}}").access
        #expect(access["a"]?.username == "u" && access["a"]?.password == "p:q")
    }

    @Test func `a password stays text in containerd's configuration`() throws {
        let configuration = ContainerdConfiguration(
            node: try MachineConfiguration(yaml: "{name: a, address: 192.0.2.5}", file: ""),
            registries: try registries(
                #"configs: {docker.io: {auth: {username: u, password: "a\"\n[b]"}}}"#),
            pluginDirectory: "/usr/lib/cni", runtimes: [], hasBundledSandbox: true)
        let text = try #require(configuration.files["config.toml"])
        #expect(text.contains(#"configs."registry-1.docker.io".auth]"#))
        #expect(text.contains(#"password = "a\"\n[b]""#))
    }

    @Test(arguments: [
        ("mirrors:\n  ../x: {}", ":2:9: mirrors.../x must be named by a host"),
        ("mirrors:\n  a: {endpoint: ['ftp://b']}", ":2:17: mirrors.a.endpoint must list URLs"),
        ("mirrors: {a: {endpoint: [b], rewrite: {^c/(.*): d/$1}}}", "use one rule for all images"),
        ("mirrors: {a: {rewrite: {(.*): d/$1}}}", "mirrors.a.rewrite needs an endpoint"),
        ("configs: {'a:b': {}}", "must be named by a host"),
        ("configs: {'*': {auth: {username: u}}}", "give the credentials for each host"),
        ("configs: {a: {auth: {auth: secret}}}", "must be USERNAME:PASSWORD in base64"),
        ("configs: {a: {tls: {key_file: /k}}}", "needs cert_file"),
        ("config: {}", #":1:1: unknown field "config"; did you mean "configs"?"#),
    ])
    func `a mistake in the registries file has its line`(text: String, message: String) {
        let error = #expect(throws: ConfigurationError.self) { try registries(text) }
        #expect(error?.description.contains(message) == true)
    }
}
