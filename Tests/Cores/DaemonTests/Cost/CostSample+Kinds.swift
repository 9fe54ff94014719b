extension CostSample {
    /// Kinds that can be written and have no sample, with the reason.
    static let omitted: [String: String] = [
        "events.k8s.io/v1/events": "another view of v1 Events",
        "autoscaling/v1/horizontalpodautoscalers": "another view of autoscaling/v2",
    ]

    /// In the order in which they are created.
    static let all: [CostSample] =
        basics + storage + workloads + pods + network + access + admission + extensions

    /// All selectors share their first label, as those of one Helm chart do.
    static func labels(_ instance: String = "<name>") -> String {
        #"{"app.kubernetes.io/component":"server","app.kubernetes.io/instance":"\#(instance)"}"#
    }

    static let container: String = #""containers":[{"name":"main","image":"busybox"}]"#
    static let deployed: String = labels("deployments-<id>")

    static func template(_ spec: String = "") -> String {
        #""template":{"metadata":{"labels":\#(labels())},"spec":{\#(spec)\#(container)}}"#
    }

    private static let selected: String = #""selector":{"matchLabels":\#(labels())}"#
    private static let scale: String = #"{"spec":{"replicas":2}}"#
    private static let request: String =
        #""accessModes":["ReadWriteOnce"],"resources":{"requests":{"storage":"1Gi"}}"#

    private static let basics: [CostSample] = [
        CostSample("v1/namespaces"),
        CostSample(
            "v1/nodes", bystanders: .none(because: "every Pod is scored on every Node"),
            concernsAll: "a Node may take every DaemonSet's Pod, and every pending one"),
        CostSample("v1/configmaps", nil, #""data":{"key":"value"}"#),
        CostSample("v1/secrets", nil, #""stringData":{"key":"value"}"#),
        CostSample("v1/serviceaccounts", nil, #""secrets":[{"name":"token-secrets-<id>"}]"#),
        CostSample(
            "v1/secrets", "token-secrets", #""type":"kubernetes.io/service-account-token""#,
            metadata: #""annotations":{"kubernetes.io/service-account.name":"#
                + #""serviceaccounts-<id>"}"#),
        CostSample(
            "v1/events", nil,
            #""involvedObject":{"kind":"Pod","name":"<id>","namespace":"<namespace>"}"#),
        CostSample(
            "v1/limitranges", nil, #""spec":{"limits":[{"type":"Container"}]}"#,
            bystanders: .inOtherNamespaces),
        CostSample(
            "v1/resourcequotas", nil, #""spec":{"hard":{"count/limitranges":"10"}}"#,
            bystanders: .inOtherNamespaces),
        CostSample("coordination.k8s.io/v1/leases", nil, #""spec":{"holderIdentity":"<id>"}"#),
        CostSample("scheduling.k8s.io/v1/priorityclasses", nil, #""value":<n>"#),
        CostSample("node.k8s.io/v1/runtimeclasses", nil, #""handler":"runc""#),
        CostSample(
            "settings.k8s.io/v1alpha1/podpresets", nil,
            #""spec":{\#(selected),"env":[{"name":"A","value":"b"}]}"#,
            bystanders: .inOtherNamespaces),
    ]

    private static let storage: [CostSample] = [
        CostSample(
            "storage.k8s.io/v1/storageclasses", nil,
            #""provisioner":"kubernetes.io/no-provisioner""#),
        CostSample(
            "storage.k8s.io/v1/volumeattributesclasses", nil,
            #""driverName":"example.com","parameters":{"speed":"high"}"#),
        CostSample(
            "storage.k8s.io/v1/csidrivers", nil, #""spec":{}"#,
            bystanders: .none(because: "each is a program on every node"),
            concernsAll: "a driver decides whether volumes are attached and Pods can move"),
        CostSample(
            "storage.k8s.io/v1/csinodes", nil, #""spec":{"drivers":[]}"#,
            concernsAll: "a node's drivers decide where pending Pods fit"),
        CostSample(
            "storage.k8s.io/v1/csistoragecapacities", nil,
            #""storageClassName":"storageclasses-<id>""#),
        CostSample("v1/persistentvolumes", nil, volume(of: "storageclasses-<id>")),
        CostSample("v1/persistentvolumes", "free-volumes", volume(of: "class-without-claims")),
        CostSample(
            "v1/persistentvolumeclaims", nil,
            #""spec":{"storageClassName":"storageclasses-<id>",\#(request)}"#),
        CostSample(
            "v1/persistentvolumeclaims", "unbound-claims",
            #""spec":{"storageClassName":"class-without-volumes",\#(request)}"#),
        CostSample(
            "storage.k8s.io/v1/volumeattachments", nil,
            """
            "spec":{"attacher":"example.com","nodeName":"node-<id>",
                    "source":{"persistentVolumeName":"persistentvolumes-<id>"}}
            """, metadata: #""finalizers":["example.com/attacher"]"#),
    ]

    private static func volume(of className: String) -> String {
        """
        "spec":{"storageClassName":"\(className)","accessModes":["ReadWriteOnce"],
                "capacity":{"storage":"1Gi"},"csi":{"driver":"example.com","volumeHandle":"<name>"}}
        """
    }

    private static let workloads: [CostSample] = [
        CostSample(
            "apps/v1/deployments", nil, #""spec":{\#(selected),\#(template())}"#, update: scale),
        CostSample(
            "apps/v1/replicasets", nil, #""spec":{\#(selected),\#(template())}"#, update: scale),
        CostSample("v1/replicationcontrollers", nil, #""spec":{\#(template())}"#, update: scale),
        CostSample(
            "apps/v1/statefulsets", nil,
            """
            "spec":{\(selected),\(template()),
                    "volumeClaimTemplates":[{"metadata":{"name":"data"},"spec":{\(request)}}]}
            """, update: scale),
        CostSample("apps/v1/daemonsets", nil, #""spec":{\#(selected),\#(template(nowhere))}"#),
        CostSample(
            "apps/v1/controllerrevisions", nil, #""revision":1,"data":{}"#,
            metadata: #""labels":\#(labels())"#),
        CostSample("batch/v1/jobs", nil, #""spec":{\#(template(once))}"#),
        CostSample(
            "batch/v1/cronjobs", nil,
            #""spec":{"schedule":"0 0 1 1 *","jobTemplate":{"spec":{\#(template(once))}}}"#),
        CostSample("v1/podtemplates", nil, template()),
        CostSample(
            "policy/v1/poddisruptionbudgets", nil,
            #""spec":{"maxUnavailable":1,"selector":{"matchLabels":\#(deployed)}}"#),
        CostSample(
            "autoscaling/v2/horizontalpodautoscalers", nil,
            """
            "spec":{"maxReplicas":3,"scaleTargetRef":
                    {"apiVersion":"apps/v1","kind":"Deployment","name":"deployments-<id>"}}
            """),
    ]

    static let once: String = #""restartPolicy":"Never","#
    private static let nowhere: String = #""nodeSelector":{"no-such":"label"},"#

    private static func pod(
        _ title: String, _ spec: String, bystanders: Bystanders = .everywhere
    ) -> CostSample {
        CostSample(
            "v1/pods", title, #""spec":{\#(spec)\#(container)}"#,
            metadata: #""labels":\#(labels())"#, bystanders: bystanders)
    }

    private static let pods: [CostSample] = [
        pod("pods", ""),
        pod(
            "pods-with-affinity",
            """
            "affinity":{"podAntiAffinity":{"requiredDuringSchedulingIgnoredDuringExecution":[
                {"topologyKey":"kubernetes.io/hostname","labelSelector":{"matchExpressions":[
                    {"key":"app.kubernetes.io/instance","operator":"In","values":["<name>"]}]}}]}},
            """),
        pod(
            "pods-with-claims",
            """
            "volumes":[{"name":"data",
                        "persistentVolumeClaim":{"claimName":"persistentvolumeclai-<id>"}}],
            """, bystanders: .none(because: "a node has a limited number of attached volumes")),
        pod(
            "ephemeral-pods",
            """
            "volumes":[{"name":"data","ephemeral":{"volumeClaimTemplate":{"spec":{\(request)}}}}],
            """, bystanders: .none(because: "the StatefulSets' Pods stand for them")),
        pod(
            "pods-of-this-kubelet", #""nodeName":"machine-1","#,
            bystanders: .none(because: "a kubelet has a limited number of Pods")),
    ]

    private static let network: [CostSample] = [
        CostSample("v1/services", nil, #""spec":{"selector":\#(deployed),"ports":[{"port":80}]}"#),
        CostSample(
            "v1/services", "load-balancers",
            #""spec":{"type":"LoadBalancer","selector":\#(deployed),"ports":[{"port":80}]}"#,
            bystanders: .none(because: "they compete for addresses, so they are placed together")),
        CostSample(
            "v1/endpoints", nil,
            #""subsets":[{"addresses":[{"ip":"10.1.<ip>"}],"ports":[{"port":80}]}]"#),
        CostSample(
            "discovery.k8s.io/v1/endpointslices", nil,
            #""addressType":"IPv4","endpoints":[{"addresses":["10.1.<ip>"]}]"#,
            metadata: #""labels":{"kubernetes.io/service-name":"services-<id>"}"#),
        CostSample(
            "networking.k8s.io/v1/networkpolicies", nil,
            """
            "spec":{"podSelector":{"matchLabels":\(deployed)},
                    "ingress":[{"from":[{"podSelector":{"matchLabels":\(labels("pods-<id>"))}}]}]}
            """),
        CostSample(
            "networking.k8s.io/v1/ingresses", nil,
            #""spec":{"defaultBackend":{"service":{"name":"<id>","port":{"number":80}}}}"#),
        CostSample(
            "networking.k8s.io/v1/ingressclasses", nil, #""spec":{"controller":"example.com/a"}"#),
        CostSample(
            "networking.k8s.io/v1/ipaddresses", nil,
            #""spec":{"parentRef":{"resource":"widgets","name":"<id>"}}"#, name: "10.2.<ip>"),
        CostSample(
            "networking.k8s.io/v1/servicecidrs", nil, #""spec":{"cidrs":["10.<ip>.0/24"]}"#,
            bystanders: .none(because: "each is a network that an administrator has planned"),
            concernsAll: "it is deleted only when no address needs it"),
    ]

    private static let reordered: String = "the API puts all of this kind in order again"

    private static let rules: String =
        #""rules":[{"apiGroups":[""],"resources":["<id>"],"verbs":["get"]}]"#

    private static func binding(_ kind: String, _ role: String) -> String {
        """
        "roleRef":{"apiGroup":"rbac.authorization.k8s.io","kind":"\(kind)","name":"\(role)-<id>"},
        "subjects":[{"kind":"User","name":"<id>"}]
        """
    }

    private static let access: [CostSample] = [
        CostSample("rbac.authorization.k8s.io/v1/roles", nil, rules),
        CostSample("rbac.authorization.k8s.io/v1/rolebindings", nil, binding("Role", "roles")),
        CostSample(
            "rbac.authorization.k8s.io/v1/clusterroles", "aggregated-roles",
            #""aggregationRule":{"clusterRoleSelectors":[{"matchLabels":{"part-of":"<id>"}}]}"#),
        CostSample(
            "rbac.authorization.k8s.io/v1/clusterroles", nil, rules,
            metadata: #""labels":{"part-of":"<id>"}"#),
        CostSample(
            "rbac.authorization.k8s.io/v1/clusterrolebindings", nil,
            binding("ClusterRole", "clusterroles")),
        CostSample(
            "certificates.k8s.io/v1/certificatesigningrequests", nil,
            """
            "spec":{"signerName":"example.com/signer","usages":["client auth"],
                    "request":"\(signingRequest)"}
            """),
        CostSample(
            "flowcontrol.apiserver.k8s.io/v1/prioritylevelconfigurations", "levels",
            #""spec":{"type":"Limited","limited":{"limitResponse":{"type":"Reject"}}}"#,
            concernsAll: reordered),
        CostSample(
            "flowcontrol.apiserver.k8s.io/v1/flowschemas", nil,
            #""spec":{"priorityLevelConfiguration":{"name":"levels-<id>"}}"#,
            concernsAll: reordered),
    ]

    private static let signingRequest: String = [
        "LS0tLS1CRUdJTiBDRVJUSUZJQ0FURSBSRVFVRVNULS0tLS0KTUlHT01FSUNBUUF3RHpFTk1Bc0dBMVVFQXd3RVky",
        "OXpkREFxTUFVR0F5dGxjQU1oQUYxL0RCSysrVm55TTJ0egp1MGpjazQ0bDNYM1M3M05XMG10ZGovNkZzTGZlb0FB",
        "d0JRWURLMlZ3QTBFQWQyWGJsL0FQV0tKSUFyanZORjlYCklpV3h1RU12dm9vSzBoMlRadVZQc1doK3VrRGtHc0Fm",
        "WnkwZHBKYnFwemdhWjU4aVFXMkwrVng5UjJzVmp4MWgKQnc9PQotLS0tLUVORCBDRVJUSUZJQ0FURSBSRVFVRVNU",
        "LS0tLS0K",
    ].joined()

    private static let unusedRule: String = """
        [{"apiGroups":["example.org"],"apiVersions":["v1"],"operations":["CREATE"],
          "resources":["<id>"]}]
        """
    private static let webhook: String = """
        "webhooks":[{"name":"<id>.example.com","admissionReviewVersions":["v1"],
            "sideEffects":"None","clientConfig":{"url":"https://example.com"},
            "rules":\(unusedRule)}]
        """
    private static let matched: Bystanders = .none(
        because: "every write is matched against each of them, as in Kubernetes")

    private static let admission: [CostSample] = [
        CostSample(
            "admissionregistration.k8s.io/v1/validatingwebhookconfigurations", nil, webhook,
            bystanders: matched),
        CostSample(
            "admissionregistration.k8s.io/v1/mutatingwebhookconfigurations", nil, webhook,
            bystanders: matched),
        CostSample(
            "admissionregistration.k8s.io/v1/validatingadmissionpolicies", nil,
            """
            "spec":{"matchConstraints":{"resourceRules":\(unusedRule)},
                    "validations":[{"expression":"object.metadata.name != '<id>'"}]}
            """, concernsAll: reordered),
        CostSample(
            "admissionregistration.k8s.io/v1/validatingadmissionpolicybindings", nil,
            #""spec":{"policyName":"validatingadmissionp-<id>","validationActions":["Deny"]}"#,
            bystanders: matched, concernsAll: reordered),
        CostSample(
            "admissionregistration.k8s.io/v1/mutatingadmissionpolicies", nil,
            """
            "spec":{"matchConstraints":{"resourceRules":\(unusedRule)},"reinvocationPolicy":"Never",
                    "mutations":[{"patchType":"JSONPatch","jsonPatch":{"expression":
                        "[JSONPatch{op: 'add', path: '/spec/id', value: '<id>'}]"}}]}
            """, concernsAll: reordered),
        CostSample(
            "admissionregistration.k8s.io/v1/mutatingadmissionpolicybindings", nil,
            #""spec":{"policyName":"mutatingadmissionpol-<id>"}"#, bystanders: matched,
            concernsAll: reordered),
    ]

    static func definition(group: String) -> String {
        """
        "spec":{"group":"\(group)","scope":"Namespaced",
                "names":{"plural":"widgets","kind":"Widget"},
                "versions":[{"name":"v1","served":true,"storage":true,
                             "schema":{"openAPIV3Schema":{"type":"object"}}}]}
        """
    }

    private static let devices: String =
        #"{"devices":{"requests":[{"name":"gpu","exactly":{"deviceClassName":"<id>"}}]}}"#

    private static let extensions: [CostSample] = [
        CostSample(
            "apiextensions.k8s.io/v1/customresourcedefinitions", nil,
            definition(group: "<id>.example.com"), name: "widgets.<id>.example.com"),
        CostSample("example.com/v1/widgets"),
        CostSample(
            "apiregistration.k8s.io/v1/apiservices", nil,
            """
            "spec":{"group":"<id>.example.net","version":"v1","groupPriorityMinimum":1,
                    "versionPriority":1,"insecureSkipTLSVerify":true,
                    "service":{"namespace":"\(CostCluster.home)","name":"services-<id>"}}
            """, name: "v1.<id>.example.net"),
        CostSample("resource.k8s.io/v1/deviceclasses", nil, #""spec":{}"#),
        CostSample("resource.k8s.io/v1/resourceclaims", nil, #""spec":\#(devices)"#),
        CostSample(
            "resource.k8s.io/v1/resourceclaimtemplates", nil, #""spec":{"spec":\#(devices)}"#),
        CostSample(
            "resource.k8s.io/v1/resourceslices", nil,
            """
            "spec":{"driver":"example.com","allNodes":true,
                    "pool":{"name":"<id>","generation":1,"resourceSliceCount":1}}
            """),
    ]
}
