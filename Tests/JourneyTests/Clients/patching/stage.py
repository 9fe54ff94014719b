"""An installed cluster with a Service of two replicas, a fenced database, and their client."""

import contextlib
import json
import subprocess
import threading
import time
import urllib.request

import packages
from checks import equal, eventually, expect
from machines import Machine
from scene import STATE, Webhook, kubectl, shell

NODES = [machine["name"] for machine in json.loads((STATE / "machines.json").read_text())]
CLIENT = """
while :; do for name in %s; do
  out=$(timeout 3 wget -qO- http://$name 2>&1) && echo ok || echo failed $name $(date +%%T) $out
done; usleep 50000; done"""


def apply(kind, name, spec, version="apps/v1"):
    manifest = {"apiVersion": version, "kind": kind, "metadata": {"name": name}, "spec": spec}
    kubectl("apply", "--validate=false", "--filename=-", stdin=json.dumps(manifest))


def serve(kind, name, replicas, delay=0, claim=None, **pod):
    command = (
        f"sleep {delay}; hostname >/tmp/index.html; trap exit TERM; httpd -f -p 80 -h /tmp & wait"
    )
    main = {"name": "main", "image": "busybox", "command": ["sh", "-c", command]}
    main["readinessProbe"] = {"httpGet": {"port": 80}}
    if claim:
        main["volumeMounts"] = [{"name": "data", "mountPath": "/data"}]
        pod["volumes"] = [{"name": "data", "persistentVolumeClaim": {"claimName": claim}}]
    labels = {"app": name}
    template = {"metadata": {"labels": labels}, "spec": {"containers": [main], **pod}}
    apply(
        kind,
        name,
        {"replicas": replicas, "selector": {"matchLabels": labels}, "template": template},
    )
    apply("Service", name, {"type": "NodePort", "selector": labels, "ports": [{"port": 80}]}, "v1")
    kubectl("rollout", "status", f"{kind}/{name}", "--timeout=80s")


def deploy():
    """So that each server has a Pod that it must fence."""
    serve("Deployment", "web", 2)
    spread = {"maxSkew": 1, "topologyKey": "kubernetes.io/hostname"}
    spread |= {
        "whenUnsatisfiable": "ScheduleAnyway",
        "labelSelector": {"matchLabels": {"app": "db"}},
    }
    serve("StatefulSet", "db", len(NODES), topologySpreadConstraints=[spread])


def containers():
    """Those of Pods that stay on their node, as the kernel knows them."""
    return {node: shell("pgrep --exact httpd || true", node).split() for node in NODES}


@contextlib.contextmanager
def undisturbed(*services):
    """A Pod on each node asks these Services by name, and no container may restart."""
    main = {
        "name": "main",
        "image": "busybox",
        "command": ["sh", "-c", CLIENT % " ".join(services)],
    }
    pod = {"terminationGracePeriodSeconds": 0, "containers": [main]}
    template = {"metadata": {"labels": {"app": "client"}}, "spec": pod}
    apply(
        "DaemonSet",
        "client",
        {"selector": {"matchLabels": {"app": "client"}}, "template": template},
    )
    try:
        kubectl("rollout", "status", "daemonset/client", "--timeout=80s")
        before = containers()
        expect(sum(map(len, before.values())) >= len(NODES) + 2, before)
        yield
        for node, processes in containers().items():
            expect(set(before[node]) <= set(processes), f"{node}: {before[node]} {processes}")
        lines = kubectl("logs", "--selector=app=client", "--tail=-1", "--prefix").splitlines()
        equal([line for line in lines if not line.endswith(" ok")], [])
        expect(len(lines) > 20 or not services, lines)
    finally:
        kubectl("delete", "daemonset", "client", "--cascade=foreground")


@contextlib.contextmanager
def outside_client(service):
    """Like a load balancer, it uses the node port of a node whose turn it is not."""
    port = kubectl.get("service", service)["spec"]["ports"][0]["nodePort"]
    addresses = {node: Machine(node).record()["address"] for node in NODES}
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    results, stop = [], threading.Event()

    # The first worker is back when the next node's turn comes, and the first server is the last.
    workers = kubectl(
        "get", "nodes", "--selector=!node-role.kubernetes.io/control-plane", "-o=name"
    )
    first = workers.split()[0].removeprefix("node/")
    others = [STATE / "machines" / node / "reboot" for node in NODES if node != first]

    def ask():
        node = "machine-1"
        while not stop.wait(0.05):
            node = first if any(path.exists() for path in others) else node
            try:
                results.append(opener.open(f"http://{addresses[node]}:{port}", timeout=3).status)
            except OSError as error:
                results.append(f"{time.strftime('%X')} {node} {error}")

    thread = threading.Thread(target=ask)
    thread.start()
    try:
        yield
    finally:
        stop.set()
        thread.join()
    equal([result for result in results if result != 200], [])
    expect(len(results) > 20, results)


def boot_id(node):
    with open(f"/proc/{Machine(node).record()['pid']}/root/run/podmesh/boot-id") as file:
        return file.read().strip()


def boot_ids():
    return {node: boot_id(node) for node in NODES}


def installed(node):
    return shell("dpkg-query --show --showformat '${db:Status-Status} ${Version}' podmesh", node)


def next_suffix():
    return f"+{time.time_ns() // 1_000_000}"


def good_package(**options):
    for old in STATE.glob("podmesh+*.deb"):
        old.unlink()
    return packages.build(STATE, next_suffix(), **options)


def has_everywhere(package):
    version = subprocess.check_output(["dpkg-deb", "--field", package, "Version"], text=True)
    return equal({installed(node) for node in NODES}, {f"installed {version.strip()}"})


def status(kind, node="machine-1"):
    return json.loads(shell(f"podmesh {kind} --status -o json", node))


def states(kind):
    return {node["name"]: node["state"] for node in status(kind)["nodes"]}


def start(command):
    """Runs it on the first server, and presses Ctrl-C once it has started."""
    line = Machine("machine-1").line(f"exec podmesh {command}")
    with subprocess.Popen(line, stderr=subprocess.PIPE, text=True) as process:
        first = process.stderr.readline()
        shell("pkill -INT --full '^podmesh (upgrade|reboot)'")
    expect(first.startswith("Started."), first)


def node_that_says(text, kind="upgrade", asking="machine-1", besides=None):
    deadline = time.monotonic() + 120
    while time.monotonic() < deadline:
        with contextlib.suppress(AssertionError):
            for node in status(kind, asking)["nodes"]:
                if text in node["message"] and node["name"] != besides:
                    return node["name"]
        time.sleep(0.05)
    raise AssertionError(f"no node says {text}: {status(kind, asking)}")


def wait_for_end(kind, state="done"):
    def has_ended():
        now = status(kind)
        is_busy = "running" in [now["state"], *[node["state"] for node in now["nodes"]]]
        return not is_busy and now

    ended = eventually(f"the {kind} ends", has_ended, within=400)
    expect(ended["state"] == state, ended)
    return ended


@contextlib.contextmanager
def receiving():
    webhook = Webhook()
    shell(f"podmesh notify add test {webhook.url}/json --format json --delay 3")
    try:
        yield webhook
    finally:
        eventually("it is removed", lambda: shell("podmesh notify remove test"))
