"""Usage: bench.py RUNS. Prints a line of `NAME VALUE` for each figure of each run."""

import json
import os
import re
import subprocess
import sys
import time
from pathlib import Path

from checks import eventually
from machines import Machine
from scene import (
    SERVERS,
    Webhook,
    boot,
    configure,
    deploy,
    kubectl,
    leader,
    messages,
    namespace,
    podmesh,
    script,
    shell,
    use_api_of,
)

RUNS = range(int(sys.argv[1]))
LINE = '{"level":"info","msg":"request served","path":"/api/orders/%d","status":200,"ms":%d}'
PATTERNS = {"word": "timeout", "regex": "(err|fatal)[a-z]*.*order [0-9]+"}


def timed(name, line):
    start = time.monotonic()
    output = subprocess.check_output(line, shell=True)
    seconds = time.monotonic() - start
    print(name, f"{seconds:.2f}", flush=True)
    return seconds, output


def kilobytes(daemon, field):
    return int(re.search(rf"{field}:\s*(\d+)", (daemon / "status").read_text())[1])


def daemon(node):
    line = ["pgrep", "--ns", str(Machine(node).record()["pid"]), "-of", "^podmesh run"]
    return Path("/proc") / subprocess.check_output(line, text=True).strip()


def search():
    """1 GB of text in twelve Pods on three nodes. kubectl reads only files that are not rotated."""
    for node in SERVERS:
        configure(node, "logMegabytes", "kubelet: {logMegabytes: 200}")
    client = namespace("search")
    program = (
        f"BEGIN {{ for (n = 0; n < 980000; n++) printf {json.dumps(LINE + chr(10))}, n, n % 97 }}"
    )
    command = f"awk '{program}'; echo 'error: timeout of order 7'; sleep 99999"
    for number in range(4):
        deploy(client, f"shop-{number}", command, SERVERS, kind="DaemonSet")
    eventually(
        "all is written", lambda: len(messages("-n=search", "--tail=12", "--grep=^e")) == 12, 900
    )
    subprocess.run(["sync"], check=True)
    daemons = [daemon(node) for node in SERVERS]
    plain = "kubectl logs -n search --selector app --tail=-1 --max-log-requests 12"
    own = f"{os.environ['PODMESH_BINARY']} logs -n search"
    for _ in RUNS:
        for kind, pattern in PATTERNS.items():
            baseline, wanted = timed(f"{kind}-kubectl-s", f"{plain} | grep -E '{pattern}' | wc -l")
            seconds, found = timed(f"{kind}-s", f"{own} --grep '{pattern}' | wc -l")
            assert found == wanted == b"12\n"
            print(f"{kind}-ratio", f"{baseline / seconds:.1f}")
        for one in daemons:
            (one / "clear_refs").write_text("5")
        before = [kilobytes(one, "VmRSS") for one in daemons]
        assert int(timed("everything-s", f"{own} | wc -l")[1]) == 12 * 980_001
        peaks = [
            kilobytes(one, "VmHWM") - start for one, start in zip(daemons, before, strict=True)
        ]
        print("memory-MB", max(peaks) // 1000)
        timed("tail-s", f"{own} --tail 100")
    kubectl("delete", "namespace", "search")


def diagnosis():
    """One Deployment with 5,000 Pods that find no node, behind a Service."""
    client = namespace("large")
    deploy(client, "web", "sleep 9999", ["nowhere"])
    client("expose", "deployment", "web", "--port=80")
    client("scale", "deployment", "web", "--replicas=5000")
    eventually(
        "all are there", lambda: " of 5000" in podmesh("why", "-n=large", "svc/web", code=1), 600
    )
    time.sleep(30)
    for _ in RUNS:
        timed("why-s", f"{os.environ['PODMESH_BINARY']} why -n large svc/web | grep Unschedulable")
    kubectl("delete", "namespace", "large", timeout=600)


def notification():
    """From the power cut of the leader to the message, less a delay of 10 s."""
    webhook = Webhook()
    shell(f"podmesh notify add bench {webhook.url}/json --format json --delay 10")
    for _ in RUNS:
        dead = leader()
        use_api_of(next(node for node in SERVERS if node != dead))
        start = time.time()
        script("kill", dead)
        print(
            "told-s", f"{webhook.wait_for(f'firing NodeDown node/{dead}')['at'] - start - 10:.1f}"
        )
        boot(dead)
        webhook.wait_for(f"resolved NodeDown node/{dead}")
        webhook.seen.clear()


PARTS = {"search": search, "diagnosis": diagnosis, "notification": notification}
for part in sys.argv[2:] or PARTS:
    PARTS[part]()
