import Base
import HostSystem
import TestSupport
import Testing

@Suite struct SystemCommandTests {
    @Test func `a program that complains at length is read to its end`() throws {
        let script = "head -c 300000 /dev/zero >&2; cat; echo done"
        #expect(try SystemCommand.run("sh", ["-c", script], input: "read\n") == "read\ndone\n")
    }

    @Test func `one that fails is quoted`() throws {
        let error = try #require(throws: ShellError.self) {
            try SystemCommand.run("sh", ["-c", "echo no such table >&2; exit 1"])
        }
        #expect(error.underlying == "no such table")
    }

    @Test func `GNU's timeout is preferred where it stands beside another`() throws {
        let folder = try TestFolder()
        #expect(SystemCommand.timeoutProgram(in: folder.path) == "\(folder.path)/timeout")
        try SystemCommand.run("ln", ["-s", "/bin/true", "\(folder.path)/gnutimeout"])
        #expect(SystemCommand.timeoutProgram(in: folder.path) == "\(folder.path)/gnutimeout")
    }

    @Test func `one that hangs is ended`() throws {
        let error = try #require(throws: ShellError.self) {
            try SystemCommand.run("sh", ["-c", "sleep 60 | cat"], limit: .milliseconds(100))
        }
        #expect(error.underlying?.contains("sending signal TERM") == true)
    }
}
