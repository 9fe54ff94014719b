"""The manifests of `bench ordinary`. Probes and rollouts have their defaults."""

import base64
import random
from typing import Any

Object = dict[str, Any]
MEGABYTES = 300
BULK = ["dd", "if=/dev/zero", "bs=1000000", f"count={MEGABYTES}", "status=none"]
SERVE = f"trap exit TERM; nc -ll -p 9000 -e {' '.join(BULK)} & httpd -f -p 8080 -h /etc & wait"


def make(version: str, kind: str, name: str, **fields: Any) -> Object:
    metadata = {"name": name, "labels": {"app.kubernetes.io/part-of": "shop"}}
    return {"apiVersion": version, "kind": kind, "metadata": metadata, **fields}


def pod_spec(script: str = SERVE) -> Object:
    container = {
        "name": "main",
        "image": "busybox",
        "imagePullPolicy": "IfNotPresent",
        "command": ["sh", "-c", script],
        "env": [{"name": f"SETTING_{number}", "value": "on"} for number in range(5)],
        "ports": [{"name": "http", "containerPort": 8080}],
        "resources": {"requests": {"cpu": "10m", "memory": "8Mi"}},
        "readinessProbe": {"httpGet": {"port": "http", "path": "/hostname"}},
    }
    return {"containers": [container]}


def workload(kind: str, name: str, replicas: int) -> list[Object]:
    labels = {"app": name}
    template = {"metadata": {"labels": labels}, "spec": pod_spec()}
    spec = {"replicas": replicas, "selector": {"matchLabels": labels}, "template": template}
    service = {"selector": labels, "ports": [{"port": 80, "targetPort": "http"}]}
    return [make("apps/v1", kind, name, spec=spec), make("v1", "Service", name, spec=service)]


def job(completions: int) -> Object:
    template = {"spec": pod_spec("true") | {"restartPolicy": "Never"}}
    spec = {"completions": completions, "parallelism": 2, "template": template}
    return make("batch/v1", "Job", "work", spec=spec)


def config_maps(count: int) -> list[Object]:
    data = {"settings.ini": "key = value\n" * 50}
    return [make("v1", "ConfigMap", f"map-{number}", data=data) for number in range(count)]


def bystanders(pods: int) -> list[Object]:
    """Pods that no scheduler takes, and a Secret like those of Helm for every ten."""
    spec = pod_spec() | {"schedulerName": "none"}
    source = random.Random(1)

    def release() -> Object:
        return {"release": base64.b64encode(base64.b64encode(source.randbytes(20_000))).decode()}

    return [make("v1", "Pod", f"idle-{number}", spec=spec) for number in range(pods)] + [
        make("v1", "Secret", f"release-{number}", data=release()) for number in range(pods // 10)
    ]
