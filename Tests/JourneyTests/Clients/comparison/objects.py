"""One small good object of each kind; the comparison changes it field by field."""

import base64
import subprocess

LABELS = {"app": "a"}
POD = {"containers": [{"name": "a", "image": "a:1"}], "nodeSelector": {"where": "nowhere"}}
TEMPLATE = {"metadata": {"labels": LABELS}, "spec": POD}
WORKLOAD = {"selector": {"matchLabels": LABELS}, "template": TEMPLATE}
JOB = {"template": {"spec": {**POD, "restartPolicy": "Never"}}}
STORAGE = {"storage": "1Gi"}
RULE = {"apiGroups": ["none.example"], "apiVersions": ["v1"], "resources": ["things"],
        "operations": ["CREATE"]}
WEBHOOKS = [{"name": "a.example.com", "clientConfig": {"url": "https://a.example"}, "rules": [RULE],
             "sideEffects": "None", "admissionReviewVersions": ["v1"]}]
RIGHTS = {"rules": [{"apiGroups": [""], "resources": ["pods"], "verbs": ["get"]}]}
BINDING = {"roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "a"}}
BACKEND = {"service": {"name": "a", "port": {"number": 80}}}
SCALED = {"scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "none"},
          "maxReplicas": 3}
SCHEMA = {"openAPIV3Schema": {"type": "object"}}


def signing_request():
    command = "openssl req -new -newkey ed25519 -nodes -keyout /dev/null -subj /CN=a"
    made = subprocess.run(command.split(), capture_output=True, check=True)
    return base64.b64encode(made.stdout).decode()


def service(**spec):
    return {"spec": {"ports": [{"port": 80}], "selector": LABELS, **spec}}


def named(name, **rest):
    return {"metadata": {"name": name}, **rest}


OBJECTS = [
    ("v1", "Pod", {"spec": POD}),
    ("v1", "ConfigMap", {"data": {"a": "b"}}),
    ("v1", "Secret", {"data": {"a": "Yg=="}}),
    ("v1", "Service", service()),
    ("v1", "Service", service(type="LoadBalancer")),
    ("v1", "Service", service(clusterIP="None")),
    ("v1", "Service", service(type="ExternalName", externalName="a.example")),
    ("v1", "Endpoints", {"subsets": [{"addresses": [{"ip": "10.1.1.1"}], "ports": [{"port": 1}]}]}),
    ("v1", "Event", {"involvedObject": {"kind": "Pod", "name": "a", "namespace": "compared"}}),
    ("v1", "Namespace", {}),
    ("v1", "Node", {}),
    ("v1", "ServiceAccount", {}),
    ("v1", "PersistentVolume", {"spec": {
        "capacity": STORAGE, "accessModes": ["ReadWriteOnce"], "hostPath": {"path": "/a"}}}),
    ("v1", "PersistentVolumeClaim", {"spec": {
        "accessModes": ["ReadWriteOnce"], "storageClassName": "none",
        "resources": {"requests": STORAGE}}}),
    ("v1", "PodTemplate", {"template": TEMPLATE}),
    ("v1", "ReplicationController", {"spec": {"replicas": 0, "template": TEMPLATE}}),
    ("apps/v1", "Deployment", {"spec": WORKLOAD}),
    ("apps/v1", "ReplicaSet", {"spec": {**WORKLOAD, "replicas": 0}}),
    ("apps/v1", "StatefulSet", {"spec": WORKLOAD}),
    ("apps/v1", "DaemonSet", {"spec": WORKLOAD}),
    ("apps/v1", "ControllerRevision", {"revision": 1, "data": {"a": 1}}),
    ("batch/v1", "Job", {"spec": JOB}),
    ("batch/v1", "Job", {"spec": {**JOB, "completionMode": "Indexed", "completions": 3,
                                  "managedBy": "example.com/a"}}),
    ("batch/v1", "CronJob", {"spec": {"schedule": "0 0 1 1 *", "jobTemplate": {"spec": JOB}}}),
    ("autoscaling/v1", "HorizontalPodAutoscaler", {"spec": SCALED}),
    ("autoscaling/v2", "HorizontalPodAutoscaler", {"spec": SCALED}),
    ("policy/v1", "PodDisruptionBudget", {"spec": {}}),
    ("coordination.k8s.io/v1", "Lease", {"spec": {}}),
    ("discovery.k8s.io/v1", "EndpointSlice", {
        "addressType": "IPv4", "endpoints": [{"addresses": ["10.1.1.1"]}]}),
    ("events.k8s.io/v1", "Event", {
        "eventTime": "2020-01-01T00:00:00.000000Z", "action": "A", "reason": "A", "type": "Normal",
        "reportingController": "example.com/a", "reportingInstance": "a",
        "regarding": {"kind": "Pod", "name": "a", "namespace": "compared"}}),
    ("networking.k8s.io/v1", "Ingress", {"spec": {"defaultBackend": BACKEND, "rules": [
        {"http": {"paths": [{"path": "/", "pathType": "Prefix", "backend": BACKEND}]}}]}}),
    ("networking.k8s.io/v1", "IngressClass", {"spec": {"controller": "example.com/a"}}),
    ("networking.k8s.io/v1", "NetworkPolicy", {"spec": {"podSelector": {}}}),
    ("networking.k8s.io/v1", "ServiceCIDR", {"spec": {"cidrs": ["10.200.0.0/24"]}}),
    ("networking.k8s.io/v1", "IPAddress", named(
        "10.201.0.1", spec={"parentRef": {"resource": "things", "name": "a"}})),
    ("node.k8s.io/v1", "RuntimeClass", {"handler": "a"}),
    ("scheduling.k8s.io/v1", "PriorityClass", {"value": 1}),
    ("rbac.authorization.k8s.io/v1", "Role", RIGHTS),
    ("rbac.authorization.k8s.io/v1", "ClusterRole", RIGHTS),
    ("rbac.authorization.k8s.io/v1", "RoleBinding", BINDING),
    ("rbac.authorization.k8s.io/v1", "ClusterRoleBinding", BINDING),
    ("storage.k8s.io/v1", "StorageClass", {"provisioner": "example.com/a"}),
    ("storage.k8s.io/v1", "CSIDriver", {"spec": {}}),
    ("storage.k8s.io/v1", "CSINode", {"spec": {"drivers": []}}),
    ("storage.k8s.io/v1", "CSIStorageCapacity", {"storageClassName": "a"}),
    ("storage.k8s.io/v1", "VolumeAttachment", {"spec": {
        "attacher": "a", "nodeName": "a", "source": {"persistentVolumeName": "a"}}}),
    ("storage.k8s.io/v1", "VolumeAttributesClass", {"driverName": "a", "parameters": {"a": "b"}}),
    ("certificates.k8s.io/v1", "CertificateSigningRequest", {"spec": {
        "request": signing_request(), "signerName": "example.com/a", "usages": ["client auth"]}}),
    ("flowcontrol.apiserver.k8s.io/v1", "FlowSchema", {
        "spec": {"priorityLevelConfiguration": {"name": "a"}}}),
    ("flowcontrol.apiserver.k8s.io/v1", "PriorityLevelConfiguration", {
        "spec": {"type": "Limited", "limited": {"limitResponse": {"type": "Queue"}}}}),
    ("admissionregistration.k8s.io/v1", "ValidatingWebhookConfiguration", {"webhooks": WEBHOOKS}),
    ("admissionregistration.k8s.io/v1", "MutatingWebhookConfiguration", {"webhooks": WEBHOOKS}),
    ("admissionregistration.k8s.io/v1", "ValidatingAdmissionPolicy", {"spec": {
        "matchConstraints": {"resourceRules": [RULE]}, "validations": [{"expression": "true"}]}}),
    ("admissionregistration.k8s.io/v1", "ValidatingAdmissionPolicyBinding", {
        "spec": {"policyName": "a", "validationActions": ["Deny"]}}),
    ("apiextensions.k8s.io/v1", "CustomResourceDefinition", named("things.a.example", spec={
        "group": "a.example", "scope": "Namespaced", "names": {"plural": "things", "kind": "Thing"},
        "versions": [{"name": "v1", "served": True, "storage": True, "schema": SCHEMA}]})),
    ("apiregistration.k8s.io/v1", "APIService", named("v1.b.example", spec={
        "group": "b.example", "version": "v1", "groupPriorityMinimum": 1, "versionPriority": 1})),
    # These two act on other objects of their namespace, so they come last.
    ("v1", "LimitRange", {"spec": {"limits": [{"type": "Container"}]}}),
    ("v1", "ResourceQuota", {"spec": {}}),
]
