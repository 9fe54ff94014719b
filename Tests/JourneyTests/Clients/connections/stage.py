"""Servers on one node of an installed cluster, and their clients on another and outside."""

import json
import os
import subprocess
import tempfile
import time
import uuid
from pathlib import Path

from checks import equal, eventually
from kubectl import Kubectl
from machines import Machine

PROGRAMS = Path(__file__).resolve().with_name("programs.py")
SCRIPTS = PROGRAMS.parents[4] / "docker-compose-free-scripts"
SERVERS = ["machine-1", "machine-2", "machine-3"]
WORKER = "machine-4"

RUN = "/usr/bin/python3 /programs/programs.py"
WEB = f"exec {RUN} a=http_server,8080 b=websocket_server,8081"
BROKER = f"""printf 'listener 1883\\nallow_anonymous true\\n' >/tmp/conf
    {RUN} a=publisher & exec /usr/sbin/mosquitto -c /tmp/conf"""
POSTGRES = """for directory in /usr/lib/postgresql/*/bin; do PATH=$directory:$PATH; done
    initdb -D /tmp/data --username postgres --auth trust --no-sync
    echo 'host all all all trust' >>/tmp/data/pg_hba.conf
    exec postgres -D /tmp/data -h 0.0.0.0 -k /tmp -c cluster_name=$NODE"""


def script(name, *arguments):
    subprocess.run([SCRIPTS / name, *arguments], check=True, stdout=subprocess.DEVNULL)


def leader():
    return eventually(
        "a leader", lambda: json.loads(Machine(SERVERS[0]).run("podmesh status"))["raft"]["leader"]
    )


def pod_spec(command, port):
    """The programs come from the host's /usr."""
    fields = {"NODE": "spec.nodeName", "NAMESPACE": "metadata.namespace"}
    container = {
        "name": "main",
        "image": "busybox",
        "command": ["sh", "-ec", command],
        "env": [
            {"name": n, "valueFrom": {"fieldRef": {"fieldPath": f}}} for n, f in fields.items()
        ],
        "volumeMounts": [
            {"name": name, "mountPath": f"/{name}", "readOnly": True}
            for name in ["usr", "programs"]
        ],
    }
    if port:
        container["ports"] = [{"containerPort": port}]
        container["readinessProbe"] = {"tcpSocket": {"port": port}}
    return {
        "terminationGracePeriodSeconds": 1,
        "securityContext": {"runAsUser": 65534},
        "containers": [container],
        "volumes": [
            {"name": "usr", "hostPath": {"path": "/usr"}},
            {"name": "programs", "configMap": {"name": "programs"}},
        ],
    }


class Stage:
    """A namespace of its own. `victim` is the node that fails, and `home` that of the clients."""

    def __init__(self, victim, home):
        self.victim, self.home = victim, home
        self.address = Machine(next(n for n in SERVERS if n != victim)).record()["address"]
        self.space = f"connections-{uuid.uuid4().hex[:6]}"
        self.kubectl = Kubectl(self.space)
        self.kubectl.line += ["--server", f"https://{self.address}:6443"]
        self.outside = None
        self.clients = []

    def __enter__(self):
        self.settle()
        self.output = tempfile.NamedTemporaryFile()
        self.kubectl("create", "namespace", self.space)
        self.kubectl("create", "configmap", "programs", f"--from-file={PROGRAMS}")
        account = f"--serviceaccount={self.space}:default"
        self.kubectl("create", "rolebinding", "view", "--clusterrole=view", account)
        return self

    def __exit__(self, *_):
        if self.outside:
            self.outside.kill()
        self.output.close()
        self.settle()
        self.kubectl("delete", "namespace", self.space)

    def settle(self):
        script("heal")
        script("start", self.victim)
        eventually("uncordon", lambda: self.kubectl("uncordon", "-l", "kubernetes.io/hostname"))
        eventually(
            "no taints", lambda: equal(self.kubectl("get", "nodes", "-ojsonpath={..taints}"), "")
        )

    def create(self, version, kind, name, spec, labels=None):
        metadata = {"name": name, "labels": labels or {}}
        document = {"apiVersion": version, "kind": kind, "metadata": metadata, "spec": spec}
        self.kubectl("create", "--validate=false", "--filename=-", stdin=json.dumps(document))

    def run(self, kind, name, node, command, port=None, **fields):
        """Starts one Pod on the node. Nothing ties that of a workload to it."""
        labels = {"app": name, "role": "server" if port else "client"}
        spec = pod_spec(command, port) | fields
        if kind == "Pod":
            self.create("v1", kind, name, spec | {"nodeName": node}, labels)
            return
        template = {"metadata": {"labels": labels}, "spec": spec}
        self.kubectl("cordon", "-l", f"kubernetes.io/hostname!={node}")
        self.create(
            "apps/v1", kind, name, {"selector": {"matchLabels": labels}, "template": template}
        )
        eventually(f"{name} is scheduled", lambda: self.pod(name, node))
        self.kubectl("uncordon", "-l", "kubernetes.io/hostname")

    def pod(self, app, node):
        pods = self.kubectl.get(
            "pods", "-l", f"app={app}", f"--field-selector=spec.nodeName={node}"
        )
        return pods["items"][0]["metadata"]["name"]

    def expose(self, name, app, *ports, **fields):
        entries = [{"name": f"port-{port}", "port": port} for port in ports]
        self.create("v1", "Service", name, {"selector": {"app": app}, "ports": entries} | fields)

    def connect(self, pod, clients, **fields):
        self.clients += clients
        line = " ".join(f"{name}={program}" for name, program in clients.items())
        self.run("Pod", pod, self.home, f"exec {RUN} {line}", **fields)

    def start_replicas(self):
        """Deployments, with clients on every path that leads to them."""
        self.run("Deployment", "web", self.victim, WEB, 8081)
        self.run("Deployment", "broker", self.victim, BROKER, 1883)
        self.expose("web", "web", 8080, 8081, type="LoadBalancer")
        self.expose("headless", "web", 8080, clusterIP="None")
        self.expose("broker", "broker", 1883)
        self.kubectl("create", "ingress", "web", "--rule=/*=web:8081")
        service = self.kubectl.get("service", "web")["spec"]
        inside = {
            "cluster-ip": "http_client,web:8080",
            "headless": "http_client,headless:8080",
            "subscriber": "subscriber,broker",
        }
        self.connect("clients", inside)
        on_host = {"host": f"websocket_client,{service['clusterIP']}:8081"}
        self.connect("host", on_host, hostNetwork=True)
        outside = {
            "node-port": f"http_client,{self.address}:{service['ports'][0]['nodePort']}",
            "balancer": f"websocket_client,{self.address}:8081",
            "traefik": f"websocket_client,{self.address}",
        }
        self.clients += outside
        self.outside = subprocess.Popen(
            ["/usr/bin/python3", "-B", PROGRAMS, *map("=".join, outside.items())],
            stdout=self.output,
            env={"PATH": os.defpath},
        )
        self.wait_until_connected()
        self.add_replicas("web", "broker")

    def add_replicas(self, *names):
        self.kubectl("cordon", self.victim)
        self.kubectl("scale", "deployment", *names, "--replicas=2")
        self.kubectl("rollout", "status", "deployment", *names)
        self.kubectl("uncordon", self.victim)

    def start_databases(self):
        """A database that moves, and a replica that holds a lock in one that stays."""
        self.run("StatefulSet", "db", self.victim, POSTGRES, 5432)
        self.run("Pod", "locks", self.home, POSTGRES, 5432)
        self.expose("db", "db", 5432)
        self.expose("locks", "locks", 5432)
        self.run("Deployment", "holder", self.victim, f"exec {RUN} lock=lock_holder,locks")
        self.clients.append("lock")
        # On a worker, one of so many watches almost surely goes through each server.
        self.connect("watches", {"watch": "watcher,app=holder,16", "db-ready": "watcher,app=db,1"})
        self.connect("sql", {"psycopg2": "sql_client,db"})
        self.wait_until_connected()

    def news(self):
        """What each client has reported, as pairs of a time and a node or "error"."""
        files = Path(os.environ["PODMESH_STATE"]).glob(
            f"machines/*/disk/var/log/pods/{self.space}_*/main/*.log"
        )
        found = {}
        for file in [*files, Path(self.output.name)]:
            for words in map(str.split, file.read_text().splitlines()):
                if len(words) in (3, 6) and words[-2].replace(".", "", 1).isdigit():
                    found.setdefault(words[-3], []).append((float(words[-2]), words[-1]))
        return {name: sorted(entries) for name, entries in found.items()}

    def wait_until_connected(self):
        def missing():
            news = self.news()
            return [n for n in self.clients if n not in news or news[n][-1][1] != self.victim]

        eventually("all clients are connected", lambda: equal(missing(), []), within=120)

    def fail(self, how):
        self.start = time.time()
        script(how, self.victim)

    def errors(self):
        """The clients whose connection has broken since the failure."""
        return {
            name
            for name, entries in self.news().items()
            if any(at > self.start and what == "error" for at, what in entries)
        }

    def recovery_times(self):
        """Waits until each client works with another node, and returns after how many seconds."""

        def times():
            found = {
                name: at - self.start
                for name, entries in self.news().items()
                for at, what in reversed(entries)
                if name in self.clients and what not in ("error", self.victim)
            }
            equal(set(self.clients) - set(found), set())
            return found

        # That is before any eviction, and before MQTT's keepalive.
        return eventually("no client hangs", times, within=25)

    def established(self, pod):
        """The addresses and ports of the Pod's open connections."""
        lines = self.kubectl("exec", pod, "--", "cat", "/proc/net/tcp").splitlines()
        return {tuple(words[1:3]) for words in map(str.split, lines) if words[3] == "01"}
