import Base
import Glibc
import HostSystem
import Testing

@Suite struct BlockingSocketTests {
    /// Gives the thread a descriptor table of its own, so that no other test runs short.
    private static func exhaustDescriptors() throws {
        let unshare = unsafeBitCast(
            dlsym(nil, "unshare"), to: (@convention(c) (Int32) -> Int32).self)
        let cloneFiles: Int32 = 0x400
        try #require(unshare(cloneFiles) == 0)
        while dup(STDERR_FILENO) >= 0 {}
    }

    @Test func `a greeting fails when the process is out of file descriptors`() async throws {
        let loopback = try #require(IPv4Address("127.0.0.1"))
        let error = await #expect(throws: ShellError.self) {
            try await onThreadOfItsOwn {
                let endpoint = BlockingSocket.Endpoint(loopback, port: 23_310)
                let server = try BlockingSocket(.tcp, at: endpoint)
                try server.listen()
                let client = try BlockingSocket(.tcp, at: BlockingSocket.Endpoint(loopback))
                try #require(client.connect(to: endpoint, by: .now + .seconds(5)))
                try Self.exhaustDescriptors()
                try server.greet(with: [1], until: .now + .seconds(5))
            }
        }
        #expect(error?.description.contains("accept a connection") == true)
    }
}
