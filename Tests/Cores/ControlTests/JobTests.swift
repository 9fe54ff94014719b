import Base
import Control
import JSON
import Objects
import Testing

@Suite struct JobTests {
    private static let key = ObjectKey(.jobs, namespace: "default", name: "web")
    private static let finalizer = "batch.kubernetes.io/job-tracking"

    private static func job(_ extra: [(String, JSON)]) -> JSON {
        let defaults: [(String, JSON)] = [
            ("parallelism", 2), ("completions", 2), ("backoffLimit", 6),
        ]
        var document = ControlHarness.workload(.jobs, with: defaults + extra)
        document[path: ["spec", "template", "spec", "restartPolicy"]] = "Never"
        return document
    }

    private static func running(
        _ extra: [(String, JSON)] = [], seed: UInt64 = 1
    ) -> ControlHarness {
        var cluster = ControlHarness.cluster(seed: seed)
        cluster.user { $0.must(.create(.jobs, job(extra))) }
        cluster.settle()
        return cluster
    }

    private static func end(
        _ pods: [Pod], _ phase: String, code: Int64 = 0, _ cluster: inout ControlHarness
    ) {
        let end = cluster.wall.rfc3339
        for pod in pods {
            cluster.user {
                _ = try? $0.patch(
                    pod.key,
                    [
                        "status": [
                            "phase": .string(phase),
                            "conditions": [["type": "Ready", "status": "False"]],
                            "containerStatuses": [
                                [
                                    "name": "c",
                                    "state": [
                                        "terminated": [
                                            "exitCode": .integer(code),
                                            "finishedAt": .string(end),
                                        ]
                                    ],
                                ]
                            ],
                        ]
                    ])
            }
        }
        cluster.settle()
    }

    private static func status(_ cluster: ControlHarness) -> JSON {
        cluster.api[key]?["status"] ?? [:]
    }

    private static func conditions(_ cluster: ControlHarness) -> [String: String] {
        var result: [String: String] = [:]
        for condition in status(cluster)["conditions"]?.array ?? []
        where condition["status"]?.string == "True" {
            result[condition["type"]?.string ?? ""] = condition["reason"]?.string
        }
        return result
    }

    private static func index(_ pod: Pod) -> String? {
        pod.metadata.annotations["batch.kubernetes.io/job-completion-index"]
    }

    @Test func itEndsWhenEnoughPodsHaveSucceeded() {
        var cluster = Self.running()
        #expect(cluster.pods().count == 2)
        #expect(cluster.pods().allSatisfy { $0.metadata.finalizers == [Self.finalizer] })
        #expect(Self.status(cluster)["active"]?.integer == 2)
        #expect(Self.status(cluster)["startTime"] != nil)
        Self.end([cluster.pods()[0]], "Succeeded", &cluster)
        #expect(Self.status(cluster)["succeeded"]?.integer == 1)
        #expect(Self.conditions(cluster).isEmpty)
        Self.end(cluster.pods(), "Succeeded", &cluster)
        let status = Self.status(cluster)
        #expect(status["succeeded"]?.integer == 2)
        #expect(status["active"] == nil)
        #expect(status["completionTime"] != nil)
        #expect(status["conditions"]?[0]?["lastProbeTime"] != nil)
        #expect(status["uncountedTerminatedPods"] == [:])
        #expect(
            Self.conditions(cluster) == [
                "SuccessCriteriaMet": "CompletionsReached", "Complete": "CompletionsReached",
            ])
        #expect(cluster.api.all(.pods).allSatisfy { Pod($0).metadata.finalizers.isEmpty })
        #expect(cluster.api.all(.pods).count == 2)
    }

    @Test func aFailureIsMadeUpForAfterAPause() {
        var cluster = Self.running()
        let started = cluster.now
        Self.end([cluster.pods()[0]], "Failed", code: 1, &cluster)
        #expect(cluster.pods().count == 1)
        cluster.run(for: .seconds(11))
        cluster.settle()
        #expect(cluster.pods().count == 2)
        #expect(cluster.now - started >= .seconds(10))
        #expect(Self.status(cluster)["failed"]?.integer == 1)
    }

    @Test(arguments: 1...5 as ClosedRange<UInt64>, ["TerminatingOrFailed", "Failed"])
    func tooManyFailuresEndIt(_ seed: UInt64, _ replacement: String) {
        var cluster = Self.running(
            [("backoffLimit", 0), ("podReplacementPolicy", .string(replacement))], seed: seed)
        Self.end([cluster.pods()[0]], "Failed", code: 1, &cluster)
        #expect(
            Self.conditions(cluster) == [
                "FailureTarget": "BackoffLimitExceeded", "Failed": "BackoffLimitExceeded",
            ])
        #expect(cluster.pods().isEmpty)
        // The other Pod was stopped with the Job.
        #expect(Self.status(cluster)["failed"]?.integer == 2)
        #expect(Self.status(cluster)["uncountedTerminatedPods"] == [:])
    }

    @Test func numbersAreGivenOnce() {
        var cluster = Self.running([
            ("completionMode", "Indexed"), ("completions", 4), ("parallelism", 2),
        ])
        let pods = cluster.pods()
        #expect(Set(pods.compactMap(Self.index)) == ["0", "1"])
        let first = pods.first { Self.index($0) == "0" }
        #expect(first?.hostname == "web-0")
        #expect(first?.metadata.name.hasPrefix("web-0-") ?? false)
        #expect(
            first?.containers[0].json["env"]?[0]?["name"]?.string == "JOB_COMPLETION_INDEX")
        Self.end(pods, "Succeeded", &cluster)
        #expect(Self.status(cluster)["completedIndexes"]?.string == "0,1")
        #expect(Set(cluster.pods().compactMap(Self.index)) == ["2", "3"])
        Self.end(cluster.pods(), "Succeeded", &cluster)
        #expect(Self.status(cluster)["completedIndexes"]?.string == "0-3")
        #expect(Self.status(cluster)["succeeded"]?.integer == 4)
        #expect(Self.conditions(cluster)["Complete"] != nil)
    }

    @Test func numbersFailForThemselves() {
        var cluster = Self.running([
            ("completionMode", "Indexed"), ("backoffLimitPerIndex", 0),
            ("backoffLimit", 2_147_483_647),
        ])
        let pods = cluster.pods()
        Self.end(pods.filter { Self.index($0) == "0" }, "Failed", code: 1, &cluster)
        #expect(Self.status(cluster)["failedIndexes"]?.string == "0")
        #expect(Self.conditions(cluster).isEmpty)
        Self.end(pods.filter { Self.index($0) == "1" }, "Succeeded", &cluster)
        #expect(Self.conditions(cluster)["Failed"] == "FailedIndexes")
        #expect(Self.status(cluster)["completedIndexes"]?.string == "1")
    }

    @Test func aSuccessPolicyEndsItEarly() {
        var cluster = Self.running([
            ("completionMode", "Indexed"), ("completions", 3), ("parallelism", 3),
            ("successPolicy", ["rules": [["succeededIndexes": "0"]]]),
        ])
        Self.end(cluster.pods().filter { Self.index($0) == "0" }, "Succeeded", &cluster)
        #expect(Self.conditions(cluster)["Complete"] == "SuccessPolicy")
        #expect(cluster.pods().isEmpty)
        #expect(Self.status(cluster)["succeeded"]?.integer == 1)
    }

    @Test func aRuleThatNamesNoNumberOfTheJobNeverMatches() {
        let cluster = Self.running([
            ("completionMode", "Indexed"), ("completions", 3), ("parallelism", 3),
            ("successPolicy", ["rules": [["succeededIndexes": "7"]]]),
        ])
        #expect(Self.conditions(cluster).isEmpty)
        #expect(cluster.pods().count == 3)
    }

    /// As many as there may be: nothing is done for each of them.
    @Test func aJobMayHaveTwoThousandMillionNumbers() {
        var cluster = Self.running([
            ("completionMode", "Indexed"), ("completions", 2_147_483_647),
            ("successPolicy", ["rules": [["succeededIndexes": "0-2147483646"]]]),
        ])
        #expect(cluster.pods().compactMap(Self.index).sorted() == ["0", "1"])
        Self.end(cluster.pods().filter { Self.index($0) == "0" }, "Succeeded", &cluster)
        #expect(cluster.pods().compactMap(Self.index).sorted() == ["1", "2"])
        #expect(Self.conditions(cluster).isEmpty)
    }

    @Test func aNumbersFailuresOutliveTheirPods() {
        var cluster = Self.running([
            ("completionMode", "Indexed"), ("completions", 1), ("parallelism", 1),
            ("backoffLimitPerIndex", 1), ("backoffLimit", 2_147_483_647),
        ])
        let first = cluster.pods()[0].key
        Self.end(cluster.pods(), "Failed", code: 1, &cluster)
        cluster.user { $0.must(.delete(first)) }
        cluster.settle()
        #expect(cluster.pods().isEmpty)
        cluster.run(for: .seconds(15))
        let annotations = cluster.pods().first?.metadata.annotations
        #expect(annotations?["batch.kubernetes.io/job-index-failure-count"] == "1")
        #expect(cluster.api[first] == nil)
        #expect(Self.status(cluster)["failed"]?.integer == 1)
        Self.end(cluster.pods(), "Failed", code: 1, &cluster)
        #expect(Self.conditions(cluster)["Failed"] == "FailedIndexes")
    }

    @Test func countsThatSomebodyWroteOnAPodDoNotOverflow() {
        var cluster = Self.running([
            ("completionMode", "Indexed"), ("completions", 1), ("parallelism", 1),
            ("backoffLimitPerIndex", 3), ("backoffLimit", 2_147_483_647),
        ])
        let key = "batch.kubernetes.io/job-index-ignored-failure-count"
        for _ in 0..<2 {
            let annotations: JSON = [key: .string(String(Int.max))]
            let pod = cluster.pods()[0].key
            cluster.user { $0.must(.patch(pod, ["metadata": ["annotations": annotations]])) }
            Self.end(cluster.pods(), "Failed", code: 1, &cluster)
            cluster.run(for: .seconds(30))
            cluster.settle()
        }
        #expect(cluster.pods().count == 1)
    }

    @Test func aPolicyDecidesWhatAFailureMeans() {
        let exit: JSON = ["operator": "In", "values": [3]]
        let rules: JSON = [
            ["action": "Ignore", "onPodConditions": [["type": "DisruptionTarget"]]],
            ["action": "FailJob", "onExitCodes": exit],
        ]
        var cluster = Self.running([
            ("podFailurePolicy", ["rules": rules]), ("podReplacementPolicy", "Failed"),
            ("backoffLimit", 0),
        ])
        let pod = cluster.pods()[0]
        let target: JSON = [["type": "DisruptionTarget", "status": "True"]]
        cluster.user { _ = try? $0.patch(pod.key, ["status": ["conditions": target]]) }
        Self.end([pod], "Failed", code: 137, &cluster)
        #expect(Self.conditions(cluster).isEmpty)
        #expect(Self.status(cluster)["failed"] == nil)
        cluster.run(for: .seconds(11))
        cluster.settle()
        #expect(cluster.pods().count == 2)
        Self.end([cluster.pods()[0]], "Failed", code: 3, &cluster)
        #expect(Self.conditions(cluster)["Failed"] == "PodFailurePolicy")
        let message = Self.status(cluster)["conditions"]?[0]?["message"]?.string ?? ""
        #expect(message.hasSuffix("failed with exit code 3 matching FailJob rule at index 1"))
    }

    @Test func aSuspendedJobHasNoPodsAndCountsNoFailure() {
        var cluster = Self.running()
        cluster.user { $0.must(.patch(Self.key, ["spec": ["suspend": true]])) }
        cluster.settle()
        #expect(cluster.api.all(.pods).isEmpty)
        #expect(Self.conditions(cluster) == ["Suspended": "JobSuspended"])
        #expect(Self.status(cluster)["failed"] == nil)
        #expect(Self.status(cluster)["startTime"] == nil)
        cluster.user { $0.must(.patch(Self.key, ["spec": ["suspend": false]])) }
        cluster.settle()
        #expect(cluster.pods().count == 2)
        #expect(Self.conditions(cluster).isEmpty)
    }

    /// Without the time of its start the API takes no end of a Job.
    @Test func aJobThatIsSuspendedAtItsEndStillEnds() {
        var cluster = Self.running([("completions", .null)])
        Self.end([cluster.pods()[0]], "Succeeded", &cluster)
        cluster.user { $0.must(.patch(Self.key, ["spec": ["suspend": true]])) }
        cluster.settle()
        #expect(
            Self.conditions(cluster) == [
                "SuccessCriteriaMet": "CompletionsReached", "Complete": "CompletionsReached",
            ])
        #expect(Self.status(cluster)["startTime"] != nil)
    }

    @Test func conditionsThatDoNotHoldDecideNothing() {
        var cluster = Self.running()
        let conditions = ["FailureTarget", "SuccessCriteriaMet"].map { type -> JSON in
            ["type": .string(type), "status": "False"]
        }
        cluster.user { api in
            let status: JSON = ["conditions": .array(conditions)]
            api.must(.patch(Self.key, ["status": status], subresource: "status"))
        }
        Self.end(cluster.pods(), "Succeeded", &cluster)
        #expect(Self.conditions(cluster)["Complete"] == "CompletionsReached")
    }

    @Test func itEndsAtItsDeadlineAndGoesSomeTimeLater() {
        var cluster = Self.running([
            ("activeDeadlineSeconds", 30), ("ttlSecondsAfterFinished", 60),
        ])
        cluster.run(for: .seconds(31))
        cluster.settle()
        #expect(Self.conditions(cluster)["Failed"] == "DeadlineExceeded")
        #expect(Self.status(cluster)["failed"]?.integer == 2)
        #expect(cluster.pods().isEmpty)
        cluster.run(for: .seconds(61))
        cluster.settle()
        #expect(cluster.api[Self.key] == nil)
    }

    @Test func itTakesInPodsThatMatchAndLetsGoOfOthers() {
        var cluster = Self.running()
        let pod = cluster.pods()[0]
        cluster.user { api in
            var orphan = api[pod.key] ?? [:]
            orphan[path: ["metadata", "ownerReferences"]] = JSON?.none
            api.must(.update(.pods, orphan))
        }
        cluster.settle()
        #expect(cluster.api[pod.key].map(Pod.init)?.metadata.controller?.kind == "Job")
        cluster.user { $0.must(.patch(pod.key, ["metadata": ["labels": ["app": "other"]]])) }
        cluster.settle()
        let released = cluster.api[pod.key].map(Pod.init)
        #expect(released?.metadata.controller == nil)
        #expect(released?.metadata.finalizers == [])
        #expect(cluster.pods().count == 2)
    }

    @Test func podsOfAJobThatIsGoneAreLetGo() {
        var cluster = Self.running()
        cluster.user { $0.remove(Self.key) }
        cluster.settle()
        #expect(cluster.api.all(.pods).allSatisfy { Pod($0).metadata.finalizers.isEmpty })
    }

    @Test func anotherControllersJobIsLeftAlone() {
        let cluster = Self.running([("managedBy", "example.com/queue")])
        #expect(cluster.pods().isEmpty)
        #expect(Self.status(cluster) == [:])
    }

    @Test func anotherControllersJobGoesInTimeToo() {
        var cluster = Self.running([
            ("managedBy", "example.com/queue"), ("ttlSecondsAfterFinished", 60),
        ])
        let complete: JSON = [
            "type": "Complete", "status": "True",
            "lastTransitionTime": .string(cluster.wall.rfc3339),
        ]
        cluster.user {
            $0.must(
                .patch(Self.key, ["status": ["conditions": [complete]]], subresource: "status"))
        }
        cluster.run(for: .seconds(50))
        #expect(cluster.api[Self.key] != nil)
        cluster.run(for: .seconds(12))
        #expect(cluster.api[Self.key] == nil)
    }

    @Test func aSmallerJobGivesUpTheNumbersThatItHasNoMore() {
        var cluster = Self.running([
            ("completionMode", "Indexed"), ("completions", 4), ("parallelism", 4),
        ])
        // It would be the first to go if numbers did not count.
        let first = cluster.pods().filter { Self.index($0) == "0" }
        let notReady: JSON = [["type": "Ready", "status": "False"]]
        cluster.user { _ = try? $0.patch(first[0].key, ["status": ["conditions": notReady]]) }
        cluster.user {
            $0.must(.patch(Self.key, ["spec": ["completions": 2, "parallelism": 2]]))
        }
        cluster.settle()
        #expect(Set(cluster.pods().compactMap(Self.index)) == ["0", "1"])
        #expect(Self.status(cluster)["failed"] == nil)
    }

    @Test func anIgnoredFailureIsNoneOfItsNumber() {
        let rule: JSON = ["action": "Ignore", "onExitCodes": ["operator": "In", "values": [3]]]
        var cluster = Self.running([
            ("completionMode", "Indexed"), ("completions", 1), ("parallelism", 1),
            ("backoffLimitPerIndex", 1), ("backoffLimit", 2_147_483_647),
            ("podFailurePolicy", ["rules": [rule]]), ("podReplacementPolicy", "Failed"),
        ])
        func counts() -> [String?] {
            let annotations = cluster.pods().first?.metadata.annotations ?? [:]
            return ["", "ignored-"].map {
                annotations["batch.kubernetes.io/job-index-\($0)failure-count"]
            }
        }
        #expect(counts() == ["0", nil])
        let steps: [(Int64, [String?])] = [(3, ["0", "1"]), (3, ["0", "2"]), (1, ["1", "2"])]
        for (code, expected) in steps {
            Self.end(cluster.pods(), "Failed", code: code, &cluster)
            cluster.run(for: .seconds(60))
            #expect(counts() == expected)
        }
        Self.end(cluster.pods(), "Failed", code: 1, &cluster)
        #expect(Self.status(cluster)["failedIndexes"]?.string == "0")
        #expect(Self.conditions(cluster)["Failed"] == "FailedIndexes")
    }

    @Test func numbersNameThePodsOfALongJobToo() {
        var cluster = ControlHarness.cluster()
        let name = String(repeating: "j", count: 60)
        var job = Self.job([("completionMode", "Indexed")])
        job[path: ["metadata", "name"]] = .string(name)
        job[path: ["spec", "template", "spec", "hostname"]] = "a"
        cluster.user { $0.must(.create(.jobs, job)) }
        cluster.settle()
        let pods = cluster.pods()
        #expect(Set(pods.compactMap(\.hostname)) == ["\(name)-0", "\(name)-1"])
        for pod in pods {
            #expect(pod.name.hasPrefix("\(name.prefix(55))-\(Self.index(pod) ?? "")-"))
        }
    }

    @Test func aStatusMayNameTwoThousandMillionNumbers() {
        var cluster = Self.running([
            ("completionMode", "Indexed"), ("completions", 2_147_483_647),
        ])
        cluster.user {
            $0.must(.patch(Self.key, ["status": ["completedIndexes": "9,3-2147483646,5-7"]]))
        }
        cluster.settle()
        #expect(Set(cluster.pods().compactMap(Self.index)) == ["0", "1"])
        Self.end(cluster.pods().filter { Self.index($0) == "0" }, "Succeeded", &cluster)
        #expect(Set(cluster.pods().compactMap(Self.index)) == ["1", "2"])
        #expect(Self.status(cluster)["completedIndexes"] == "0,3-2147483646")
        #expect(Self.status(cluster)["succeeded"] == 2_147_483_645)
    }

    @Test func aNumberThatWaitsKeepsItsPlace() {
        var cluster = Self.running([
            ("completionMode", "Indexed"), ("parallelism", 1), ("backoffLimitPerIndex", 1),
            ("backoffLimit", 2_147_483_647),
        ])
        Self.end(cluster.pods(), "Failed", code: 1, &cluster)
        #expect(cluster.pods().isEmpty)
        cluster.run(for: .seconds(15))
        #expect(cluster.pods().compactMap(Self.index) == ["0"])
    }

    @Test func whoRunsAtTheFirstSuccessOfAQueueMayEndItsWork() {
        var cluster = Self.running([("completions", .null), ("parallelism", 3)])
        Self.end([cluster.pods()[0]], "Succeeded", &cluster)
        cluster.user { $0.must(.patch(Self.key, ["spec": ["parallelism": 1]])) }
        cluster.settle()
        #expect(cluster.pods().count == 2)
        Self.end(cluster.pods(), "Succeeded", &cluster)
        #expect(Self.conditions(cluster)["Complete"] == "CompletionsReached")
    }

    @Test func moreSuccessesThanWantedAreToldOf() {
        var cluster = Self.running()
        let pods = cluster.pods()
        cluster.user { api in
            api.must(.patch(Self.key, ["spec": ["completions": 1]]))
            for pod in pods { api.must(.patch(pod.key, ["status": ["phase": "Succeeded"]])) }
        }
        cluster.settle()
        #expect(Self.conditions(cluster)["Complete"] != nil)
        #expect(
            cluster.events("TooManySucceededPods")
                == ["Too many succeeded pods running after completion count reached"])
    }
}
