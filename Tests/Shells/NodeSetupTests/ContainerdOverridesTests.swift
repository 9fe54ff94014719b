import Foundation
import HostSystem
import NodeSetup
import Testing

@Suite struct ContainerdOverridesTests {
    private static let cri = #"plugins."io.containerd.grpc.v1.cri""#

    @Test(arguments: [
        ("password = secret", "invalid TOML at line 2"),
        ("root = '/a'", "root cannot be changed"),
        ("[plugins.'io.containerd.cri.v1.runtime']", "use [\(cri)]"),
        ("[\(cri).registry.mirrors.a]", "registries.yaml"),
        ("\(cri).containerd.default_runtime_name = 'kata'", "install the runtime first"),
        ("oom_score = 'secret'", "config dump"),
    ])
    func `what would break the runtime is rejected`(line: String, message: String) throws {
        let file = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString)
        try "version = 2\n\(line)\n".write(to: file, atomically: false, encoding: .utf8)
        defer { unlink(file.path) }
        let error = try #require(throws: ShellError.self) {
            _ = try ContainerdOverrides(contentsOf: file.path)
        }
        #expect("\(error)".contains(message) && !"\(error)".contains("secret"))
    }
}
