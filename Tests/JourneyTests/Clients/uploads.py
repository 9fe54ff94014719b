"""Uploads as fabric8 makes them: exec over v4, with the WebSocket closed after the last byte."""

import hashlib
import json
import os
import urllib.parse

import websocket
from checks import check, equal, eventually, run
from kubectl import Kubectl
from manifests import sleeper
from server import Server

server = Server()
kubectl = Kubectl("default")


def upload(pod, size):
    command = ["sh", "-c", f"echo started; sleep 1; md5sum >/sum-{size}"]
    query = urllib.parse.urlencode({"command": command, "stdin": 1, "stdout": 1}, doseq=True)
    certificate, key = server.session.cert
    socket = websocket.create_connection(
        f"{server.url.replace('https', 'wss')}/api/v1/namespaces/default/pods/{pod}/exec?{query}",
        subprotocols=["v4.channel.k8s.io"],
        timeout=60,
        sslopt={"certfile": certificate, "keyfile": key, "ca_certs": server.session.verify},
    )
    data = os.urandom(size)
    for start in range(0, size, 1 << 16):
        socket.send_binary(b"\0" + data[start : start + (1 << 16)])
    socket.close(timeout=60)
    digest = hashlib.md5(data).hexdigest()
    eventually(
        f"{size} bytes arrive in {pod}",
        lambda: equal(kubectl("exec", pod, "--", "cat", f"/sum-{size}")[:32], digest),
    )


@check
def input_arrives_on_every_node():
    for node in kubectl.get("nodes")["items"]:
        name = f"upload-{node['metadata']['name']}"
        pod = sleeper(name)
        pod["spec"]["nodeName"] = node["metadata"]["name"]
        kubectl("create", "--filename", "-", stdin=json.dumps(pod))
        kubectl("wait", "--for=condition=Ready", f"pod/{name}", "--timeout=80s")
        for size in (5, 8 << 20):
            upload(name, size)


run()
