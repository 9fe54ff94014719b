"""Ordinary mishaps, which heal without a person."""

import json
import re
import socket
import struct
import subprocess
import time

from checks import check, equal, eventually, expect, run
from kubectl import Kubectl

kubectl = Kubectl("mishaps")
SERVE = "trap 'exit 0' TERM; httpd -f -p 8080 -h /etc & wait"
TOKEN = "/var/run/secrets/kubernetes.io/serviceaccount/token"


def create(version, kind, name, **fields):
    document = {"apiVersion": version, "kind": kind, "metadata": {"name": name}, **fields}
    kubectl("apply", "--filename=-", stdin=json.dumps(document))


def pod_spec(script, container=None, **fields):
    main = {"name": "main", "image": "busybox", "command": ["sh", "-c", script]}
    return {"terminationGracePeriodSeconds": 1, "containers": [main | (container or {})], **fields}


def start(name, script, container=None, **fields):
    create("v1", "Pod", name, spec=pod_spec(script, container, **fields))
    eventually("it runs", lambda: kubectl.get("pod", name)["status"]["phase"] == "Running")


def is_ready(name):
    conditions = kubectl.get("pod", name)["status"]["conditions"]
    return any(each["type"] == "Ready" and each["status"] == "True" for each in conditions)


def events(reason, space="mishaps"):
    found = Kubectl(space).get("events", f"--field-selector=reason={reason}")["items"]
    return "\n".join(event["message"] for event in found)


@check
def namespace():
    create("v1", "Namespace", "mishaps")


@check
def ready_before_the_next_period():
    # With this period, no regular probe can be the one that succeeds.
    probe = {"httpGet": {"port": 8080, "path": "/hostname"}, "periodSeconds": 3600}
    start("late", f"sleep 1; {SERVE}", {"readinessProbe": probe})
    eventually("the Pod is Ready", lambda: is_ready("late"))


@check
def broken_stateful_set():
    labels = {"app": "db"}
    template = {"metadata": {"labels": labels}, "spec": pod_spec(SERVE)}
    create(
        "apps/v1",
        "StatefulSet",
        "db",
        spec={"selector": {"matchLabels": labels}, "template": template},
    )
    kubectl("rollout", "status", "statefulset/db")
    for fault, reason in [({"image": "busybx"}, "Image"), ({"command": ["false"]}, "Crash")]:
        patch = {"spec": {"template": {"spec": {"containers": [{"name": "main"} | fault]}}}}
        kubectl("patch", "statefulset/db", "--patch", json.dumps(patch))
        eventually("the Pod is broken", lambda word=reason: word in kubectl("get", "pod", "db-0"))
        kubectl("rollout", "undo", "statefulset/db")
        kubectl("rollout", "status", "statefulset/db")


def fetch(port):
    with socket.create_connection(("127.0.0.1", port), timeout=30) as connection:
        connection.sendall(b"GET /hostname HTTP/1.0\r\n\r\n")
        return connection.makefile("rb").read()


@check
def port_forward_outlives_resets():
    # This server closes with input unread, and that one sends without end.
    resets = "nc -ll -p 81 -e sleep 0.2 & nc -ll -p 82 -e cat /dev/zero &"
    start("server", f"{resets} {SERVE}")
    for uses_websocket in ["true", "false"]:
        forward = subprocess.Popen(
            ["env", f"KUBECTL_PORT_FORWARD_WEBSOCKETS={uses_websocket}", *kubectl.line]
            + ["port-forward", "--address=127.0.0.1", "server", ":8080", ":81", ":82", ":83"],
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )
        try:
            lines = [forward.stdout.readline() for _ in range(4)]
            web, abrupt, endless, closed = [int(re.search(r":(\d+) ", line)[1]) for line in lines]
            for _ in range(3):
                equal(fetch(abrupt), b"")
                with socket.create_connection(("127.0.0.1", endless), timeout=30) as connection:
                    equal(connection.recv(1), b"\0")
                    connection.setsockopt(
                        socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0)
                    )
                expect(fetch(web).endswith(b"server\n"))
            eventually(
                "the senders end",
                lambda: "cat" not in kubectl("exec", "server", "--", "ps", "-o", "comm"),
            )
            socket.create_connection(("127.0.0.1", closed)).close()
            output = forward.communicate(timeout=30)[0]
            expect("connection refused" in output, output)
        finally:
            forward.kill()


@check
def probe_leaves_no_processes():
    create("node.k8s.io/v1", "RuntimeClass", "runc", handler="runc")
    probe = {"exec": {"command": ["sh", "-c", "sleep 600 | grep hello"]}, "periodSeconds": 1}
    # Its first process reaps nobody, so zombies would stay too.
    for name, fields in [("default", {}), ("runc", {"runtimeClassName": "runc"})]:
        start(name, "exec tail -f /dev/null", {"readinessProbe": probe}, **fields)
    eventually("a probe times out", lambda: "timed out" in events("Unhealthy"))
    time.sleep(5)
    for name in ["default", "runc"]:
        processes = kubectl("exec", name, "--", "ps", "-o", "comm").split()
        expect(processes.count("sleep") <= 1 and processes.count("grep") <= 1, processes)
        kubectl("delete", "pod", name)
    kubectl("delete", "runtimeclass", "runc")


@check
def recreated_service_account():
    def is_accepted():
        token = kubectl("exec", "client", "--", "cat", TOKEN)
        review = {"apiVersion": "authentication.k8s.io/v1", "kind": "TokenReview"}
        request = json.dumps(review | {"spec": {"token": token}})
        response = kubectl("create", "--filename=-", "--output=json", stdin=request)
        return json.loads(response)["status"].get("authenticated", False)

    create("v1", "ServiceAccount", "robot")
    start("client", SERVE, serviceAccountName="robot")
    expect(is_accepted())
    kubectl("delete", "serviceaccount", "robot")
    eventually("the token is rejected", lambda: not is_accepted())
    create("v1", "ServiceAccount", "robot")
    eventually("the Pod has a working token", is_accepted)


@check
def stuck_namespace():
    create("v1", "ConfigMap", "held")
    kubectl("patch", "configmap/held", "--patch", '{"metadata":{"finalizers":["a.test/hold"]}}')
    kubectl("delete", "namespace", "mishaps", "--wait=false")
    holder = "ConfigMap mishaps/held, which waits for the finalizer a.test/hold"
    eventually("an Event names it", lambda: holder in events("DeletionWaiting", "default"))
    kubectl("patch", "configmap/held", "--patch", '{"metadata":{"finalizers":null}}')
    kubectl("wait", "--for=delete", "namespace/mishaps")


run()
