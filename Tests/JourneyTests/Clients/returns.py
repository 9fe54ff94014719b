"""Installed nodes move, are removed and outlive a restore, and do what podmesh advises.

machine-1 is a server. The others are workers if PODMESH_SERVERS is 1. ALL=1 adds the slow checks.
"""

import json
import os
import re
import shlex

from checks import check, equal, eventually, expect, run, run_kubectl
from machines import Machine

FIRST, SECOND, THIRD = (Machine(f"machine-{number}") for number in (1, 2, 3))
HAS_WORKERS = os.environ["PODMESH_SERVERS"] == "1"
ALL = "ALL" in os.environ
NETWORK = FIRST.record()["address"].rpartition(".")[0]
DATA = "/var/lib/podmesh"
SNAPSHOT = f"{os.environ['PODMESH_STATE']}/cluster.snapshot"


def check_if(condition):
    return check if condition else lambda function: function


def address(machine):
    return machine.run("ip -4 -brief address show eth0").split()[2].partition("/")[0]


def kubectl(line, server=FIRST):
    options = ["--server", f"https://{address(server)}:6443", "--request-timeout", "10s"]
    return run_kubectl(*options, *shlex.split(line), timeout=60).stdout


def failure(machine, command, saying):
    text = machine.run(f"! {command} 2>&1")
    expect(saying in text, text)
    return text


def stop(machine):
    machine.run(f"kill $(pgrep --oldest --full '^podmesh run'); flock {DATA}/lock true")


def start(machine):
    machine.serve("sh -c 'exec podmesh run >>/var/log/podmesh.log 2>&1'")


def plug(machine, host):
    # The announcement updates ARP caches, as a DHCP client's does.
    machine.run(f"""
        sysctl -q net.ipv4.conf.eth0.arp_notify=1
        ip address flush dev eth0
        ip address add {NETWORK}.{host}/24 dev eth0
        ip link set eth0 down; ip link set eth0 up
        ip route add default via {NETWORK}.1""")


def move(machine, host):
    stop(machine)
    plug(machine, host)
    machine.run(f"sed -i 's/^address: .*/address: {NETWORK}.{host}/' /etc/podmesh/config.yaml")
    start(machine)


def state(machine, server=FIRST):
    """The Node's status and address."""
    columns = kubectl(f"get node {machine.name} --no-headers --output wide", server).split()
    return columns[1], columns[5]


def serve(name, machine, server=FIRST):
    """Starts a Service whose page is lost when its container restarts."""
    spec = json.dumps({"spec": {"nodeName": machine.name, "terminationGracePeriodSeconds": 1}})
    options = f"--image busybox --port 80 --expose --overrides '{spec}'"
    kubectl(f"run {name} {options} -- httpd -fh /", server)
    mark = f"exec {name} -- sh -c 'echo {name} >/index.html'"
    eventually(f"{name} runs", lambda: kubectl(mark, server) == "")


def is_back(machine, service="web", server=FIRST):
    ready = ("Ready", address(machine))
    eventually("it has a quorum", lambda: machine.run("podmesh doctor"))
    eventually("it is Ready at its address", lambda: equal(state(machine, server), ready))
    target = kubectl(f"get service {service} --output jsonpath={{.spec.clusterIP}}", server)
    fetch = f"curl --silent --noproxy '*' --max-time 2 {target}"
    for client in server, machine:
        eventually("the Service works", lambda at=client: equal(at.run(fetch), f"{service}\n"))


def join_line(command=None):
    command = command or "podmesh token create" + " --worker" * HAS_WORKERS
    line = FIRST.run(command).strip()
    return line if HAS_WORKERS else f"podmesh up --join {line} --server {address(FIRST)}"


def advised_line(text):
    command = re.search('"(podmesh token create[^"]*)"', text)[1]
    if HAS_WORKERS:
        return join_line(command)
    expect("without --worker for a server" in text, text)
    return join_line(command.replace(" --worker", ""))


def has_its_role(machine):
    equal(json.loads(machine.run("podmesh status"))["raft"]["role"] == "worker", HAS_WORKERS)


@check
def a_node_follows_its_new_address():
    serve("web", SECOND)
    plug(SECOND, 22)
    if ALL:
        failure(SECOND, "podmesh doctor", "set address to")
    move(SECOND, 22)
    is_back(SECOND)


@check
def a_node_remembers_a_server_that_has_moved_and_stopped():
    move(FIRST, 21)
    is_back(SECOND)
    stop(FIRST)
    # It moves too, so that the server cannot be the one to find it.
    move(SECOND, 12)
    eventually("it meets the third", lambda: SECOND.run("podmesh members | grep -e '-3 .*alive'"))
    stop(SECOND)
    start(SECOND)
    start(FIRST)
    is_back(SECOND)


@check_if(ALL)
def a_server_that_has_moved_finds_a_node_that_was_off():
    stop(SECOND)
    move(FIRST, 11)
    start(SECOND)
    is_back(SECOND)


@check_if(ALL and HAS_WORKERS)
def a_worker_cannot_take_the_address_of_a_node_that_is_off():
    stop(THIRD)
    plug(THIRD, 33)
    move(SECOND, 13)
    cause = 'node "machine-3" has the address'
    eventually("an Event says why", lambda: cause in kubectl("describe node machine-2"))
    eventually("it is NotReady", lambda: equal(state(SECOND), ("NotReady", f"{NETWORK}.12")))
    failure(SECOND, "podmesh doctor", "kubectl describe node machine-2")
    move(SECOND, 12)
    plug(THIRD, 13)
    start(THIRD)
    is_back(SECOND)
    is_back(THIRD)


@check_if(ALL and HAS_WORKERS)
def a_worker_returns_with_a_damaged_view_or_none_that_it_can_write():
    for damage in "truncate --size 100 view", "ln -s /dev/full view.tmp; rm view":
        eventually("it has saved its view", lambda: SECOND.run(f"find {DATA}/view -size +1"))
        stop(SECOND)
        SECOND.run(f"cd {DATA}; {damage}")
        start(SECOND)
        is_back(SECOND)
    for line in "ignoring the saved view", "cannot start its Pods without a server":
        SECOND.run(f"grep '{line}' /var/log/podmesh.log")


@check
def the_advice_for_a_used_token_keeps_the_role():
    used = join_line("podmesh token create" + " --worker --node-taint a=b:NoSchedule" * HAS_WORKERS)
    THIRD.run("podmesh reset --yes")
    failure(THIRD, "podmesh members", "run the command on a node")
    THIRD.run(advised_line(failure(THIRD, used, "after this token was created")))
    has_its_role(THIRD)
    if HAS_WORKERS:
        kubectl("taint node machine-3 a=b:NoSchedule-")


@check_if(ALL)
def a_removed_node_is_told_how_to_join_again():
    stop(THIRD)
    FIRST.run("podmesh members remove machine-3 --yes")
    failure(THIRD, "podmesh up", "was removed")
    line = advised_line(failure(THIRD, "podmesh doctor", "was removed"))
    failure(THIRD, line, 'run "podmesh reset"')
    THIRD.run(f"podmesh reset --yes; {line}")
    has_its_role(THIRD)


@check_if(ALL)
def the_advice_for_a_lost_identity_keeps_the_role():
    stop(THIRD)
    THIRD.run("podmesh forget")
    text = failure(THIRD, join_line(), "podmesh members remove machine-3")
    FIRST.run("podmesh members remove machine-3")
    THIRD.run(advised_line(text))
    has_its_role(THIRD)


@check_if(ALL and HAS_WORKERS)
def workers_return_after_a_restore_but_not_one_that_was_removed_since():
    serve("deleted", SECOND)
    FIRST.run(f"podmesh snapshot save {SNAPSHOT}; podmesh members remove machine-3 --yes")
    kubectl("delete pod,service deleted")
    # The second restore goes back behind what the worker has seen of the first.
    for _ in range(2):
        serve("later", SECOND)
        is_back(SECOND, "later")
        stop(FIRST)
        restore = f"podmesh snapshot restore {SNAPSHOT} --identity {DATA}/old"
        text = FIRST.run(f"podmesh forget; {restore} 2>&1; podmesh up")
        expect("with their containers: machine-2." in text, text)
        is_back(SECOND)
        lookup = f"dig @{address(SECOND)} later.default.svc.cluster.local"
        eventually("the later Service is gone", lambda line=lookup: "NXDOMAIN" in FIRST.run(line))
        eventually("the deleted Pod runs", lambda: kubectl("exec deleted -- echo"))
    failure(THIRD, "podmesh doctor", "was removed")


@check_if(ALL and HAS_WORKERS)
def a_copy_gets_the_workers_only_on_request_and_once_the_original_is_off():
    identity = f"{os.environ['PODMESH_STATE']}/original"
    FIRST.run(f"podmesh snapshot save {SNAPSHOT}; mkdir {identity}")
    FIRST.run(f"cp -a {DATA}/identity {identity}")
    THIRD.run("podmesh reset --yes; sed -i s/machine-3/machine-1/ /etc/podmesh/config.yaml")
    THIRD.run(f"cp -a {identity}/identity {DATA}")
    failure(THIRD, "podmesh run", "a copy of node machine-1")
    THIRD.run("podmesh forget")
    restore = f"podmesh snapshot restore {SNAPSHOT} --identity {identity}"
    failure(THIRD, f"{restore} --workers", "the old cluster still runs")
    stop(FIRST)
    text = THIRD.run(f"{restore} 2>&1; podmesh up; sleep 12")
    expect("not in the restored cluster: machine-2." in text, text)
    equal(json.loads(SECOND.run("podmesh status"))["raft"]["server"], None)
    start(FIRST)
    is_back(SECOND)

    stop(FIRST)
    stop(THIRD)
    THIRD.run(f"podmesh forget; {restore} --workers; podmesh up")
    is_back(SECOND, server=THIRD)


@check_if(ALL and HAS_WORKERS)
def the_only_server_is_not_ready_at_an_address_that_it_has_lost():
    plug(THIRD, 33)
    cause = "not Ready: no interface has the address"
    eventually("it is NotReady", lambda: failure(THIRD, "podmesh doctor", cause), within=90)


if __name__ == "__main__":
    run()
