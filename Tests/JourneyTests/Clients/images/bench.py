"""Usage: bench.py RUNS. Prints a line of `NAME VALUE` for each figure of each run."""

import re
import shutil
import subprocess
import sys
import time
from pathlib import Path

from machines import Machine
from scene import (
    MB,
    NODES,
    WORK,
    Image,
    create_pods,
    downloaded,
    expect_version,
    kubectl,
    script,
    shell,
    wait_for_copies,
)

RUNS = range(int(sys.argv[1]))
REGISTRY = Machine("machine-1").record()["address"].rsplit(".", 1)[0] + ".1:5000"


def timed(name, work):
    subprocess.run(["sync"], check=True)
    start = time.monotonic()
    work()
    seconds = time.monotonic() - start
    print(name, f"{seconds:.2f}", flush=True)
    return seconds


def clear():
    kubectl("delete", "deployments,pods", "--all", "--cascade=foreground")


def set_sharing(is_on):
    setting = "" if is_on else "kubelet: {shareImages: false}"
    for node in NODES:
        shell(
            f"""sed -i /shareImages/d /etc/podmesh/config.yaml
            echo '{setting}' >>/etc/podmesh/config.yaml
            while pkill --full '^podmesh run'; do sleep 0.2; done; podmesh up""",
            node,
        )


def start_everywhere(kind, name):
    def start():
        create_pods(name, f"{name}:1")
        kubectl("wait", "pods", "--all", "--for=condition=Ready", "--timeout=600s", timeout=600)

    Image(name, 150).publish(f"{name}:1")
    script("registry", "throttle", "50")
    seconds = timed(f"{kind}-s", start)
    script("registry", "throttle", "off")
    print(f"{kind}-copies", f"{downloaded(name) / (150 * MB):.2f}")
    clear()
    return seconds


def pulls():
    for run in RUNS:
        set_sharing(False)
        alone = start_everywhere("unshared", f"unshared-{run}")
        set_sharing(True)
        print("pull-speedup", f"{alone / start_everywhere('shared', f'shared-{run}'):.2f}")


def updates(kind):
    """From an archive on machine-1 until three replicas run it. Both ways get their own image."""
    target = f"--dest-tls-verify=false docker://{REGISTRY}/library/{kind}-registry:latest"
    ways = {
        "push": lambda path: f"podmesh images push {kind}-push --file {path}",
        "registry": lambda path: (
            f"NO_PROXY='*' skopeo --insecure-policy copy {kind}-archive:{path} {target}"
        ),
    }
    times = {}
    for way, send in ways.items():
        name, base = f"{kind}-{way}", Image("base", 300)
        shell(send(base.archive(kind)))
        create_pods("warm", name)
        kubectl("create", "deployment", name, f"--image={name}", "--replicas=3")
        expect_version("warm", "base")
        expect_version(name, "base", 3)
        kubectl("delete", "pods", "--selector=app=warm")
        for run in RUNS:
            path = Image("next", base=base, change=MB + run).archive(kind)
            steps = f"""{send(path)}
                kubectl rollout restart deployment/{name}
                kubectl rollout status deployment/{name}"""
            times[way, run] = timed(f"{name}-s", lambda steps=steps: shell(steps))
            size = kubectl("exec", f"deployment/{name}", "--", "stat", "-c", "%s", "/change")
            assert int(size) == MB + run
            time.sleep(3)
        clear()
    for run in RUNS:
        print(f"{kind}-ratio", f"{times['push', run] / times['registry', run]:.2f}")


def memory():
    """The growth of each daemon's peak, from a push of 2 GB until all nodes run it."""

    def kilobytes(daemon, field):
        return int(re.search(rf"{field}:\s*(\d+)", (daemon / "status").read_text())[1])

    path = Image("large", 2000).archive()
    daemons = [
        Path("/proc") / subprocess.check_output(line, text=True).strip()
        for node in NODES
        for line in [["pgrep", "--ns", str(Machine(node).record()["pid"]), "-of", "^podmesh run"]]
    ]
    for daemon in daemons:
        (daemon / "clear_refs").write_text("5")
    before = [kilobytes(daemon, "VmRSS") for daemon in daemons]
    timed("large-push-s", lambda: shell(f"podmesh images push large --file {path}"))
    create_pods("large", "large")
    expect_version("large", "large", within=900)
    wait_for_copies("default/large:latest")
    for daemon, start in zip(daemons, before, strict=True):
        print("memory-MB", round((kilobytes(daemon, "VmHWM") - start) * 1024 / MB))


PARTS = {
    "pulls": pulls,
    "docker": lambda: updates("docker"),
    "oci": lambda: updates("oci"),
    "memory": memory,
}
for part in sys.argv[2:] or PARTS:
    PARTS[part]()
    for entry in WORK.iterdir():
        shutil.rmtree(entry) if entry.is_dir() else entry.unlink()
