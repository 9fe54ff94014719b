"""Times ordinary work in the cluster of $KUBECONFIG, for `bench ordinary`.

ordinary.py RUNS SERVER-PID         prints a JSON object of medians in milliseconds
ordinary.py compare OURS THEIRS     prints two of those as a table, the worst ratio first
"""

import json
import socket
import statistics
import subprocess
import sys
import tempfile
import time
from collections import defaultdict
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from ordinary_objects import BULK, MEGABYTES, Object, bystanders, config_maps, job, workload

# The factor of each workload's size, and the number of other Pods.
SIZES = {"small": (1, 100), "large": (4, 1_000)}
samples: dict[str, list[float]] = defaultdict(list)


def call(program: str, namespace: str, *words: str, objects: list[Object] | None = None) -> None:
    text = "\n".join(map(json.dumps, objects or []))
    line = [program, "--namespace", namespace, *words] + (["--filename=-"] if objects else [])
    subprocess.run(line, input=text.encode(), stdout=subprocess.DEVNULL, check=True)


def make_namespace(name: str) -> None:
    call("kubectl", name, "create", "namespace", name)
    call("kubectl", name, "wait", "--for=create", "serviceaccount/default")


class Week:
    """One run of all tasks, in a namespace of its own."""

    def __init__(self, size: str) -> None:
        self.size, self.factor = size, SIZES[size][0]

    def kubectl(self, *words: str, objects: list[Object] | None = None) -> None:
        call("kubectl", "week", *words, objects=objects)

    @contextmanager
    def task(self, name: str) -> Iterator[None]:
        start = time.monotonic()
        yield
        samples[f"{name} ({self.size})"].append((time.monotonic() - start) * 1000)

    def run(self) -> None:
        make_namespace("week")
        self.workloads()
        self.inspect()
        self.streams()
        self.helm()
        with self.task("delete the namespace"):
            call("kubectl", "", "delete", "namespace", "week")

    def workloads(self) -> None:
        with self.task("deploy"):
            self.kubectl("apply", objects=workload("Deployment", "web", 4 * self.factor))
            self.kubectl("rollout", "status", "deployment/web")
        with self.task("roll"):
            self.kubectl("set", "env", "deployment/web", "RELEASE=2")
            self.kubectl("rollout", "status", "deployment/web")
        with self.task("start a StatefulSet"):
            self.kubectl("apply", objects=workload("StatefulSet", "db", 3 * self.factor))
            self.kubectl("rollout", "status", "statefulset/db")
        with self.task("delete a StatefulSet's Pod, until it is back"):
            self.kubectl("delete", "pod", "db-0")
            self.kubectl("rollout", "status", "statefulset/db")
        with self.task("run a Job"):
            self.kubectl("apply", objects=[job(2 * self.factor)])
            self.kubectl("wait", "--for=condition=Complete", "--timeout=5m", "job/work")
        with self.task("apply ConfigMaps"):
            self.kubectl("apply", objects=config_maps(25 * self.factor))

    def inspect(self) -> None:
        for command in [
            "get pods --all-namespaces --output=wide",
            "get all",
            "describe deployment web",
            "logs db-0",
            "exec db-0 -- true",
            "explain deployment.spec",
        ]:
            with self.task(f"kubectl {command}"):
                self.kubectl(*command.split())

    def streams(self) -> None:
        with self.task(f"{MEGABYTES} MB out of exec"):
            self.kubectl("exec", "db-0", "--", *BULK)
        line = ["kubectl", "--namespace=week", "port-forward", "db-0", ":9000"]
        with subprocess.Popen(line, stdout=subprocess.PIPE, text=True) as forward:
            assert forward.stdout
            port = int(forward.stdout.readline().split(":")[1].split()[0])
            left, buffer = MEGABYTES * 1_000_000, bytearray(1 << 20)
            with (
                self.task(f"{MEGABYTES} MB through port-forward"),
                socket.create_connection(("127.0.0.1", port)) as connection,
            ):
                while count := connection.recv_into(buffer):
                    left -= count
            forward.kill()
        assert left == 0, f"port-forward lost {left} bytes"

    def helm(self) -> None:
        objects = workload("Deployment", "chart", 2 * self.factor)
        objects[0]["spec"]["template"]["metadata"]["annotations"] = {"r": "{{.Release.Revision}}"}
        with tempfile.TemporaryDirectory() as chart:
            Path(chart, "Chart.yaml").write_text("{apiVersion: v2, name: shop, version: 1.0.0}")
            Path(chart, "templates").mkdir()
            for number, each in enumerate(objects):
                Path(chart, "templates", f"{number}.yaml").write_text(json.dumps(each))
            for verb, *rest in [("install", chart), ("upgrade", chart), ("uninstall",)]:
                with self.task(f"helm {verb} --wait"):
                    call("helm", "week", verb, "shop", *rest, "--wait")


def measure(runs: int, server: str) -> None:
    for size, (_, pods) in SIZES.items():
        make_namespace(size)
        call("kubectl", size, "create", "--validate=false", objects=bystanders(pods))
        for _ in range(runs):
            Week(size).run()
        for name, cost in json.loads(subprocess.check_output(["client-go", size, server])).items():
            samples[f"{name} ({size})"].append(cost)
    print(json.dumps({name: statistics.median(times) for name, times in samples.items()}))


def compare(ours: dict[str, float], theirs: dict[str, float]) -> None:
    print(f"{'milliseconds':62}{'podmesh':>10}{'Kubernetes':>12}{'ratio':>7}")
    for name in sorted(ours, key=lambda name: -ours[name] / theirs[name]):
        print(f"{name:62}{ours[name]:10.2f}{theirs[name]:12.2f}{ours[name] / theirs[name]:7.2f}")


if sys.argv[1] == "compare":
    compare(*(json.loads(Path(path).read_text()) for path in sys.argv[2:]))
else:
    measure(int(sys.argv[1]), sys.argv[2])
