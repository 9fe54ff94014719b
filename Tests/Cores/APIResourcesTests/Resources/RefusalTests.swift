import APIResources
import APISchema
import JSON
import Objects
import Testing

/// Documents of several resources with the exact words that refuse them.
@Suite struct RefusalTests {
    private struct Refusal: Sendable, CustomStringConvertible {
        let resource: Resource
        let document: String
        let faults: [String]

        init(_ resource: Resource, _ document: String, _ faults: String...) {
            self.resource = resource
            self.document = document
            self.faults = faults
        }

        var description: String { "\(resource): \(document)" }
    }

    private static func faults(_ resource: Resource, _ text: String) throws -> [String] {
        let definition = try #require(ResourceRegistry.builtIn[resource])
        var manifest = try JSON(parsing: text)
        if manifest["metadata"] == nil { manifest["metadata"] = ["name": "x"] }
        if resource.isNamespaced { manifest[path: ["metadata", "namespace"]] = "default" }
        var document = try definition.decode(manifest, .strict).document
        definition.applyDefaults(&document)
        document[path: ["metadata", "uid"]] = "u-1"
        definition.prepareForCreate(&document)
        return definition.validateCreate(document).map(\.message)
    }

    private static let job =
        #""template":{"spec":{"restartPolicy":"Never","containers":[{"name":"a","image":"b"}]}}"#

    private static let empty = [
        Refusal(
            .deployments, "{}", "spec.selector: Required value",
            """
            spec.template.metadata.labels: Invalid value: null: `selector` does not match \
            template `labels`
            """,
            "spec.template.spec.containers: Required value"),
        Refusal(
            .replicaSets, #"{"spec":{"selector":{"matchLabels":{"a":"b"}}}}"#,
            """
            spec.template.metadata.labels: Invalid value: null: `selector` does not match \
            template `labels`
            """,
            "spec.template.spec.containers: Required value"),
        Refusal(
            .cronJobs, "{}", "spec.schedule: Required value",
            "spec.jobTemplate.spec.template.spec.containers: Required value",
            #"""
            spec.jobTemplate.spec.template.spec.restartPolicy: Required value: valid values: \#
            "OnFailure", "Never"
            """#),
        Refusal(
            .csiDrivers,
            #"{"spec":{"attachRequired":true,"podInfoOnMount":true,"tokenRequests":["#
                + #"{"audience":"a","expirationSeconds":5},{"audience":"a"}]}}"#,
            "spec.tokenRequests[0].expirationSeconds: Invalid value: 5: "
                + "may not specify a duration less than 10 minutes",
            #"spec.tokenRequests[1].audience: Duplicate value: "a""#),
        Refusal(
            .csiDrivers,
            #"{"spec":{"nodeAllocatableUpdatePeriodSeconds":9,"#
                + #""serviceAccountTokenInSecrets":true}}"#,
            "spec.nodeAllocatableUpdatePeriodSeconds: Invalid value: 9: "
                + "must be greater than or equal to 10 seconds",
            "spec.serviceAccountTokenInSecrets: Invalid value: true: "
                + "serviceAccountTokenInSecrets is set but no tokenRequests are specified"),
        Refusal(.ingressClasses, "{}", "spec.controller: Required value"),
    ]

    private static let workloads = [
        Refusal(
            .jobs,
            #"""
            {"spec":{"activeDeadlineSeconds":-1,"podFailurePolicy":{"rules":[
             {"action":"Ignore","onExitCodes":{"operator":"In","values":[13,12]}},
             {"action":"Ignore","onPodConditions":[{"type":"X","status":"Maybe"}]}]},\#(job)}}
            """#,
            "spec.activeDeadlineSeconds: Invalid value: -1: must be greater than or equal to 0",
            """
            spec.podFailurePolicy.rules[0].onExitCodes.values: Invalid value: [13,12]: must be \
            ordered
            """,
            #"""
            spec.podFailurePolicy.rules[1].onPodConditions[0].status: Unsupported value: \#
            "Maybe": supported values: "False", "True", "Unknown"
            """#),
        Refusal(
            .cronJobs,
            #"""
            {"spec":{"schedule":"@daily","jobTemplate":{"spec":{
             "selector":{"matchLabels":{"a":"b"}},\#(job)}}}}
            """#,
            #"""
            spec.jobTemplate.spec.selector: Invalid value: {"matchLabels":{"a":"b"}}: `selector` \#
            will be auto-generated
            """#),
        Refusal(
            .statefulSets,
            #"""
            {"spec":{"serviceName":"a.b","selector":{"matchLabels":{"a":"b"}},
             "template":{"metadata":{"labels":{"a":"b"}},
             "spec":{"containers":[{"name":"a","image":"b"}]}},
             "volumeClaimTemplates":[{"metadata":{"name":"d"},
             "spec":{"resources":{"requests":{"storage":"1Gi"}}}}]}}
            """#,
            #"spec.serviceName: Invalid value: "a.b": must not contain dots"#,
            """
            spec.volumeClaimTemplates[0].spec.accessModes: Required value: at least 1 access mode \
            is required
            """),
        Refusal(
            .jobs,
            #"""
            {"spec":{"completionMode":"Indexed","completions":3,"maxFailedIndexes":4,
             "managedBy":"me",\#(job)}}
            """#,
            "spec.backoffLimitPerIndex: Required value: when maxFailedIndexes is specified",
            "spec.maxFailedIndexes: Invalid value: 4: must be less than or equal to completions",
            #"""
            spec.managedBy: Invalid value: "me": must be a domain-prefixed path (such as \#
            "acme.io/foo")
            """#),
        Refusal(
            .jobs,
            #"""
            {"spec":{"completionMode":"Indexed","completions":100001,"parallelism":10001,
             "backoffLimitPerIndex":1,\#(job)}}
            """#,
            """
            spec.parallelism: Invalid value: 10001: must be less than or equal to 10000 when \
            completions are above 100000 and used with backoff limit per index
            """,
            """
            spec.maxFailedIndexes: Required value: must be specified when completions is above \
            100000
            """),
        Refusal(
            .jobs,
            #"""
            {"spec":{"podFailurePolicy":{"rules":[
             {"onExitCodes":{"operator":"In","values":[]}}]},\#(job)}}
            """#,
            #"""
            spec.podFailurePolicy.rules[0].action: Required value: valid values: ["Count" \#
            "FailIndex" "FailJob" "Ignore"]
            """#,
            """
            spec.podFailurePolicy.rules[0].onExitCodes.values: Invalid value: []: at least one \
            value is required
            """),
        Refusal(.jobs, #"{"spec":{"podFailurePolicy":{"rules":[]},"# + job + "}}"),
        Refusal(
            .jobs,
            #"{"metadata":{"name":"a.b"},"spec":{"completionMode":"Indexed","completions":2,"#
                + job + "}}",
            """
            metadata.name: Invalid value: "a.b": will not able to create pod with invalid DNS \
            label: a.b-1
            """),
        Refusal(
            .jobs,
            #"""
            {"spec":{"podFailurePolicy":{"rules":[{"action":"Count",
             "onExitCodes":{"operator":"In","values":[1]}}]},
             "podReplacementPolicy":"TerminatingOrFailed",\#(job)}}
            """#,
            #"""
            spec.podReplacementPolicy: Unsupported value: "TerminatingOrFailed": supported \#
            values: "Failed"
            """#),
        Refusal(
            .jobs,
            #"""
            {"spec":{"completionMode":"Indexed","completions":3,"successPolicy":{"rules":[
             {"succeededIndexes":"0-1","succeededCount":3},{"succeededIndexes":"7"},
             {"succeededIndexes":"invalid-format"},{"succeededIndexes":"1,0"},
             {"succeededIndexes":"0-1-2"},{"succeededCount":4}]},\#(job)}}
            """#,
            """
            spec.successPolicy.rules[0].succeededCount: Invalid value: 3: must be less than or \
            equal to 2 (the number of indexes in the specified succeededIndexes field)
            """,
            """
            spec.successPolicy.rules[1].succeededIndexes: Invalid value: "7": error parsing \
            succeededIndexes: too large index: "7"
            """,
            """
            spec.successPolicy.rules[2].succeededIndexes: Invalid value: "invalid-format": error \
            parsing succeededIndexes: cannot convert string to integer for index: "invalid"
            """,
            """
            spec.successPolicy.rules[3].succeededIndexes: Invalid value: "1,0": error parsing \
            succeededIndexes: non-increasing order, previous: 1, current: 0
            """,
            """
            spec.successPolicy.rules[4].succeededIndexes: Invalid value: "0-1-2": error parsing \
            succeededIndexes: the fragment "0-1-2" violates the requirement that an index interval \
            can have at most two parts separated by '-'
            """,
            """
            spec.successPolicy.rules[5].succeededCount: Invalid value: 4: must be less than or \
            equal to 3 (the number of specified completions)
            """),
        Refusal(
            .jobs,
            #"{"spec":{"completionMode":"Indexed","completions":3,"successPolicy":{},"#
                + job + "}}",
            """
            spec.successPolicy.rules: Required value: at least one rules must be specified when \
            the successPolicy is specified
            """),
        Refusal(
            .statefulSets,
            #"""
            {"metadata":{"name":"a.b"},"spec":{"selector":{"matchLabels":{"a":"b"}},
             "template":{"metadata":{"labels":{"a":"b"}},
             "spec":{"containers":[{"name":"a","image":"b"}]}}}}
            """#,
            #"metadata.name: Invalid value: "a.b": must not contain dots"#),
        Refusal(
            .daemonSets,
            #"""
            {"spec":{"template":{"metadata":{"labels":{"a":"b"}},
             "spec":{"containers":[{"name":"a","image":"b"}]}}}}
            """#,
            #"""
            spec.template.metadata.labels: Invalid value: {"a":"b"}: `selector` does not match \#
            template `labels`
            """#),
        Refusal(
            .daemonSets,
            #"""
            {"spec":{"selector":{"matchLabels":{"a":"b"}},
             "updateStrategy":{"rollingUpdate":{"maxUnavailable":0}},
             "template":{"metadata":{"labels":{"a":"b"}},
             "spec":{"containers":[{"name":"a","image":"b"}]}}}}
            """#,
            """
            spec.updateStrategy.rollingUpdate.maxUnavailable: Required value: cannot be 0 when \
            maxSurge is 0
            """),
        Refusal(
            .daemonSets,
            #"""
            {"spec":{"selector":{"matchLabels":{"a":"b"}},
             "updateStrategy":{"type":"OnDelete","rollingUpdate":{"maxUnavailable":0}},
             "template":{"metadata":{"labels":{"a":"b"}},
             "spec":{"containers":[{"name":"a","image":"b"}]}}}}
            """#),
        Refusal(
            .pods,
            #"""
            {"spec":{"containers":[{"name":"a","image":"b",
             "resources":{"limits":{"cpu":"1","hugepages-2Mi":"3Mi"}}}]}}
            """#,
            """
            spec.containers[0].resources.limits[hugepages-2Mi]: Invalid value: "3Mi": 3Mi is not \
            positive integer multiple of hugepages-2Mi
            """,
            """
            spec.containers[0].resources.requests[hugepages-2Mi]: Invalid value: "3Mi": 3Mi is \
            not positive integer multiple of hugepages-2Mi
            """),
    ]

    private static let networks = [
        Refusal(
            .endpointSlices,
            #"{"addressType":"IPv6","endpoints":[{"addresses":["foo","10.0.0.1"]}]}"#,
            #"endpoints[0].addresses: Invalid value: "10.0.0.1": must be an IPv6 address"#,
            """
            endpoints[0].addresses[0]: Invalid value: "foo": must be a valid IP address, (e.g. \
            10.9.8.7 or 2001:db8::ffff)
            """),
        Refusal(
            .endpointSlices,
            #"{"addressType":"IPv4","endpoints":[{"addresses":["127.0.0.1","169.254.0.1"]}]}"#,
            """
            endpoints[0].addresses[0]: Invalid value: "127.0.0.1": may not be in the loopback \
            range (127.0.0.0/8, ::1/128)
            """,
            """
            endpoints[0].addresses[1]: Invalid value: "169.254.0.1": may not be in the link-local \
            range (169.254.0.0/16, fe80::/10)
            """),
        Refusal(
            .endpointSlices, #"{"addressType":"IPv4","endpoints":[{"addresses":[]}]}"#,
            "endpoints[0].addresses: Required value: must contain at least 1 address"),
        Refusal(
            .endpointSlices,
            #"""
            {"addressType":"FQDN","endpoints":[{"addresses":["web","web.example.com"],
             "hints":{"forZones":[{"name":"a"},{"name":"a"}]}}]}
            """#,
            """
            endpoints[0].addresses[0]: Invalid value: "web": should be a domain with at least two \
            segments separated by dots
            """,
            #"endpoints[0].hints.forZones[1].name: Duplicate value: "a""#),
        Refusal(
            .ingressClasses,
            #"""
            {"spec":{"controller":"nginx",
             "parameters":{"kind":"k","name":"n","scope":"Namespace"}}}
            """#,
            #"""
            spec.controller: Invalid value: "nginx": must be a domain-prefixed path (such as \#
            "acme.io/foo")
            """#,
            "spec.parameters.namespace: Required value: `parameters.scope` is set to 'Namespace'"),
        Refusal(
            .serviceCIDRs, #"{"spec":{"cidrs":["foo"]}}"#,
            """
            spec.cidrs[0]: Invalid value: "foo": must be a valid CIDR value, (e.g. 10.9.8.0/24 or \
            2001:db8::/64)
            """),
        Refusal(
            .ipAddresses,
            #"""
            {"metadata":{"name":"2001:db8::1"},
             "spec":{"parentRef":{"resource":"services","name":"a"}}}
            """#),
        Refusal(
            .networkPolicies,
            #"""
            {"spec":{"policyTypes":["Ingress","Egress","Ingress"],
             "ingress":[{"ports":[{"port":1,"endPort":70000}]}]}}
            """#,
            """
            spec.policyTypes: Invalid value: ["Ingress","Egress","Ingress"]: may not specify more \
            than two policyTypes
            """,
            """
            spec.ingress[0].ports[0].endPort: Invalid value: 70000: must be between 1 and 65535, \
            inclusive
            """),
        Refusal(
            .networkPolicies,
            #"""
            {"spec":{"egress":[{"to":[{"ipBlock":{"cidr":"10.0.0.1/8",
             "except":["10.1.0.0/16","10.0.0.0/8","x","fd00::/64"]}}]}]}}
            """#,
            """
            spec.egress[0].to[0].ipBlock.cidr: Invalid value: "10.0.0.1/8": must not have bits set \
            beyond the prefix length
            """,
            """
            spec.egress[0].to[0].ipBlock.except[1]: Invalid value: "10.0.0.0/8": must be a strict \
            subset of `cidr`
            """,
            """
            spec.egress[0].to[0].ipBlock.except[2]: Invalid value: "x": must be a valid CIDR \
            value, (e.g. 10.9.8.0/24 or 2001:db8::/64)
            """,
            """
            spec.egress[0].to[0].ipBlock.except[3]: Invalid value: "fd00::/64": must be a strict \
            subset of `cidr`
            """),
        Refusal(
            .ingresses,
            #"""
            {"spec":{"defaultBackend":{"service":{"name":"s","port":{"name":"p","number":80}}},
             "rules":[{"http":{"paths":[{"path":"/a//b/..","pathType":"Exact",
             "backend":{"service":{"name":"s","port":{"number":80}}}}]}}]}}
            """#,
            #"spec.defaultBackend: Invalid value: "": cannot set both port name & port number"#,
            """
            spec.rules[0].http.paths[0].path: Invalid value: "/a//b/..": must not contain '//'
            """,
            """
            spec.rules[0].http.paths[0].path: Invalid value: "/a//b/..": cannot end with '/..'
            """),
        Refusal(
            .ingresses,
            #"""
            {"metadata":{"name":"x","annotations":{"kubernetes.io/ingress.class":"a"}},
             "spec":{"ingressClassName":"b",
             "defaultBackend":{"service":{"name":"s","port":{"number":80}}}}}
            """#,
            """
            annotations.kubernetes.io/ingress.class: Invalid value: "a": must match \
            `ingressClassName` when both are specified
            """),
    ]

    private static let amounts = [
        Refusal(
            .resourceQuotas,
            #"{"spec":{"hard":{"cpu":"1","gpus":"1"},"scopes":["BestEffort","NotBestEffort"]}}"#,
            """
            spec.hard[gpus]: Invalid value: "gpus": must be a standard resource type or fully \
            qualified
            """,
            #"spec.hard[gpus]: Invalid value: "gpus": must be a standard resource for quota"#,
            """
            spec.scopes: Invalid value: ["BestEffort","NotBestEffort"]: unsupported scope applied \
            to resource
            """,
            #"spec.scopes: Invalid value: ["BestEffort","NotBestEffort"]: conflicting scopes"#),
        Refusal(
            .resourceQuotas,
            #"""
            {"spec":{"hard":{"count/jobs.batch":"1","requests.example.com/gpu":"1","pods":"1"},
             "scopeSelector":{"matchExpressions":[{"scopeName":"PriorityClass","operator":"In"}]}}}
            """#,
            """
            spec.scopeSelector.matchExpressions.values: Required value: must be at least one value \
            when `operator` is 'In' or 'NotIn' for scope selector
            """),
        Refusal(
            .limitRanges,
            #"""
            {"spec":{"limits":[{"type":"Pod","maxLimitRequestRatio":{"cpu":"500m"}},
             {"type":"Pod"},{"type":"Disk"},{"type":"PersistentVolumeClaim"}]}}
            """#,
            """
            spec.limits[0].maxLimitRequestRatio[cpu]: Invalid value: "500m": ratio 500m is less \
            than 1
            """,
            #"spec.limits[1].type: Duplicate value: "Pod""#,
            """
            spec.limits[2].type: Invalid value: "Disk": must be a standard limit type or fully \
            qualified
            """,
            """
            spec.limits[3].limits: Required value: either minimum or maximum storage value is \
            required, but neither was provided
            """),
        Refusal(.limitRanges, #"{"spec":{"limits":[]}}"#),
        Refusal(
            .limitRanges,
            #"""
            {"spec":{"limits":[{"type":"Container","min":{"cpu":"300m","memory":"1Mi"},
             "max":{"cpu":"1","memory":"1Gi"},"maxLimitRequestRatio":{"cpu":"10","memory":"9"}}]}}
            """#,
            """
            spec.limits[0].maxLimitRequestRatio[cpu]: Invalid value: "10": ratio 10 is greater \
            than max/min = 3.333333
            """),
        Refusal(
            .persistentVolumeClaims,
            #"""
            {"spec":{"accessModes":["ReadWriteOnce"],"resources":{"requests":{"storage":"1Gi"}},
             "dataSource":{"kind":"PersistentVolumeClaim","name":"a"},
             "dataSourceRef":{"kind":"PersistentVolumeClaim","name":"b"}}}
            """#,
            "spec: Invalid value: {}: must match dataSourceRef"),
        Refusal(
            .secrets, #"{"type":"kubernetes.io/dockercfg","data":{".dockercfg":"W10="}}"#,
            """
            data[.dockercfg]: Invalid value: "<secret contents redacted>": json: cannot unmarshal \
            array into Go value of type map[string]interface {}
            """),
        Refusal(
            .secrets, #"{"type":"kubernetes.io/ssh-auth","data":{"ssh-privatekey":""}}"#,
            "data[ssh-privatekey]: Required value"),
    ]

    private static let others = [
        Refusal(
            .configMaps, #"{"data":{"a/b":"x"}}"#,
            """
            data[a/b]: Invalid value: "a/b": a valid config key must consist of alphanumeric \
            characters, '-', '_' or '.' (e.g. 'key.name',  or 'KEY_NAME',  or 'key-name', regex \
            used for validation is '[-._a-zA-Z0-9]+')
            """),
        Refusal(
            .deployments,
            #"""
            {"spec":{"selector":{"matchLabels":{"a":"b"}},"template":{"metadata":{
             "labels":{"a":"b"},"annotations":{"/x":"",
             "controller.kubernetes.io/pod-deletion-cost":"x"}},
             "spec":{"containers":[{"name":"a","image":"b"}]}}}}
            """#,
            #"spec.template.annotations: Invalid value: "/x": prefix part must be non-empty"#,
            #"""
            spec.template.annotations[controller.kubernetes.io/pod-deletion-cost]: Invalid value: \#
            "x": must be a 32bit integer
            """#),
        Refusal(
            .replicationControllers,
            #"""
            {"spec":{"template":{"metadata":{"labels":{"a":"b"}},
             "spec":{"activeDeadlineSeconds":5,"containers":[{"name":"a","image":"b"}]}}}}
            """#,
            """
            spec.template.spec.activeDeadlineSeconds: Forbidden: activeDeadlineSeconds in \
            ReplicationController is not Supported
            """),
        Refusal(
            .nodes, #"{"spec":{"podCIDRs":["10.0.0.0/24","x"]}}"#,
            """
            spec.podCIDRs[1]: Invalid value: "x": must be a valid CIDR value, (e.g. 10.9.8.0/24 or \
            2001:db8::/64)
            """),
        Refusal(
            .persistentVolumeClaims,
            #"""
            {"spec":{"accessModes":["ReadWriteOnce"],"resources":{"requests":{"storage":"0"}}}}
            """#,
            #"spec.resources[storage]: Invalid value: "0": must be greater than zero"#),
        Refusal(
            .persistentVolumes,
            #"""
            {"spec":{"capacity":{"storage":"-1Gi","cpu":"1"},"hostPath":{"path":"/d"},
             "accessModes":["ReadWriteOncePod","ReadWriteOnce"],"nodeAffinity":{}}}
            """#,
            "spec.accessModes: Forbidden: may not use ReadWriteOncePod with other access modes",
            #"""
            spec.capacity: Unsupported value: {"storage":"-1Gi","cpu":"1"}: supported values: \#
            "storage"
            """#,
            #"spec.capacity[storage]: Invalid value: "-1Gi": must be greater than zero"#,
            """
            spec.nodeAffinity.required: Required value: must specify required node constraints
            """),
        Refusal(
            .persistentVolumes,
            #"""
            {"spec":{"capacity":{"storage":"1Gi"},"accessModes":["ReadWriteOnce"],
             "csi":{"driver":"a_b","volumeHandle":"h","nodeStageSecretRef":{},
             "nodePublishSecretRef":{"name":"s"}}}}
            """#,
            """
            spec.csi.driver: Invalid value: "a_b": a lowercase RFC 1123 subdomain must consist of \
            lower case alphanumeric characters, '-' or '.', and must start and end with an \
            alphanumeric character (e.g. 'example.com', regex used for validation is \
            '[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*')
            """,
            "spec.csi.nodePublishSecretRef.namespace: Required value"),
        Refusal(
            .persistentVolumes,
            #"""
            {"spec":{"capacity":{"storage":"1Gi"},"accessModes":["ReadWriteOnce"],
             "hostPath":{"path":"/d"},"volumeAttributesClassName":"a"}}
            """#,
            "spec.csi: Required value: has to be specified when using volumeAttributesClassName"),
        Refusal(
            .persistentVolumeClaims,
            #"""
            {"spec":{"accessModes":["ReadWriteOnce"],"resources":{"requests":{"storage":"1Gi"}},
             "dataSourceRef":{"kind":"Pod","name":"a"}}}
            """#,
            """
            spec.dataSource: Invalid value: "Pod": must be 'PersistentVolumeClaim' when \
            referencing the default apiGroup
            """,
            """
            spec.dataSourceRef: Invalid value: "Pod": must be 'PersistentVolumeClaim' when \
            referencing the default apiGroup
            """),
        Refusal(
            .persistentVolumeClaims, #"{"spec":{"resources":{}}}"#,
            "spec.accessModes: Required value: at least 1 access mode is required",
            "spec.resources[storage]: Required value"),
        Refusal(
            .persistentVolumes,
            #"{"spec":{"capacity":{"storage":"1Gi"},"accessModes":["ReadWriteOnce"]}}"#,
            "spec: Required value: must specify a volume type"),
        Refusal(
            .persistentVolumes,
            #"""
            {"spec":{"capacity":{"storage":"1Gi"},"accessModes":["ReadWriteOnce"],
             "local":{"path":"/d"}}}
            """#,
            "spec.nodeAffinity: Required value: Local volume requires node affinity"),
        Refusal(
            .ingresses, #"{"spec":{}}"#,
            "spec: Invalid value: []: either `defaultBackend` or `rules` must be specified"),
        Refusal(
            .ingresses,
            #"""
            {"spec":{"rules":[{"http":{"paths":[{"path":"a","pathType":"Prefix",
             "backend":{"service":{"name":"s"}}}]}}]}}
            """#,
            #"spec.rules[0].http.paths[0].path: Invalid value: "a": must be an absolute path"#,
            """
            spec.rules[0].http.paths[0].backend: Required value: port name or number is required
            """),
        Refusal(
            .ingresses, #"{"spec":{"rules":[{"http":{"paths":[{"path":"/"}]}}]}}"#,
            """
            spec.rules[0].http.paths[0].pathType: Required value: pathType must be specified
            """),
        Refusal(
            .networkPolicies, #"{"spec":{"ingress":[{"from":[{}]}]}}"#,
            "spec.ingress[0].from[0]: Required value: must specify a peer"),
        Refusal(
            .roles, #"{"rules":[{"verbs":[],"apiGroups":[""],"resources":["pods"]}]}"#,
            "rules[0].verbs: Required value: verbs must contain at least one value"),
        Refusal(
            .clusterRoleBindings,
            #"""
            {"roleRef":{"kind":"Role","name":"r"},
             "subjects":[{"kind":"ServiceAccount","name":"s"}]}
            """#,
            #"roleRef.kind: Unsupported value: "Role": supported values: "ClusterRole""#,
            "subjects[0].namespace: Required value"),
        Refusal(
            .roleBindings,
            #"{"roleRef":{"name":"r"},"subjects":[{"name":"s"}]}"#,
            #"roleRef.kind: Unsupported value: "": supported values: "Role", "ClusterRole""#,
            #"""
            subjects[0].kind: Unsupported value: "": supported values: "ServiceAccount", \#
            "User", "Group"
            """#),
        Refusal(
            .roleBindings,
            #"{"roleRef":{"kind":"Role","name":"r"},"subjects":[{"kind":"ServiceAccount"}]}"#,
            "subjects[0].name: Required value"),
        Refusal(
            .podDisruptionBudgets, #"{"spec":{"minAvailable":"150%"}}"#,
            #"spec.minAvailable: Invalid value: "150%": must not be greater than 100%"#),
        Refusal(
            .limitRanges,
            #"{"spec":{"limits":[{"type":"Container","min":{"cpu":"2"},"max":{"cpu":"1"}}]}}"#,
            """
            spec.limits[0].min[cpu]: Invalid value: "2": min value 2 is greater than max value 1
            """,
            """
            spec.limits[0].defaultRequest[cpu]: Invalid value: "1": min value 2 is greater than \
            default request value 1
            """,
            """
            spec.limits[0].default[cpu]: Invalid value: "2": min value 2 is greater than default \
            value 1
            """),
        Refusal(
            .limitRanges,
            #"""
            {"spec":{"limits":[{"type":"Container","default":{"example.com/gpu":"2"},
             "defaultRequest":{"example.com/gpu":"1"}}]}}
            """#,
            """
            spec.limits[0].defaultRequest[example.com/gpu]: Invalid value: "1": default value 2 \
            must equal to defaultRequest value 1 in example.com/gpu
            """),
        Refusal(
            .namespaces, #"{"spec":{"finalizers":["mine"]}}"#,
            """
            spec.finalizers[0]: Invalid value: "mine": name is neither a standard finalizer name \
            nor is it fully qualified
            """),
        Refusal(
            .priorityClasses, #"{"value":2000000000}"#,
            "value: Forbidden: maximum allowed value of a user defined priority is 1000000000"),
        Refusal(
            .priorityClasses, #"{"metadata":{"name":"system-a"},"value":1}"#,
            """
            metadata.name: Forbidden: priority class names with 'system-' prefix are reserved for \
            system use only. error: system-a is not a known system priority class
            """),
        Refusal(
            .priorityClasses, #"{"metadata":{"name":"system-node-critical"},"value":1}"#,
            """
            metadata.name: Forbidden: priority class names with 'system-' prefix are reserved for \
            system use only. error: value of system-node-critical PriorityClass must be 2000001000
            """),
        Refusal(
            .runtimeClasses,
            #"""
            {"handler":"h","overhead":{"podFixed":{"cpu":"-1"}},
             "scheduling":{"tolerations":[{"operator":"Equal"}]}}
            """#,
            #"overhead.limits[cpu]: Invalid value: "-1": must be greater than or equal to 0"#,
            #"""
            scheduling.tolerations[0].operator: Invalid value: "Equal": operator must be Exists \#
            when `key` is empty, which means "match all values and all keys"
            """#),
        Refusal(
            .horizontalPodAutoscalers,
            #"""
            {"spec":{"scaleTargetRef":{"kind":"Deployment","name":"d"},"minReplicas":3,
             "maxReplicas":2}}
            """#,
            "spec.maxReplicas: Invalid value: 2: must be greater than or equal to `minReplicas`",
            """
            spec.scaleTargetRef.apiVersion: Invalid value: "": apiVersion must specify API group
            """),
        Refusal(
            .horizontalPodAutoscalers,
            #"""
            {"spec":{"scaleTargetRef":{"apiVersion":"apps/v1","kind":"Deployment","name":"a/b"},
             "maxReplicas":2,"metrics":[{},{"type":"Pods","pods":{"metric":{},
             "target":{"type":"Total","averageValue":"1"}}}]}}
            """#,
            "spec.scaleTargetRef.name: Invalid value: \"a/b\": may not contain '/'",
            "spec.metrics[0].type: Required value: must specify a metric source type",
            #"""
            spec.metrics[0].type: Unsupported value: "": supported values: "ContainerResource", \#
            "External", "Object", "Pods", "Resource"
            """#,
            "spec.metrics[1].pods.metric.name: Required value: must specify a metric name",
            """
            spec.metrics[1].pods.target.type: Invalid value: "Total": must be either Utilization, \
            Value, or AverageValue
            """),
        Refusal(
            .volumeAttributesClasses, #"{"driverName":"d"}"#,
            "parameters: Required value: must contain at least one key/value pair"),
        Refusal(.csiDrivers, #"{"spec":{"tokenRequests":[{"audience":""}]}}"#),
        Refusal(.csiDrivers, "{}"),
        Refusal(.controllerRevisions, #"{"data":{}}"#),
        Refusal(
            .storageClasses, #"{"provisioner":"/p","reclaimPolicy":"Recycle"}"#,
            #"reclaimPolicy: Unsupported value: "Recycle": supported values: "Delete", "Retain""#,
            #"provisioner: Invalid value: "/p": prefix part must be non-empty"#),
        Refusal(
            .certificateSigningRequests,
            #"""
            {"metadata":{"name":"system:node:a"},
             "spec":{"request":"LS0tLS1CRUdJTiBDRVJUSUZJQ0FURSBSRVFVRVNULS0tLS0=",
             "signerName":"foo/bar","usages":["any"]}}
            """#,
            """
            spec.signerName: Invalid value: "foo": should be a domain with at least two segments \
            separated by dots
            """),
        Refusal(
            .certificateSigningRequests,
            #"{"spec":{"request":"eA==","signerName":"a.b/c","expirationSeconds":1}}"#,
            #"spec.request: Invalid value: "eA==": PEM block type must be CERTIFICATE REQUEST"#,
            "spec.usages: Required value: usages must be provided",
            """
            spec.expirationSeconds: Invalid value: 1: may not specify a duration less than 600 \
            seconds (10 minutes)
            """),
        Refusal(
            .certificateSigningRequests, #"{"spec":{"usages":["any"]}}"#,
            "spec.request: Invalid value: null: PEM block type must be CERTIFICATE REQUEST",
            "spec.signerName: Required value: signerName must be provided"),
        Refusal(
            .validatingWebhookConfigurations,
            #"""
            {"webhooks":[{"name":"a.b","sideEffects":"Some","timeoutSeconds":31,
             "clientConfig":{"url":"http://a@b/c?d"},"admissionReviewVersions":["v2"],
             "rules":[{"operations":["*","CREATE"],"apiGroups":[""],"apiVersions":["v1"],
              "resources":["pods/*","pods/status"],"scope":"All"}]}]}
            """#,
            #"""
            webhooks[0].name: Invalid value: "a.b": should be a domain with at least three \#
            segments separated by dots
            """#,
            #"""
            webhooks[0].rules[0].operations: Invalid value: ["*","CREATE"]: if '*' is present, \#
            must not specify other operations
            """#,
            #"""
            webhooks[0].rules[0].resources[1]: Invalid value: "pods/status": if 'pods/*' is \#
            present, must not specify pods/status
            """#,
            #"""
            webhooks[0].rules[0].scope: Unsupported value: "All": supported values: "*", \#
            "Cluster", "Namespaced"
            """#,
            #"""
            webhooks[0].sideEffects: Unsupported value: "Some": supported values: "None", \#
            "NoneOnDryRun"
            """#,
            """
            webhooks[0].timeoutSeconds: Invalid value: 31: the timeout value must be between 1 \
            and 30 seconds
            """,
            #"""
            webhooks[0].clientConfig.url: Invalid value: "http": 'https' is the only allowed URL \#
            scheme; desired format: https://host[/path]
            """#,
            #"""
            webhooks[0].clientConfig.url: Invalid value: "a": user information is not permitted \#
            in the URL
            """#,
            #"""
            webhooks[0].clientConfig.url: Invalid value: "d": query parameters are not permitted \#
            in the URL
            """#,
            #"""
            webhooks[0].admissionReviewVersions: Invalid value: ["v2"]: must include at least one \#
            of v1, v1beta1
            """#),
        Refusal(
            .mutatingWebhookConfigurations, #"{"webhooks":[{"clientConfig":{}}]}"#,
            "webhooks[0].name: Required value",
            "webhooks[0].sideEffects: Required value: must specify one of None, NoneOnDryRun",
            "webhooks[0].clientConfig: Required value: exactly one of url or service is required",
            """
            webhooks[0].admissionReviewVersions: Required value: must specify one of v1, v1beta1
            """),
        Refusal(
            .flowSchemas,
            #"""
            {"spec":{"matchingPrecedence":1,"priorityLevelConfiguration":{"name":"global-default"},
             "rules":[{"subjects":[{"kind":"User","group":{"name":"g"}}]},
             {"subjects":[{"kind":"Group","group":{"name":"g"}}],
             "resourceRules":[{"verbs":["read"],"apiGroups":["*","apps"],"resources":["*"]}],
             "nonResourceRules":[{"verbs":["*","get"],"nonResourceURLs":["/healthz"]}]}]}}
            """#,
            """
            spec.matchingPrecedence: Invalid value: 1: only the schema named 'exempt' may have \
            matchingPrecedence 1
            """,
            """
            spec.rules[0]: Required value: at least one of resourceRules and nonResourceRules has \
            to be non-empty
            """,
            """
            spec.rules[0].subjects[0].user: Required value: user is required when subject kind is \
            'User'
            """,
            """
            spec.rules[0].subjects[0].group: Forbidden: group is forbidden when subject kind is \
            not 'Group'
            """,
            #"""
            spec.rules[1].resourceRules[0].verbs: Unsupported value: ["read"]: supported values: \#
            "create", "delete", "deletecollection", "get", "list", "patch", "proxy", "update", \#
            "watch"
            """#,
            """
            spec.rules[1].resourceRules[0].apiGroups: Invalid value: ["*","apps"]: if '*' is \
            present, must not specify other api groups
            """,
            """
            spec.rules[1].resourceRules[0].namespaces: Required value: resource rules that are not \
            cluster scoped must supply at least one namespace
            """,
            """
            spec.rules[1].nonResourceRules[0].verbs: Invalid value: ["*","get"]: if '*' is \
            present, must not specify other verbs
            """),
        Refusal(
            .certificateSigningRequests,
            #"""
            {"spec":{"request":"LS0tLS1CRUdJTiBDRVJUSUZJQ0FURSBSRVFVRVNULS0tLS0=",
             "signerName":"example.com/a..b","usages":["any"]}}
            """#,
            """
            spec.signerName: Invalid value: "a..b": validating label "": a lowercase RFC 1123 \
            subdomain must consist of lower case alphanumeric characters, '-' or '.', and must \
            start and end with an alphanumeric character (e.g. 'example.com', regex used for \
            validation is '[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*')
            """),
        Refusal(
            .certificateSigningRequests,
            #"""
            {"spec":{"request":"LS0tLS1CRUdJTiBDRVJUSUZJQ0FURSBSRVFVRVNULS0tLS0=",
             "signerName":"kubernetes.io/legacy-unknown","usages":["any","any"]}}
            """#,
            #"spec.usages[1]: Duplicate value: "any""#,
            """
            spec.signerName: Invalid value: "kubernetes.io/legacy-unknown": the legacy signerName \
            is not allowed via this API version
            """),
        Refusal(
            .roleBindings,
            #"""
            {"roleRef":{"kind":"Role","name":"r"},"subjects":[{"kind":"ServiceAccount",
             "name":"a","apiGroup":"rbac.authorization.k8s.io"}]}
            """#,
            #"""
            subjects[0].apiGroup: Unsupported value: "rbac.authorization.k8s.io": supported \#
            values: ""
            """#),
    ]

    @Test(arguments: empty + workloads + networks + amounts + others)
    private func aFaultIsNamed(_ refusal: Refusal) throws {
        #expect(try Self.faults(refusal.resource, refusal.document) == refusal.faults)
    }

    @Test(arguments: [
        ("10.0.0.0/8", nil), ("fd00:0::/64", nil), ("::/0", nil), ("::1.2.3.4/128", nil),
        ("010.0.0.0/8", "must not have leading 0s in IP or prefix length"),
        ("10.0.0.0/08", "must not have leading 0s in IP or prefix length"),
        ("fd00::1/64", "must not have bits set beyond the prefix length"),
        ("::ffff:10.0.0.0/120", "must not have an IPv4-mapped IPv6 address"),
        ("10.0.0.0", "must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)"),
        ("10.0.0.0/33", "must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)"),
        ("1::2::/64", "must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)"),
    ] as [(String, String?)])
    func aBlockOfAddressesHasOneForm(_ block: String, _ fault: String?) throws {
        let spec = #""type":"LoadBalancer","ports":[{"port":80}]"#
        let expected = fault.map {
            [#"spec.LoadBalancerSourceRanges[0]: Invalid value: "\#(block)": \#($0)"#]
        }
        let text = #"{"spec":{"loadBalancerSourceRanges":["\#(block)"],\#(spec)}}"#
        #expect(try Self.faults(.services, text) == expected ?? [])
    }

    @Test(arguments: [
        ("10.0.0.1", []), ("fd00::1", []), ("::1.2.3.4", []),
        ("010.0.0.1", ["must not have leading 0s"]),
        ("::ffff:10.0.0.1", ["must not be an IPv4-mapped IPv6 address"]),
        ("10.0.0.1/8", ["must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)"]),
    ] as [(String, [String])])
    func anAddressHasOneForm(_ address: String, _ faults: [String]) {
        #expect(StringFormat.ipAddress.faults(of: address) == faults)
    }

    @Test func anIngressNamesHostsAndSecrets() throws {
        let faults = try Self.faults(
            .ingresses,
            #"""
            {"spec":{"defaultBackend":{"resource":{"kind":"k","name":"n"}},
             "ingressClassName":"","tls":[{"hosts":["a","*.a","*a"],"secretName":"A"}]}}
            """#)
        #expect(
            faults.map { $0.prefix { $0 != ":" } }
                == ["spec.tls[0].hosts[2]", "spec.tls[0].secretName", "spec.ingressClassName"])
    }
}
