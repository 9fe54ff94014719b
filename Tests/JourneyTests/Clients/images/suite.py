"""Pushed and shared images, judged by what Pods run and by the bytes that travel."""

import base64
import hashlib
import json
import shutil
import subprocess
import time
from pathlib import Path

from checks import check, equal, eventually, expect, run
from kubectl import Kubectl
from machines import Machine
from scene import (
    ARCHITECTURE,
    BLOBS,
    CTR,
    MB,
    NODES,
    ROOT,
    SCRIPTS,
    SERVERS,
    SHARED,
    WORK,
    WORKER,
    Image,
    boot,
    clear,
    create_pods,
    downloaded,
    expect_version,
    kubectl,
    listing,
    on_disk,
    push,
    received,
    script,
    sha256,
    shell,
    spoil,
    use_api_of,
    wait_for_copies,
)

REGISTRY = Machine("machine-1").record()["address"].rsplit(".", 1)[0] + ".1:5000"

NEW_SERVER = {"apiVersion": "v1", "kind": "Node", "metadata": {"name": "new"}}


def example(page, text):
    blocks = (ROOT / "docs" / page).read_text().split("\n\n")
    return next(block for block in blocks if block.startswith("    ") and text in block)


def install_engines(node):
    """Debian's Docker and Podman, which get their base images from the cluster's registry."""
    directory = ROOT / ".build/engines"
    if not (directory / "usr/bin/podman").exists():
        text = """. "$0/lib/common.sh"; . "$0/lib/dependencies/debian.sh"; . /etc/os-release
            unpack_debian "$VERSION_CODENAME" "$1" '^docker(\\.io|-cli)$' podman conmon \\
                '^libsubid[0-9]+$'"""
        line = ["sh", "-ec", f"scripts=$0; {text}", SCRIPTS, directory]
        subprocess.run(line, check=True)
    shell(
        f"""cp -a {directory}/usr /; mkdir -p /etc/containers; cd /etc/containers
        echo '{{"default": [{{"type": "insecureAcceptAnything"}}]}}' >policy.json
        printf '[storage]\\ndriver="vfs"\\nrunroot="/run/c"\\ngraphroot="/var/lib/c"' >storage.conf
        printf 'unqualified-search-registries=["docker.io"]\\n[[registry]]\\nprefix="docker.io"
            location="{REGISTRY}"\\ninsecure=true' >registries.conf""",
        node,
    )
    options = f"--registry-mirror http://{REGISTRY} --insecure-registry {REGISTRY}"
    Machine(node).serve(f"env -i PATH=/usr/sbin:/usr/bin dockerd --storage-driver vfs {options}")
    eventually("Docker runs", lambda: shell("docker info", node))


def as_worker(image, action, pod=(), server="machine-1", **fields):
    """The status with which a server responds to somebody who has the worker's key."""
    identity = json.loads(on_disk(WORKER, "/var/lib/podmesh/identity/identity.json").read_text())
    (WORK / "key.pem").write_text(f"{identity['certificatePEM']}\n{identity['privateKeyPEM']}")
    request = {"action": action, "image": image, "pod": pod, "architecture": ARCHITECTURE}
    text = base64.urlsafe_b64encode(json.dumps({"tokens": []} | request | fields).encode())
    return shell(
        f"""curl -sk --noproxy '*' --cert {SHARED}/key.pem -o /dev/null -w '%{{http_code}}' \\
            -H 'podmesh-image: {text.decode().rstrip("=")}' \\
            https://{Machine(server).record()["address"]}:6443/podmesh/v1/image""",
        WORKER,
    )


@check
def two_runtimes():
    """From here on, a server and the worker run containerd 2."""
    for node in ["machine-3", WORKER]:
        script("stop", node)
        boot(node, has_newer_runtime=True)
        info = kubectl.get("node", node)["status"]["nodeInfo"]
        expect(info["containerRuntimeVersion"].startswith("containerd://2"), info)


@check
def getting_started():
    install_engines("machine-2")
    steps = example("getting-started.md", "docker build")
    update = example("getting-started.md", "rollout restart")
    start = "cd /var/lib; unset http_proxy https_proxy HTTP_PROXY HTTPS_PROXY"
    shell(f"{start}\n{steps}\n{update}", "machine-2", says="Hello from my image")
    fetch = "curl -s --noproxy '*' http://machine-2:8080"
    eventually("the update serves", lambda: shell(fetch, "machine-2", says="Hello again"))
    # The base image has no history, which Podman needs for its layers.
    build = "podman build --squash-all --tag shop ."
    shell(f"{start}; cd shop; echo Podman >index.html; {build}", "machine-2")
    shell("podmesh images push shop", "machine-2", fails=True, says="have different images")
    shell("docker rmi shop; podmesh images push shop", "machine-2", says="from Podman")
    kubectl("rollout", "restart", "deployment/shop")
    eventually("Podman's serves", lambda: shell(fetch, "machine-2", says="Podman"))
    shell("podmesh images push other", "machine-2", fails=True, says="in Docker or Podman")
    shell("pkill dockerd", "machine-2")
    shell("podmesh images remove shop", fails=True, says="is used by Deployment shop")
    kubectl("delete", "service,deployment", "shop", "--cascade=foreground")
    shell(example("guides/images.md", "images remove"), says="Removed")
    equal(listing(), {})


@check
def archives():
    first = Image("one", 20)
    shell(f"podmesh images push app --file {first.archive('docker')}", says="Copying to machine-")
    for policy in ["Always", "IfNotPresent", "Never"]:
        create_pods(policy.lower(), "app", policy=policy)
        expect_version(policy.lower(), "one")
    wait_for_copies("default/app:latest")
    entry = listing()["default/app:latest"]
    expect(20 * MB < entry["bytes"] < 30 * MB and entry["digest"].startswith("sha256:"), entry)
    clear()

    second = Image("two", base=first, change=MB).archive("docker")
    before = {node: received(node) for node in NODES}
    shell(f"gzip -1 <{second} | podmesh images push app:latest --file -", "machine-3")
    create_pods("second", "app")
    expect_version("second", "two")
    wait_for_copies("default/app:latest")
    grown = {node: received(node) - before[node] for node in NODES}
    expect(max(grown.values()) < 5 * MB and grown[WORKER] > MB, grown)

    push("registry.example.com/team/app:3", Image("three"))
    volume = {"name": "v", "image": {"reference": "app"}}
    container = {
        "name": "main",
        "image": "registry.example.com/team/app:3",
        "volumeMounts": [{"name": "v", "mountPath": "/v"}],
    }
    create_pods("third", "", containers=[container], volumes=[volume])
    expect_version("third", "three")
    equal(kubectl("exec", f"third-{WORKER}", "--", "cat", "/v/version"), "two")
    equal(downloaded("app"), 0)
    clear()

    kubectl("create", "namespace", "nightly")
    both = "--namespace default --namespace nightly"
    push("job", Image("job"), options=both)
    Kubectl("nightly")("create", "cronjob", "job", "--image=job", "--schedule=0 0 29 2 *")
    shell(f"podmesh images remove job {both}", fails=True, says="CronJob job")
    equal(len([name for name in listing() if "job" in name]), 2)
    shell(f"podmesh images remove job {both} --force")
    equal([name for name in listing() if "job" in name], [])


@check
def refusals():
    def blobs():
        return [shell(f"{CTR} podmesh content list --quiet | sort", node) for node in SERVERS]

    def refuse(words, says, node="machine-1"):
        shell(f"podmesh images push {words}", node, fails=True, says=says)

    push("kept", Image("kept"))
    wait_for_copies("default/kept:latest")
    before, stored = listing(), "".join(blobs()).split()
    image = Image("bad", 8)
    for kind in ["oci", "docker"]:
        path = image.archive(kind)
        shell(f"head -c 5000000 {path} >{path}.cut")
        refuse(f"kept --file {path}.cut", "expected a complete OCI or Docker archive")
        spoil(WORK / Path(path).name)
        refuse(f"kept --file {path}", "the archive is damaged")
    refuse(f"kept --file {Image('z', architecture='s390x').archive()}", "is for linux/s390x")
    refuse(f"kept --file {Image('liar', is_misnamed=True).archive()}", "is not the one")
    refuse("kept --file /etc/passwd", "expected a complete")
    refuse("kept --file /nothing", "No such file")
    refuse("kept --file - </dev/null", "cannot read the archive")
    path = image.archive()
    refuse(f"Kept --file {path}", "must be lowercase")
    refuse(f"kept --file {path} --namespace none", 'no namespace "none"')
    refuse(f"kept --file {path}", "run the command on a server", WORKER)
    metadata = {"name": "old", "annotations": {"podmesh.io/version": "0.17.0"}}
    kubectl("create", "--filename=-", stdin=json.dumps(NEW_SERVER | {"metadata": metadata}))
    refuse(f"kept --file {path}", "node old runs podmesh 0.17.0")
    kubectl("delete", "node", "old")

    fill = "cd /var/lib; fallocate -l $(($(df -B 1 --output=avail . | tail -1) - 500000000)) fill"
    try:
        for node in SERVERS[1:]:
            shell(fill, node)
        refuse(f"kept --file {path}", "on machine-3 is too full")
        shell(fill)
        refuse(f"kept --file {path}", "on machine-1 is too full")
        taints = "--output=jsonpath={..taints[*].key}"
        eventually("pressure", lambda: kubectl("get", "nodes", taints).count("disk-pressure") == 3)
        for node in SERVERS:
            unused = f"! {CTR} k8s.io images list --quiet | grep pushed"
            eventually("images are collected", lambda n=node, u=unused: shell(u, n) == "", 120)
        equal(listing(), before)
        expect(set("".join(blobs()).split()) <= set(stored))
        create_pods("kept", "kept", [WORKER])
        expect_version("kept", "kept", 1)
    finally:
        for node in SERVERS:
            shell("rm -f /var/lib/fill", node)
    eventually("the pressure ends", lambda: not kubectl("get", "nodes", taints), within=400)
    clear()


@check
def secrecy():
    image = Image("secret")
    kubectl("create", "namespace", "own")
    push("secret", image, options="--namespace own")
    create_pods("owner", "secret", SERVERS, "own")
    expect_version("owner", "secret", 3, "own")
    reference = "podmesh.local/pushed@" + listing()["own/secret:latest"]["digest"]
    names = ["secret", image.id, image.id[7:19], reference]
    for number, name in enumerate(names):
        create_pods(f"guest{number}", name, SERVERS, policy="IfNotPresent")

    def are_refused():
        reasons = kubectl("get", "pods", "--output=jsonpath={..state.waiting.reason}").split()
        return len([reason for reason in reasons if "Image" in reason]) == 3 * len(names)

    eventually("no guest gets it", are_refused)

    blob = {"blob": {"digest": image.id}}
    static = {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": "mirror", "namespace": "own"},
        "spec": {"containers": [{"name": "main", "image": "secret"}]},
    }
    Machine(WORKER).write("/var/lib/podmesh/manifests/mirror.json", json.dumps(static))
    eventually("its mirror", lambda: Kubectl("own").get("pod", f"mirror-{WORKER}"))
    for pod in [(), ("own", "owner-machine-1"), ("own", f"mirror-{WORKER}")]:
        equal(as_worker(reference, blob, pod), "403")
    shell("rm /var/lib/podmesh/manifests/mirror.json", WORKER)
    create_pods("bound", "secret", [WORKER], "own")
    expect_version("bound", "secret", 1, "own")
    pod = ("own", f"bound-{WORKER}")
    equal(as_worker(reference, blob, pod), "200")
    other = Image("other")
    push("other", other)
    equal(as_worker(reference, {"blob": {"digest": other.id}}, pod), "404")
    equal(as_worker(reference, {"hold": {}}, pod), "403")

    kubectl("delete", "namespace", "own")
    eventually("its record goes", lambda: "own/secret:latest" not in listing())
    clear()


@check
def power_cuts():
    # The server that has taken the push, and then all servers at once.
    for version, lost in [("first", ["machine-2"]), ("second", SERVERS)]:
        push("durable", Image(version, 5), "machine-2")
        script("kill", *lost)
        if lost == SERVERS:
            script("start", "machine-1")
            boot("machine-3", has_newer_runtime=True)
        create_pods(version, "durable", [WORKER, "machine-1", "machine-3"])
        expect_version(version, version, 3)
        boot("machine-2")
        wait_for_copies("default/durable:latest")
    clear()


@check
def damaged_copies():
    image = Image("sound", 5)
    push("sound", image)
    wait_for_copies("default/sound:latest")
    copies = [on_disk(node, f"{BLOBS}/{image.ballast}") for node in SERVERS]
    for path in copies[1:]:
        spoil(path)
    create_pods("sound", "sound")
    expect_version("sound", "sound")
    eventually("all are sound", lambda: {sha256(path)[7:] for path in copies} == {image.ballast})
    clear()


def share(name, image, copies, nodes=NODES, **spec):
    """Starts Pods at once, and expects that the registry sends so many copies of 20 MB."""
    before = downloaded("shared")
    create_pods(name, "shared", nodes, **spec)
    expect_version(name, image.version, len(nodes))
    equal(round((downloaded("shared") - before) / (20 * MB)), copies)


def publish(version):
    image = Image(version, 20)
    image.publish("shared:latest")
    return image


@check
def sharing():
    script("registry", "throttle", "80")
    try:
        share("all", publish("new"), 1)
        share("moved", publish("moved"), 1)
        image = publish("relayed")
        share("worker", image, 1, [WORKER])
        share("servers", image, 0, SERVERS)

        image = publish("forged")
        share("forger", image, 1, [WORKER])
        spoil(on_disk(WORKER, f"{BLOBS}/{image.ballast}"))
        share("victims", image, 1, SERVERS)

        login = ["--docker-server=docker.io", "--docker-username=a", "--docker-password=b"]
        kubectl("create", "secret", "docker-registry", "login", *login)
        image, secrets = publish("private"), [{"name": "login"}]
        share("known", image, 1, SERVERS[:1], imagePullSecrets=secrets)
        create_pods("idle", "shared", [WORKER], policy="Never")
        blob, pod = {"blob": {"digest": f"sha256:{image.ballast}"}}, ("default", f"idle-{WORKER}")
        equal(as_worker("docker.io/library/shared:latest", blob, pod), "403")
        share("stranger", image, 1, SERVERS[1:2])
        image = publish("trusted")
        share("logins", image, 1, imagePullSecrets=secrets)
    finally:
        script("registry", "throttle", "off")
    clear()


@check
def excluded_worker():
    """The registry takes no login, and is closed to the worker's address."""
    image = publish("internal")
    share("inside", image, 1, SERVERS[:1])
    shell("iptables -I OUTPUT -p tcp --dport 5000 -j REJECT", WORKER)
    try:
        create_pods("outside", "shared", [WORKER])
        eventually("it fails", lambda: "Image" in kubectl("get", "pod", f"outside-{WORKER}"))
        expect(not on_disk(WORKER, f"{BLOBS}/{image.ballast}").exists())
        name, pod = "docker.io/library/shared:latest", ("default", f"outside-{WORKER}")
        text = json.dumps([["docker.io/library/shared"]]).encode()
        tokens = [hashlib.sha256(text).hexdigest()]
        equal(as_worker(name, {"offer": {}}, pod, tokens=tokens), "403")
        codes = [
            as_worker(name, {"blob": {"digest": digest}}, pod, tokens=tokens)
            for digest in [
                image.index["manifests"][0]["digest"],
                image.id,
                f"sha256:{image.ballast}",
            ]
        ]
        # The last shows that the token is right: only the layer's digest is unknown to the worker.
        equal(codes, ["404", "404", "200"])
    finally:
        shell("iptables -D OUTPUT -p tcp --dport 5000 -j REJECT", WORKER)
    clear()


@check
def deaths():
    """The node that downloads dies, and then any server, which may be giving out the turns."""
    for lost in [WORKER, *SERVERS]:
        use_api_of(next(node for node in SERVERS if node != lost))
        image, others = publish(f"without-{lost}"), [node for node in NODES if node != lost]
        script("registry", "throttle", "20")
        create_pods(f"first-{lost}", "shared", [WORKER])
        time.sleep(2)
        create_pods(lost, "shared", others)
        time.sleep(1)
        script("kill", lost)
        script("registry", "throttle", "off")
        expect_version(lost, image.version, 3, within=60)
        boot(lost, has_newer_runtime=lost in NODES[2:])
        clear()
    use_api_of("machine-1")


@check
def failover():
    """The replacement has no warm image and a slow registry, and a server has the image."""
    image = publish("failover")
    share("source", image, 1, ["machine-1"])
    script("registry", "throttle", "1")
    try:
        kubectl("cordon", *NODES[:3])
        kubectl("create", "deployment", "moving", "--image=shared")
        expect_version("moving", "failover", 1)
        script("kill", WORKER)
        kubectl("uncordon", "machine-2")
        running = ["--selector=app=moving", "--field-selector=spec.nodeName=machine-2"]
        eventually("it has moved", lambda: "Running" in kubectl("get", "pods", *running))
    finally:
        script("registry", "throttle", "off")
        kubectl("uncordon", *NODES)
        boot(WORKER, has_newer_runtime=True)
    clear()


@check
def directory():
    create_pods("copied", "built:copied", [WORKER], policy="Never")
    steps = example("guides/images.md", "/var/lib/podmesh/images")
    shell(steps.replace("app.tar", Image("copied").archive("docker")), WORKER)
    expect_version("copied", "copied", 1)
    Image("short").copy(f"oci-archive:{WORK}/short.tar:short:1")
    shell(steps.replace("app.tar", f"{SHARED}/short.tar"), WORKER)
    create_pods("short", "short:1", [WORKER], policy="Never")
    expect_version("short", "short", 1)
    shell("echo nonsense >/var/lib/podmesh/images/bad.tar", WORKER)
    eventually("a warning", lambda: "bad.tar" in kubectl("get", "events"))
    shell("rm /var/lib/podmesh/images/*", WORKER)
    clear()


@check
def backups():
    """It leaves a cluster of one server."""
    for name in ["repository", "backup-credentials"]:
        shutil.rmtree(WORK / name, ignore_errors=True)
        (WORK / name).mkdir()
    (WORK / "backup-credentials/RESTIC_PASSWORD").write_text("secret")
    system, shop = Kubectl("kube-system"), Kubectl("shop")
    kubectl("create", "namespace", "shop")
    image = Image("saved", 5)
    push("saved", image, options="--namespace shop")
    shop("create", "deployment", "saved", "--image=saved")
    expect_version("saved", "saved", 1, "shop")
    files = f"--from-file={WORK}/backup-credentials"
    system("create", "secret", "generic", "podmesh-backup", files)
    settings = {"data": {"restic.repository": f"{SHARED}/repository"}}
    system("patch", "configmap", "podmesh-settings", "--patch", json.dumps(settings))
    shell("podmesh backup now")

    def is_dropped():
        return all(image.ballast not in shell(f"{CTR} podmesh content ls", n) for n in SERVERS)

    kubectl("delete", "namespace", "shop")
    eventually("the servers drop it", is_dropped, within=200)
    shell("podmesh backup restore --namespace shop --yes", says="pushed image saved:latest")
    expect_version("saved", "saved", 1, "shop")
    wait_for_copies("shop/saved:latest")

    script("kill", "machine-1", "machine-2", WORKER)
    restore = example("guides/recovery.md", "restore --cluster --repository")
    restore = restore.replace("s3:https://s3.example.com/podmesh", f"{SHARED}/repository")
    shell("podmesh reset --yes --force", "machine-3")
    shell(restore.replace("/root", SHARED) + " --yes", "machine-3")
    shell(f"kubectl delete node machine-1 machine-2 {WORKER}", "machine-3")
    version = "kubectl exec --namespace shop deployment/saved -- cat /version"
    eventually("it runs again", lambda: shell(version, "machine-3") == "saved", within=120)

    image = Image("alone", 5)
    expect("is the only server" in push("alone", image, "machine-3"))
    spoil(on_disk("machine-3", f"{BLOBS}/{image.ballast}"))
    again = f"podmesh images push alone --file {image.archive()}"
    shell(again, "machine-3", fails=True, says="push again")
    shell("podmesh backup now", "machine-3", says="lacks the pushed image default/alone")
    shell(again, "machine-3")
    equal(sha256(on_disk("machine-3", f"{BLOBS}/{image.ballast}"))[7:], image.ballast)

    # A second server that is down.
    shell("kubectl create --filename - <<END\n" + json.dumps(NEW_SERVER) + "\nEND", "machine-3")
    shell(again, "machine-3", says="the only server that is up")
    shell("podmesh reset --yes", "machine-3", fails=True, says="has the only copy")


run()
