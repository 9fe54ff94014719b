import ContainerRuntime
import Testing

@Suite struct SandboxImageTests {
    @Test(
        arguments: [
            ("", "pause:1"), (#"failed to start sandbox "0a1b": "#, "pause:1"),
            ("invalid value of a Pod's sysctl: ", nil),
        ] as [(String, String?)])
    func `only containerd's own words name the image`(start: String, name: String?) {
        let message = start + #"failed to get sandbox image "pause:1": failed to pull image"#
        #expect(SandboxImage.name(inFailure: message) == name)
    }

    @Test func `containerd 2.3 names it too`() {
        let message = #"failed to pull image "pause:1": failed to pull and unpack image"#
        #expect(SandboxImage.name(inFailure: message) == "pause:1")
    }
}
