"""The objects of `bench busy`."""

import base64
import os
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

from busy_api import Client, Document, machines

REPLICAS: int = 6
# Of each Deployment in the crowd.
WAITING_REPLICAS: int = 2
RBAC: str = "rbac.authorization.k8s.io"
GROUP: str = "bench.example.com"
# Resource: API version, kind, and how many there are at 100%.
KINDS: dict[str, tuple[str, str, int]] = {
    # These come first, or they would push all other changes out of the watch history.
    "secrets": ("v1", "Secret", 400),
    "customresourcedefinitions": ("apiextensions.k8s.io/v1", "CustomResourceDefinition", 300),
    "rolebindings": (f"{RBAC}/v1", "RoleBinding", 2_000),
    "jobs": ("batch/v1", "Job", 5_000),
    "services": ("v1", "Service", 2_000),
    "networkpolicies": ("networking.k8s.io/v1", "NetworkPolicy", 500),
    "poddisruptionbudgets": ("policy/v1", "PodDisruptionBudget", 500),
    "deployments": ("apps/v1", "Deployment", 500),
    # The Deployments add 1,000.
    "pods": ("v1", "Pod", 4_000),
}


def path_of(resource: str, namespace: str = "crowd") -> str:
    version: str = KINDS[resource][0]
    prefix: str = "/api/v1" if version == "v1" else f"/apis/{version}"
    scope: str = "" if resource == "customresourcedefinitions" else f"/namespaces/{namespace}"
    return f"{prefix}{scope}/{resource}"


def labels(name: str) -> Document:
    """As in a Helm release, all selectors share their first label."""
    return {"app.kubernetes.io/instance": "shop", "app.kubernetes.io/name": name}


def waiting_pod(name: str) -> Document:
    """It waits for a pool of nodes that does not exist, since no host could run thousands."""
    container: Document = {
        "name": "main",
        "image": "busybox",
        "command": ["httpd", "-f", "-p", "8080"],
        "ports": [{"name": "http", "containerPort": 8080}],
        "resources": {"requests": {"cpu": "100m", "memory": "64Mi"}},
    }
    spec: Document = {"nodeSelector": {"pool": "large"}, "containers": [container]}
    return {"metadata": {"labels": labels(name)}, "spec": spec}


def definition(number: int) -> Document:
    fields: Document = {
        f"field{each}": {"type": "string", "description": "What this field means. " * 8}
        for each in range(50)
    }
    # The rule's cost grows with the square of the list's length.
    fields["ports"] = {
        "type": "array",
        "maxItems": 300,
        "items": {"type": "integer"},
        "x-kubernetes-validations": [{"rule": "self.all(a, self.exists_one(b, a == b))"}],
    }
    spec: Document = {"type": "object", "properties": fields}
    schema: Document = {"openAPIV3Schema": {"type": "object", "properties": {"spec": spec}}}
    return {
        "metadata": {"name": f"widget{number}s.{GROUP}"},
        "spec": {
            "group": GROUP,
            "scope": "Namespaced",
            "names": {"plural": f"widget{number}s", "kind": f"Widget{number}"},
            "versions": [{"name": "v1", "served": True, "storage": True, "schema": schema}],
        },
    }


def binding(role: str, kind: str, subject: str) -> Document:
    return {
        "roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": role},
        "subjects": [{"apiGroup": RBAC, "kind": kind, "name": subject}],
    }


class Crowd:
    """Thousands of objects, nearly all in the namespace `crowd`."""

    def __init__(self, percent: int) -> None:
        self.counts: dict[str, int] = {
            resource: max(1, count * percent // 100) for resource, (_, _, count) in KINDS.items()
        }

    def content(self, resource: str, number: int) -> Document:
        app: str = f"app-{number % self.counts['services']}"
        worker: Document = {"matchLabels": labels(f"worker-{number}")}
        match resource:
            case "secrets":
                return {"data": {"release": base64.b64encode(os.urandom(375_000)).decode()}}
            case "customresourcedefinitions":
                return definition(number)
            case "rolebindings":
                return binding("view", "User", f"user-{number}")
            case "jobs":
                template: Document = waiting_pod(f"job-{number}")
                template["spec"]["restartPolicy"] = "Never"
                return {"spec": {"suspend": True, "template": template}}
            case "services":
                return {"spec": {"selector": labels(app), "ports": [{"port": 8080}]}}
            case "networkpolicies":
                peer: Document = {"namespaceSelector": {}, "podSelector": worker}
                own: Document = {"matchLabels": labels(app)} if number % 10 != 9 else {}
                return {"spec": {"podSelector": own, "ingress": [{"from": [peer]}]}}
            case "poddisruptionbudgets":
                return {"spec": {"selector": worker, "maxUnavailable": 1}}
            case "deployments":
                pod: Document = waiting_pod(f"worker-{number}")
                return {"spec": {"replicas": WAITING_REPLICAS, "selector": worker, "template": pod}}
            case _:
                return waiting_pod(app)

    def document(self, resource: str, number: int, name: str = "") -> Document:
        version, kind, _ = KINDS[resource]
        content: Document = self.content(resource, number)
        metadata: Document = {"name": name or f"n{number}"} | content.get("metadata", {})
        return content | {"apiVersion": version, "kind": kind, "metadata": metadata}

    def requests(self, share: int, shares: int) -> Iterator[tuple[str, Document]]:
        for resource, count in self.counts.items():
            for number in range(share, count, shares):
                # Every tenth policy selects the Pods that run, so the nodes have rules to write.
                is_real: bool = resource == "networkpolicies" and number % 10 == 9
                path: str = path_of(resource, "default" if is_real else "crowd")
                yield path, self.document(resource, number)

    def create(self) -> None:
        nodes: list[str] = list(machines())

        def create_share(share: int) -> None:
            client: Client = Client(nodes[share % len(nodes)], timeout=60)
            for path, document in self.requests(share, 6):
                client.insist("POST", path, document)

        with ThreadPoolExecutor(6) as pool:
            list(pool.map(create_share, range(6)))

    def is_complete(self, client: Client) -> bool:
        """Whether the controllers have made all Pods."""
        items: list[Document] = client.get(path_of("deployments"))["items"]
        return all(each.get("status", {}).get("replicas") == WAITING_REPLICAS for each in items)


def create_basics(client: Client) -> None:
    """The namespaces, the clients' rights, and the two workloads that run."""
    for name in ("crowd", "clients"):
        client.insist("POST", "/api/v1/namespaces", {"metadata": {"name": name}})
    rights: Document = binding("cluster-admin", "Group", "system:serviceaccounts:clients")
    rights["metadata"] = {"name": "clients"}
    client.insist("POST", f"/apis/{RBAC}/v1/clusterrolebindings", rights)
    container: Document = {"name": "main", "image": "busybox", "command": ["httpd", "-f"]}
    for kind, name in (("StatefulSet", "db"), ("Deployment", "web")):
        pod: Document = {"metadata": {"labels": {"app": name}}, "spec": {"containers": [container]}}
        selector: Document = {"matchLabels": {"app": name}}
        workload: Document = {
            "metadata": {"name": name},
            "spec": {"replicas": REPLICAS, "selector": selector, "template": pod},
        }
        client.insist("POST", f"/apis/apps/v1/namespaces/default/{kind.lower()}s", workload)
        service: Document = {
            "metadata": {"name": name},
            "spec": {"selector": {"app": name}, "ports": [{"port": 80}]},
        }
        client.insist("POST", path_of("services", "default"), service)
