import Base
import JSON
import Kubelet
import Objects
import Testing

@Suite struct AdoptionTests {
    @Test func aRestartedDaemonAdoptsWhatRunsWithoutTouchingIt() {
        let world = World()
        world.runtime.behaviours["web"] = .init(runsFor: .seconds(1), exitCode: 1)
        world.apply(makePod())
        world.run(for: .milliseconds(1_500))
        world.runtime.behaviours["web"] = nil
        world.run(for: .seconds(30))
        let before = world.runtime.trace
        let status = world.pod("web")?.status
        // The runtime may have started them in the second after the one that the API was told.
        for (id, container) in world.runtime.containers where container.state.phase == .running {
            world.runtime.containers[id]?.state.startedAt =
                container.state.startedAt.map { $0 + .seconds(1) }
        }
        world.restartDaemon()
        world.run(for: .minutes(1))
        #expect(world.runtime.trace.dropFirst(before.count).allSatisfy { $0 == "prepare" })
        #expect(world.pod("web")?.status["containerStatuses"] == status?["containerStatuses"])
        #expect(world.pod("web")?.status["conditions"] == status?["conditions"])
        #expect(world.pod("web")?.podIP == "10.244.1.5")
    }

    @Test func anInitContainerThatTheRuntimeHasForgottenIsNotRunAgain() {
        let world = World()
        world.runtime.behaviours["first"] = .init(runsFor: .seconds(1))
        world.apply(
            makePod(spec: [
                "initContainers": [
                    ["name": "first", "image": "busybox"], ["name": "second", "image": "busybox"],
                ]
            ]))
        world.run(for: .seconds(5))
        #expect(world.runtime.trace.last == "start second 0")
        world.runtime.containers = world.runtime.containers.filter {
            $0.value.state.name != "first"
        }
        world.restartDaemon()
        world.run(for: .seconds(5))
        #expect(world.runtime.trace.count { $0.hasPrefix("start") } == 2)
        #expect(world.status(of: "first", in: "web", initial: true)?["ready"] == true)
    }

    @Test func aPodDeletedWhileTheDaemonWasAwayIsEnded() {
        let world = World()
        world.apply(makePod())
        world.run(for: .seconds(1))
        world.objects[ObjectKey(.pods, namespace: "default", name: "web")] = nil
        world.restartDaemon()
        world.run(for: .seconds(5))
        #expect(world.marks.contains("orphan ended"))
        #expect(world.runtime.sandboxes.isEmpty)
        #expect(world.runtime.containers.isEmpty)
    }

    @Test func whatIsLeftOfAPodThatNeverHadASandboxIsRemoved() {
        let world = World()
        let paths = ["/var/log/pods/default_gone_uid-gone", "/var/lib/podmesh/pods/uid-gone"]
        world.runtime.directories = Set(paths)
        world.apply(makePod())
        world.restartDaemon()
        world.run(for: .seconds(5))
        #expect(world.runtime.removed == [paths[1]])
        #expect(world.runtime.directories.isDisjoint(with: paths))
        #expect(world.pod("web")?.isReady == true)
    }

    @Test func afterAPowerCutOldSandboxesGoAndThePodComesBackWithTheNextAttempt() {
        let world = World()
        world.apply(makePod())
        world.apply(makePod("gone"))
        world.run(for: .seconds(1))
        world.objects[ObjectKey(.pods, namespace: "default", name: "gone")] = nil
        world.cutPower()
        world.run(for: .seconds(10))
        #expect(world.runtime.trace.contains("runSandbox 1"))
        #expect(world.runtime.sandboxes.count == 1)
        #expect(world.runtime.sandboxes.values.first?.attempt == 1)
        #expect(world.pod("web")?.isReady == true)
        let status = world.status(of: "web", in: "web")
        #expect(status?["restartCount"] == 1)
        #expect(status?["lastState"]?["terminated"]?["exitCode"] == 255)
        #expect(world.events.contains { $0.reason == "SandboxChanged" })
        #expect(world.illegal.isEmpty)
    }

    @Test func logsGoAlthoughTheRuntimeHasForgottenTheirContainers() {
        let world = World()
        world.apply(makePod())
        for _ in 0..<4 {
            world.run(for: .seconds(10))
            world.cutPower()
        }
        world.run(for: .seconds(10))
        #expect(world.status(of: "web", in: "web")?["restartCount"] == 4)
        let logs = "/var/log/pods/default_web_uid-web/web"
        let messages = "\(world.configuration.podRoot)/uid-web/containers/web"
        let expected = (0..<3).flatMap { ["\(logs)/\($0).log", "\(messages)/\($0)"] }
        #expect(world.runtime.removedLogs == expected)
    }

    @Test func afterAPowerCutAPodIsPendingUntilItsSidecarsHaveStarted() {
        let world = World()
        let probe: JSON = ["exec": ["command": ["up"]], "periodSeconds": 1, "failureThreshold": 60]
        let sidecar: JSON = [
            "name": "proxy", "image": "busybox", "restartPolicy": "Always", "startupProbe": probe,
        ]
        world.apply(makePod(spec: ["initContainers": [sidecar]]))
        world.run(for: .seconds(5))
        #expect(world.pod("web")?.phase == "Running")
        world.runtime.execExitCodes["up"] = 1
        world.cutPower()
        world.run(for: .seconds(10))
        #expect(world.pod("web")?.phase == "Pending")
        world.runtime.execExitCodes["up"] = 0
        world.run(for: .seconds(5))
        #expect(world.pod("web")?.phase == "Running")
    }

    @Test func afterAPowerCutAPodThatMustNotRestartHasFailed() {
        let world = World()
        world.apply(makePod(spec: ["restartPolicy": "Never"]))
        world.run(for: .seconds(1))
        world.cutPower()
        world.run(for: .seconds(10))
        #expect(world.pod("web")?.phase == "Failed")
        #expect(!world.runtime.trace.contains("runSandbox 1"))
        #expect(!world.events.contains { $0.reason == "SandboxChanged" })
    }

    @Test func aFinishedPodStaysFinishedThroughARestart() {
        let world = World()
        world.runtime.behaviours["web"] = .init(runsFor: .seconds(1))
        world.apply(makePod(spec: ["restartPolicy": "OnFailure"]))
        world.run(for: .seconds(3))
        let status = world.pod("web")?.status
        world.restartDaemon()
        world.run(for: .seconds(10))
        #expect(world.pod("web")?.status == status)
        #expect(world.runtime.trace.count { $0.hasPrefix("runSandbox") } == 1)
        #expect(!world.events.contains { $0.reason == "SandboxChanged" })
        world.delete("web")
        world.run(for: .seconds(5))
        #expect(world.pod("web") == nil)
        #expect(world.runtime.sandboxes.isEmpty)
    }

    @Test func aDaemonRestartedAtAnyMomentOfAStartEndsWithOneRunningContainer() {
        for milliseconds in stride(from: 0, through: 140, by: 3) {
            let world = World()
            world.run(for: .seconds(1))
            world.apply(makePod())
            world.run(for: .milliseconds(Int64(milliseconds)))
            world.restartDaemon()
            world.run(for: .seconds(10))
            #expect(world.pod("web")?.isReady == true, "restarted after \(milliseconds) ms")
            let running = world.runtime.containers.values.count { $0.state.phase == .running }
            #expect(running == 1)
            #expect(world.runtime.sandboxes.count == 1)
            #expect(world.illegal.isEmpty)
        }
    }

    @Test func aContainerThatEndsUnnoticedIsFoundByTheNextList() {
        let world = World()
        world.apply(makePod())
        world.run(for: .seconds(1))
        world.runtime.end("c2", exitCode: 9, world.wall)
        world.run(for: .seconds(3))
        #expect(world.status(of: "web", in: "web")?["restartCount"] == 1)
        #expect(world.pod("web")?.isReady == true)
    }

    @Test func aDeadSandboxIsReplacedAndTheContainersStartAgain() {
        let world = World()
        world.apply(makePod())
        world.run(for: .seconds(1))
        world.runtime.loseProcesses(world.wall)
        world.run(for: .seconds(5))
        #expect(world.pod("web")?.isReady == true)
        #expect(world.pod("web")?.podIP == "10.244.1.6")
        #expect(world.pod("web")?.status["podIPs"] == [["ip": "10.244.1.6"]])
    }

    @Test(arguments: ["Always", "OnFailure", "Never"])
    func aNewImageRestartsTheContainerInItsSandboxWhateverThePolicy(policy: String) {
        let world = World()
        world.runtime.images.insert("busybox:2")
        world.apply(makePod(spec: ["restartPolicy": .string(policy)]))
        world.run(for: .seconds(1))
        changeImage(world)
        world.run(for: .seconds(5))
        let image = world.status(of: "web", in: "web")?["image"]
        #expect(image == "docker.io/library/busybox:2")
        #expect(world.pod("web")?.isReady == true)
        #expect(world.runtime.sandboxes.count == 1)
    }

    @Test func aNewImageIsNotMadeToWaitForTheCrashesOfTheOldOne() {
        let world = World()
        world.runtime.images.insert("busybox:2")
        world.runtime.behaviours["web"] = .init(runsFor: .seconds(1), exitCode: 1)
        world.apply(makePod())
        world.run(for: .minutes(5))
        #expect(
            world.status(of: "web", in: "web")?["state"]?["waiting"]?["reason"]
                == "CrashLoopBackOff")
        world.runtime.behaviours["web"] = nil
        changeImage(world)
        world.run(for: .seconds(1))
        #expect(world.pod("web")?.isReady == true)
    }

    private func changeImage(_ world: World) {
        var changed = world.objects[ObjectKey(.pods, namespace: "default", name: "web")] ?? [:]
        changed["spec"]?["containers"] = [["name": "web", "image": "busybox:2"]]
        world.apply(changed)
    }

    @Test func aReadyContainerStaysReadyUntilTheProbesOfANewDaemonSayOtherwise() {
        let world = World()
        let probe: JSON = ["exec": ["command": ["check"]], "periodSeconds": 2]
        world.apply(
            makePod(spec: [
                "containers": [
                    [
                        "name": "web", "image": "busybox", "startupProbe": probe,
                        "readinessProbe": probe,
                    ]
                ]
            ]))
        world.run(for: .seconds(5))
        #expect(world.pod("web")?.isReady == true)
        world.runtime.execExitCodes["check"] = 1
        world.restartDaemon()
        for _ in 0..<3 {
            world.run(for: .seconds(1))
            #expect(world.pod("web")?.isReady == true)
            #expect(world.status(of: "web", in: "web")?["started"] == true)
        }
        world.run(for: .seconds(3))
        #expect(world.pod("web")?.isReady == false)
    }

    @Test func aPodThatANewDaemonEndsAtOnceIsNotPending() {
        let world = World()
        world.runtime.behaviours["web"] = .init(ignoresTerm: true)
        world.apply(makePod())
        world.run(for: .seconds(3))
        // Its time was over while no daemon ran.
        let key = ObjectKey(.pods, namespace: "default", name: "web")
        world.objects[key]?["spec"]?["activeDeadlineSeconds"] = 1
        world.restartDaemon()
        world.run(for: .minutes(1))
        #expect(world.phases["web"] == ["", "Pending", "Running", "Failed"])
        #expect(world.brokenRules.isEmpty, "\(world.brokenRules)")
    }
}
