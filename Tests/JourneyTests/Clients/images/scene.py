"""Three installed servers and a worker, and images with known contents for them."""

import gzip
import hashlib
import io
import json
import os
import platform
import re
import subprocess
import tarfile
import tempfile
from pathlib import Path

from checks import eventually, expect
from kubectl import Kubectl
from machines import Machine

ROOT = Path(__file__).resolve().parents[4]
SCRIPTS = ROOT / "docker-compose-free-scripts"
STATE = Path(os.environ["PODMESH_STATE"])
# The machines see WORK as SHARED.
WORK, SHARED = STATE / "images", "/run/podmesh/state/images"
SERVERS = ["machine-1", "machine-2", "machine-3"]
WORKER = "machine-4"
NODES = [*SERVERS, WORKER]
CTR = "ctr --address /run/podmesh/containerd/containerd.sock --namespace"
BLOBS = "/var/lib/podmesh/containerd/io.containerd.content.v1.content/blobs/sha256"
ARCHITECTURE = {"x86_64": "amd64", "aarch64": "arm64"}[platform.machine()]
OCI = "application/vnd.oci.image"
MB = 1_000_000
kubectl = Kubectl("default")
WORK.mkdir(exist_ok=True)


def shell(text, node="machine-1", fails=False, says=""):
    line = Machine(node).line(f"export KUBECONFIG=/etc/podmesh/kubeconfig; exec 2>&1\n{text}")
    done = subprocess.run(line, input="", capture_output=True, text=True, timeout=400, check=False)
    expect(bool(done.returncode) == fails and says in done.stdout, f"{text}\n{done.stdout}")
    return done.stdout


def script(name, *arguments, **variables):
    subprocess.run([SCRIPTS / name, *arguments], check=True, env=os.environ | variables)


def boot(node, has_newer_runtime=False):
    runtime = str(ROOT / ".build/newer-runtime") if has_newer_runtime else ""
    script("start", node, PODMESH_RUNTIME=runtime)
    boot_id = shell("cat /proc/sys/kernel/random/boot_id", node).strip()
    state = '{..bootID} {..conditions[?(@.type=="Ready")].status} {.spec.taints}'

    def is_back():
        text = kubectl("get", "node", node, "--request-timeout=2s", f"--output=jsonpath={state}")
        return text.strip() == f"{boot_id} True"

    eventually(f"{node} is back", is_back, within=120)


def use_api_of(node):
    path = Path(os.environ["KUBECONFIG"])
    address = Machine(node).record()["address"]
    path.write_text(re.sub(r"https://[\d.]+", f"https://{address}", path.read_text()))


def on_disk(node, path):
    return STATE / "machines" / node / "disk" / path.lstrip("/")


def received(node):
    """The bytes that have reached the node."""
    table = Path(f"/proc/{Machine(node).record()['pid']}/net/dev").read_text()
    return int(re.search(r"eth0: *(\d+)", table)[1])


def downloaded(name):
    """The bytes of an image's blobs that the registry has sent."""
    pattern = rf'"GET /v2/library/{name}/blobs/\S+ HTTP/1.1" 20\d (\d+)'
    return sum(map(int, re.findall(pattern, (STATE / "registry/log").read_text())))


class Image:
    """busybox with /version, and a layer of random bytes that images of one base share."""

    def __init__(
        self,
        version,
        megabytes=0,
        base=None,
        change=0,
        architecture=ARCHITECTURE,
        is_misnamed=False,
    ):
        self.version = version
        self.directory = base.directory if base else Path(tempfile.mkdtemp(dir=WORK))
        (self.directory / "blobs/sha256").mkdir(parents=True, exist_ok=True)
        self.layers = base.layers[:-1] if base else [self.add_busybox()]
        if megabytes:
            self.layers.append(self.add_layer({"ballast": megabytes * MB}))
        self.layers.append(self.add_layer({"version": version.encode(), "change": change}))
        if is_misnamed:
            self.layers[-1] = self.layers[-1][0], self.layers[0][1]
        command = ["sh", "-c", "trap exit TERM; httpd -p 8080 -h /; sleep 9999 & wait"]
        configuration = {
            "architecture": architecture,
            "os": "linux",
            "config": {"Env": ["PATH=/bin"], "Cmd": command},
            "rootfs": {"type": "layers", "diff_ids": [diff_id for _, diff_id in self.layers]},
        }
        config = self.add_json("config", configuration)
        self.id = config["digest"]
        manifest = {"schemaVersion": 2, "config": config, "layers": [a for a, _ in self.layers]}
        name = {"annotations": {"org.opencontainers.image.ref.name": version}}
        self.index = {"schemaVersion": 2, "manifests": [self.add_json("manifest", manifest) | name]}
        (self.directory / "oci-layout").write_text('{"imageLayoutVersion": "1.0.0"}')

    @property
    def ballast(self):
        """The hash of that layer."""
        return self.layers[1][0]["digest"][7:]

    def keep(self, path, media_type):
        digest, size = sha256(path), path.stat().st_size
        path.rename(self.directory / "blobs/sha256" / digest[7:])
        return {"mediaType": f"{OCI}.{media_type}", "digest": digest, "size": size}

    def add_json(self, kind, document):
        (self.directory / "new").write_text(json.dumps(document))
        return self.keep(self.directory / "new", f"{kind}.v1+json")

    def add_busybox(self):
        with tarfile.open(ROOT / ".build/machine-images/busybox.tar") as archive:
            layer = archive.extractfile(max(archive, key=lambda member: member.size)).read()
        (self.directory / "layer").write_bytes(layer)
        return self.compress(self.directory / "layer")

    def add_layer(self, files):
        """A file has these bytes, or so many random ones."""
        with (
            tarfile.open(self.directory / "layer", "w") as archive,
            open("/dev/urandom", "rb") as random,
        ):
            for name, content in files.items():
                member = tarfile.TarInfo(name)
                is_random = isinstance(content, int)
                member.size = content if is_random else len(content)
                archive.addfile(member, random if is_random else io.BytesIO(content))
        return self.compress(self.directory / "layer")

    def compress(self, path):
        with path.open("rb") as plain, gzip.open(self.directory / "new", "wb", 0) as packed:
            while piece := plain.read(1 << 20):
                packed.write(piece)
        diff_id = sha256(path)
        path.unlink()
        return self.keep(self.directory / "new", "layer.v1.tar+gzip"), diff_id

    def copy(self, target, *options):
        (self.directory / "index.json").write_text(json.dumps(self.index))
        line = ["skopeo", "copy", "--quiet", *options, f"oci:{self.directory}", target]
        subprocess.run(line, check=True, env=os.environ | {"NO_PROXY": "*"})

    def archive(self, kind="oci"):
        """Has skopeo write it, and returns its path on the machines."""
        name = f"{self.version}.{kind}.tar"
        (WORK / name).unlink(missing_ok=True)
        self.copy(f"{kind}-archive:{WORK / name}:docker.io/library/built:{self.version}")
        return f"{SHARED}/{name}"

    def publish(self, name):
        script("registry", "push", WORK / Path(self.archive()).name, name)


def sha256(path):
    with path.open("rb") as file:
        return "sha256:" + hashlib.file_digest(file, "sha256").hexdigest()


def push(name, image, node="machine-1", options=""):
    return shell(f"podmesh images push {name} --file {image.archive()} {options}", node)


def listing(node="machine-1"):
    images = json.loads(shell("podmesh images list -o json", node))
    return {f"{image['namespace']}/{image['name']}": image for image in images}


def wait_for_copies(name, servers=SERVERS):
    def has_copies():
        return listing(servers[0])[name]["nodes"] == servers

    eventually(f"{servers} have {name}", has_copies)


def create_pods(name, image, nodes=NODES, namespace="default", policy=None, **spec):
    container = {"name": "main", "image": image, "imagePullPolicy": policy}
    pods = [
        {
            "apiVersion": "v1",
            "kind": "Pod",
            "metadata": {"name": f"{name}-{node}", "labels": {"app": name}},
            "spec": {"nodeName": node, "containers": [container]} | spec,
        }
        for node in nodes
    ]
    manifest = json.dumps({"apiVersion": "v1", "kind": "List", "items": pods})
    Kubectl(namespace)("create", "--validate=false", "--filename=-", stdin=manifest)


def expect_version(name, version, count=4, namespace="default", within=120):
    """Waits until so many Pods of the app run, and all of them that version."""
    client = Kubectl(namespace)

    def versions():
        pods = client.get("pods", f"--selector=app={name}")["items"]
        pods = [pod for pod in pods if "deletionTimestamp" not in pod["metadata"]]
        statuses = [pod["status"] for pod in pods]
        expect([status["phase"] for status in statuses] == ["Running"] * count, statuses)
        found = {client("exec", pod["metadata"]["name"], "--", "cat", "/version") for pod in pods}
        expect(found == {version}, found)
        return True

    eventually(f"{name} runs {version}", versions, within)


def clear():
    kubectl("delete", "deployments,pods", "--all", "--wait=false")


def spoil(path):
    with path.open("r+b") as file:
        file.seek(path.stat().st_size // 2)
        file.write(b"broken")
