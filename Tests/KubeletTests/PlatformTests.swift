import Base
import JSON
import Kubelet
import Objects
import Testing

@Suite struct PlatformTests {
    private let world = World()

    private var published: [String: Set<String>]? {
        world.objects[ObjectKey(.nodes, name: "machine-1")].map(Node.init)?.unsupportedImages
    }

    init() {
        world.runtime.images = ["both", "single", "unknown"]
        world.runtime.architectures = ["both": ["amd64", "arm64"], "single": ["amd64"]]
        world.run(for: .minutes(6))
    }

    @Test func `only a mixed cluster lists the images that lack an architecture`() {
        for all: Set<String> in [["amd64"], ["amd64", "arm64", "z80"], ["arm64"]] {
            world.send(.architectures(all))
            world.run(for: .seconds(2))
            #expect(published == (all.count > 1 ? ["arm64": ["single"]] : [:]))
        }
    }

    @Test func `a daemon that cannot list images leaves the list as it is`() {
        world.send(.architectures(["amd64", "arm64"]))
        world.run(for: .seconds(2))
        world.restartDaemon(hasRuntime: false)
        world.send(.architectures(["amd64", "arm64"]))
        world.run(for: .seconds(10))
        #expect(published == ["arm64": ["single"]])
    }
}
