"""Manifests as charts render them, with the fields that people fill in."""

from objects import BACKEND, BINDING, JOB, LABELS, RIGHTS, SCALED, WORKLOAD

RESOURCES = {"requests": {"cpu": "100m", "memory": "64Mi"}, "limits": {"memory": "2Gi"}}
SELECTOR = {"matchLabels": LABELS}
TERM = {"matchExpressions": [{"key": "disk-type", "operator": "In", "values": ["ssd"]}]}
PVC = {
    "accessModes": ["ReadWriteOnce"],
    "storageClassName": "slow-disks",
    "volumeMode": "Filesystem",
    "resources": {"requests": {"storage": "1Gi"}},
}
CONTAINER = {
    "name": "my-app",
    "image": "example.com/my-app:1",
    "imagePullPolicy": "Always",
    "command": ["run"],
    "args": ["--fast"],
    "workingDir": "/srv",
    "resources": RESOURCES,
    "ports": [{"name": "http-web", "containerPort": 80, "protocol": "TCP"}],
    "env": [
        {"name": "MODE", "value": "fast"},
        {"name": "KEY", "valueFrom": {"secretKeyRef": {"name": "my-app", "key": "api-key"}}},
        {"name": "POD", "valueFrom": {"fieldRef": {"fieldPath": "metadata.name"}}},
        {
            "name": "HEAP",
            "valueFrom": {"resourceFieldRef": {"resource": "limits.memory", "divisor": "1Mi"}},
        },
    ],
    "envFrom": [{"prefix": "APP", "configMapRef": {"name": "my-app", "optional": True}}],
    "volumeMounts": [{"name": "data", "mountPath": "/data", "subPath": "a", "readOnly": True}],
    "readinessProbe": {
        "periodSeconds": 5,
        "httpGet": {
            "path": "/ready",
            "port": "http-web",
            "scheme": "HTTP",
            "httpHeaders": [{"name": "X-Probe", "value": "a"}],
        },
    },
    "livenessProbe": {"tcpSocket": {"port": 80}},
    "lifecycle": {"preStop": {"exec": {"command": ["stop"]}}},
    "securityContext": {
        "runAsUser": 1000,
        "capabilities": {"drop": ["ALL"]},
        "seccompProfile": {"type": "RuntimeDefault"},
    },
}
POD = {
    "containers": [CONTAINER],
    "restartPolicy": "Always",
    "dnsPolicy": "ClusterFirst",
    "serviceAccountName": "default",
    "hostname": "my-app",
    "nodeSelector": {"where": "nowhere"},
    "imagePullSecrets": [{"name": "my-registry"}],
    "terminationGracePeriodSeconds": 10,
    "securityContext": {"fsGroup": 1000, "supplementalGroups": [44]},
    "hostAliases": [{"ip": "10.1.1.1", "hostnames": ["my-nas"]}],
    "dnsConfig": {"searches": ["my-lan.example"], "options": [{"name": "ndots", "value": "2"}]},
    "tolerations": [{"key": "my-pool", "operator": "Equal", "value": "a", "effect": "NoSchedule"}],
    "affinity": {
        "nodeAffinity": {
            "requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [TERM]}
        }
    },
    "topologySpreadConstraints": [
        {
            "maxSkew": 1,
            "topologyKey": "kubernetes.io/hostname",
            "whenUnsatisfiable": "DoNotSchedule",
            "labelSelector": SELECTOR,
        }
    ],
    "volumes": [
        {"name": "data", "persistentVolumeClaim": {"claimName": "my-data"}},
        {"name": "cache", "emptyDir": {"medium": "Memory", "sizeLimit": "1Gi"}},
        {"name": "host", "hostPath": {"path": "/srv", "type": "Directory"}},
        {"name": "keys", "secret": {"secretName": "my-app", "defaultMode": 256}},
        {"name": "files", "configMap": {"name": "my-app", "items": [{"key": "a", "path": "a"}]}},
    ],
}

MANIFESTS = [
    ("v1", "Pod", {"spec": POD}),
    (
        "v1",
        "ConfigMap",
        {
            "metadata": {
                "name": "my-app",
                "labels": LABELS,
                "annotations": {"example.com/a-b": "c"},
            },
            "data": {"log-level": "info"},
            "binaryData": {"logo": "YWJj"},
        },
    ),
    ("v1", "Secret", {"type": "Opaque", "data": {"password": "Yg=="}, "stringData": {"user": "a"}}),
    ("v1", "Secret", {"type": "kubernetes.io/basic-auth", "data": {"password": "Yg=="}}),
    (
        "v1",
        "Secret",
        {"type": "kubernetes.io/dockerconfigjson", "data": {".dockerconfigjson": "e30="}},
    ),
    (
        "v1",
        "Service",
        {
            "spec": {
                "type": "LoadBalancer",
                "selector": LABELS,
                "externalTrafficPolicy": "Cluster",
                "sessionAffinity": "ClientIP",
                "loadBalancerSourceRanges": ["10.0.0.0/8"],
                "ports": [
                    {"name": "http-web", "port": 80, "targetPort": "http-web", "protocol": "TCP"}
                ],
            }
        },
    ),
    ("v1", "PersistentVolumeClaim", {"spec": PVC}),
    (
        "v1",
        "PersistentVolume",
        {
            "spec": {
                "capacity": {"storage": "1Gi"},
                "accessModes": ["ReadWriteMany"],
                "mountOptions": ["hard"],
                "persistentVolumeReclaimPolicy": "Retain",
                "nfs": {"server": "my-nas", "path": "/a"},
            }
        },
    ),
    (
        "apps/v1",
        "Deployment",
        {
            "spec": {
                "replicas": 2,
                "selector": SELECTOR,
                "strategy": {"type": "RollingUpdate", "rollingUpdate": {"maxSurge": "50%"}},
                "template": {
                    "metadata": {"labels": LABELS, "annotations": {"a": "b"}},
                    "spec": POD,
                },
            }
        },
    ),
    (
        "apps/v1",
        "StatefulSet",
        {
            "spec": {
                **WORKLOAD,
                "serviceName": "my-app",
                "podManagementPolicy": "Parallel",
                "volumeClaimTemplates": [{"metadata": {"name": "my-data"}, "spec": PVC}],
            }
        },
    ),
    (
        "batch/v1",
        "Job",
        {
            "spec": {
                **JOB,
                "backoffLimit": 2,
                "podFailurePolicy": {
                    "rules": [
                        {"action": "FailJob", "onExitCodes": {"operator": "In", "values": [3]}}
                    ]
                },
            }
        },
    ),
    (
        "batch/v1",
        "Job",
        {"spec": {"template": {"metadata": {"labels": LABELS}, **JOB["template"]}}},
    ),
    (
        "batch/v1",
        "CronJob",
        {
            "spec": {
                "schedule": "0 12 * jan mon-fri",
                "timeZone": "Etc/UTC",
                "concurrencyPolicy": "Forbid",
                "suspend": True,
                "jobTemplate": {"spec": JOB},
            }
        },
    ),
    (
        "autoscaling/v2",
        "HorizontalPodAutoscaler",
        {
            "spec": {
                **SCALED,
                "metrics": [
                    {
                        "type": "Resource",
                        "resource": {
                            "name": "memory",
                            "target": {"type": "AverageValue", "averageValue": "1Gi"},
                        },
                    }
                ],
            }
        },
    ),
    ("policy/v1", "PodDisruptionBudget", {"spec": {"minAvailable": "50%", "selector": SELECTOR}}),
    (
        "networking.k8s.io/v1",
        "Ingress",
        {
            "spec": {
                "ingressClassName": "my-class",
                "tls": [{"hosts": ["my-app.example"], "secretName": "a"}],
                "rules": [
                    {
                        "host": "my-app.example",
                        "http": {
                            "paths": [{"path": "/api", "pathType": "Prefix", "backend": BACKEND}]
                        },
                    }
                ],
            }
        },
    ),
    (
        "networking.k8s.io/v1",
        "NetworkPolicy",
        {
            "spec": {
                "podSelector": SELECTOR,
                "policyTypes": ["Ingress"],
                "ingress": [
                    {
                        "from": [
                            {"ipBlock": {"cidr": "10.0.0.0/8"}},
                            {"namespaceSelector": SELECTOR},
                        ],
                        "ports": [{"port": 80, "protocol": "TCP"}],
                    }
                ],
            }
        },
    ),
    ("rbac.authorization.k8s.io/v1", "Role", RIGHTS),
    (
        "rbac.authorization.k8s.io/v1",
        "RoleBinding",
        {**BINDING, "subjects": [{"kind": "ServiceAccount", "name": "my-app", "namespace": "a"}]},
    ),
    (
        "v1",
        "LimitRange",
        {
            "spec": {
                "limits": [
                    {"type": "Container", "default": {"memory": "1Gi"}, "max": {"memory": "4Gi"}}
                ]
            }
        },
    ),
    ("v1", "ResourceQuota", {"spec": {"hard": {"requests.memory": "8Gi", "pods": "10"}}}),
]
