"""The verbs, their options and their refusals, asked of both servers in the same order."""

import json

from fields import Subject
from objects import OBJECTS, POD, WORKLOAD

SPACE = "/namespaces/verbs"
MAPS, PODS = f"/api/v1{SPACE}/configmaps", f"/api/v1{SPACE}/pods"
DEPLOYMENTS = f"/apis/apps/v1{SPACE}/deployments"
JSON_PATCH, MERGE, STRATEGIC = (
    {"Content-Type": f"application/{name}-patch+json"}
    for name in ["json", "merge", "strategic-merge"])
APPLY = {"Content-Type": "application/apply-patch+yaml"}
TABLE = {"Accept": "application/json;as=Table;v=v1;g=meta.k8s.io"}


def config(name, **metadata):
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name, **metadata},
            "data": {"a": "1"}}


def reads():
    for name, labels in [("a", {"app": "a", "n": "1"}), ("b", {"app": "b"}), ("c", {})]:
        yield "POST", MAPS, config(name, labels=labels)
    for selector in ["app=a", "app==a", "app!=a", "app", "!app", "app in (a,b)", "app notin (a)",
                     "n>0", "n<a", "app in ()", "app in (", "app=", "=a", "a b", "app=a,",
                     "a/b/c=d", "app=a,app=b", "app in (a,)", "app=-", "!app=a", "app in a"]:
        yield "GET", f"{MAPS}?labelSelector={selector.replace(' ', '+')}&resourceVersion="
    for selector in ["metadata.name=a", "metadata.name!=a", "metadata.namespace=x", "data.a=1", "a",
                     "metadata.name=a,metadata.name=b", "metadata.name=a=b", "metadata.name=a%5C",
                     ",", "metadata.name="]:
        yield "GET", f"{MAPS}?fieldSelector={selector}&labelSelector=app"
    for query in ["limit=1", "limit=-1", "limit=a", "continue=a", "resourceVersion=a",
                  "resourceVersion=0&limit=1", "resourceVersionMatch=Exact", "timeoutSeconds=a",
                  "resourceVersionMatch=a&resourceVersion=1", "sendInitialEvents=true",
                  "watch=1&sendInitialEvents=true", "watch=1&resourceVersionMatch=NotOlderThan",
                  "watch=1&resourceVersion=a", "timeout=a", "allowWatchBookmarks=a"]:
        yield "GET", f"{MAPS}?labelSelector=app&{query}"
    for path in [f"{MAPS}/none", f"{MAPS}/a/", f"{MAPS}/a/status", f"{MAPS}/a?resourceVersion=a",
                 "/api/v1/configmaps/a", "/api/v2", "/apis/none", "/apis/apps/v2", "/none",
                 "/apis/apps/v1/none", f"/api/v1{SPACE}/nodes", "/api/v1/namespaces/none/pods",
                 f"{MAPS}/%2e%2e", f"{MAPS}/a%25", "/apis/apps", "/apis/batch/v1"]:
        yield "GET", path
    for accept in ["text/html", "*/*", "application/json;as=None", TABLE["Accept"],
                   "application/json;as=PartialObjectMetadata;v=v1;g=meta.k8s.io",
                   "application/json;as=PartialObjectMetadataList;v=v1;g=meta.k8s.io"]:
        for path in [f"{MAPS}/a", f"{MAPS}?labelSelector=n", f"{MAPS}/none"]:
            yield "GET", path, None, {"Accept": accept}
    for include in ["None", "Object", "a"]:
        yield "GET", f"{MAPS}/a?includeObject={include}", None, TABLE


def watches():
    path = f"{MAPS}?labelSelector=app&watch=1&timeoutSeconds=1"
    initial = "resourceVersionMatch=NotOlderThan&allowWatchBookmarks=1&sendInitialEvents"
    for query in ["", "resourceVersion=0", f"{initial}=true&fieldSelector=metadata.name=none"]:
        yield "GET", f"{path}&{query}"
    yield "GET", path, None, TABLE


def bodies():
    for body in ["", "{", "[]", "null", "1", "{}", '{"kind":"Pod"}', '{"apiVersion":"v2"}',
                 '{"kind":"Pod","apiVersion":"v1"}', '{"metadata":{"name":1}}', '{"metadata":[]}',
                 '{"metadata":{"name":"d"},"data":{"a":1}}', '{"metadata":{"name":"a"}}',
                 '{"metadata":{"name":"d"},"data":{"a":null}}', '{"Metadata":{"name":"d"}}',
                 '{"metadata":{"name":"d"},"binaryData":{"a":"?"}}',
                 '{"metadata":{"generateName":"drawn-"}}', '{"metadata":{"name":"d"}} x']:
        yield "POST", f"{MAPS}?dryRun=All", body
    loose = '{"metadata":{"name":"d","name":"e","odd":1},"more":2}'
    for query in ["fieldValidation=Strict", "fieldValidation=Warn", "fieldValidation=Ignore",
                  "fieldValidation=a", "dryRun=a", "fieldManager=%01", "force=true"]:
        yield "POST", f"{MAPS}?dryRun=All&{query}", loose
    for kind in ["text/plain", "application/yaml", "application/json; charset=utf-8", ""]:
        yield "POST", f"{MAPS}?dryRun=All", config("d"), {"Content-Type": kind}
    yield "POST", "/api/v1/namespaces/none/configmaps", config("d")
    for method, path in [("POST", f"{MAPS}/a"), ("POST", "/api/v1/configmaps"), ("PUT", MAPS),
                         ("PUT", f"{MAPS}/b"), ("DELETE", "/api/v1/configmaps")]:
        yield method, path, config("a")
    for metadata in [{}, {"resourceVersion": "1"}, {"namespace": "other"}]:
        yield "PUT", f"{MAPS}/c", config("c", **metadata)
        yield "PUT", f"{MAPS}/none", config("none", **metadata)


def patches():
    path = f"{MAPS}/a?dryRun=All"
    for operation in [
            {"op": "add", "path": "/data/b", "value": "2"}, {"op": "remove", "path": "/data/x"},
            {"op": "replace", "path": "/data/x", "value": "2"}, {"op": "a", "path": "/data"},
            {"op": "test", "path": "/data/a", "value": "2"},
            {"op": "add", "path": "/x/y", "value": 1},
            {"op": "move", "from": "/data/a", "path": "/data/b"}, {"op": "add", "path": "/data/b"},
            {"op": "add", "path": "/data/b", "value": 2}, {"op": "add", "path": "/odd", "value": 2},
            {"op": "replace", "path": "/metadata/name", "value": "x"}, {"op": "remove"}]:
        yield "PATCH", path, [operation], JSON_PATCH
    for headers in [JSON_PATCH, MERGE, STRATEGIC, {}]:
        for body in ["", "{", "[]", "{}", {"data": None}, {"data": {"a": 1}}, {"odd": 1},
                     {"kind": "Pod"}, {"metadata": {"resourceVersion": "1"}}, {"metadata": None},
                     {"metadata": {"uid": "a"}}, {"metadata": {"managedFields": [{}]}},
                     {"data": {"$patch": "replace", "b": "2"}}, {"data": {"$patch": "a"}}]:
            yield "PATCH", path, body, headers
    yield "PATCH", f"{path}&force=true", {}, MERGE
    yield "PATCH", f"{MAPS}/none", {}, MERGE


def applies():
    def apply(query, body, path=f"{MAPS}/applied"):
        return "PATCH", f"{path}?{query}", body, APPLY
    document = config("applied", labels={"a": "1"})
    yield apply("", document)
    yield apply("fieldManager=one", document)
    for query in ["fieldManager=two", "fieldManager=two&force=true", "fieldManager=one"]:
        yield apply(query, {**document, "data": {"a": query[13:]}})
    yield apply("fieldManager=one", {**config("applied"), "data": None})
    yield "PUT", f"{MAPS}/applied", {**config("applied"), "data": {"z": "1"}}
    for change in [{"odd": 1}, {"data": {"a": 1}}, {"kind": "Pod"}, {"apiVersion": "v2"},
                   {"kind": None}, {"metadata": {}}, {"metadata": {"name": "other"}},
                   config("applied", managedFields=[{}]), config("applied", resourceVersion="1"),
                   config("applied", uid="a"), config("applied", finalizers=["a/b", "a/b"])]:
        yield apply("fieldManager=one&dryRun=All", {**document, **change})
    for body in ["", "a: [", "- 1"]:
        yield apply("fieldManager=one", body)


def workloads():
    def deployment(*containers, **spec):
        template = {"metadata": {"labels": {"app": "a"}}, "spec": {"containers": list(containers)}}
        return {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "b"},
                "spec": {**WORKLOAD, "template": template, **spec}}
    path = f"{DEPLOYMENTS}/b"
    one = {"name": "a", "image": "a:1", "ports": [{"containerPort": 1}],
           "env": [{"name": "A", "value": "1"}], "resources": {"limits": {"cpu": "500m"}}}
    yield "PATCH", f"{path}?fieldManager=one", deployment(one, replicas=0), APPLY
    for manager, document in [
            ("two", deployment({"name": "b", "image": "b:1"})),
            ("two", deployment(one, replicas=2)),
            ("two", deployment({**one, "image": "a:2", "ports": [{"containerPort": 2}]})),
            ("one", deployment({"name": "a", "image": "a:1"}, strategy={"type": "Recreate"})),
            ("one", deployment({**one, "env": one["env"] * 2})), ("one", deployment(one, one))]:
        yield "PATCH", f"{path}?fieldManager={manager}&dryRun=All", document, APPLY
    for spec in [{"containers": [{"name": "b", "image": "b:1"}]}, {"containers": [{"image": "b"}]},
                 {"containers": [{"name": "a", "$patch": "delete"}]},
                 {"containers": [{"name": "a", "env": [{"name": "A", "value": None}]}]},
                 {"$setElementOrder/containers": [{"name": "b"}]}]:
        yield "PATCH", f"{path}?dryRun=All", {"spec": {"template": {"spec": spec}}}, STRATEGIC


def admissions():
    def pod(**container):
        spec = {**POD, "containers": [{"name": "a", "image": "a:1", **container}]}
        return "POST", f"{PODS}?dryRun=All", {"metadata": {"name": "b"}, "spec": spec}
    for level in ["a", "baseline", "restricted", None]:
        labels = {"pod-security.kubernetes.io/enforce": level}
        yield "PATCH", f"/api/v1{SPACE}", {"metadata": {"labels": labels}}, MERGE
        yield pod()
        yield pod(securityContext={"privileged": True, "capabilities": {"add": ["SYS_ADMIN"]}},
                  ports=[{"containerPort": 1, "hostPort": 1}])
    limits = {"type": "Container", "min": {"cpu": "100m"}, "max": {"cpu": "1"},
              "default": {"memory": "1Mi"}, "maxLimitRequestRatio": {"cpu": "5"}}
    yield "POST", f"/api/v1{SPACE}/limitranges", {"metadata": {"name": "a"},
                                                 "spec": {"limits": [limits]}}
    for resources in [{}, {"limits": {"cpu": "2"}}, {"requests": {"cpu": "1m"}},
                      {"requests": {"memory": "1Gi"}}]:
        yield pod(resources=resources)
    yield "DELETE", f"/api/v1{SPACE}/limitranges/a"


def deletions():
    for body in ["{", {"propagationPolicy": "a"}, {"gracePeriodSeconds": -1}, {"kind": "Pod"},
                 {"orphanDependents": True, "propagationPolicy": "Orphan"}, {"dryRun": ["a"]},
                 {"preconditions": {"uid": "a"}}, {"propagationPolicy": "Foreground"},
                 {"orphanDependents": False}, {"orphanDependents": True}]:
        if isinstance(body, dict):
            body = {"dryRun": ["All"], **body}
        yield "DELETE", f"{MAPS}/a", body
    yield "POST", MAPS, config("held", finalizers=["example.com/a"])
    yield "DELETE", f"{MAPS}/held"
    yield "DELETE", f"{MAPS}/held"
    yield "POST", MAPS, config("held")
    yield "PATCH", f"{MAPS}/held", {"metadata": {"finalizers": ["example.com/b"]}}, MERGE
    yield "PATCH", f"{MAPS}/held", {"metadata": {"deletionTimestamp": None}}, MERGE
    yield "PATCH", f"{MAPS}/held", {"metadata": {"finalizers": None}}, MERGE
    yield "DELETE", f"{MAPS}/held"
    yield "DELETE", f"{MAPS}?labelSelector=app"
    yield "DELETE", f"{MAPS}?labelSelector=app"
    yield "DELETE", "/api/v1/namespaces/default"


def subresources():
    # No scheduler looks at these, and no controller makes Pods of them.
    yield "POST", PODS, {"metadata": {"name": "a"}, "spec": {**POD, "schedulerName": "none"}}
    yield "POST", DEPLOYMENTS, {"metadata": {"name": "a"}, "spec": {**WORKLOAD, "replicas": 0}}
    scale = f"{DEPLOYMENTS}/a/scale?dryRun=All"
    yield "GET", scale
    yield "GET", scale, None, TABLE
    for replicas in [2, -1, "a", None]:
        yield "PUT", scale, {"metadata": {"name": "a"}, "spec": {"replicas": replicas}}
        yield "PATCH", scale, {"spec": {"replicas": replicas}}, MERGE
    for query in ["", "container=x", "tailLines=-1", "limitBytes=0", "sinceSeconds=0",
                  "sinceTime=a", "sinceSeconds=1&sinceTime=2020-01-01T00:00:00Z"]:
        yield "GET", f"{PODS}/a/log?{query}"
    for path in ["a/exec", "a/exec?command=a&stdout=1", "none/exec", "a/attach", "a/portforward",
                 "a/proxy", "a:x:y:z/proxy/", "a/binding", "a/eviction", "a/resize"]:
        yield "GET", f"{PODS}/{path}"
    for target in [{}, {"kind": "Pod", "name": "a"}, {"name": "a"}]:
        yield "POST", f"{PODS}/a/binding?dryRun=All", {"metadata": {"name": "a"}, "target": target}
    for name in ["a", "other"]:
        yield "POST", f"{PODS}/a/eviction?dryRun=All", {
            "apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name}}
    for name, part in [("b", {}), ("a", {}), ("b", {"ports": [{"containerPort": 1}]}),
                       ("b", {"targetContainerName": "x"})]:
        yield "PATCH", f"{PODS}/a/ephemeralcontainers?dryRun=All", {
            "spec": {"ephemeralContainers": [{"name": name, "image": "a:1", **part}]}}, STRATEGIC
    for spec in [{"expirationSeconds": 1}, {"boundObjectRef": {"kind": "Odd", "name": "a"}},
                 {"boundObjectRef": {"apiVersion": "v1", "kind": "Pod", "name": "none"}}]:
        yield "POST", f"/api/v1{SPACE}/serviceaccounts/default/token", {"spec": spec}


def reviews():
    group = "/apis/authorization.k8s.io/v1"
    pods = {"resourceAttributes": {"verb": "get", "resource": "pods"}}
    path = {"nonResourceAttributes": {"verb": "get", "path": "/version"}}
    for spec in [{}, pods, {**pods, "user": "a"}, {**pods, **path, "user": "a"},
                 {**path, "groups": ["system:authenticated"]}]:
        yield "POST", f"{group}/subjectaccessreviews", {"spec": spec}
        yield "POST", f"{group}/selfsubjectaccessreviews", {"spec": spec}
        yield "POST", f"{group}{SPACE}/localsubjectaccessreviews", {"spec": spec}
    for spec in [{}, {"token": "a"}]:
        yield "POST", "/apis/authentication.k8s.io/v1/tokenreviews", {"spec": spec}
    for user in ["a", "system:anonymous", "system:serviceaccount:verbs:default", "system:node:a"]:
        headers = {"Impersonate-User": user}
        for path in [MAPS, f"{PODS}/a/log", "/api/v1/nodes", "/metrics"]:
            yield "GET", path, None, headers
        yield "POST", "/apis/authentication.k8s.io/v1/selfsubjectreviews", {}, headers


def compare(pair):
    for server in pair.servers:
        server.ask("POST", "/api/v1/namespaces", {"metadata": {"name": "verbs"}})
        server.ask("POST", f"/api/v1{SPACE}/serviceaccounts", {"metadata": {"name": "default"}})
    for part in [reads, watches, bodies, patches, applies, workloads, admissions, deletions,
                 subresources, reviews]:
        pair.tell(part.__name__)
        for request in part():
            title = " ".join(one if isinstance(one, str) else json.dumps(one) for one in request)
            pair.judge(title, *(server.ask(*request) for server in pair.servers))
    pair.tell("tables and deletions of each kind")
    for number, (version, kind, content) in enumerate(OBJECTS):
        subject = Subject(pair, number, version, kind, content, namespace="verbs")
        tables, deleted = [], []
        for server in pair.servers:
            tables.append(server.ask(
                "POST", f"{subject.collection}?includeObject=None", subject.document, TABLE))
            answer = server.ask("DELETE", subject.path)
            deleted.append(answer._replace(body=answer.body["kind"]))
        pair.judge(f"table {subject.title}", *tables)
        pair.judge(f"delete {subject.title}", *deleted)
