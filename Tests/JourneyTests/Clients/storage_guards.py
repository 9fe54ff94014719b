"""What replicated storage keeps from Pods, from the network and from a removed server.

Four installed servers, of which three store. The checks build on each other, and the first Pods
must write through all of them without a restart.
"""

import json
import re
import uuid

from checks import CHECKS, check, equal, expect, run
from returns import FIRST, SECOND, THIRD, kubectl, start, stop
from shared_volumes import (
    CONF,
    FOURTH,
    STORING,
    apply,
    claim,
    enable,
    event,
    inside,
    on,
    pod,
    says,
    soon,
    writes,
)

# Those of the modules whose helpers these are.
CHECKS.clear()


def run_pod(name, machine, pvc, line):
    container = {
        "name": "main",
        "image": "busybox",
        "command": ["sh", "-c", line],
        "volumeMounts": [{"name": "data", "mountPath": "/data"}],
    }
    spec = {
        "nodeName": machine.name,
        "terminationGracePeriodSeconds": 1,
        "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": pvc}}],
        "containers": [container],
    }
    apply("Pod", name, spec)


def write_to_both(text):
    line = f"echo {text} | dd of=/data/marker conv=fsync"
    inside(SECOND, line.replace(text, f"shared-{text}"))
    kubectl(f"exec database -- sh -c '{line.replace(text, f'image-{text}')}'")


def nothing_was_harmed():
    writes(FIRST, SECOND)
    soon("both volumes take a write", lambda: write_to_both("text") is None)
    counts = "{.items[*].status.containerStatuses[0].restartCount}"
    equal(kubectl(f"get pods machine-1 machine-2 database --output jsonpath={counts}"), "0 0 0")


@check
def ceph_fuse_mounts_only_a_pvc_that_allows_it():
    for machine in STORING:
        enable(machine)
    claim("files", "100Mi", annotations={})
    claim("database", "32Mi", accessModes=["ReadWriteOnce"])
    run_pod("database", THIRD, "database", "sleep 9999")
    for machine in FIRST, SECOND:
        pod(machine)
    if not on(FIRST, "ls /sys/module | grep -x ceph || true"):
        event("FailedMount", "podmesh.io/allow-ceph-fuse=true")
        equal(on(FIRST, "grep ceph-fuse /proc/mounts || true"), "")
        kubectl("annotate pvc files podmesh.io/allow-ceph-fuse=true")
    says("is healthy")
    nothing_was_harmed()


@check
def only_the_writer_of_a_deleted_file_is_stopped():
    run_pod("leak", SECOND, "files", "exec >/data/leak; rm /data/leak; exec cat /dev/zero")
    event("DeletedFileTooLarge", "killed cat on machine-2")
    nothing_was_harmed()
    kubectl("delete pod leak")
    nothing_was_harmed()


@check
def sparse_files_do_not_fill_the_storage():
    claim("sparse", "100Mi")
    # The sizes of deeper files reach the quota later.
    fill = """[ -e /data/a ] && exec sleep 9999; mkdir -p /data/a/b/c; cd /data/a/b/c
        for name in $(seq 40); do truncate -s 90M $name; done
        for name in $(seq 40); do dd if=/dev/zero of=$name bs=1M count=90 conv=notrunc; done"""
    run_pod("sparse", SECOND, "sparse", fill)
    says("holds far more than its size")
    report = json.loads(on(FIRST, "podmesh storage status --output json"))
    equal(report["freeBytes"], 0)
    write = "exec sparse -- sh -c 'echo text >/data/a/b/c/1 || echo denied'"
    soon("it is mounted without the right to write", lambda: kubectl(write) == "denied\n")
    nothing_was_harmed()
    soon("files are deleted", lambda: kubectl("exec sparse -- sh -c 'rm -f /data/a/b/c/*'") == "")
    soon("it takes data again", lambda: kubectl(write) == "")
    kubectl("delete pod,pvc sparse")


def readable_on_the_link():
    """Which of the two volumes' contents the first node receives, as a replica, in plain."""
    text = uuid.uuid4().hex
    FIRST.serve("sh -c 'exec tcpdump -Z root -U --immediate-mode -i eth0 -w /var/lib/link'")
    soon("the capture runs", lambda: on(FIRST, "test -s link && echo yes"))
    write_to_both(text)
    on(SECOND, f"curl --silent --noproxy '*' {FIRST.record()['address']}:10256/end-{text}")
    soon("it has all", lambda: on(FIRST, f"grep -c end-{text} link"))
    found = on(FIRST, f"pkill tcpdump; grep -aoE '(shared|image)-{text}' link || true")
    on(FIRST, "rm link")
    return {word.partition("-")[0] for word in found.split()}


@check
def wireguard_encrypts_volumes_that_are_mounted_already():
    equal(readable_on_the_link(), {"shared", "image"})
    for machine in STORING:
        stop(machine)
        edit = r"/^network:/{n; s/^ +/&encryption: wireguard\n&/}"
        on(machine, f"sed -Ei '{edit}' /etc/podmesh/config.yaml")
        start(machine)
        soon("the API is back", lambda at=machine: kubectl("get pvc files", at))
    for machine in STORING:
        for daemon in "mon", "osd", "mds":
            query = f"ceph daemon /run/podmesh/ceph/{daemon}.asok config get ms_service_mode"
            soon(f"{daemon} encrypts", lambda at=machine, line=query: '"secure"' in on(at, line))
    says("is healthy")
    nothing_was_harmed()
    equal(readable_on_the_link(), set())


@check
def a_removed_servers_keys_stop_working():
    on(FOURTH, f"ceph {CONF} auth export >known; head -3 podmesh/ceph/keyring >>known")
    on(FOURTH, "grep -E '^(.global|fsid|mon_host)' podmesh/ceph/ceph.conf >known.conf")
    users = re.findall(r"^\[(.*)\]", on(FOURTH, "cat known"), re.MULTILINE)

    def accepted(machine):
        attempt = "timeout 15 ceph --conf known.conf --keyring known --name $user osd stat"
        loop = f"for user in {' '.join(users)}; do ({attempt} >&2 && echo $user) & done; wait"
        return set(on(machine, loop).split())

    expect({"mon.", "client.admin", "osd.0", "client.rbd"} <= accepted(FOURTH), users)
    stop(FOURTH)
    on(FIRST, "podmesh members remove machine-4 --yes")
    says("keys that a removed server knows")
    says("is healthy")
    equal(accepted(FOURTH), set())
    known = on(FOURTH, "cat known")
    entries = json.loads(on(FIRST, f"ceph {CONF} auth ls --format json"))["auth_dump"]
    kept = [one["entity"] for one in entries if one["key"] in known]
    expect(all(re.match(r"client\.(rbd|cephfs-)", name) for name in kept), kept)
    # The mounts log in again with their old keys.
    for machine in STORING:
        on(machine, "pkill ceph-mon")
    says("is healthy")
    on(FIRST, f"ceph {CONF} osd down 0")
    nothing_was_harmed()
    pod(THIRD)
    writes(THIRD)


if __name__ == "__main__":
    run()
