"""What `bench busy` observes. It uses nothing that 0.17.0 lacks, so that versions compare."""

import re
import subprocess
import threading
import time
from collections import Counter
from pathlib import Path

from busy_api import FAILURES, STATE, Client, Document, machines


def live_nodes() -> list[str]:
    return [name for name, machine in machines().items() if machine["pid"] is not None]


def raft_metric(name: str) -> dict[str, int]:
    """By live node."""
    values: dict[str, int] = {}
    for node in live_nodes():
        text: str = Client(node).insist("GET", "/metrics").decode()
        values[node] = int(float(re.findall(rf"^podmesh_raft_{name} (\S+)", text, re.MULTILINE)[0]))
    return values


def verdicts() -> Counter[str]:
    """How often any node has logged each node as failed."""
    logs: list[Path] = sorted(STATE.glob("machines/*/disk/var/log/podmesh.log"))
    text: str = "".join(log.read_text(errors="replace") for log in logs)
    return Counter(re.findall(r"member (\S+) is failed", text))


def running_pods(client: Client, app: str) -> list[Document]:
    pods: Document = client.get(f"/api/v1/namespaces/default/pods?labelSelector=app%3D{app}")
    return [
        pod
        for pod in pods["items"]
        if "deletionTimestamp" not in pod["metadata"]
        and any("running" in each["state"] for each in pod["status"].get("containerStatuses", []))
    ]


def containers(client: Client, app: str) -> set[tuple[str, str]]:
    """The node and ID of each container that runs, according to both the API and the runtime."""
    tasks: set[str] = set()
    for node in live_nodes():
        command: list[str] = ["ctr", "--address", machines()[node]["containerd"]]
        text: str = subprocess.check_output([*command, "-n", "k8s.io", "tasks", "list"], text=True)
        tasks.update(re.findall(r"^(\S+) .*RUNNING", text, re.MULTILINE))
    return {
        (pod["spec"]["nodeName"], each["containerID"])
        for pod in running_pods(client, app)
        for each in pod["status"]["containerStatuses"]
        if each.get("containerID", "").removeprefix("containerd://") in tasks
    }


class Daemons:
    """The processes that each node's daemon has had, and their peak memory."""

    def __init__(self) -> None:
        self.peak_megabytes: dict[str, dict[int, int]] = {name: {} for name in machines()}

    def note(self) -> None:
        for name, machine in machines().items():
            try:
                status: str = Path(f"/proc/{machine['daemon_pid']}/status").read_text()
            except OSError:
                continue
            for kibibytes in re.findall(r"VmHWM:\s*(\d+)", status):
                self.peak_megabytes[name][machine["daemon_pid"]] = int(kibibytes) * 1024 // 10**6


class QuietClient(threading.Thread):
    """Changes one ConfigMap five times a second. A write's time includes its retries."""

    def __init__(self, node: str, token: str) -> None:
        super().__init__(daemon=True)
        # The benchmark keeps it away from the node that it is about to stop.
        self.node: str = node
        self.api: Client = Client(node, token, timeout=60)
        self.api.insist(
            "POST", "/api/v1/namespaces/clients/configmaps", {"metadata": {"name": "q"}}
        )
        self.finished: list[tuple[float, float]] = []
        self.pending_since: float | None = None

    def run(self) -> None:
        while True:
            start: float = time.monotonic()
            self.pending_since = start
            while not self.write():
                time.sleep(0.05)
            self.pending_since = None
            self.finished.append((start, time.monotonic()))
            time.sleep(0.2)

    def write(self) -> bool:
        if self.api.node != self.node:
            self.api.close()
            self.api.node = self.node
        patch: Document = {"data": {"time": str(time.monotonic())}}
        try:
            return (
                self.api.discard("PATCH", "/api/v1/namespaces/clients/configmaps/q", patch) == 200
            )
        except FAILURES:
            self.api.close()
            return False

    def writes(self) -> list[tuple[float, float]]:
        """The start and end of each. One that still waits counts until now."""
        since: float | None = self.pending_since
        return self.finished + ([] if since is None else [(since, time.monotonic())])
