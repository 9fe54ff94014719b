import APIServer
import JSON
import Testing

/// `TestApplyResetFields` of Kubernetes: who applies a whole object to one endpoint owns only what
/// that endpoint writes.
@Suite("Apply to an object and to its status")
struct VerbsResetFieldsTests {
    struct Kind: Sendable, CustomTestStringConvertible {
        var path: String
        var apiVersion: String
        var kind: String
        /// Both differ in a field of the spec.
        var specs: [String]
        var statuses = [
            #"{"conditions":[{"type":"MyStatus","status":"True"}]}"#,
            #"{"conditions":[{"type":"MyStatus","status":"False"}]}"#,
        ]

        var testDescription: String { "\(apiVersion) \(kind)" }

        func object(_ spec: Int, _ status: Int) throws -> JSON {
            [
                "apiVersion": .string(apiVersion), "kind": .string(kind),
                "metadata": ["name": .string(String(path.split(separator: "/").last ?? ""))],
                "spec": try JSON(parsing: specs[spec]),
                "status": try JSON(parsing: statuses[status]),
            ]
        }
    }

    private static func workload(_ path: String, _ kind: String) -> Kind {
        Kind(
            path: "/apis/apps/v1/namespaces/default/\(path)/a", apiVersion: "apps/v1", kind: kind,
            specs: [
                #"{"selector":{"matchLabels":{"a":"b"}},"template":\#(template("busybox"))}"#,
                #"{"template":{"spec":{"containers":[{"image":"etcd","name":"main"}]}}}"#,
            ])
    }

    private static func template(_ image: String, more: String = "") -> String {
        #"{"metadata":{"labels":{"a":"b"}},"#
            + #""spec":{"containers":[{"image":"\#(image)","name":"main"}]\#(more)}}"#
    }

    private static func core(_ path: String, _ kind: String, _ specs: [String]) -> Kind {
        Kind(path: "/api/v1/\(path)/a", apiVersion: "v1", kind: kind, specs: specs)
    }

    private static let never = #","restartPolicy":"Never""#

    private static let kinds: [Kind] = [
        workload("daemonsets", "DaemonSet"), workload("deployments", "Deployment"),
        workload("replicasets", "ReplicaSet"), workload("statefulsets", "StatefulSet"),
        core(
            "namespaces/default/pods", "Pod",
            [
                #"{"containers":[{"image":"busybox","name":"main"}]}"#,
                #"{"containers":[{"image":"etcd","name":"main"}]}"#,
            ]),
        core("nodes", "Node", [#"{"unschedulable":true}"#, #"{"unschedulable":false}"#]),
        core(
            "namespaces/default/persistentvolumeclaims", "PersistentVolumeClaim",
            [
                #"{"accessModes":["ReadWriteOnce"],"resources":{"requests":{"storage":"2M"}}}"#,
                #"{"resources":{"requests":{"storage":"21M"}}}"#,
            ]),
        core(
            "namespaces/default/replicationcontrollers", "ReplicationController",
            [
                #"{"selector":{"a":"b"},"template":\#(template("busybox"))}"#,
                #"{"selector":{"a":"c"}}"#,
            ]),
        Kind(
            path: "/api/v1/persistentvolumes/a", apiVersion: "v1", kind: "PersistentVolume",
            specs: [
                #"{"accessModes":["ReadWriteOnce"],"capacity":{"storage":"3M"},"#
                    + #""hostPath":{"path":"/tmp/test/"}}"#,
                #"{"capacity":{"storage":"23M"}}"#,
            ], statuses: [#"{"message":"hello"}"#, #"{"message":"hello2"}"#]),
        Kind(
            path: "/api/v1/namespaces/default/resourcequotas/a", apiVersion: "v1",
            kind: "ResourceQuota", specs: [#"{"hard":{"cpu":"5M"}}"#, #"{"hard":{"cpu":"25M"}}"#],
            statuses: [#"{"used":{"cpu":"5M"}}"#, #"{"used":{"cpu":"25M"}}"#]),
        Kind(
            path: "/api/v1/namespaces/default/services/a", apiVersion: "v1", kind: "Service",
            specs: [
                #"{"type":"LoadBalancer","ports":[{"port":10000}],"selector":{"test":"data"}}"#,
                #"{"type":"ClusterIP"}"#,
            ],
            statuses: [
                #"{"loadBalancer":{"ingress":[{"ip":"127.0.0.1","ipMode":"VIP"}]}}"#,
                #"{"loadBalancer":{"ingress":[{"ip":"127.0.0.2","ipMode":"VIP"}]}}"#,
            ]),
        Kind(
            path: "/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers/a",
            apiVersion: "autoscaling/v2", kind: "HorizontalPodAutoscaler",
            specs: [
                #"{"maxReplicas":3,"scaleTargetRef":{"kind":"some","name":"cross","#
                    + #""apiVersion":"apps/v1"}}"#,
                #"{"maxReplicas":23}"#,
            ], statuses: [#"{"currentReplicas":5}"#, #"{"currentReplicas":25}"#]),
        Kind(
            path: "/apis/batch/v1/namespaces/default/jobs/a", apiVersion: "batch/v1", kind: "Job",
            specs: [
                #"{"manualSelector":true,"selector":{"matchLabels":{"a":"b"}},"#
                    + #""template":\#(template("busybox", more: never))}"#,
                #"{"template":\#(template("etcd"))}"#,
            ]),
        Kind(
            path: "/apis/batch/v1/namespaces/default/cronjobs/a", apiVersion: "batch/v1",
            kind: "CronJob",
            specs: [
                #"{"jobTemplate":{"spec":{"template":\#(template("busybox", more: never))}},"#
                    + #""schedule":"* * * * *"}"#,
                #"{"jobTemplate":{"spec":{"template":\#(template("etcd"))}}}"#,
            ],
            statuses: [
                #"{"lastScheduleTime":null}"#, #"{"lastScheduleTime":"2020-01-01T00:00:00Z"}"#,
            ]),
        Kind(
            path: "/apis/networking.k8s.io/v1/namespaces/default/ingresses/a",
            apiVersion: "networking.k8s.io/v1", kind: "Ingress",
            specs: [
                #"{"defaultBackend":{"service":{"name":"service","port":{"number":5000}}}}"#,
                #"{"defaultBackend":{"service":{"name":"service2"}}}"#,
            ],
            statuses: [
                #"{"loadBalancer":{"ingress":[{"ip":"127.0.0.1"}]}}"#,
                #"{"loadBalancer":{"ingress":[{"ip":"127.0.0.2"}]}}"#,
            ]),
        Kind(
            path: "/apis/policy/v1/namespaces/default/poddisruptionbudgets/a",
            apiVersion: "policy/v1", kind: "PodDisruptionBudget",
            specs: [
                #"{"selector":{"matchLabels":{"a":"b"}}}"#,
                #"{"selector":{"matchLabels":{"c":"b"}}}"#,
            ], statuses: [#"{"currentHealthy":5}"#, #"{"currentHealthy":25}"#]),
        Kind(
            path: "/apis/storage.k8s.io/v1/volumeattachments/a",
            apiVersion: "storage.k8s.io/v1", kind: "VolumeAttachment",
            specs: [
                #"{"attacher":"gce","nodeName":"local","source":{"persistentVolumeName":"pv3"}}"#,
                #"{"nodeName":"localhost2"}"#,
            ], statuses: [#"{"attached":true}"#, #"{"attached":false}"#]),
        Kind(
            path: "/apis/flowcontrol.apiserver.k8s.io/v1/flowschemas/a",
            apiVersion: "flowcontrol.apiserver.k8s.io/v1", kind: "FlowSchema",
            specs: [
                #"{"priorityLevelConfiguration":{"name":"name1"}}"#,
                #"{"priorityLevelConfiguration":{"name":"name2"}}"#,
            ]),
    ]

    @Test("Each endpoint's fields conflict there and nowhere else", arguments: kinds)
    func conflicts(_ kind: Kind) throws {
        var harness = try VerbsHarness()
        func apply(_ object: JSON, to path: String, by manager: String, code: Int) throws {
            try harness.expect(
                .patch, "\(path)?fieldManager=\(manager)", object, code: code,
                contentType: "application/apply-patch+yaml")
        }
        let (first, second) = (try kind.object(0, 0), try kind.object(1, 1))
        try apply(first, to: kind.path, by: "one", code: 201)
        try apply(second, to: "\(kind.path)/status", by: "two", code: 200)
        try apply(second, to: kind.path, by: "two", code: 409)
        try apply(first, to: "\(kind.path)/status", by: "one", code: 409)
    }
}
