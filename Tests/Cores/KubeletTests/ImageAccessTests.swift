import Base
import JSON
import Kubelet
import Objects
import Testing

/// Who may use an image that another Pod's login brought.
@Suite struct ImageAccessTests {
    private let image = "registry.example.com/app:1"

    private func world() -> World {
        let world = World()
        world.runtime.registry.insert(image)
        for (name, password) in [("login", "p"), ("twin", "p"), ("other", "q")] {
            let logins: JSON = [
                "auths": [
                    "registry.example.com": ["username": "u", "password": .string(password)]
                ]
            ]
            world.put(
                ObjectKey(.secrets, namespace: "default", name: name),
                [
                    "kind": "Secret", "metadata": ["name": .string(name), "uid": .string(name)],
                    "data": [".dockerconfigjson": .string(Base64.encode(logins.bytes))],
                ])
        }
        return world
    }

    /// How often the image was pulled once this Pod had its chance.
    private func pulls(
        _ world: World, after name: String, secret: String?, policy: String = "IfNotPresent"
    ) -> Int {
        var spec: JSON = [
            "containers": [
                [
                    "name": "web", "image": .string(image), "imagePullPolicy": .string(policy),
                ]
            ]
        ]
        if let secret { spec["imagePullSecrets"] = [["name": .string(secret)]] }
        world.apply(makePod(name, spec: spec))
        world.run(for: .seconds(2))
        return world.runtime.trace.count { $0 == "pull \(image)" }
    }

    @Test func `who has the login that it was pulled with need not ask again`() {
        let world = world()
        #expect(pulls(world, after: "first", secret: "login") == 1)
        #expect(pulls(world, after: "same", secret: "login") == 1)
        #expect(pulls(world, after: "stranger", secret: nil) == 2)
        #expect(world.runtime.logins.last == [])
    }

    @Test func `the same login in another Secret is as good`() {
        let world = world()
        #expect(pulls(world, after: "first", secret: "login") == 1)
        #expect(pulls(world, after: "second", secret: "twin", policy: "Never") == 1)
        #expect(world.pod("second")?.isReady == true)
    }

    @Test func `a Secret that is missing is named`() {
        let world = world()
        #expect(pulls(world, after: "first", secret: "nothing") == 1)
        let text = "Unable to retrieve some image pull secrets (nothing); "
            + "attempting to pull the image may not succeed."
        #expect(world.events.contains { $0 == ("FailedToRetrieveImagePullSecret", text) })
    }

    @Test func `another login is shown to the registry, and then known`() {
        let world = world()
        #expect(pulls(world, after: "first", secret: "login") == 1)
        #expect(pulls(world, after: "second", secret: "other") == 2)
        #expect(pulls(world, after: "third", secret: "other") == 2)
    }

    @Test func `what the registry gives to everyone is for everyone`() {
        let world = world()
        #expect(pulls(world, after: "open", secret: nil) == 1)
        #expect(pulls(world, after: "closed", secret: "login") == 1)
        #expect(pulls(world, after: "again", secret: nil) == 1)
    }

    @Test func `who may not ask may not have it`() {
        let world = world()
        #expect(pulls(world, after: "first", secret: "login") == 1)
        #expect(pulls(world, after: "never", secret: nil, policy: "Never") == 1)
        let waiting = world.pod("never")?.status["containerStatuses"]?[0]?["state"]?["waiting"]
        #expect(waiting?["reason"] == "ErrImageNeverPull")
        let text = "Container image \"\(image)\" is not present with pull policy of Never"
        #expect(waiting?["message"] == .string(text))
    }

    @Test func `a daemon that starts again knows it still`() {
        let world = world()
        #expect(pulls(world, after: "first", secret: "login") == 1)
        world.restartDaemon()
        world.run(for: .seconds(1))
        #expect(pulls(world, after: "same", secret: "login") == 1)
        #expect(pulls(world, after: "stranger", secret: nil) == 2)
    }

    @Test(arguments: [false, true])
    func `a pull whose result is lost restricts its image, but no imported one`(isImported: Bool) {
        let world = world()
        world.runtime.pullError = RuntimeError(.unavailable, "cut")
        _ = pulls(world, after: "first", secret: "login")
        world.forceDelete("first")
        world.runtime.images.insert(image)
        if isImported { world.runtime.imported.insert(image) }
        world.restartDaemon()
        _ = pulls(world, after: "stranger", secret: nil, policy: "Never")
        #expect(world.pod("stranger")?.isReady == isImported)
    }

    @Test func `Secrets that come anew again and again are not remembered for ever`() {
        let world = world()
        let key = ObjectKey(.secrets, namespace: "default", name: "login")
        for number in 0..<100 {
            var secret = world.objects[key] ?? [:]
            secret["metadata"]?["uid"] = .string("login-\(number)")
            world.put(key, secret)
            let name = "job-\(number)"
            #expect(pulls(world, after: name, secret: "login", policy: "Always") == number + 1)
            world.forceDelete(name)
        }
        #expect(pulls(world, after: "last", secret: "login") == 100)
        let book = world.runtime.files["\(world.configuration.podRoot).images"] ?? []
        #expect((1..<66).contains(book.count { $0 == UInt8(ascii: ",") }))
    }

    @Test func `what is known of images is written by one request after the other`() {
        let world = world()
        let images = [image, "registry.example.com/side"]
        world.runtime.registry.formUnion(images)
        let containers = images.enumerated().map { number, image -> JSON in
            ["name": .string("c\(number)"), "image": .string(image)]
        }
        world.apply(
            makePod(spec: [
                "containers": .array(containers), "imagePullSecrets": [["name": "login"]],
            ]))
        world.run(for: .seconds(2))
        // Each image is recorded before and after its pull. Two of those changes share a write.
        #expect(world.records.count == 3)
        #expect(Set(world.records).count == 3)
    }
}
