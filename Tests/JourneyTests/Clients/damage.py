"""Each state file of an installed node is damaged, and the advised commands are run as printed."""

import json
import re
import subprocess
import textwrap
from pathlib import Path

from checks import CHECKS, check, equal, eventually, expect, run
from returns import (
    DATA,
    FIRST,
    HAS_WORKERS,
    SECOND,
    THIRD,
    failure,
    has_its_role,
    is_back,
    kubectl,
    serve,
    stop,
)

# Those of the module whose helpers these are.
CHECKS.clear()
WRONG_BYTES = "printf wrong | dd conv=notrunc bs=1 seek=20 of="
SEGMENT = "$(ls log/log-* | tail -1)"


def damage(machine, script):
    stop(machine)
    machine.run(f"cd {DATA}; {script}")


def advice(machine, saying):
    """The commands that the daemon, `up` and `doctor` all name."""
    fix = failure(machine, "podmesh run", saying).partition("to fix: ")[2].strip()
    expect(fix)
    for command in "up", "doctor":
        failure(machine, f"podmesh {command}", fix)
    return re.findall('"([^"]*)"', fix)


@check
def files_that_can_be_made_again_cost_nothing():
    serve("web", SECOND)
    for machine in FIRST, SECOND:
        for script, saying in [
            (": >cluster-id", "cluster-id"),
            (f"{WRONG_BYTES}cluster-id", "cluster-id"),
            (f"{WRONG_BYTES}identity/identity.json", "spare.json"),
            ("rm identity/identity.json", "spare.json"),
        ]:
            damage(machine, script)
            machine.run(advice(machine, saying)[0])
        files = "peers.json volume-directories synced-layers identity/host.json identity/spare.json"
        damage(machine, f"for file in {files}; do {WRONG_BYTES}$file; done; podmesh up")
        is_back(SECOND)
    if HAS_WORKERS:
        for script in ": >log/newest", WRONG_BYTES + SEGMENT, "rm -r log":
            damage(SECOND, f"{script}; podmesh up")
        is_back(SECOND)


@check
def a_node_joins_again_where_a_server_has_its_data():
    for script in ["truncate --size 9 identity/*"] + [": >log/newest"] * (not HAS_WORKERS):
        if HAS_WORKERS:
            eventually("it has saved its view", lambda: THIRD.run(f"ls {DATA}/view"))
        damage(THIRD, script)
        commands = advice(THIRD, "join again")
        expect("podmesh forget" in commands, commands)
        line = FIRST.run(commands[0]).strip().splitlines()[-1]
        THIRD.run(f"podmesh forget; {line}")
        has_its_role(THIRD)
        is_back(THIRD)


@check
def the_only_server_returns_from_its_own_disk():
    host, service = SECOND, "web"
    if not HAS_WORKERS:
        for machine in THIRD, SECOND:
            machine.run("podmesh reset --yes")
        host, service = FIRST, "single"
        serve(service, host)
    kubectl("create configmap last-write")
    FIRST.run(f"rm -rf {DATA}/backups")
    for script, saying in [
        (": >log/newest", "from the WAL"),
        (WRONG_BYTES + SEGMENT, "restore its snapshot"),
        ("rm -r log", "restore its snapshot"),
        (f"{WRONG_BYTES}snapshot", "/backups/"),
        ("rm snapshot", "/backups/"),
    ]:
        if saying == "/backups/":
            eventually("a snapshot", lambda: FIRST.run(f"ls {DATA}/backups/*.snapshot"), within=180)
            FIRST.run(f"rm -rf {DATA}/old* {DATA}/rescued.snapshot")
        damage(FIRST, script)
        FIRST.run(advice(FIRST, saying)[0])
        kubectl("get configmap last-write")
        is_back(host, service)


@check
def damage_that_doctor_finds_in_time_costs_nothing():
    kubectl("create configmap in-memory")
    FIRST.run(f"cd {DATA}; {WRONG_BYTES}{SEGMENT}")
    FIRST.run(re.search('"(podmesh snapshot save [^"]*)"', FIRST.run("podmesh doctor"))[1])
    stop(FIRST)
    FIRST.run(advice(FIRST, "rescued.snapshot")[0])
    kubectl("get configmap in-memory")


def start_with_volume(host):
    claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    container = {"name": "db", "image": "busybox", "command": ["sleep", "9999"]}
    pod = {
        "nodeSelector": {"kubernetes.io/hostname": host.name},
        "containers": [container | {"volumeMounts": [{"name": "data", "mountPath": "/data"}]}],
        "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data-db-0"}}],
    }
    for kind, name, spec in ("PersistentVolumeClaim", "data-db-0", claim), ("Pod", "db-0", pod):
        text = json.dumps(
            {"apiVersion": "v1", "kind": kind, "metadata": {"name": name}, "spec": spec}
        )
        subprocess.run(["kubectl", "create", "--filename=-"], input=text, text=True, check=True)
    eventually("it runs", lambda: kubectl("exec db-0 -- echo"))


@check
def a_volume_that_is_newer_than_the_snapshot_is_adopted_by_the_guide():
    host = SECOND if HAS_WORKERS else FIRST
    start_with_volume(host)
    kubectl("exec db-0 -- sh -c 'echo kept >/data/file'")
    expect("has no PV" not in host.run("podmesh doctor"))
    damage(FIRST, f"rm -rf backups; {WRONG_BYTES}{SEGMENT}")
    FIRST.run(advice(FIRST, "restore its snapshot")[0])
    eventually("doctor lists it", lambda: "has no PV" in host.run("podmesh doctor"))
    directory = re.search(r"(\S+) holds data", host.run("podmesh doctor"))[1]
    guide = (Path(__file__).parents[3] / "docs/guides/storage.md").read_text()
    steps = textwrap.dedent(guide.partition("An orphaned volume")[2].split("\n\n")[2])
    steps = steps.replace("DIRECTORY", directory).replace("NODE", host.name)
    subprocess.run(["sh", "-ec", steps], check=True)
    start_with_volume(host)
    equal(kubectl("exec db-0 -- cat /data/file"), "kept\n")
    expect("has no PV" not in host.run("podmesh doctor"))


if __name__ == "__main__":
    run()
