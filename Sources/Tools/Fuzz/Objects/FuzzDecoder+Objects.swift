import Base

/// What comes after decoding: controllers and kubelets that read what clients wrote. A number that
/// stops one of them stops every leader, one after the other.
extension FuzzDecoder {
    static let objects = FuzzDecoder(
        "objects", "writes of objects, and what controllers and a kubelet make of them",
        isText: true, tokens: ["\nPATCH ", "\nDELETE ", "/status", "/scale", "null", "{}"],
        seeds: { ObjectSamples.series.map { Array($0.utf8) } },
        change: RequestSeries.changed,
        check: { bytes in
            let requests = RequestSeries(bytes).requests
            guard !requests.isEmpty else { return .refused }
            var cluster = SmallCluster.ready
            var taken = 0
            for request in requests {
                if cluster.take(request) { taken += 1 }
                if let fault = cluster.rest() { return .broken(fault) }
            }
            for seconds: Int64 in [1, 40, 900] {
                if let fault = cluster.rest(after: .seconds(seconds)) { return .broken(fault) }
            }
            // To read everything anew takes longer than all the rest.
            if bytes.count.isMultiple(of: 4) { cluster.changeLeader() }
            if let fault = cluster.rest(after: .minutes(150)) { return .broken(fault) }
            return 2 * taken > requests.count ? .accepted : .refused
        })
}

/// A series of writes for each kind of workload, and for what else controllers look at.
private enum ObjectSamples {
    private static let core = "/api/v1/namespaces/default"
    private static let apps = "/apis/apps/v1/namespaces/default"
    private static let batch = "/apis/batch/v1/namespaces/default"
    private static let definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
    private static let selector = #""selector":{"matchLabels":{"app":"web"}}"#
    private static let containers = """
        "containers":[{"name":"main","image":"busybox","resources":{"requests":{"cpu":"100m"}}}]
        """
    private static let template = #""template":{"metadata":{"labels":{"app":"web"}},"spec":{"#
    private static let pods = "\(selector),\(template)\(containers)}}"
    private static let tasks = #"\#(template)"restartPolicy":"Never",\#(containers)}}"#
    private static let image = """
        {"spec":{"template":{"spec":{"containers":[{"name":"main","image":"httpd"}]}}}}
        """

    static let series = [
        """
        POST \(core)/pods {"metadata":{"name":"web","labels":{"app":"web"}},"spec":{\(containers),\
        "volumes":[{"name":"data","emptyDir":{"sizeLimit":"1Gi"}}],"tolerations":[{"key":"a",\
        "operator":"Exists","effect":"NoExecute","tolerationSeconds":30}]}}
        PATCH \(core)/pods/web/status {"status":{"phase":"Running","containerStatuses":[{"name":\
        "main","image":"busybox","imageID":"","ready":true,"restartCount":5}]}}
        DELETE \(core)/pods/web?gracePeriodSeconds=5 {}
        """,
        """
        POST \(apps)/deployments {"metadata":{"name":"web","annotations":{\
        "deployment.kubernetes.io/revision":"7"}},"spec":{"replicas":3,"minReadySeconds":1,\
        "strategy":{"rollingUpdate":{"maxSurge":"25%","maxUnavailable":1}},\(pods)}}
        PATCH \(apps)/deployments/web \(image)
        PATCH \(apps)/deployments/web/status {"status":{"replicas":9}}
        """,
        """
        POST \(apps)/replicasets {"metadata":{"name":"web"},"spec":{"replicas":3,\(pods)}}
        PATCH \(apps)/replicasets/web/scale {"spec":{"replicas":1}}
        POST \(core)/replicationcontrollers {"metadata":{"name":"old"},"spec":{"replicas":1,\
        "selector":{"app":"web"},\(template)\(containers)}}}}
        """,
        """
        POST \(apps)/statefulsets {"metadata":{"name":"db"},"spec":{"replicas":2,\
        "serviceName":"db","ordinals":{"start":3},"volumeClaimTemplates":[{"metadata":{\
        "name":"data"},"spec":{"accessModes":["ReadWriteOnce"],"resources":{"requests":{\
        "storage":"1Gi"}}}}],\(pods)}}
        PATCH \(apps)/statefulsets/db \(image)
        DELETE \(apps)/statefulsets/db?propagationPolicy=Foreground {}
        """,
        """
        POST \(apps)/daemonsets {"metadata":{"name":"agent"},"spec":{"updateStrategy":{\
        "rollingUpdate":{"maxUnavailable":"50%"}},\(pods)}}
        PATCH \(apps)/daemonsets/agent \(image)
        """,
        """
        POST \(batch)/jobs {"metadata":{"name":"sum"},"spec":{"completions":3,"parallelism":2,\
        "completionMode":"Indexed","backoffLimitPerIndex":1,"maxFailedIndexes":2,\
        "activeDeadlineSeconds":600,"ttlSecondsAfterFinished":60,\(tasks)}}
        PATCH \(batch)/jobs/sum {"spec":{"suspend":true}}
        """,
        """
        POST \(batch)/cronjobs {"metadata":{"name":"tick"},"spec":{"schedule":"*/5 * * * *",\
        "startingDeadlineSeconds":100,"successfulJobsHistoryLimit":1,"jobTemplate":{"spec":{\
        "backoffLimit":2,\(tasks)}}}}
        PATCH \(batch)/cronjobs/tick/status {"status":{"lastScheduleTime":"2026-11-20T00:00:00Z"}}
        """,
        """
        POST \(apps)/deployments {"metadata":{"name":"web"},"spec":{"replicas":2,\(pods)}}
        POST /apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers {"metadata":{"name":\
        "web"},"spec":{"scaleTargetRef":{"apiVersion":"apps/v1","kind":"Deployment","name":"web"},\
        "minReplicas":1,"maxReplicas":5,"metrics":[{"type":"Resource","resource":{"name":"cpu",\
        "target":{"type":"Utilization","averageUtilization":50}}}]}}
        POST /apis/policy/v1/namespaces/default/poddisruptionbudgets {"metadata":{"name":"web"},\
        "spec":{"minAvailable":"50%",\(selector)}}
        """,
        """
        POST \(core)/services {"metadata":{"name":"web"},"spec":{"selector":{"app":"web"},\
        "ports":[{"name":"http","port":80,"targetPort":"http"}]}}
        POST \(core)/persistentvolumeclaims {"metadata":{"name":"data"},"spec":{"accessModes":[\
        "ReadWriteOnce"],"resources":{"requests":{"storage":"1Gi"}}}}
        POST \(core)/resourcequotas {"metadata":{"name":"few"},"spec":{"hard":{"pods":"5"}}}
        PATCH /api/v1/nodes/machine-1/status {"status":{"allocatable":{"cpu":"2","pods":"9"}}}
        PATCH /api/v1/nodes/machine-1 {"spec":{"taints":[{"key":"a","effect":"NoExecute"}]}}
        """,
        """
        POST \(definitions) {"metadata":{"name":"widgets.example.com"},"spec":{"group":\
        "example.com","scope":"Namespaced","names":{"plural":"widgets","kind":"Widget"},\
        "versions":[{"name":"v1","served":true,"storage":true,"schema":{"openAPIV3Schema":{\
        "type":"object","x-kubernetes-preserve-unknown-fields":true}},"subresources":{"scale":{\
        "specReplicasPath":".spec.replicas","statusReplicasPath":".status.replicas",\
        "labelSelectorPath":".spec.selector"}}}]}}
        POST /apis/example.com/v1/namespaces/default/widgets {"apiVersion":"example.com/v1",\
        "kind":"Widget","metadata":{"name":"a"},"spec":{"replicas":2,"selector":"app=web"}}
        POST /apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers {"metadata":{"name":\
        "a"},"spec":{"scaleTargetRef":{"apiVersion":"example.com/v1","kind":"Widget","name":"a"},\
        "minReplicas":3,"maxReplicas":5}}
        DELETE \(definitions)/widgets.example.com {}
        """,
    ]
}
