import DaemonProcess
import HostSystem
import Testing

@Suite struct ManifestFolderTests {
    private let a = ManifestFolder.File(name: "a", text: [1])
    private let b = ManifestFolder.File(name: "b", text: [2])

    @Test func `a folder that cannot be read for a moment ends no Pod`() {
        var folder = ManifestFolder()
        let told = [
            folder.look([a], departed: []), folder.look(nil, departed: []),
            folder.look([a], departed: []), folder.look([], departed: ["a"]),
        ]
        #expect(told == [[[a]], [], [], [[]]])
    }

    @Test func `nothing is told of one that cannot be read yet`() {
        var folder = ManifestFolder()
        let told = [folder.look(nil, departed: []), folder.look([a], departed: [])]
        #expect(told == [[], [[a]]])
    }

    @Test func `a file that was deleted and put back is missing for a moment`() {
        var folder = ManifestFolder()
        let told = [
            folder.look([a, b], departed: []), folder.look(nil, departed: ["a"]),
            folder.look([a, b], departed: []),
        ]
        #expect(told == [[[a, b]], [], [[b], [a, b]]])
    }
}
