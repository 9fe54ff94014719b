"""A server that extends the API with a group of its own, which is this program: what kubectl makes
of it, and what the server is told of who asks."""
import base64
import http.server
import json
import socket
import socketserver
import ssl
import subprocess
import tempfile
import threading
import urllib.parse

from checks import check, equal, eventually, expect, run
from kubectl import Kubectl
from server import Server

SPACE = "aggregation"
GROUP = "fruits.example.com"
PATH = f"/apis/{GROUP}/v1"
NAME = f"v1.{GROUP}"
KIND = {"group": GROUP, "version": "v1", "kind": "Fruit"}
FRUITS = f"{PATH}/namespaces/{SPACE}/fruits"
RESOURCES = {
    "kind": "APIResourceList", "apiVersion": "v1", "groupVersion": f"{GROUP}/v1",
    "resources": [{"name": "fruits", "singularName": "fruit", "namespaced": True, "kind": "Fruit",
                   "shortNames": ["fr"],
                   "verbs": ["create", "delete", "deletecollection", "get", "list", "watch"]}]}
INDEX = {"paths": {PATH[1:]: {"serverRelativeURL": f"/openapi/v3{PATH}?hash=1"}}}
SCHEMA = {
    "openapi": "3.0.0", "info": {"title": "fruits", "version": "1"},
    "paths": {f"{PATH}/namespaces/{{namespace}}/fruits": {"get": {
        "x-kubernetes-action": "list", "x-kubernetes-group-version-kind": KIND,
        "responses": {"200": {"description": "OK"}}}}},
    "components": {"schemas": {"com.example.Fruit": {
        "type": "object", "description": "Something to eat.",
        "properties": {"colour": {"type": "string", "description": "How it looks."}},
        "x-kubernetes-group-version-kind": [KIND]}}}}
DOCUMENTS = {PATH: RESOURCES, "/openapi/v3": INDEX, f"/openapi/v3{PATH}": SCHEMA}
kubectl = Kubectl(SPACE)
changed = threading.Condition()
#: In the order in which they were made; the place of each is its version.
fruits = []
#: The names of those in other namespaces.
crates = {}
servers = []


class Fruits(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def answer(self, document, code=200):
        body = json.dumps(document).encode()
        self.send_response(code)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self):
        url = urllib.parse.urlsplit(self.path)
        query = dict(urllib.parse.parse_qsl(url.query))
        if url.path in DOCUMENTS:
            return self.answer(DOCUMENTS[url.path])
        if url.path == FRUITS and query.get("watch") in ["1", "true"]:
            return self.watch(int(query.get("resourceVersion") or 0))
        if url.path.endswith("/fruits"):
            items = fruits if url.path == FRUITS else [
                {"metadata": {"name": name}} for name in crates.get(url.path.split("/")[-2], [])]
            return self.answer({"apiVersion": f"{GROUP}/v1", "kind": "FruitList", "items": items,
                                "metadata": {"resourceVersion": str(len(fruits))}})
        for fruit in fruits:
            if url.path == f"{FRUITS}/{fruit['metadata']['name']}":
                return self.answer(fruit)
        self.answer({"kind": "Status", "apiVersion": "v1", "status": "Failure", "code": 404,
                     "reason": "NotFound", "message": "no such fruit"}, 404)

    def watch(self, version):
        self.close_connection = True
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Connection", "close")
        self.end_headers()
        while True:
            with changed:
                changed.wait_for(lambda: len(fruits) > version)
                news, version = fruits[version:], len(fruits)
            for fruit in news:
                self.wfile.write(json.dumps({"type": "ADDED", "object": fruit}).encode() + b"\n")
                self.wfile.flush()

    def do_POST(self):
        fruit = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        subject = dict(part[0] for part in self.connection.getpeercert()["subject"])
        with changed:
            fruit["metadata"].update(
                namespace=SPACE, uid=f"u-{len(fruits)}", resourceVersion=str(len(fruits) + 1),
                annotations={"user": ",".join(self.headers.get_all("X-Remote-User")),
                             "groups": ",".join(self.headers.get_all("X-Remote-Group")),
                             "extra": self.headers.get("X-Remote-Extra-Colour", ""),
                             "proxy": subject["commonName"]})
            fruits.append(fruit)
            changed.notify_all()
        self.answer(fruit, 201)

    def do_DELETE(self):
        crates.pop(urllib.parse.urlsplit(self.path).path.split("/")[-2], None)
        self.answer({"kind": "Status", "apiVersion": "v1", "status": "Success"})

    def log_message(self, *_):
        pass


def own_address():
    """Where the machines reach this program."""
    api = urllib.parse.urlsplit(Server().url)
    with socket.create_connection((api.hostname, api.port)) as connection:
        return connection.getsockname()[0]


def serve(address):
    """Starts the server, for clients of the cluster's authority. Returns port and certificate."""
    folder = tempfile.mkdtemp()
    key, certificate = f"{folder}/key", f"{folder}/crt"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt",
                    "ec_paramgen_curve:prime256v1", "-nodes", "-days", "1", "-subj", "/CN=fruits",
                    "-addext", f"subjectAltName=DNS:fruits.{SPACE}.svc", "-keyout", key,
                    "-out", certificate], check=True, capture_output=True)
    trust = kubectl.get("configmap", "extension-apiserver-authentication",
                        "--namespace=kube-system")["data"]
    expect(json.loads(trust["requestheader-allowed-names"]) == ["front-proxy-client"], trust)
    context = ssl.create_default_context(
        ssl.Purpose.CLIENT_AUTH, cadata=trust["requestheader-client-ca-file"])
    context.verify_mode = ssl.CERT_REQUIRED
    context.load_cert_chain(certificate, key)
    server = socketserver.ThreadingTCPServer((address, 0), Fruits)
    server.daemon_threads = True
    server.socket = context.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    servers.append(server)
    with open(certificate, "rb") as file:
        return server.server_address[1], base64.b64encode(file.read()).decode()


def create(*documents):
    for document in documents:
        kubectl("create", "--filename", "-", stdin=json.dumps(document))


def add(name, **headers):
    return Server().ask(
        "POST", FRUITS, headers=headers, json={
            "apiVersion": f"{GROUP}/v1", "kind": "Fruit", "metadata": {"name": name},
            "colour": "red"})


@check
def a_server_is_registered():
    kubectl("delete", "apiservice", NAME, "--ignore-not-found")
    kubectl("delete", "namespace", SPACE, "--ignore-not-found")
    kubectl("create", "namespace", SPACE)
    create({
        "apiVersion": "apiregistration.k8s.io/v1", "kind": "APIService", "metadata": {"name": NAME},
        "spec": {"group": GROUP, "version": "v1", "groupPriorityMinimum": 1000,
                 "versionPriority": 15, "service": {"name": "fruits", "namespace": SPACE}}})
    eventually("its Service is missed", lambda: "False (ServiceNotFound)" in kubectl(
        "get", "apiservice", NAME))
    address = own_address()
    port, certificate = serve(address)
    kubectl("patch", "apiservice", NAME, "--type=merge", "--patch",
            json.dumps({"spec": {"caBundle": certificate}}))
    meta = {"name": "fruits"}
    create({"apiVersion": "v1", "kind": "Service", "metadata": meta,
            "spec": {"ports": [{"port": 443, "targetPort": port}]}},
           {"apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice", "addressType": "IPv4",
            "metadata": {**meta, "labels": {"kubernetes.io/service-name": "fruits"}},
            "endpoints": [{"addresses": [address]}], "ports": [{"name": "", "port": port}]})
    kubectl("wait", "--for=condition=Available", f"apiservice/{NAME}", "--timeout=60s")
    kubectl("get", "apiservices", out=rf"v1\.apps +Local +True.*{NAME} +{SPACE}/fruits +True")


@check
def kubectl_knows_its_resources():
    eventually("they are discovered", lambda: "fruits" in kubectl(
        "api-resources", f"--api-group={GROUP}"))
    kubectl("api-resources", f"--api-group={GROUP}", out=f"fruits +fr +{GROUP}/v1 +true +Fruit")
    kubectl("explain", "fruit.colour", out="FIELD: colour <string>.*How it looks")
    kubectl("get", "fruits", err="No resources found")


@check
def it_learns_who_asks():
    made = add("apple", **{
        "X-Remote-User": "root", "X-Remote-Group": "wheel", "X_Remote_User": "root",
        "X-Remote-Extra-Colour": "red"})
    expect(made.status_code == 201, made.text)
    told = made.json()["metadata"]["annotations"]
    expect(told["proxy"] == "front-proxy-client" and told["extra"] == "", told)
    expect("root" not in told["user"] and "wheel" not in told["groups"], told)
    expect("system:masters" in told["groups"].split(","), told)
    made = add("pear", **{
        "Impersonate-User": "jane", "Impersonate-Group": "system:masters",
        "Impersonate-Extra-Colour": "blue"})
    told = made.json()["metadata"]["annotations"]
    expect((told["user"], told["extra"]) == ("jane", "blue"), told)
    kubectl("get", "fruits", out="NAME +AGE.*apple.*pear")
    kubectl("get", "fruit", "plum", code=1, err="no such fruit")
    kubectl("get", "fruits", "--as=jane", code=1, err=(
        f'fruits.{GROUP} is forbidden: User "jane" cannot list resource "fruits" in API group'))


@check
def an_upgrade_that_is_not_granted_ends_the_connection():
    token = kubectl("create", "token", "default").strip()
    api = urllib.parse.urlsplit(Server().url)
    context = ssl.create_default_context(cafile=Server().session.verify)
    with context.wrap_socket(socket.create_connection((api.hostname, api.port), timeout=30),
                             server_hostname=api.hostname) as connection:
        connection.sendall(
            f"GET {PATH} HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer {token}\r\n"
            "Connection: Upgrade\r\nUpgrade: websocket\r\n\r\n"
            f"GET {FRUITS} HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n".encode())
        response = connection.makefile("rb").read()
    expect(response.startswith(b"HTTP/1.1 502") and b"FruitList" not in response, response)


@check
def a_watch_passes():
    process = kubectl.start(
        "get", "fruits", "--watch", r'--output=jsonpath={.metadata.name}{"\n"}')
    for name in ["pear", "cherry"]:
        if name == "cherry":
            add(name)
        while (line := process.stdout.readline()) != f"{name}\n":
            expect(line, "the watch has ended")
    process.terminate()
    process.communicate()


@check
def a_namespace_takes_its_fruits_along():
    crates[f"{SPACE}-crate"] = ["plum"]
    kubectl("create", "namespace", f"{SPACE}-crate")
    kubectl("delete", "namespace", f"{SPACE}-crate")
    expect(f"{SPACE}-crate" not in crates, crates)


@check
def a_server_that_is_gone_is_noticed():
    for server in servers:
        server.shutdown()
        server.server_close()
    eventually("it does not answer", lambda: "False (FailedDiscoveryCheck)" in kubectl(
        "get", "apiservice", NAME), within=90)
    eventually("requests are refused", lambda: equal(
        Server().ask("GET", FRUITS).text, "service unavailable\n"))
    kubectl("get", "deployments", err="No resources found")


@check
def everything_ends():
    kubectl("delete", f"apiservice/{NAME}", f"namespace/{SPACE}")
    expect(Server().ask("GET", PATH).status_code == 404)
    kubectl("delete", "apiservice", "v1.apps")
    eventually("what is served here has its APIService", lambda: kubectl.get(
        "apiservice", "v1.apps")["spec"]["groupPriorityMinimum"] == 17800)


run()
