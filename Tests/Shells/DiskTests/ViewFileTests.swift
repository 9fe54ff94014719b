import Base
import Disk
import Foundation
import Gossip
import HostSystem
import TestSupport
import Testing

@Suite struct ViewFileTests {
    @Test func `a saved view opens only with the node's key, until it is removed`() async throws {
        let folder = try TestFolder()
        let name = try #require(MachineName("edge"))
        let file = ViewFile(dataDirectory: folder.path, of: name, key: .generate())
        #expect(try file.read() == nil)
        let text = Array("the password".utf8)
        _ = try await withCheckedThrowingContinuation { done in
            file.save({ text }, completion: { done.resume(with: $0) })
        }
        #expect(try file.read() == text)
        #expect(
            try Data(contentsOf: URL(filePath: "\(folder.path)/view")).firstRange(of: text) == nil)
        #expect(throws: ShellError.self) {
            try ViewFile(dataDirectory: folder.path, of: name, key: .generate()).read()
        }
        try file.remove()
        #expect(try file.read() == nil)
    }
}
