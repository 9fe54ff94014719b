"""What a tenant with the role `edit` cannot do under the Pod Security level `restricted`."""

import base64
import glob
import json
import os
import socket
import ssl
import tempfile
import urllib.parse

from checks import check, equal, eventually, expect, run
from kubectl import Kubectl
from server import Server

SPACE = "tenant"
NODE = "machine-2"
DISK = f"{os.environ['PODMESH_STATE']}/machines/{NODE}/disk"
SECURITY = {
    "runAsUser": 1000,
    "runAsNonRoot": True,
    "allowPrivilegeEscalation": False,
    "capabilities": {"drop": ["ALL"]},
    "seccompProfile": {"type": "RuntimeDefault"},
}
SCRATCH = [{"name": "v", "emptyDir": {}}]

admin = Kubectl(SPACE)
admin("create", "namespace", SPACE)
admin("label", "namespace", SPACE, "pod-security.kubernetes.io/enforce=restricted")
admin("create", "serviceaccount", "user")
admin("create", "rolebinding", "user", "--clusterrole=edit", f"--serviceaccount={SPACE}:user")
TOKEN = admin("create", "token", "user").strip()
server = Server()
tenant = Kubectl(SPACE)
tenant.line += [
    f"--kubeconfig={tempfile.mkstemp()[1]}",
    f"--server={server.url}",
    f"--certificate-authority={server.session.verify}",
    f"--token={TOKEN}",
]


def container(script, name="main", mount=None, **fields):
    if mount is not None:
        fields["volumeMounts"] = [{"name": "v", "mountPath": "/v", **mount}]
    command = ["sh", "-c", script]
    return {
        "name": name,
        "image": "busybox",
        "command": command,
        "securityContext": SECURITY,
        **fields,
    }


def create(name, main, code=0, err=None, **spec):
    spec = {
        "nodeSelector": {"kubernetes.io/hostname": NODE},
        "restartPolicy": "Never",
        "terminationGracePeriodSeconds": 0,
        "containers": [main],
        **spec,
    }
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": spec}
    tenant("create", "--filename=-", stdin=json.dumps(pod), code=code, err=err)


def logs(name):
    return eventually(f"{name} has logged", lambda: tenant("logs", name))


def expect_event(name, words):
    eventually(words, lambda: words in tenant("events", f"--for=pod/{name}"))


@check
def a_sub_path_follows_no_link_out_of_its_volume():
    os.makedirs(f"{DISK}/var/lib/outside/marker")
    create(
        "link",
        container("ls /v", mount={"subPath": "l\u0600/outside"}),
        initContainers=[container("ln -s /var/lib /v/l\u0600", "link", {})],
        volumes=SCRATCH,
    )
    expect_event("link", "failed to prepare subPath")


@check
def paths_that_leave_their_volume_are_rejected():
    create("nul", container("ls /v", mount={"subPath": "..\0"}), 1, "NUL", volumes=SCRATCH)


@check
def an_item_is_written_inside_its_volume():
    items = [{"key": "k", "path": "a\u0600/../../\u0301marker"}]
    volumes = [{"name": "v", "configMap": {"name": "marker", "items": items}}]
    create("item", container("true", mount={}), 1, "must not contain '..'", volumes=volumes)


@check
def a_variable_is_not_cut_at_a_nul():
    create("cut", container("echo $A", env=[{"name": "A", "value": "a\0b"}]))
    expect_event("cut", "contains a NUL character")


@check
def a_change_of_normalization_is_stored():
    tenant("create", "configmap", "text", "--from-literal=k=caf\u00e9")
    tenant("patch", "configmap", "text", "--patch", json.dumps({"data": {"k": "cafe\u0301"}}))
    equal(tenant.get("configmap", "text")["data"]["k"], "cafe\u0301")


@check
def the_sandbox_has_a_seccomp_profile():
    create("sandbox", container("grep Seccomp: /proc/1/status"), shareProcessNamespace=True)
    equal(logs("sandbox").split(), ["Seccomp:", "2"])


@check
def no_file_hides_from_the_storage_limit_or_from_removal():
    limits = {"limits": {"ephemeral-storage": "4Mi"}}
    targets = {"named": "/v/$(printf '\\377')", "message": "/dev/termination-log"}
    for name, target in targets.items():
        script = f"head -c 8000000 /dev/urandom >{target}; sleep 600"
        create(name, container(script, mount={}, resources=limits), volumes=SCRATCH)
    for name in targets:
        expect_event(name, "Evicted")
    uid = tenant.get("pod", "named")["metadata"]["uid"]
    tenant("delete", "pod", "named")
    eventually("its files are gone", lambda: not glob.glob(f"{DISK}/var/lib/podmesh/pods/{uid}"))


@check
def a_proxied_pod_does_not_get_the_token():
    create("listener", container("sleep 600 | nc -l -p 8080"))
    tenant("wait", "--for=condition=Ready", "pod/listener", "--timeout=60s")
    eventually("it listens", lambda: ":8080" in tenant("exec", "listener", "--", "netstat", "-ltn"))
    encoded = base64.urlsafe_b64encode(TOKEN.encode()).decode().rstrip("=")
    api = urllib.parse.urlsplit(server.url)
    context = ssl.create_default_context(cafile=server.session.verify)
    plain = socket.create_connection((api.hostname, api.port))
    with context.wrap_socket(plain, server_hostname=api.hostname) as connection:
        connection.sendall(
            f"GET /api/v1/namespaces/{SPACE}/pods/listener:8080/proxy/ HTTP/1.1\r\nHost: a\r\n"
            "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Protocol: chat, "
            f"base64url.bearer.authorization.k8s.io.{encoded}\r\n\r\n".encode()
        )
        request = logs("listener")
    expect("chat" in request and encoded not in request, "a request with the token")


@check
def a_forged_mirror_pod_does_not_reach_another_pod():
    spec = {"nodeName": NODE, "containers": [container("echo marker; sleep 600")]}
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "other"}, "spec": spec}
    other = Kubectl("default")
    other("create", "--filename=-", stdin=json.dumps(pod))
    eventually("it has logged", lambda: other("logs", "other"))
    uid = other.get("pod", "other")["metadata"]["uid"]
    pod["metadata"] = {
        "name": "forged",
        "finalizers": ["example.com/keep"],
        "annotations": {"kubernetes.io/config.mirror": uid},
    }
    tenant("create", "--filename=-", stdin=json.dumps(pod))
    eventually(
        "the kubelet has seen it",
        lambda: "deletionTimestamp" in tenant.get("pod", "forged")["metadata"],
    )
    tenant("exec", "forged", "--", "hostname", code=1)
    tenant("logs", "forged", code=1)


@check
def external_ips_can_be_denied():
    setting = json.dumps({"data": {"control.denyServiceExternalIPs": "true"}})
    admin("patch", "configmap", "podmesh-settings", "--namespace=kube-system", "--patch", setting)
    tenant("create", "service", "clusterip", "web", "--tcp=80")
    patch = json.dumps({"spec": {"externalIPs": ["192.0.2.1"]}})
    tenant("patch", "service", "web", "--patch", patch, code=1, err="external IPs is denied")


run()
