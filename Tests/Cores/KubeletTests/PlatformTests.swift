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

    @Test func `a listing without platforms leaves the list as it is`() {
        world.send(.architectures(["amd64", "arm64"]))
        world.runtime.architectures = [:]
        world.run(for: .minutes(6))
        #expect(published == ["arm64": ["single"]])
    }

    @Test(arguments: [
        (["aarch64"], true), (["arm"], true), (["amd64", ""], true),
        (["386", "riscv64"], false), ([], false),
    ])
    func `an image runs where one of its variants does`(stated: [String], runs: Bool) {
        world.runtime.architectures["single"] = Set(stated)
        world.send(.architectures(["amd64", "arm64"]))
        world.run(for: .minutes(6))
        #expect(published == (runs ? [:] : ["arm64": ["single"]]))
    }

    @Test func `a namespace with many images does not crowd out another`() {
        let many = (0..<10).map { pod in (0..<30).map { "example.com/a:\(pod)-\($0)" } }
        for (index, images) in (many + [["example.com/z:1"]]).enumerated() {
            world.runtime.images.formUnion(images)
            for image in images { world.runtime.architectures[image] = ["amd64"] }
            let containers: [JSON] = images.enumerated().map {
                ["name": .string("c\($0)"), "image": .string($1), "imagePullPolicy": "Never"]
            }
            var pod = makePod("pod-\(index)", spec: ["containers": .array(containers)])
            pod[path: ["metadata", "namespace"]] = index < many.count ? "greedy" : "modest"
            world.apply(pod)
        }
        world.send(.architectures(["amd64", "arm64"]))
        world.run(for: .minutes(6))
        #expect(published?["arm64"]?.count == 256)
        #expect(published?["arm64"]?.contains("example.com/z:1") == true)
    }
}
