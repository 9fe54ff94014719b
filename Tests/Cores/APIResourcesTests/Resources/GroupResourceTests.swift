import APIResources
import APISchema
import JSON
import Objects
import Testing

/// The resources beyond Pods, Services and Deployments: what they get by default, what they are
/// refused for, and what may change.
@Suite struct GroupResourceTests {
    private func complete(_ resource: Resource, _ text: String) throws -> JSON {
        let definition = try #require(ResourceRegistry.builtIn[resource])
        var manifest = try JSON(parsing: text)
        if manifest["metadata"] == nil {
            manifest["metadata"] =
                resource.isNamespaced ? ["name": "x", "namespace": "default"] : ["name": "x"]
        }
        var document = try definition.decode(manifest, .strict).document
        definition.applyDefaults(&document)
        return document
    }

    private func faults(_ resource: Resource, _ text: String) throws -> [String] {
        let definition = try #require(ResourceRegistry.builtIn[resource])
        var document = try complete(resource, text)
        document[path: ["metadata", "uid"]] = "u-1"
        definition.prepareForCreate(&document)
        return definition.validateCreate(document).map(\.message)
    }

    private func faults(
        _ resource: Resource, from old: String, to new: String
    ) throws -> [String] {
        let definition = try #require(ResourceRegistry.builtIn[resource])
        return definition.validateUpdate(
            try complete(resource, new), from: try complete(resource, old)
        ).map(\.message)
    }

    private static let containers = #""containers":[{"name":"a","image":"b"}]"#
    private static let template =
        #""template":{"metadata":{"labels":{"app":"web"}},"spec":{"# + containers + "}}"
    private static let selector = #""selector":{"matchLabels":{"app":"web"}}"#

    @Test func aStatefulSetIsCompleted() throws {
        let text = #"{"spec":{"# + Self.selector + "," + Self.template
            + #","volumeClaimTemplates":[{"metadata":{"name":"data"},"spec":{"accessModes":"#
            + #"["ReadWriteOnce"],"resources":{"requests":{"storage":"1Gi"}}}}]}}"#
        let spec = try #require(try complete(.statefulSets, text)["spec"])
        #expect(spec["replicas"] == 1)
        #expect(spec["podManagementPolicy"] == "OrderedReady")
        #expect(
            spec["updateStrategy"] == [
                "type": "RollingUpdate", "rollingUpdate": ["partition": 0],
            ])
        #expect(
            spec["persistentVolumeClaimRetentionPolicy"] == [
                "whenDeleted": "Retain", "whenScaled": "Retain",
            ])
        let claim = try #require(spec["volumeClaimTemplates"]?.array?.first)
        #expect(claim["kind"] == "PersistentVolumeClaim")
        #expect(claim["spec"]?["volumeMode"] == "Filesystem")
        #expect(claim["status"] == ["phase": "Pending"])
        #expect(try faults(.statefulSets, text) == [])
    }

    /// The StatefulSet of Kubernetes' own tutorial.
    @Test func aStatefulSetMountsItsClaims() throws {
        let text = #"""
            {"apiVersion":"apps/v1","kind":"StatefulSet",
             "metadata":{"name":"web","namespace":"default"},
             "spec":{"serviceName":"nginx","replicas":2,
              "selector":{"matchLabels":{"app":"nginx"}},
              "template":{"metadata":{"labels":{"app":"nginx"}},
               "spec":{"containers":[{
                "name":"nginx","image":"registry.k8s.io/nginx-slim:0.21",
                "ports":[{"containerPort":80,"name":"web"}],
                "volumeMounts":[{"name":"www","mountPath":"/usr/share/nginx/html"}]}]}},
              "volumeClaimTemplates":[{"metadata":{"name":"www"},
               "spec":{"accessModes":["ReadWriteOnce"],
                "resources":{"requests":{"storage":"1Gi"}}}}]}}
            """#
        #expect(try faults(.statefulSets, text) == [])
        #expect(try faults(.statefulSets, from: text, to: text) == [])
        let other = text.replacing(#"[{"name":"www""#, with: #"[{"name":"w""#)
        #expect(
            try faults(.statefulSets, other) == [
                #"spec.template.spec.containers[0].volumeMounts[0].name: Not found: "w""#
            ])
    }

    @Test(arguments: [
        (#"{"type":"RollingUpdate"}"#, #"{"type":"RollingUpdate"}"#),
        (#"{"type":"OnDelete"}"#, #"{"type":"OnDelete"}"#),
        (
            #"{"type":"RollingUpdate","rollingUpdate":{}}"#,
            #"{"type":"RollingUpdate","rollingUpdate":{"partition":0}}"#
        ),
        ("{}", #"{"type":"RollingUpdate","rollingUpdate":{"partition":0}}"#),
    ])
    func whoNamesAStrategyMakesItsSettings(_ strategy: String, _ expected: String) throws {
        let text = #"{"spec":{"updateStrategy":\#(strategy)}}"#
        let spec = try complete(.statefulSets, text)["spec"]
        #expect(try spec?["updateStrategy"] == JSON(parsing: expected))
    }

    @Test func aStatefulSetChangesOnlyWhatItMay() throws {
        let start = #"{"spec":{"# + Self.selector + "," + Self.template
        let old = start + "}}"
        #expect(try faults(.statefulSets, from: old, to: start + #","replicas":3}}"#) == [])
        #expect(
            try faults(.statefulSets, from: old, to: start + #","serviceName":"s"}}"#) == [
                "spec: Forbidden: updates to statefulset spec for fields other than 'replicas', "
                    + "'ordinals', 'template', 'updateStrategy', 'revisionHistoryLimit', "
                    + "'persistentVolumeClaimRetentionPolicy' and 'minReadySeconds' are forbidden"
            ])
    }

    @Test func aStatefulSetReplacesOnePodAtATime() throws {
        let definition = try #require(ResourceRegistry.builtIn[.statefulSets])
        let start = #"{"spec":{"# + Self.selector + "," + Self.template
        let strategy = #","updateStrategy":{"rollingUpdate":{"maxUnavailable":2}}}}"#
        let path = ["spec", "updateStrategy", "rollingUpdate"]
        let old = try complete(.statefulSets, start + strategy)
        var document = old
        definition.prepareForCreate(&document)
        #expect(document[path: path] == ["partition": 0])
        // One that has the field keeps it.
        document = old
        definition.prepareForUpdate(&document, from: old)
        #expect(document[path: path] == old[path: path])
    }

    @Test func aDaemonSetReplacesOneNodesPodAtATime() throws {
        let start = #"{"spec":{"# + Self.selector + "," + Self.template
        let spec = try #require(try complete(.daemonSets, start + "}}")["spec"])
        #expect(
            spec["updateStrategy"] == [
                "type": "RollingUpdate", "rollingUpdate": ["maxUnavailable": 1, "maxSurge": 0],
            ])
        #expect(
            try faults(
                .daemonSets,
                start + #","updateStrategy":{"rollingUpdate":{"maxSurge":1}}}}"#) == [
                "spec.updateStrategy.rollingUpdate.maxSurge: Invalid value: 1: may not be set "
                    + "when maxUnavailable is non-zero"
            ])
    }

    @Test func aDaemonSetCountsItsTemplates() throws {
        let definition = try #require(ResourceRegistry.builtIn[.daemonSets])
        let path = ["metadata", "annotations", "deprecated.daemonset.template.generation"]
        let text = #"{"spec":{"# + Self.selector + "," + Self.template + "}}"
        var old = try complete(.daemonSets, text)
        definition.prepareForCreate(&old)
        #expect(old[path: path] == "1")
        var document = try complete(.daemonSets, text)
        definition.prepareForUpdate(&document, from: old)
        #expect(document[path: path] == "1")
        document[path: ["spec", "template", "spec", "hostNetwork"]] = true
        definition.prepareForUpdate(&document, from: old)
        #expect(document[path: path] == "2")
    }

    @Test func anIndexedJobGrowsWithItsParallelism() throws {
        func job(_ completions: Int, _ parallelism: Int) -> String {
            #"{"spec":{"completionMode":"Indexed","completions":\#(completions),"parallelism":"#
                + #"\#(parallelism),"# + Self.selector
                + #","template":{"metadata":{"labels":{"app":"web"}},"#
                + #""spec":{"restartPolicy":"Never","# + Self.containers + "}}}}"
        }
        #expect(try faults(.jobs, from: job(2, 2), to: job(5, 5)) == [])
        #expect(
            try faults(.jobs, from: job(2, 2), to: job(5, 2)) == [
                "spec.completions: Invalid value: 5: can only be modified in tandem with "
                    + "spec.parallelism"
            ])
    }

    @Test func aJobSelectsItsOwnPods() throws {
        let definition = try #require(ResourceRegistry.builtIn[.jobs])
        var job = try complete(
            .jobs,
            #"{"metadata":{"name":"pi","namespace":"default"},"spec":{"template":{"spec":{"#
                + #""restartPolicy":"Never","# + Self.containers + "}}}}")
        job[path: ["metadata", "uid"]] = "u-1"
        definition.prepareForCreate(&job)
        let spec = try #require(job["spec"])
        #expect(spec["completions"] == 1)
        #expect(spec["parallelism"] == 1)
        #expect(spec["backoffLimit"] == 6)
        #expect(spec["podReplacementPolicy"] == "TerminatingOrFailed")
        #expect(spec["manualSelector"] == false)
        #expect(spec["selector"] == ["matchLabels": ["batch.kubernetes.io/controller-uid": "u-1"]])
        #expect(
            spec["template"]?["metadata"]?["labels"] == [
                "batch.kubernetes.io/controller-uid": "u-1", "controller-uid": "u-1",
                "batch.kubernetes.io/job-name": "pi", "job-name": "pi",
            ])
        #expect(definition.validateCreate(job) == [])
    }

    @Test func aCronJobLeavesTheRestToItsJobs() throws {
        let cron = try complete(
            .cronJobs,
            #"{"spec":{"schedule":"@daily","jobTemplate":{"spec":{"template":{"spec":{"#
                + #""restartPolicy":"Never","# + Self.containers + "}}}}}}")
        let job = try #require(cron["spec"]?["jobTemplate"]?["spec"]?.object)
        #expect(job.map { $0.name } == ["template"])
    }

    @Test func aCopiedJobIsRefused() throws {
        let labels = #"{"controller-uid":"u-0"}"#
        #expect(
            try faults(
                .jobs,
                #"{"spec":{"selector":{"matchLabels":\#(labels)},"template":{"metadata":"#
                    + #"{"labels":\#(labels)},"spec":{"restartPolicy":"Never","#
                    + Self.containers + "}}}}") == [
                        "spec.template.metadata.labels[controller-uid]: Invalid value: "
                            + #"{"controller-uid":"u-0","job-name":"x","#
                            + #""batch.kubernetes.io/controller-uid":"u-1","#
                            + #""batch.kubernetes.io/job-name":"x"}: must be 'u-1'"#,
                        #"spec.selector: Invalid value: {"matchLabels":{"controller-uid":"u-0","#
                            + #""batch.kubernetes.io/controller-uid":"u-1"}}: `selector` not "#
                            + "auto-generated",
                    ])
    }

    @Test(arguments: [
        (
            #"{"spec":{"# + template + "}}",
            [
                "spec.template.spec.restartPolicy: Required value: valid values: \"OnFailure\", "
                    + "\"Never\""
            ]
        ),
        (
            #"{"spec":{"template":{"spec":{"restartPolicy":"never","# + containers + "}}}}",
            [
                #"spec.template.spec.restartPolicy: Unsupported value: "never": supported "#
                    + #"values: "Always", "OnFailure", "Never""#,
                #"spec.template.spec.restartPolicy: Unsupported value: "never": supported "#
                    + #"values: "OnFailure", "Never""#,
            ]
        ),
        (
            #"{"spec":{"completionMode":"Indexed","parallelism":2,"template":{"spec":"#
                + #"{"restartPolicy":"Never","# + containers + "}}}}",
            ["spec.completions: Required value: when completion mode is Indexed"]
        ),
        (
            #"{"spec":{"podFailurePolicy":{"rules":[{"action":"Ignore"},{"action":"FailIndex","#
                + #""onExitCodes":{"containerName":"z","operator":"In","values":[0]}}]},"#
                + #""template":{"spec":{"restartPolicy":"Never","# + containers + "}}}}",
            [
                "spec.podFailurePolicy.rules[0]: Invalid value: specifying one of OnExitCodes "
                    + "and OnPodConditions is required",
                #"spec.podFailurePolicy.rules[1].action: Invalid value: "FailIndex": requires "#
                    + "the backoffLimitPerIndex to be set",
                "spec.podFailurePolicy.rules[1].onExitCodes.containerName: Invalid value: "
                    + #""z": must be one of the container or initContainer names in the pod "#
                    + "template",
                "spec.podFailurePolicy.rules[1].onExitCodes.values[0]: Invalid value: 0: must "
                    + "not be 0 for the In operator",
            ]
        ),
        (
            #"{"spec":{"parallelism":-1,"template":{"spec":{"restartPolicy":"Never","#
                + containers + "}}}}",
            ["spec.parallelism: Invalid value: -1: must be greater than or equal to 0"]
        ),
    ])
    func aJobWithAFaultIsRefused(_ text: String, _ expected: [String]) throws {
        #expect(try faults(.jobs, text) == expected)
    }

    @Test(arguments: [
        ("*/5 0-4,8 1 jan-mar mon", nil),
        ("0,30, * * * ?", nil),
        ("@daily", nil),
        ("@every 1h", nil),
        ("* *\\t* * *\\n", nil),
        (
            "@every day",
            "failed to parse duration @every day: time: invalid duration \"day\""
        ),
        ("* * * *", "expected exactly 5 fields, found 4: [* * * *]"),
        ("60 * * * *", "end of range (60) above maximum (59): 60"),
        ("* * 0 * *", "beginning of range (0) below minimum (1): 0"),
        ("5-2 * * * *", "beginning of range (5) beyond end of range (2): 5-2"),
        ("*/0 * * * *", "step of range should be a positive number: */0"),
        (
            "x * * * *",
            "failed to parse int from x: strconv.Atoi: parsing \"x\": invalid syntax"
        ),
        ("@often", "unrecognized descriptor: @often"),
        ("TZ=UTC * * * * *", "cannot use TZ or CRON_TZ in schedule, use timeZone field instead"),
    ] as [(String, String?)])
    func aScheduleIsRead(_ schedule: String, _ fault: String?) throws {
        let text = #"{"spec":{"schedule":"\#(schedule)","jobTemplate":{"spec":{"template":"#
            + #"{"spec":{"restartPolicy":"OnFailure","# + Self.containers + "}}}}}}"
        let expected = fault.map { ["spec.schedule: Invalid value: \"\(schedule)\": \($0)"] }
        #expect(try faults(.cronJobs, text) == expected ?? [])
    }

    @Test(arguments: [
        ("Etc/UTC", nil),
        ("", "timeZone must be nil or non-empty string"),
        (
            "local",
            "timeZone must be an explicit time zone as defined in "
                + "https://www.iana.org/time-zones"
        ),
        ("Mars/Olympus", "unknown time zone Mars/Olympus"),
    ] as [(String, String?)])
    func aTimeZoneHasToBeKnown(_ zone: String, _ fault: String?) throws {
        let text = #"{"spec":{"schedule":"@daily","timeZone":"\#(zone)","jobTemplate":{"spec":"#
            + #"{"template":{"spec":{"restartPolicy":"OnFailure","# + Self.containers + "}}}}}}"
        let expected = fault.map { ["spec.timeZone: Invalid value: \"\(zone)\": \($0)"] }
        #expect(try faults(.cronJobs, text) == expected ?? [])
    }

    @Test func aTimeZoneOfAnotherMachineIsKept() throws {
        let cronJob = { (schedule: String, zone: String) in
            #"{"spec":{"schedule":"\#(schedule)","timeZone":"\#(zone)","jobTemplate":{"spec":"#
                + #"{"template":{"spec":{"restartPolicy":"OnFailure","# + Self.containers
                + "}}}}}}"
        }
        let old = cronJob("@daily", "Mars/Olympus")
        #expect(try faults(.cronJobs, from: old, to: cronJob("@hourly", "Mars/Olympus")) == [])
        #expect(
            try faults(.cronJobs, from: old, to: cronJob("@daily", "Mars/Gale")) == [
                #"spec.timeZone: Invalid value: "Mars/Gale": unknown time zone Mars/Gale"#
            ])
    }

    @Test func aReplicationControllerTakesTheTemplatesLabels() throws {
        let document = try complete(.replicationControllers, #"{"spec":{"# + Self.template + "}}")
        #expect(document["spec"]?["selector"] == ["app": "web"])
        #expect(document["metadata"]?["labels"] == ["app": "web"])
    }

    @Test func anAutoscalerKeepsATargetWithoutGroup() throws {
        let autoscaler = { (kind: String, name: String) in
            #"{"spec":{"scaleTargetRef":{"kind":"\#(kind)","name":"\#(name)"},"maxReplicas":2}}"#
        }
        let kind = Resource.horizontalPodAutoscalers
        let old = autoscaler("Deployment", "a")
        #expect(try faults(kind, autoscaler("ReplicationController", "a")) == [])
        #expect(try faults(kind, from: old, to: autoscaler("Deployment", "b")) == [])
        #expect(
            try faults(kind, from: old, to: autoscaler("ReplicaSet", "a")) == [
                #"spec.scaleTargetRef.apiVersion: Invalid value: "": apiVersion must specify "#
                    + "API group"
            ])
    }

    @Test(arguments: [
        (#""10.0.0.0/24","fd00::/112""#, []),
        (#""10.0.1.0/24""#, ["spec.cidrs[0]: Invalid value: \"10.0.1.0/24\": field is immutable"]),
    ] as [(String, [String])])
    func aBlockOfServicesGetsASecondFamily(_ blocks: String, _ expected: [String]) throws {
        let old = #"{"spec":{"cidrs":["10.0.0.0/24"]}}"#
        let new = #"{"spec":{"cidrs":[\#(blocks)]}}"#
        #expect(try faults(.serviceCIDRs, from: old, to: new) == expected)
    }

    @Test func aClassKeepsItsMeaning() throws {
        #expect(
            try faults(.priorityClasses, from: #"{"value":1}"#, to: #"{"value":2}"#)
                == ["value: Forbidden: may not be changed in an update."])
        #expect(
            try faults(
                .volumeAttributesClasses, from: #"{"driverName":"a","parameters":{"a":"b"}}"#,
                to: #"{"driverName":"b","parameters":{"a":"b"}}"#)
                == ["driverName: Forbidden: updates to driverName are forbidden."])
    }

    @Test func anAutoscalerLooksAtTheProcessor() throws {
        let document = try complete(
            .horizontalPodAutoscalers,
            #"{"spec":{"scaleTargetRef":{"kind":"Deployment","name":"d"},"maxReplicas":2}}"#)
        #expect(document["spec"]?["minReplicas"] == 1)
        #expect(
            document["spec"]?["metrics"] == [
                [
                    "type": "Resource",
                    "resource": [
                        "name": "cpu",
                        "target": ["type": "Utilization", "averageUtilization": 80],
                    ],
                ]
            ])
    }

    @Test(arguments: [
        (#""nodeSelector":{"a":"b"},"tolerations":[{"operator":"Exists"}]"#, "b", "{}", true),
        (#""affinity":{"nodeAffinity":{}}"#, "b", #"{"limits":{"cpu":"1"}}"#, true),
        (#""affinity":{"podAffinity":{}}"#, "b", "{}", false),
        (#""hostNetwork":true"#, "b", "{}", false), (#""hostNetwork":false"#, "c", "{}", false),
    ])
    func aSuspendedJobMayMove(
        _ fields: String, _ image: String, _ resources: String, _ isAllowed: Bool
    ) throws {
        let job = { (fields: String, image: String, resources: String, status: String) in
            #"{"spec":{"suspend":true,"# + Self.selector
                + #","template":{"metadata":{"labels":{"app":"web"}},"spec":{\#(fields),"#
                + #""restartPolicy":"Never","containers":[{"name":"a","image":"\#(image)","#
                + #""resources":\#(resources)}]}}},"status":\#(status)}"#
        }
        let old = job(#""hostNetwork":false"#, "b", "{}", "{}")
        let refusal = try faults(.jobs, from: old, to: job(fields, image, resources, "{}"))
        #expect(refusal.isEmpty == isAllowed)
        #expect(refusal.allSatisfy { $0.hasPrefix("spec.template.spec: Invalid value: ") })
        let started = job(#""hostNetwork":false"#, "b", "{}", #"{"active":1}"#)
        #expect(try faults(.jobs, from: started, to: job(fields, image, resources, "{}")) != [])
    }

    @Test func aClaimTellsTwiceWhatItBeginsWith() throws {
        let definition = try #require(ResourceRegistry.builtIn[.persistentVolumeClaims])
        let known: JSON = ["kind": "PersistentVolumeClaim", "name": "a"]
        let other: JSON = ["apiGroup": "example.com", "kind": "Image", "name": "a"]
        for (field, source, isKept) in [
            ("dataSource", known, true), ("dataSourceRef", known, true),
            ("dataSourceRef", other, true), ("dataSource", other, false),
        ] {
            var claim: JSON = ["metadata": ["name": "x"], "spec": [field: source]]
            definition.prepareForCreate(&claim)
            #expect(claim["spec"]?["dataSource"] == (isKept ? source : JSON?.none))
            #expect(claim["spec"]?["dataSourceRef"] == (isKept ? source : JSON?.none))
        }
    }

    @Test func aVolumeStaysWhereItIs() throws {
        let volume = { (key: String, value: String) in
            #"{"spec":{"capacity":{"storage":"1Gi"},"accessModes":["ReadWriteOnce"],"#
                + #""local":{"path":"/d"},"nodeAffinity":{"required":{"nodeSelectorTerms":"#
                + #"[{"matchExpressions":[{"key":"\#(key)","operator":"In","#
                + #""values":["\#(value)"]}]}]}}}}"#
        }
        let before = volume("zone", "a")
        #expect(try faults(.persistentVolumes, from: before, to: before) == [])
        let refusal = try faults(.persistentVolumes, from: before, to: volume("zone", "b"))
        #expect(refusal.count == 1)
        #expect(refusal.first?.hasPrefix("nodeAffinity: Invalid value: ") ?? false)
        #expect(
            try faults(
                .persistentVolumes, from: volume("failure-domain.beta.kubernetes.io/zone", "a"),
                to: volume("topology.kubernetes.io/zone", "a")) == [])
    }

    @Test func aDriverGetsItsSecretForGrowthLater() throws {
        let volume = { (more: String) in
            #"{"spec":{"capacity":{"storage":"1Gi"},"accessModes":["ReadWriteOnce"],"#
                + #""csi":{"driver":"a","volumeHandle":"h"\#(more)}}}"#
        }
        let secret = { (name: String) in
            volume(#","controllerExpandSecretRef":{"name":"\#(name)","namespace":"n"}"#)
        }
        #expect(try faults(.persistentVolumes, from: volume(""), to: secret("a")) == [])
        #expect(try faults(.persistentVolumes, from: secret("a"), to: secret("b")).count == 1)
    }

    @Test(arguments: ["Pending", "Bound"])
    func aClaimGetsItsVolumeAndClassOnce(_ phase: String) throws {
        let claim = { (more: String) in
            #"{"spec":{"accessModes":["ReadWriteOnce"],\#(more)"#
                + #""resources":{"requests":{"storage":"1Gi"}}},"status":{"phase":"\#(phase)"}}"#
        }
        let chosen = { (name: String) in
            claim(#""volumeName":"\#(name)","storageClassName":"\#(name)","#)
        }
        #expect(try faults(.persistentVolumeClaims, from: claim(""), to: chosen("a")) == [])
        #expect(try faults(.persistentVolumeClaims, from: chosen("a"), to: chosen("b")).count == 1)
    }

    @Test func aVolumeWithSettingsKeepsSome() throws {
        let claim = { (more: String) in
            #"{"spec":{"accessModes":["ReadWriteOnce"],"resources":{"requests":{"storage":"1Gi"}}"#
                + #"\#(more)},"status":{"phase":"Bound","currentVolumeAttributesClassName":"a"}}"#
        }
        let settings = { (name: String) in claim(#","volumeAttributesClassName":"\#(name)""#) }
        #expect(
            try faults(.persistentVolumeClaims, from: settings("a"), to: settings("")) == [
                "spec.volumeAttributesClassName: Forbidden: update to empty string is forbidden "
                    + "when status.currentVolumeAttributesClassName is not nil"
            ])
        #expect(
            try faults(.persistentVolumeClaims, from: settings("a"), to: claim("")) == [
                "spec.volumeAttributesClassName: Forbidden: update to nil is forbidden when "
                    + "status.currentVolumeAttributesClassName is not nil"
            ])
    }

    @Test(arguments: ["Pending", "Bound"])
    func theSettingsOfABoundClaimMayChange(_ phase: String) throws {
        let claim = { (name: String) in
            #"{"spec":{"accessModes":["ReadWriteOnce"],"volumeAttributesClassName":"\#(name)","#
                + #""resources":{"requests":{"storage":"1Gi"}}},"status":{"phase":"\#(phase)"}}"#
        }
        let refusal = try faults(.persistentVolumeClaims, from: claim("a"), to: claim("b"))
        #expect(refusal.isEmpty == (phase == "Bound"))
    }

    @Test func aBoundClaimMayGrowAndNothingElse() throws {
        let claim = { (size: String, name: String) in
            #"{"spec":{"accessModes":["ReadWriteOnce"],"storageClassName":"\#(name)","#
                + #""resources":{"requests":{"storage":"\#(size)"}}},"status":{"phase":"Bound"}}"#
        }
        let before = claim("1Gi", "a")
        #expect(try faults(.persistentVolumeClaims, from: before, to: claim("2Gi", "a")) == [])
        let refusal = try faults(.persistentVolumeClaims, from: before, to: claim("1Gi", "b"))
        #expect(refusal.count == 1)
        #expect(
            refusal.first?.hasPrefix(
                "spec: Forbidden: spec is immutable after creation except resources.requests and "
                    + "volumeAttributesClassName for bound claims\n@@ -"
            ) ?? false)
        var grown = try complete(.persistentVolumeClaims, claim("3Gi", "a"))
        grown[path: ["status", "capacity"]] = ["storage": "1Gi"]
        let definition = try #require(ResourceRegistry.builtIn[.persistentVolumeClaims])
        let shrunk = { (size: String) in
            definition.validateUpdate(
                try complete(.persistentVolumeClaims, claim(size, "a")), from: grown
            ).map(\.message)
        }
        #expect(try shrunk("2Gi") == [])
        #expect(
            try shrunk("1Gi") == [
                "spec.resources.requests.storage: Forbidden: field can not be less than "
                    + "status.capacity"
            ])
    }
}
