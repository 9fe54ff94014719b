import APIServer
import Base
import JSON
import Testing

/// What a client may not write to the subresource `status`, in Kubernetes' words.
@Suite("Status")
struct VerbsStatusTests {
    /// Makes the object, writes one status after the other, and tells what is wrong with the last.
    private func faults(
        _ path: String, _ object: String, _ statuses: String...
    ) throws -> [String] {
        var harness = try VerbsHarness()
        let made = try harness.expect(.post, path, JSON(parsing: object), code: 201)
        let name = made["metadata"]?["name"]?.string ?? ""
        var answer = made
        for status in statuses {
            let response = try harness.run(
                harness.request(
                    .patch, "\(path)/\(name)/status", ["status": JSON(parsing: status)],
                    contentType: "application/merge-patch+json"))
            answer = try JSON(parsing: response.body)
        }
        return answer["details"]?["causes"]?.array?.map {
            "\($0["field"]?.string ?? ""): \($0["message"]?.string ?? "")"
        } ?? []
    }

    private let pods = "/api/v1/namespaces/default/pods"
    private let pod =
        #"{"metadata":{"name":"p"},"spec":{"restartPolicy":"Never","#
        + #""containers":[{"name":"a","image":"b"}]}}"#

    @Test("A Pod's containers do not come back to life, and its class stays")
    func podStates() throws {
        #expect(
            try faults(
                pods, pod,
                #"{"containerStatuses":[{"name":"a","state":{"terminated":{"exitCode":1}},"#
                    + #""image":"b","imageID":"","ready":false,"restartCount":0}]}"#,
                #"{"qosClass":"Guaranteed","containerStatuses":[{"name":"a","image":"b","#
                    + #""imageID":"","ready":true,"restartCount":0,"state":{"running":{}}}]}"#
            ) == [
                #"status.qosClass: Invalid value: "Guaranteed": field is immutable"#,
                "status.containerStatuses[0].state: Forbidden: may not be transitioned to "
                    + "non-terminated state",
            ])
    }

    @Test("A container may come back when its own rules or its policy say so")
    func podRestarts() throws {
        let status = { (state: String) in
            #"{"containerStatuses":[{"name":"a","image":"b","imageID":"","ready":false,"#
                + #""restartCount":0,"state":\#(state)}]}"#
        }
        let rule =
            #""restartPolicyRules":[{"action":"Restart","exitCodes":"#
            + #"{"operator":"In","values":[42]}}]"#
        for (policy, fields, exitCode, mayReturn) in [
            ("Never", #""restartPolicy":"Always""#, 0, true),
            ("Always", #""restartPolicy":"Never""#, 1, false),
            ("Never", #""restartPolicy":"Never",\#(rule)"#, 42, true),
            ("Never", #""restartPolicy":"Never",\#(rule)"#, 1, false),
        ] {
            let found = try faults(
                pods,
                #"{"metadata":{"name":"p"},"spec":{"restartPolicy":"\#(policy)","#
                    + #""containers":[{"name":"a","image":"b",\#(fields)}]}}"#,
                status(#"{"terminated":{"exitCode":\#(exitCode)}}"#),
                #"{"containerStatuses":[{"name":"a","image":"b","imageID":"","ready":true,"#
                    + #""restartCount":1,"state":{"running":{}}}]}"#)
            #expect(found.isEmpty == mayReturn, "\(policy) \(fields) \(exitCode)")
        }
    }

    @Test("A Pod has one address of each family, and conditions with good names")
    func podAddresses() throws {
        #expect(
            try faults(
                pods, pod,
                #"{"podIPs":[{"ip":"10.0.0.1"},{"ip":"10.0.0.2"}],"podIP":"10.0.0.1","#
                    + #""conditions":[{"type":"a b","status":"True"}]}"#
            ).map { $0.prefix(50) } == [
                #"metadata.conditions[0].Type: Invalid value: "a b":"#,
                #"status.podIPs: Invalid value: [{"ip":"10.0.0.1"},{"#,
            ])
        #expect(
            try faults(pods, pod, #"{"podIP":"nowhere"}"#) == [
                #"status.podIPs[0]: Invalid value: "nowhere": must be a valid IP address, "#
                    + "(e.g. 10.9.8.7 or 2001:db8::ffff)"
            ])
    }

    @Test("An older kubelet that leaves a part of the status out takes nothing away")
    func podKeeps() throws {
        var harness = try VerbsHarness()
        var pod = try harness.expect(.post, pods, JSON(parsing: pod), code: 201)
        pod["status"] = ["phase": "Running", "podIPs": [["ip": "10.0.0.1"]]]
        let status = try harness.expect(.put, "\(pods)/p/status", pod, code: 200)["status"]
        #expect(status?["qosClass"] == "BestEffort")
        #expect(status?["podIP"] == "10.0.0.1")
    }

    @Test("Counts are not negative and fit each other")
    func counts() throws {
        let spec =
            #""spec":{"selector":{"matchLabels":{"a":"b"}},"template":{"metadata":"#
            + #"{"labels":{"a":"b"}},"spec":{"containers":[{"name":"a","image":"b"}]}}}}"#
        let object = #"{"metadata":{"name":"web"},"# + spec
        let path = "/apis/apps/v1/namespaces/default"
        #expect(
            try faults(
                "\(path)/deployments", object, #"{"collisionCount":2}"#,
                #"{"replicas":1,"readyReplicas":2,"observedGeneration":-1,"collisionCount":1}"#
            ) == [
                "status.observedGeneration: Invalid value: -1: must be greater than or equal to 0",
                "status.readyReplicas: Invalid value: 2: cannot be greater than status.replicas",
                "status.collisionCount: Invalid value: 1: cannot be decremented",
            ])
        #expect(
            try faults("\(path)/replicasets", object, #"{"replicas":2,"availableReplicas":1}"#)
                == [
                    "status.availableReplicas: Invalid value: 1: cannot be greater than "
                        + "readyReplicas"
                ])
    }

    @Test(
        "A Job is done once, and says when and why",
        arguments: [
            (
                #"{"conditions":[{"type":"Complete","status":"True"}]}"#,
                [
                    "status.conditions: Invalid value: cannot set Complete=True condition without "
                        + "the SuccessCriteriaMet=true condition",
                    "status.completionTime: Required value: completionTime is required for "
                        + "Complete jobs",
                    "status.startTime: Required value: startTime is required for finished job",
                ]
            ),
            (
                #"{"ready":1,"completedIndexes":"1"}"#,
                [
                    "status.ready: Invalid value: 1: cannot set more ready pods than active",
                    #"status.completedIndexes: Invalid value: "1": cannot set non-empty "#
                        + "completedIndexes when non-indexed completion mode",
                ]
            ),
        ])
    func jobs(_ status: String, _ expected: [String]) throws {
        #expect(try faults(Self.jobPath, Self.job, status) == expected)
    }

    private static let jobPath = "/apis/batch/v1/namespaces/default/jobs"
    private static let job =
        #"{"metadata":{"name":"pi"},"spec":{"template":{"spec":{"restartPolicy":"Never","#
        + #""containers":[{"name":"a","image":"b"}]}}}}"#

    @Test("A Job begins once")
    func startOfJob() throws {
        #expect(
            try faults(
                Self.jobPath, Self.job, #"{"startTime":"2026-01-01T00:00:00Z"}"#,
                #"{"startTime":"2026-01-02T00:00:00Z"}"#
            ) == [
                #"status.startTime: Invalid value: "2026-01-02T00:00:00Z": field is immutable for "#
                    + "unsuspended job once set"
            ])
    }

    @Test("A volume tells when its phase changed, whoever changes it")
    func phaseOfVolume() throws {
        var harness = try VerbsHarness()
        let volumes = "/api/v1/persistentvolumes"
        let made = try harness.expect(
            .post, volumes,
            [
                "metadata": ["name": "v"],
                "spec": [
                    "capacity": ["storage": "1Gi"], "accessModes": ["ReadWriteOnce"],
                    "hostPath": ["path": "/p"],
                ],
            ], code: 201)
        let begun = try #require(made["status"]?["lastPhaseTransitionTime"])
        harness.wall = harness.wall + .seconds(5)
        let changes: [(JSON, JSON)] = [
            (["message": "x", "lastPhaseTransitionTime": .null], begun),
            (["phase": "Available"], .string(harness.wall.rfc3339)),
            (
                ["phase": "Failed", "lastPhaseTransitionTime": "2026-01-01T00:00:00Z"],
                "2026-01-01T00:00:00Z"
            ),
        ]
        for (status, time) in changes {
            let volume = try harness.expect(
                .patch, "\(volumes)/v/status", ["status": status], code: 200,
                contentType: "application/merge-patch+json")
            #expect(volume["status"]?["lastPhaseTransitionTime"] == time)
        }
    }

    @Test("Namespaces, Nodes, quotas and Services", arguments: [
        (
            "namespaces", #"{"metadata":{"name":"x"}}"#, #"{"phase":"Terminating"}"#,
            #"status.Phase: Invalid value: "Terminating": may only be 'Active' if "#
                + "`deletionTimestamp` is empty"
        ),
        (
            "nodes", #"{"metadata":{"name":"x"}}"#, #"{"allocatable":{"pods":"1500m"}}"#,
            #"status.allocatable.pods: Invalid value: "1500m": must be an integer"#
        ),
        (
            "namespaces/default/resourcequotas", #"{"metadata":{"name":"x"}}"#,
            #"{"used":{"cpu":"-1"}}"#,
            #"status.used[cpu]: Invalid value: "-1": must be greater than or equal to 0"#
        ),
        (
            "namespaces/default/persistentvolumeclaims",
            #"{"metadata":{"name":"x"},"spec":{"accessModes":["ReadWriteOnce"],"#
                + #""resources":{"requests":{"storage":"1Gi"}}}}"#,
            #"{"allocatedResourceStatuses":{"storage":"x"}}"#,
            #"status.allocatedResourceStatuses: Unsupported value: "storage": supported values: "#
                + #""ControllerResizeInProgress", "ControllerResizeInfeasible", "#
                + #""NodeResizeInProgress", "NodeResizeInfeasible", "NodeResizePending""#
        ),
        (
            "namespaces/default/services",
            #"{"metadata":{"name":"x"},"spec":{"ports":[{"port":80}]}}"#,
            #"{"loadBalancer":{"ingress":[{"ip":"1.2.3.4"}]}}"#,
            "status.loadBalancer.ingress: Forbidden: may only be used when `spec.type` is "
                + "'LoadBalancer'"
        ),
    ])
    func others(_ path: String, _ object: String, _ status: String, _ fault: String) throws {
        #expect(try faults("/api/v1/\(path)", object, status) == [fault])
    }
}
