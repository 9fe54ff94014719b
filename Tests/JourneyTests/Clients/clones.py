"""machine-3 becomes a clone of another installed node, and does what podmesh advises."""

import json
import os
import subprocess
import uuid
from pathlib import Path

from checks import CHECKS, check, equal, eventually, expect, run
from returns import (
    DATA,
    FIRST,
    HAS_WORKERS,
    SECOND,
    THIRD,
    address,
    advised_line,
    check_if,
    failure,
    has_its_role,
    is_back,
    join_line,
    kubectl,
    serve,
    start,
    state,
    stop,
)

# Those of the module whose helpers these are.
CHECKS.clear()
ARCHIVE = f"{os.environ['PODMESH_STATE']}/clone.tar"
NEW_BOOT = "cd /proc/sys/kernel/random; cat uuid >boot_id"
SCRIPTS = Path(__file__).parents[3] / "docker-compose-free-scripts"


def clone(original, copy=THIRD):
    """Leaves the original's daemon stopped."""
    copy.run("podmesh reset --yes")
    stop(original)
    skipped = "--exclude containerd --exclude pods --exclude images"
    original.run(f"tar --create --file {ARCHIVE} {skipped} /etc/podmesh {DATA}")
    copy.run(f"tar --extract --file {ARCHIVE} --directory /")


def correct_the_address(copy=THIRD):
    copy.run(f"sed -i 's/^address: .*/address: {address(copy)}/' /etc/podmesh/config.yaml")


@check
def a_clone_is_told_so_and_joins_as_a_new_node():
    serve("web", SECOND)
    clone(SECOND)
    text = failure(THIRD, join_line(), "a copy of node machine-2")
    expect("The token is not used" in text, text)
    start(SECOND)
    is_back(SECOND)
    failure(THIRD, "podmesh take-over", f"it still runs at {address(SECOND)}")
    member = {"name": SECOND.name, "address": address(SECOND), "osd": 1, "bytes": 1 << 31}
    THIRD.write(f"{DATA}/ceph/member.json", json.dumps(member | {"uuid": str(uuid.uuid4())}))
    THIRD.run(f"mkdir -p {DATA}/ceph/osd; podmesh reset --yes; rm /etc/podmesh/config.yaml")
    THIRD.run(f"test ! -e {DATA}/ceph; ls -d {DATA}/old*/osd")
    THIRD.run(f"{advised_line(text)} --name machine-3")
    has_its_role(THIRD)
    is_back(THIRD)
    is_back(SECOND)


@check
def a_stateful_pod_runs_once_if_the_clone_boots_first():
    container = {"name": "db", "image": "busybox", "command": ["sleep", "5432"]}
    template = {
        "metadata": {"labels": {"app": "db"}},
        "spec": {"nodeName": SECOND.name, "containers": [container]},
    }
    spec = {"selector": {"matchLabels": {"app": "db"}}, "template": template}
    kind = {"apiVersion": "apps/v1", "kind": "StatefulSet"}
    manifest = json.dumps(kind | {"metadata": {"name": "db"}, "spec": spec})
    subprocess.run(["kubectl", "apply", "--filename=-"], input=manifest, text=True, check=True)
    runs = "pgrep --full '^sleep 5432'"
    eventually("db-0 runs", lambda: SECOND.run(runs))
    clone(SECOND)
    correct_the_address()
    for machine in SECOND, THIRD:
        subprocess.run([SCRIPTS / "kill", machine.name], check=True)
    subprocess.run([SCRIPTS / "start", THIRD.name], check=True)
    failure(THIRD, "podmesh up", "a copy of node machine-2")
    subprocess.run([SCRIPTS / "start", SECOND.name], check=True)
    eventually("db-0 runs on the original", lambda: SECOND.run(runs))
    THIRD.run(f"! {runs}")
    kubectl("delete pod,service web")
    serve("web", SECOND)


@check
def a_clone_of_the_first_server_does_not_start_while_that_is_off():
    clone(FIRST)
    correct_the_address()
    for command in "run", "up", "doctor", "recover --yes":
        failure(THIRD, f"podmesh {command}", "a copy of node machine-1")
    start(FIRST)
    is_back(SECOND)


@check
def a_clone_from_an_earlier_version_remembers_that_it_met_its_original():
    clone(SECOND)
    correct_the_address()
    THIRD.run(f"rm {DATA}/identity/host.json")
    start(SECOND)
    is_back(SECOND)
    failure(THIRD, "podmesh run", "was already running")
    stop(SECOND)
    failure(THIRD, "podmesh run", "was already running")


@check
def an_original_that_boots_after_a_take_over_starts_nothing():
    THIRD.run("podmesh take-over; podmesh up")
    eventually("the clone is the node", lambda: equal(state(SECOND), ("Ready", address(THIRD))))
    eventually("it runs the Pod", lambda: kubectl("exec web -- echo"))
    SECOND.run(NEW_BOOT)
    text = failure(SECOND, "podmesh run", f"at {address(THIRD)} was already running")
    expect("serves https" not in text, text)
    THIRD.run("grep 'serves https' /var/log/podmesh.log")


@check_if(HAS_WORKERS)
def the_only_server_learns_of_its_successor_from_a_worker():
    # machine-3 is the worker by now, which leaves machine-2 for the clone.
    clone(FIRST, SECOND)
    correct_the_address(SECOND)
    SECOND.run("podmesh take-over; podmesh up")
    SECOND.run("kubectl --kubeconfig /etc/podmesh/kubeconfig get nodes")
    eventually("the worker follows", lambda: address(SECOND) in THIRD.run("podmesh members"))
    FIRST.run(NEW_BOOT)
    failure(FIRST, "podmesh run", f"at {address(SECOND)} was already running")


if __name__ == "__main__":
    run()
