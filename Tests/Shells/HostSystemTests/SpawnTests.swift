import Foundation
import HostSystem
import Synchronization
import TestSupport
import Testing

@Suite struct SpawnTests {
    private func whileOpeningDescriptors(_ body: () throws -> Void) rethrows {
        let isDone = Atomic(false)
        let opener = DispatchGroup()
        DispatchQueue.global().async(group: opener) {
            while !isDone.load(ordering: .relaxed) {
                for descriptor in (0..<200).map({ _ in dup(2) }) { close(descriptor) }
            }
        }
        defer {
            isDone.store(true, ordering: .relaxed)
            opener.wait()
        }
        try body()
    }

    /// The fourth is the directory that ls reads.
    private let expected = "0\n1\n2\n3\n"

    @Test func `a command inherits no descriptor that another thread opens`() throws {
        try whileOpeningDescriptors {
            for _ in 1...100 {
                try #require(SystemCommand.run("ls", ["/proc/self/fd"]) == expected)
            }
        }
    }

    @Test func `nor does a detached process`() throws {
        let directory = try TestFolder()
        try whileOpeningDescriptors {
            for number in 1...100 {
                let log = "\(directory.path)/\(number)"
                let child = try DetachedProcess.start(
                    "/bin/ls", ["ls", "/proc/self/fd"], environment: [], log: log)
                waitpid(child, nil, 0)
                try #require(SystemFile.text(of: log) == expected)
            }
        }
    }
}
