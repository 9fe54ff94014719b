"""Three installed servers and a worker, receivers on the host, and Pods that log."""

import json
import os
import re
import subprocess
import threading
import time
import urllib.request
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from checks import eventually, expect
from kubectl import Kubectl
from machines import Machine

ROOT = Path(__file__).resolve().parents[4]
SCRIPTS = ROOT / "docker-compose-free-scripts"
STATE = Path(os.environ["PODMESH_STATE"])
SERVERS = ["machine-1", "machine-2", "machine-3"]
WORKER = "machine-4"
NODES = [*SERVERS, WORKER]
HOST = Machine(WORKER).record()["address"].rsplit(".", 1)[0] + ".1"
kubectl = Kubectl("default")


def shell(text, node="machine-1", fails=False, says=""):
    line = Machine(node).line(f"export KUBECONFIG=/etc/podmesh/kubeconfig; exec 2>&1\n{text}")
    done = subprocess.run(line, input="", capture_output=True, text=True, timeout=400, check=False)
    expect(bool(done.returncode) == fails and says in done.stdout, f"{text}\n{done.stdout}")
    return done.stdout


def podmesh(*arguments, code=0, err=""):
    """Runs it on the host, as on a laptop. Any exit code will do if `code` is None."""
    line = [os.environ["PODMESH_BINARY"], *arguments]
    done = subprocess.run(line, capture_output=True, text=True, timeout=120, check=False)
    expect(code in (None, done.returncode) and err in done.stderr, done)
    return done.stdout


def messages(*arguments, **options):
    lines = podmesh("logs", "--output=json", *arguments, **options).splitlines()
    return [json.loads(line)["message"] for line in lines]


def script(name, *arguments):
    subprocess.run([SCRIPTS / name, *arguments], check=True)


def boot(*nodes):
    script("start", *nodes)
    state = '{..bootID} {..conditions[?(@.type=="Ready")].status} {.spec.taints}'
    for node in nodes:
        boot_id = shell("cat /proc/sys/kernel/random/boot_id", node).strip()
        line = ["get", "node", node, "--request-timeout=2s", f"--output=jsonpath={state}"]
        eventually(
            f"{node} is back",
            lambda line=line, boot_id=boot_id: kubectl(*line).strip() == f"{boot_id} True",
            within=120,
        )


def configure(node, name, text=""):
    """Replaces the line of the configuration that has this name, and restarts the daemon."""
    shell(
        f"""sed -i /{name}/d /etc/podmesh/config.yaml; echo '{text}' >>/etc/podmesh/config.yaml
        sync /etc/podmesh/config.yaml /etc/podmesh
        while pkill --full '^podmesh run'; do sleep 0.2; done; podmesh up""",
        node,
    )


def use_api_of(node):
    path = Path(os.environ["KUBECONFIG"])
    address = Machine(node).record()["address"]
    path.write_text(re.sub(r"https://[\d.]+", f"https://{address}", path.read_text()))


def leader():
    return json.loads(shell("podmesh status"))["raft"]["leader"]


def namespace(name):
    kubectl("create", "namespace", name)
    return Kubectl(name)


def deploy(client, name, command, nodes=None, kind="Deployment"):
    """A workload that runs a shell's command, on any of these nodes."""
    main = {"name": "main", "image": "busybox", "command": ["sh", "-c", command]}
    pod = {"terminationGracePeriodSeconds": 0, "containers": [main]}
    if nodes:
        term = {"key": "kubernetes.io/hostname", "operator": "In", "values": nodes}
        required = {"nodeSelectorTerms": [{"matchExpressions": [term]}]}
        rule = {"requiredDuringSchedulingIgnoredDuringExecution": required}
        pod["affinity"] = {"nodeAffinity": rule}
    labels = {"app": name}
    template = {"metadata": {"labels": labels}, "spec": pod}
    spec = {"selector": {"matchLabels": labels}, "template": template}
    manifest = {"apiVersion": "apps/v1", "kind": kind, "metadata": {"name": name}, "spec": spec}
    client("apply", "--validate=false", "--filename=-", stdin=json.dumps(manifest))


def tenant(space):
    """The option for the kubeconfig of a user who may view one namespace."""
    client = Kubectl(space)
    client("create", "serviceaccount", "viewer")
    client(
        "create", "rolebinding", "view", "--clusterrole=view", f"--serviceaccount={space}:viewer"
    )
    config = json.loads(client("config", "view", "--raw", "--output", "json"))
    config["users"][0]["user"] = {"token": client("create", "token", "viewer").strip()}
    config["contexts"][0]["context"]["namespace"] = space
    path = STATE / f"kubeconfig-{space}"
    path.write_text(json.dumps(config))
    return f"--kubeconfig={path}"


class Follower:
    """`podmesh logs --follow` while a block runs."""

    def __init__(self, *arguments):
        line = [os.environ["PODMESH_BINARY"], "logs", "--follow", *arguments]
        self.process = subprocess.Popen(
            line, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
        )
        self.lines = []
        threading.Thread(target=self.read, daemon=True).start()

    def read(self):
        for line in self.process.stdout:
            self.lines.append(line.rstrip("\n"))

    def wait_for(self, text, count=1):
        def has_come():
            expect(sum(text in line for line in self.lines) == count, self.lines)
            return True

        eventually(f"{count} lines have {text}", has_come)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.kill()


class Webhook(ThreadingHTTPServer):
    """Notes requests by path. `/hang` never responds, and `/fail` with 500 while `is_failing`."""

    daemon_threads = True

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self):
            body = self.rfile.read(int(self.headers["content-length"]))
            is_failing = self.path.startswith("/fail") and self.server.is_failing
            if not is_failing:
                entry = json.loads(body or "{}") | {"at": time.time(), "headers": self.headers}
                self.server.seen.setdefault(self.path, []).append(entry)
            time.sleep(60 if self.path == "/hang" else 0)
            self.send_response(500 if is_failing else 204)
            self.end_headers()

        def do_GET(self):
            self.do_POST()

        def log_message(self, *_):
            pass

    def __init__(self):
        super().__init__((HOST, 0), self.Handler)
        self.seen, self.is_failing = {}, True
        self.url = f"http://{HOST}:{self.server_address[1]}"
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def told(self, path="/json"):
        return [f"{n['status']} {n['kind']} {n['object']}" for n in self.seen.get(path, [])]

    def wait_for(self, text, path="/json", within=60):
        def find():
            expect(text in self.told(path), self.told(path))
            return self.seen[path][self.told(path).index(text)]

        return eventually(text, find, within)


class Ntfy:
    """conda-forge's ntfy, which lets only the owner of a token publish."""

    def __init__(self):
        directory = ROOT / ".build/ntfy"
        if not (directory / "ntfy").exists():
            text = 'scripts=$0; . "$scripts/lib/common.sh"; conda_program "$@"'
            subprocess.run(["sh", "-c", text, SCRIPTS, "ntfy=2.21.0", directory], check=True)
        for file in STATE.glob("ntfy.db*"):
            file.unlink()
        self.url = f"http://{HOST}:2586/alerts"
        settings = {"NTFY_AUTH_FILE": str(STATE / "ntfy.db"), "NTFY_PASSWORD": "p@ss"}
        settings |= {"NTFY_AUTH_DEFAULT_ACCESS": "read-only", "NTFY_LOG_LEVEL": "error"}
        program = directory / "ntfy"
        self.process = subprocess.Popen(
            [program, "serve", f"--listen-http={HOST}:2586"], env=settings
        )
        eventually("ntfy serves", lambda: self.messages() == [])
        subprocess.run([program, "user", "add", "--role=admin", "me"], env=settings, check=True)
        created = subprocess.check_output(
            [program, "token", "add", "me"], env=settings, stderr=subprocess.STDOUT, text=True
        )
        self.token = re.search(r"tk_\w+", created)[0]

    def messages(self):
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        return [json.loads(line) for line in opener.open(f"{self.url}/json?poll=1")]
