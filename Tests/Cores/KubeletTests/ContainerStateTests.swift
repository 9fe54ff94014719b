import Base
import JSON
import Kubelet
import Objects
import Testing

/// What `kubectl describe` shows of a container: its state, the reasons, and messages.
@Suite struct ContainerStateTests {
    private func pod(_ container: JSON, spec: JSON = [:]) -> JSON {
        var full: JSON = ["name": "web", "image": "busybox"]
        for (field, value) in container.object ?? [:] { full[field] = value }
        var whole = spec
        whole["containers"] = [full]
        return makePod(spec: whole)
    }

    @Test func theEndOfTheLogIsTheMessageOfAContainerThatFailedWithoutOne() {
        let world = World()
        world.runtime.behaviours["web"] = .init(runsFor: .seconds(1), exitCode: 1)
        let log = "/var/log/pods/default_web_uid-web/web/0.log"
        world.runtime.files[log] = Array(
            """
            2026-11-21T17:00:00.1Z stdout F starting
            2026-11-21T17:00:00.2Z stderr P out of
            2026-11-21T17:00:00.2Z stderr F  cheese

            """.utf8)
        world.apply(
            pod(
                ["terminationMessagePolicy": "FallbackToLogsOnError"],
                spec: ["restartPolicy": "Never"]))
        world.run(for: .seconds(3))
        let ended = world.status(of: "web", in: "web")?["state"]?["terminated"]
        #expect(ended?["message"] == "starting\nout of cheese\n")
        #expect(ended?["reason"] == "Error")
    }

    @Test(arguments: [("File", 1), ("FallbackToLogsOnError", 0)])
    func theLogIsNoMessageWithPolicyFileNorAfterSuccess(policy: String, code: Int) {
        let world = World()
        world.runtime.behaviours["web"] = .init(runsFor: .seconds(1), exitCode: Int32(code))
        world.runtime.files["/var/log/pods/default_web_uid-web/web/0.log"] = Array(
            "2026-11-21T17:00:00.1Z stdout F words\n".utf8)
        world.apply(
            pod(
                ["terminationMessagePolicy": .string(policy)], spec: ["restartPolicy": "Never"]))
        world.run(for: .seconds(3))
        let ended = world.status(of: "web", in: "web")?["state"]?["terminated"]
        #expect(ended?["exitCode"] == .integer(Int64(code)))
        #expect(ended?["message"] == nil)
    }

    @Test func onlyTheLastLinesOfALongLogAreTheMessage() {
        let lines = (1...200).map { "2026-11-21T17:00:00.1Z stdout F line \($0)" }
        let bytes = Array((lines.joined(separator: "\n") + "\n").utf8)
        let world = World()
        world.runtime.behaviours["web"] = .init(runsFor: .seconds(1), exitCode: 1)
        world.runtime.files["/var/log/pods/default_web_uid-web/web/0.log"] = bytes
        world.apply(
            pod(
                ["terminationMessagePolicy": "FallbackToLogsOnError"],
                spec: ["restartPolicy": "Never"]))
        world.run(for: .seconds(3))
        let ended = world.status(of: "web", in: "web")?["state"]?["terminated"]
        let text = ended?["message"]?.string ?? ""
        #expect(text.hasPrefix("line 121\n"))
        #expect(text.hasSuffix("line 200\n"))
    }

    @Test(arguments: [
        (
            "Busybox",
            "invalid reference format: repository name (library/Busybox) must be lowercase"
        ),
        ("busybox:", "invalid reference format"), ("a//b", "invalid reference format"),
        ("busybox@sha256:12", "invalid reference format"), ("", "invalid reference format"),
        ("busy box", "invalid reference format"), ("-busybox", "invalid reference format"),
    ])
    func anImageNameThatNobodyCanAskForIsRefusedAtOnce(image: String, fault: String) {
        let world = World()
        world.apply(pod(["image": .string(image)]))
        world.run(for: .seconds(1))
        let waiting = world.status(of: "web", in: "web")?["state"]?["waiting"]
        let text = "Failed to apply default image tag \"\(image)\": "
            + "couldn't parse image name \"\(image)\": \(fault)"
        #expect(waiting?["reason"] == "InvalidImageName")
        #expect(waiting?["message"] == .string(text))
        #expect(world.events.contains { $0 == ("InspectFailed", text) })
        #expect(world.events.contains { $0 == ("Failed", "Error: InvalidImageName") })
        #expect(!world.runtime.trace.contains { $0.hasPrefix("imageStatus") })
    }

    @Test(arguments: [
        "busybox", "busybox:1.36", "docker.io/library/busybox", "localhost:5000/a/b_c/d--e:T.1",
        "registry.example.com/x@sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa",
        "[::1]:5000/x",
    ])
    func namesOfImagesOfAllFormsAreAskedFor(image: String) {
        let world = World()
        world.apply(pod(["image": .string(image)]))
        world.run(for: .seconds(1))
        #expect(world.runtime.trace.contains("imageStatus \(image)"))
    }

    @Test func theEndsOfContainersAreCountedOnce() {
        let world = World()
        world.runtime.behaviours["first"] = .init(runsFor: .seconds(1), exitCode: 0)
        world.runtime.behaviours["web"] = .init(runsFor: .seconds(1), exitCode: 3)
        world.apply(
            pod(
                [:],
                spec: [
                    "restartPolicy": "Never",
                    "initContainers": [["name": "first", "image": "busybox"]],
                ]))
        world.run(for: .seconds(10))
        world.delete("web")
        world.run(for: .seconds(10))
        let counts = world.core.terminations.sorted
        let first = TerminationCounts.End(
            containerType: "init_container", exitCode: 0, reason: "Completed")
        let web = TerminationCounts.End(containerType: "container", exitCode: 3, reason: "Error")
        #expect(counts.map(\.end) == [web, first])
        #expect(counts.map(\.count) == [1, 1])
    }

    @Test func aContainerThatTheKernelEndedForMemorySaysSo() {
        let world = World()
        world.apply(pod([:], spec: ["restartPolicy": "Never"]))
        world.run(for: .seconds(1))
        world.runtime.end("c2", exitCode: 137, world.wall, reason: "OOMKilled")
        world.send(.containerExited(id: "c2"))
        world.run(for: .seconds(1))
        let ended = world.status(of: "web", in: "web")?["state"]?["terminated"]
        #expect(ended?["reason"] == "OOMKilled")
        #expect(ended?["exitCode"] == 137)
        #expect(world.pod("web")?.phase == "Failed")
    }

    @Test func anInitContainerWhoseMemoryRanOutHasFailedWhateverItSays() {
        let world = World()
        let first: JSON = ["name": "first", "image": "busybox"]
        world.apply(pod([:], spec: ["restartPolicy": "Never", "initContainers": [first]]))
        world.run(for: .seconds(1))
        world.runtime.end("c2", exitCode: 0, world.wall, reason: "OOMKilled")
        world.send(.containerExited(id: "c2"))
        world.run(for: .seconds(1))
        #expect(world.pod("web")?.phase == "Failed")
        #expect(world.status(of: "first", in: "web", initial: true)?["ready"] == false)
    }

    @Test func aContainerThatTheRuntimeCannotMakeShowsCreateContainerError() {
        let world = World()
        world.runtime.createErrors["web"] = "rpc error: code = Unknown desc = no such device"
        world.apply(pod([:]))
        world.run(for: .seconds(1))
        let waiting = world.status(of: "web", in: "web")?["state"]?["waiting"]
        #expect(waiting?["reason"] == "CreateContainerError")
        #expect(waiting?["message"] == "rpc error: code = Unknown desc = no such device")
        #expect(world.pod("web")?.phase == "Pending")
        world.runtime.createErrors = [:]
        world.run(for: .minutes(1))
        #expect(world.pod("web")?.isReady == true)
        #expect(world.status(of: "web", in: "web")?["restartCount"] == 0)
    }

    @Test func aMissingSecretShowsCreateContainerConfigErrorUntilItIsThere() {
        let world = World()
        let source: JSON = ["secretKeyRef": ["name": "login", "key": "user"]]
        world.apply(pod(["env": [["name": "USER", "valueFrom": source]]]))
        world.run(for: .seconds(1))
        let waiting = world.status(of: "web", in: "web")?["state"]?["waiting"]
        #expect(waiting?["reason"] == "CreateContainerConfigError")
        #expect(waiting?["message"] == "secret \"login\" not found")
        world.put(.secrets, "login", ["user": "YWxpY2U="], kind: "Secret")
        world.run(for: .seconds(1))
        #expect(world.pod("web")?.isReady == true)
    }

    @Test func aPodBeyondItsActiveDeadlineFailsAsAWhole() {
        let world = World()
        world.apply(pod([:], spec: ["activeDeadlineSeconds": 30]))
        world.run(for: .seconds(20))
        world.restartDaemon()
        world.run(for: .seconds(9))
        #expect(world.pod("web")?.phase == "Running")
        world.run(for: .seconds(3))
        #expect(world.pod("web")?.phase == "Failed")
        #expect(world.pod("web")?.status["reason"] == "DeadlineExceeded")
        #expect(
            world.pod("web")?.status["message"]
                == "Pod was active on the node longer than the specified deadline")
        let event = world.eventDocuments.first { $0["reason"] == "DeadlineExceeded" }
        #expect(event?["type"] == "Normal")
        #expect(!world.runtime.containers.values.contains { $0.state.phase == .running })
    }

    @Test func `the active deadline of a Pod from before the boot follows a clock step`() {
        let world = World()
        world.apply(pod([:], spec: ["activeDeadlineSeconds": 3_600]))
        world.run(for: .seconds(20))
        world.clockStep = .minutes(-100_000)
        world.restartDaemon()
        world.run(for: .seconds(10))
        #expect(world.pod("web")?.phase == "Running")
        world.clockStep = .minutes(70)
        world.run(for: .seconds(10))
        #expect(world.pod("web")?.status["reason"] == "DeadlineExceeded")
    }

    @Test func aPodOutOfTimeIsUnreadyAtOnceAndSaysWhyWhenItHasEnded() {
        let world = World()
        world.runtime.behaviours["web"] = .init(ignoresTerm: true)
        world.apply(pod([:], spec: ["activeDeadlineSeconds": 5]))
        world.run(for: .seconds(4))
        #expect(world.pod("web")?.isReady == true)
        world.run(for: .seconds(4))
        #expect(world.pod("web")?.phase == "Running")
        #expect(world.pod("web")?.condition("Ready")?.isTrue == false)
        #expect(world.pod("web")?.condition("ContainersReady")?.reason == "PodFailed")
        #expect(world.pod("web")?.status["reason"] == nil)
        world.run(for: .seconds(30))
        #expect(world.pod("web")?.phase == "Failed")
        #expect(world.pod("web")?.status["reason"] == "DeadlineExceeded")
    }

    @Test func anImageThatCannotBeLookedForSaysSo() {
        let world = World()
        world.runtime.inspectError = RuntimeError(.other, "broken")
        world.apply(pod([:]))
        world.run(for: .seconds(1))
        let waiting = world.status(of: "web", in: "web")?["state"]?["waiting"]
        #expect(waiting?["reason"] == "ImageInspectError")
        let text = "Failed to inspect image \"busybox\": broken"
        #expect(world.events.contains { $0 == ("InspectFailed", text) })
        #expect(world.events.contains { $0 == ("Failed", "Error: ImageInspectError") })
    }

    @Test func aBlankThatAnOlderServerStoredIsAnEmptyValue() {
        let world = World()
        let secret = ObjectKey(.secrets, namespace: "default", name: "s")
        world.put(secret, ["kind": "Secret", "data": ["k": .null]])
        let source: JSON = ["secretKeyRef": ["name": "s", "key": "k"]]
        world.apply(pod(["env": [["name": "PASSWORD", "valueFrom": source]]]))
        world.run(for: .seconds(1))
        #expect(world.status(of: "web", in: "web")?["state"]?["running"] != nil)
    }

    @Test func bytesOfAConfigMapAreNoVariable() {
        let world = World()
        let map = ObjectKey(.configMaps, namespace: "default", name: "m")
        world.put(map, ["kind": "ConfigMap", "binaryData": ["k": "YWxpY2U="]])
        let source: JSON = ["configMapKeyRef": ["name": "m", "key": "k"]]
        world.apply(pod(["env": [["name": "USER", "valueFrom": source]]]))
        world.run(for: .seconds(1))
        let waiting = world.status(of: "web", in: "web")?["state"]?["waiting"]
        #expect(waiting?["reason"] == "CreateContainerConfigError")
        #expect(waiting?["message"] == "couldn't find key k in ConfigMap default/m")
    }

    @Test func aContainersResourcesAndMountsStandInItsStatus() {
        let world = World()
        let resources: JSON = ["requests": ["cpu": "100m"], "limits": ["cpu": "1"]]
        world.apply(
            pod(
                [
                    "resources": resources,
                    "volumeMounts": [["name": "data", "mountPath": "/data", "readOnly": true]],
                ], spec: ["volumes": [["name": "data", "emptyDir": [:]]]]))
        world.run(for: .seconds(1))
        let status = world.status(of: "web", in: "web")
        #expect(status?["resources"] == resources)
        #expect(status?["allocatedResources"] == ["cpu": "100m"])
        #expect(
            status?["volumeMounts"] == [
                [
                    "name": "data", "mountPath": "/data", "readOnly": true,
                    "recursiveReadOnly": "Disabled",
                ]
            ])
    }

    @Test(arguments: [
        (
            [
                ["requests": ["cpu": "100m", "memory": "64Mi"], "limits": ["memory": "1Gi"]],
                ["requests": ["cpu": "1"], "limits": ["cpu": "1", "memory": "1Gi"]],
            ],
            ["cpu": "1100m", "memory": "64Mi"],
            ["requests": ["cpu": "1100m", "memory": "64Mi"], "limits": ["memory": "2Gi"]]
        ),
        ([[:], [:]], nil, [:]),
    ] as [([JSON], JSON?, JSON)])
    func thePodsResourcesAreThoseOfItsContainersTogether(
        parts: [JSON], allocated: JSON?, inForce: JSON
    ) {
        let world = World()
        let containers = parts.enumerated().map { index, resources -> JSON in
            ["name": .string("c\(index)"), "image": "busybox", "resources": resources]
        }
        world.apply(makePod(spec: ["containers": .array(containers)]))
        world.run(for: .seconds(1))
        let status = world.pod("web")?.status
        #expect(status?["allocatedResources"] == allocated)
        #expect(status?["resources"] == inForce)
        #expect(world.status(of: "c0", in: "web")?["resources"] == parts.first)
        world.restartDaemon()
        world.run(for: .seconds(1))
        #expect(world.pod("web")?.status["resources"] == inForce)
        #expect(!world.events.contains { $0.reason.hasPrefix("Resize") })
    }

    @Test func aPodWithTheMachinesNetworkHasItsAddressFromTheBeginningToTheEnd() {
        let world = World()
        let container: JSON = ["name": "web", "image": "nothere"]
        world.apply(makePod(spec: ["hostNetwork": true, "containers": [container]]))
        world.run(for: .milliseconds(20))
        #expect(world.runtime.sandboxes.isEmpty)
        #expect(world.pod("web")?.podIP == "10.0.0.1")
        world.run(for: .seconds(1))
        world.delete("web")
        world.run(for: .seconds(1))
        #expect(world.gone["web"]?.podIP == "10.0.0.1")
    }

    @Test func containersAreSortedByNameAndInitContainersAsTheyRun() {
        let world = World()
        func containers(_ names: [String]) -> JSON {
            .array(names.map { ["name": .string($0), "image": "busybox"] })
        }
        world.apply(
            makePod(spec: [
                "initContainers": containers(["z", "y"]), "containers": containers(["b", "a"]),
            ]))
        world.run(for: .milliseconds(20))
        func names(_ list: String) -> [String?] {
            (world.pod("web")?.status[list]?.array ?? []).map { $0["name"]?.string }
        }
        #expect(names("initContainerStatuses") == ["z", "y"])
        #expect(names("containerStatuses") == ["a", "b"])
        let first = world.status(of: "z", in: "web", initial: true)
        #expect(first?["state"]?["waiting"]?["reason"] == "PodInitializing")
    }

    @Test func allReadinessGatesThatAreNotMetAreNamed() {
        let world = World()
        world.apply(
            makePod(spec: ["readinessGates": [["conditionType": "a"], ["conditionType": "b"]]]))
        world.run(for: .seconds(1))
        let messages = ["a", "b"].map {
            "corresponding condition of pod readiness gate \"\($0)\" does not exist."
        }
        #expect(
            world.pod("web")?.condition("Ready")?.message == messages.joined(separator: ", "))
        world.delete("web")
        world.run(for: .seconds(2))
        #expect(world.gone["web"]?.condition("Ready")?.reason == "PodFailed")
    }

    @Test func anImageThatIsPutRightIsNotWaitedFor() {
        let world = World()
        world.apply(pod(["image": "nothere"]))
        world.run(for: .seconds(40))
        let waiting = world.status(of: "web", in: "web")?["state"]?["waiting"]
        #expect(waiting?["reason"] == "ImagePullBackOff")
        var changed = world.objects[ObjectKey(.pods, namespace: "default", name: "web")] ?? [:]
        changed["spec"]?["containers"] = [["name": "web", "image": "busybox"]]
        world.apply(changed)
        world.run(for: .milliseconds(200))
        #expect(world.pod("web")?.isReady == true)
        #expect(world.status(of: "web", in: "web")?["restartCount"] == 0)
    }

    @Test func anImageThatIsImportedMeanwhileIsNotWaitedFor() {
        let world = World()
        world.apply(pod(["image": "nothere"]))
        world.run(for: .minutes(12))
        func pulls() -> Int { world.runtime.trace.count { $0 == "pull nothere" } }
        let before = pulls()
        world.runtime.images.insert("nothere")
        world.run(for: .seconds(61))
        #expect(world.pod("web")?.isReady == true)
        #expect(pulls() == before)
    }
}
