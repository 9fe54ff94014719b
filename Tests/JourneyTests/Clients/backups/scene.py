"""An installed cluster that backs up to a new directory, which all machines share."""

import json
import os
import shutil
import subprocess
import sys
import textwrap
import uuid
from pathlib import Path

from checks import eventually, expect
from kubectl import Kubectl
from machines import Machine

ROOT = Path(__file__).resolve().parents[4]
STATE = Path(os.environ["PODMESH_STATE"])
# Where the machines see STATE.
SHARED = "/run/podmesh/state"
NODE, SPARE = "machine-1", "machine-2"
ON_WORKER = os.environ.get("PVC_ROLE") == "worker" or sys.argv[-1].startswith("worker")
# The node of the PVC.
HOME = SPARE if ON_WORKER else NODE
BACK_UP = "podmesh backup now --pvc data"
IDLE = ["sh", "-c", "echo ready; sleep 9999"]
# It is not UTF-8.
PASSWORD = b"caf\xe9\n"
kubectl = Kubectl("default")


def shell(script, node=NODE, fails=False, says=""):
    line = Machine(node).line(f"export KUBECONFIG=/etc/podmesh/kubeconfig; exec 2>&1\n{script}")
    done = subprocess.run(
        line, input="", capture_output=True, errors="replace", timeout=400, check=False
    )
    expect(bool(done.returncode) == fails and says in done.stdout, f"{script}\n{done.stdout}")
    return done.stdout


def script(name, *arguments):
    subprocess.run([ROOT / "docker-compose-free-scripts" / name, *arguments], check=True)


def conda(package, program):
    directory = ROOT / ".build" / package
    if not (directory / program).exists():
        text = 'scripts=$0; . "$scripts/lib/common.sh"; conda_program "$@"'
        scripts = ROOT / "docker-compose-free-scripts"
        subprocess.run(["sh", "-c", text, scripts, package, directory, program], check=True)
    return directory / program


def configure(**settings):
    patch = json.dumps({"data": {f"restic.{name}": value for name, value in settings.items()}})
    Kubectl("kube-system")("patch", "configmap", "podmesh-settings", "--patch", patch)


def manifests(command, node=HOME, **fields):
    """The PVC `data`, and the StatefulSet `app` with the host's programs."""
    annotations = {"volume.kubernetes.io/selected-node": node, "note": "kept"}
    container = {
        "name": "main",
        "image": "busybox",
        "command": command,
        "workingDir": "/data",
        "volumeMounts": [
            {"name": "data", "mountPath": "/data"},
            {"name": "usr", "mountPath": "/usr", "readOnly": True},
        ],
    }
    pod = {
        "terminationGracePeriodSeconds": 0,
        "securityContext": {"runAsUser": 65534},
        "containers": [container | fields],
        "volumes": [
            {"name": "data", "persistentVolumeClaim": {"claimName": "data"}},
            {"name": "usr", "hostPath": {"path": "/usr"}},
        ],
    }
    return textwrap.dedent(f"""
        apiVersion: v1
        kind: PersistentVolumeClaim
        metadata: {{name: data, labels: {{app: app}}, annotations: {json.dumps(annotations)}}}
        spec: {{accessModes: [ReadWriteOnce], resources: {{requests: {{storage: 1Gi}}}}}}
        ---
        apiVersion: apps/v1
        kind: StatefulSet
        metadata: {{name: app}}
        spec:
          selector: {{matchLabels: {{app: app}}}}
          template: {{metadata: {{labels: {{app: app}}}}, spec: {json.dumps(pod)}}}
        """)


def deploy(*command, **fields):
    """The command prints "ready"."""
    kubectl("apply", "--validate=false", "--filename=-", stdin=manifests(command, **fields))
    eventually("it is ready", lambda: "ready" in kubectl("logs", "app-0"), within=180)


def scale(replicas):
    kubectl("scale", "statefulset", "app", f"--replicas={replicas}")
    eventually("the Pods are scaled", lambda: len(kubectl.get("pods")["items"]) == replicas)


def wait_for_event(text):
    eventually(text, lambda: text in kubectl("get", "events"), within=120)


def directory(claim="data", node=HOME):
    """Where the host sees a PVC."""
    name = kubectl.get("pvc", claim)["spec"]["volumeName"]
    return STATE / "machines" / node / "disk/var/lib/podmesh/volumes" / name


def listing():
    return json.loads(shell("podmesh backup list --pvc data --output json"))


def restored_copy():
    kubectl("delete", "pvc", "copy", "--ignore-not-found")
    shell("podmesh backup restore --pvc data --as copy --yes", says="is restored")
    return directory("copy")


def spoil_largest_pack(scene):
    pack = max(scene.repository.glob("data/*/*"), key=lambda path: path.stat().st_size)
    with pack.open("r+b") as file:
        file.seek(1_050_000)
        file.write(b"broken")


def contents(volume):
    return {path.name: path.read_bytes() for path in volume.glob("file*")}


def reset_spare():
    shell("podmesh reset --yes --force; rm -f /etc/podmesh/config.yaml*", SPARE)


def join_spare():
    command = "podmesh token create --worker" if ON_WORKER else "podmesh up"
    shell(shell(f"{command} | grep -- --join").splitlines()[-1], SPARE)


class Scene:
    def __init__(self):
        name = f"backups-{uuid.uuid4().hex[:6]}"
        self.home, self.inside = STATE / name, f"{SHARED}/{name}"
        self.repository = self.home / "repository"
        self.repository.mkdir(parents=True)
        self.credentials = self.home / "backup-credentials"
        self.credentials.mkdir()
        (self.credentials / "RESTIC_PASSWORD").write_bytes(PASSWORD)

    def __enter__(self):
        if ON_WORKER != ("podmesh.io/worker" in kubectl.get("node", SPARE)["metadata"]["labels"]):
            reset_spare()
            join_spare()
        if "NEWER_RESTIC" in os.environ:
            shutil.copy(conda("restic=0.18.1", "restic"), self.home)
            shell(f"mount --bind {self.inside}/restic /usr/bin/restic")
        files = f"--from-file={self.credentials}"
        Kubectl("kube-system")("create", "secret", "generic", "podmesh-backup", files)
        configure(repository=f"{self.inside}/repository")
        return self

    def __exit__(self, *_):
        self.follow('"restic.repository": null')
        configure(pauseSeconds=None)
        Kubectl("kube-system")("delete", "--ignore-not-found", "secret,configmap", "podmesh-backup")
        kubectl("delete", "statefulsets,pods,pvc,events", "--all")
        shell("while pgrep '^restic'; do sleep 0.2; done; umount /usr/bin/restic || :")
        shutil.rmtree(self.home)

    def follow(self, text, options="", **expected):
        """Runs the example of the guide that has this text."""
        pages = [(ROOT / f"docs/guides/{name}.md").read_text() for name in ("backup", "recovery")]
        blocks = "\n".join(pages).split("\n\n")
        block = next(each for each in blocks if each.startswith("    ") and text in each)
        block = block.replace("s3:https://s3.example.com/podmesh", f"{self.inside}/repository")
        return shell(f"{block.replace('/root', self.inside)} {options}", **expected)

    def restic(self, *words, password_file=None):
        password = password_file or self.credentials / "RESTIC_PASSWORD"
        line = ["restic", "--no-cache", "--repo", self.repository, "--password-file", password]
        return subprocess.check_output([*line, *words], text=True)

    def files(self):
        return {path: path.stat().st_mtime_ns for path in self.repository.rglob("*")}
