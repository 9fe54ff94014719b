import Base
import JSON
import Kubelet
import Objects
import Testing

@Suite struct TerminationTests {
    private func requests(_ world: World, after count: Int) -> [String] {
        world.runtime.trace.dropFirst(count).filter { $0 != "prepare" }
    }

    @Test func aDeletedPodIsStoppedWithItsGraceCleanedUpAndThenRemovedFromTheAPI() {
        let world = World()
        world.apply(makePod())
        world.run(for: .seconds(1))
        let before = world.runtime.trace.count
        world.delete("web")
        world.run(for: .seconds(1))
        #expect(
            requests(world, after: before) == [
                "stop web 30", "exit web 143", "stopSandbox", "removeSandbox", "removeDirectory",
            ])
        #expect(world.pod("web") == nil)
        #expect(world.runtime.sandboxes.isEmpty)
        #expect(world.events.contains { $0 == ("Killing", "Stopping container web") })
    }

    @Test func theLongestGraceMayBeginWithTheClock() {
        let world = World()
        world.apply(makePod(spec: ["terminationGracePeriodSeconds": .integer(.max)]))
        world.run(for: .milliseconds(500))
        world.delete("web", grace: .max)
        world.run(for: .seconds(1))
        #expect(world.runtime.trace.contains("stop web 2147483647"))
    }

    @Test func theVolumesOfAPodGoWhenItHasEndedAndItsLogsStay() {
        let world = World()
        world.runtime.behaviours["web"] = .init(runsFor: .seconds(1))
        world.apply(makePod(spec: ["restartPolicy": "Never"]))
        world.run(for: .seconds(5))
        #expect(world.pod("web")?.phase == "Succeeded")
        #expect(world.runtime.removed == ["/var/lib/podmesh/pods/uid-web"])
        let logs = "/var/log/pods/default_web_uid-web"
        #expect(world.runtime.directories == [logs, "\(logs)/web"])
        world.delete("web")
        world.run(for: .seconds(1))
        #expect(world.pod("web") == nil)
        #expect(world.runtime.directories.isEmpty)
    }

    @Test(arguments: [
        ("Always", 0, "Succeeded"), ("Always", 1, "Failed"), ("OnFailure", 1, "Failed"),
    ])
    func aDeletedPodHasAnEndWhateverItsPolicy(policy: String, code: Int, phase: String) {
        let world = World()
        world.runtime.behaviours["web"] = .init(runsFor: .seconds(1), exitCode: Int32(code))
        world.apply(makePod(spec: ["restartPolicy": .string(policy)]))
        world.run(for: .seconds(5))
        #expect(world.pod("web")?.phase == "Running")
        world.delete("web")
        world.run(for: .seconds(1))
        #expect(world.gone["web"]?.phase == phase)
        #expect(world.brokenRules.isEmpty, "\(world.brokenRules)")
    }

    @Test func whatNeverRanOfADeletedPodCountsAsLost() {
        let world = World()
        world.apply(
            makePod(spec: [
                "containers": [
                    ["name": "web", "image": "busybox"], ["name": "late", "image": "nothere"],
                ]
            ]))
        world.run(for: .seconds(1))
        #expect(world.pod("web")?.phase == "Pending")
        world.delete("web")
        world.run(for: .seconds(1))
        let pod = world.gone["web"]
        #expect(pod?.phase == "Failed")
        let states = (pod?.status["containerStatuses"]?.array ?? []).map {
            $0["state"]?["terminated"]
        }
        #expect(states.map { $0?["reason"] } == ["ContainerStatusUnknown", "Error"])
        #expect(states.map { $0?["exitCode"] } == [137, 143])
    }

    @Test func whatWaitsForAnInitContainerOfADeletedPodIsLeftAsItIs() {
        let world = World()
        world.apply(
            makePod(spec: ["initContainers": [["name": "first", "image": "busybox"]]]))
        world.run(for: .seconds(1))
        world.delete("web")
        world.run(for: .seconds(1))
        let status = world.gone["web"]?.status
        #expect(world.gone["web"]?.phase == "Failed")
        #expect(
            status?["initContainerStatuses"]?[0]?["state"]?["terminated"]?["exitCode"] == 143)
        #expect(
            status?["containerStatuses"]?[0]?["state"]?["waiting"]?["reason"]
                == "PodInitializing")
    }

    @Test func preStopOfASidecarRunsAtOnceAndItsEndWaits() {
        let world = World()
        func hook(_ command: String) -> JSON {
            ["preStop": ["exec": ["command": [.string(command)]]]]
        }
        world.apply(
            makePod(spec: [
                "initContainers": [
                    [
                        "name": "proxy", "image": "busybox", "restartPolicy": "Always",
                        "lifecycle": hook("drain"),
                    ]
                ],
                "containers": [["name": "web", "image": "busybox", "lifecycle": hook("leave")]],
            ]))
        world.run(for: .seconds(1))
        let before = world.runtime.trace.count
        world.delete("web")
        world.run(for: .seconds(1))
        #expect(
            requests(world, after: before).prefix(6) == [
                "exec web leave", "exec proxy drain", "stop web 30", "exit web 143",
                "stop proxy 30", "exit proxy 143",
            ])
    }

    @Test func sidecarsThatOutlastTheGraceEndTogether() {
        let world = World()
        let names = ["a", "b", "c"]
        for name in names { world.runtime.behaviours[name] = .init(ignoresTerm: true) }
        world.apply(
            makePod(spec: [
                "initContainers": .array(
                    names.map {
                        ["name": .string($0), "image": "busybox", "restartPolicy": "Always"]
                    })
            ]))
        world.run(for: .seconds(2))
        let before = world.runtime.trace.count
        world.delete("web")
        world.run(for: .seconds(33))
        #expect(
            requests(world, after: before).filter { $0.hasPrefix("stop ") } == [
                "stop web 30", "stop c 30", "stop b 2", "stop a 2",
            ])
        #expect(world.pod("web") == nil)
    }

    @Test func aPodWhoseFolderStaysSaysWhyUntilItIsGone() {
        let world = World()
        world.apply(makePod())
        world.run(for: .seconds(1))
        world.runtime.removalError = "remove /pods/web: Read-only file system"
        world.delete("web")
        world.run(for: .seconds(10))
        #expect(world.pod("web") != nil)
        let message = "error killing pod: remove /pods/web: Read-only file system"
        #expect(world.events.contains { $0 == ("FailedKillPod", message) })
        world.runtime.removalError = nil
        world.run(for: .seconds(30))
        #expect(world.pod("web") == nil)
    }

    @Test func preStopRunsFirstAndItsTimeCountsAgainstTheGrace() {
        let world = World()
        world.apply(
            makePod(spec: [
                "containers": [
                    [
                        "name": "web", "image": "busybox",
                        "lifecycle": ["preStop": ["sleep": ["seconds": 10]]],
                    ]
                ]
            ]))
        world.run(for: .seconds(1))
        let before = world.runtime.trace.count
        world.delete("web")
        world.run(for: .seconds(9))
        #expect(requests(world, after: before) == [])
        world.run(for: .seconds(2))
        #expect(requests(world, after: before).first == "stop web 20")
    }

    @Test func aHookThatOutlastsTheGraceLeavesTwoSecondsForTerm() {
        let world = World()
        world.apply(
            makePod(spec: [
                "terminationGracePeriodSeconds": 5,
                "containers": [
                    [
                        "name": "web", "image": "busybox",
                        "lifecycle": ["preStop": ["sleep": ["seconds": 60]]],
                    ]
                ],
            ]))
        world.run(for: .seconds(1))
        world.runtime.behaviours["web"] = .init(ignoresTerm: true)
        let before = world.runtime.trace.count
        world.delete("web", grace: 5)
        world.run(for: .seconds(6))
        #expect(requests(world, after: before) == ["stop web 2"])
        world.run(for: .seconds(3))
        #expect(world.pod("web") == nil)
    }

    @Test func anExecHookRunsInTheContainerBeforeTerm() {
        let world = World()
        let hook: JSON = ["exec": ["command": ["/bin/drain", "now"]]]
        world.apply(
            makePod(spec: [
                "containers": [
                    ["name": "web", "image": "busybox", "lifecycle": ["preStop": hook]]
                ]
            ]))
        world.run(for: .seconds(1))
        let before = world.runtime.trace.count
        world.delete("web")
        world.run(for: .seconds(1))
        let expected = ["exec web /bin/drain now", "stop web 30"]
        #expect(requests(world, after: before).prefix(2) == expected[...])
        #expect(world.runtime.execTimeouts["/bin/drain"] == .seconds(34), "until it is killed")
    }

    @Test func podsThatTakeTheirTimeToEndHoldNobodyBack() {
        let world = World()
        world.runtime.behaviours["slow"] = .init(ignoresTerm: true)
        let names = (0..<80).map { "slow-\($0)" }
        for name in names {
            world.apply(
                makePod(name, spec: ["containers": [["name": "slow", "image": "busybox"]]]))
        }
        world.run(for: .seconds(5))
        for name in names { world.delete(name, grace: 60) }
        world.run(for: .seconds(1))
        world.apply(makePod())
        world.run(for: .seconds(2))
        #expect(world.pod("web")?.isReady == true)
        world.run(for: .minutes(2))
        #expect(names.allSatisfy { world.pod($0) == nil })
    }

    @Test func aSecondDeletionWithLessGraceHastensTheStop() {
        let world = World()
        world.apply(makePod())
        world.run(for: .seconds(1))
        world.runtime.behaviours["web"] = .init(ignoresTerm: true)
        world.delete("web")
        world.run(for: .seconds(1))
        world.delete("web", grace: 3)
        world.run(for: .seconds(5))
        #expect(world.runtime.trace.contains("stop web 3"))
        #expect(world.pod("web") == nil)
    }

    @Test func aForceDeletedPodIsEndedSoonAndAnotherOfItsNameMayFollow() {
        let world = World()
        world.runtime.behaviours["web"] = .init(ignoresTerm: true)
        world.apply(makePod())
        world.run(for: .seconds(1))
        world.forceDelete("web")
        world.apply(makePod(uid: "uid-second"))
        world.run(for: .seconds(5))
        #expect(world.marks.contains("pod force-deleted"))
        #expect(world.pod("web")?.isReady == true)
        #expect(world.runtime.sandboxes.values.map(\.podUID) == ["uid-second"])
        #expect(world.illegal.isEmpty)
    }

    @Test func aPodDeletedWhileItStartsLeavesNothing() {
        for milliseconds in stride(from: 0, through: 140, by: 7) {
            let world = World()
            world.run(for: .seconds(1))
            world.apply(makePod())
            world.run(for: .milliseconds(Int64(milliseconds)))
            world.delete("web")
            world.run(for: .seconds(5))
            #expect(world.pod("web") == nil, "deleted after \(milliseconds) ms")
            #expect(world.runtime.sandboxes.isEmpty)
            #expect(world.runtime.containers.isEmpty)
            #expect(world.illegal.isEmpty)
        }
    }

    @Test func aPodThatOnlyFinalizersKeepIsLeftAsItIs() {
        let world = World()
        var pod = makePod()
        pod["metadata"]?["finalizers"] = ["example.com/hold"]
        world.apply(pod)
        world.run(for: .seconds(1))
        world.delete("web")
        world.run(for: .seconds(5))
        let ended = world.pod("web")
        #expect(ended?.phase == "Failed")
        let count = world.runtime.trace.count
        var changed = ended?.json ?? [:]
        changed["metadata"]?["labels"] = ["seen": "yes"]
        world.apply(changed)
        world.run(for: .seconds(5))
        #expect(world.runtime.trace.count == count)
        #expect(world.pod("web")?.status == ended?.status)
    }

    @Test func aFinishedPodIsRemovedWithoutAnotherStop() {
        let world = World()
        world.runtime.behaviours["web"] = .init(runsFor: .seconds(1))
        world.apply(makePod(spec: ["restartPolicy": "Never"]))
        world.run(for: .seconds(3))
        #expect(world.phases["web"]?.last == "Succeeded")
        world.delete("web")
        world.run(for: .seconds(1))
        #expect(world.pod("web") == nil)
        #expect(!world.runtime.trace.contains { $0.hasPrefix("stop web") })
    }
}
