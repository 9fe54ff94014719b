"""The life of a replicated ReadWriteMany volume, on four installed servers.

The checks build on each other. Each Pod is named after its node, and writes synced files.
"""

import json
import os
import subprocess
from pathlib import Path

from checks import CHECKS, check, equal, eventually, expect, run
from machines import Machine
from returns import FIRST, SECOND, THIRD, address, kubectl, move, start, stop

# Those of the module whose helpers these are.
CHECKS.clear()
FOURTH = Machine("machine-4")
STORING = [FIRST, SECOND, THIRD]
ROOT = Path(__file__).parents[3]
CONF = "--conf /var/lib/podmesh/ceph/ceph.conf"
WRITER = """trap exit TERM
while sleep 2; do
    name=$(cat /proc/sys/kernel/random/uuid)
    echo $name | dd of=/data/$name conv=fsync 2>/dev/null && sync /data && echo $name
done"""
CONFIRMED = set()
ALLOW_FUSE = {"podmesh.io/allow-ceph-fuse": "true"}


def call(words, stdin=""):
    done = subprocess.run(
        words, input=stdin, check=False, capture_output=True, text=True, timeout=600
    )
    expect(done.returncode == 0, done)
    return done.stdout


def on(machine, line):
    return call(machine.line(f"cd /var/lib; {line}"))


def script(name, *machines):
    call([ROOT / "docker-compose-free-scripts" / name, *(one.name for one in machines)])


def soon(what, answer):
    return eventually(what, answer, within=300)


def apply(kind, name, spec, **metadata):
    document = {
        "apiVersion": "v1",
        "kind": kind,
        "metadata": {"name": name, **metadata},
        "spec": spec,
    }
    call(["kubectl", "apply", "--filename", "-"], json.dumps(document))


def claim(name, size, annotations=ALLOW_FUSE, **fields):
    spec = {
        "accessModes": ["ReadWriteMany"],
        "resources": {"requests": {"storage": size}},
    }
    apply(
        "PersistentVolumeClaim",
        name,
        {"storageClassName": "replicated", **spec, **fields},
        annotations=annotations,
    )


def handle(name):
    return "cephfs-" + kubectl(f"get pvc {name} --output jsonpath={{.metadata.uid}}")


def pod(machine, name=None):
    mounts = [
        {"name": "data", "mountPath": "/data"},
        {"name": "data", "mountPath": "/part", "subPath": name or "part"},
    ]
    container = {"name": "main", "image": "busybox", "command": ["sh", "-c", WRITER]}
    spec = {
        "nodeName": machine.name,
        "terminationGracePeriodSeconds": 2,
        "securityContext": {"runAsUser": 1000 + int(machine.name[-1]), "fsGroup": 2000},
        "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "files"}}],
        "containers": [{**container, "volumeMounts": mounts}],
    }
    apply("Pod", name or machine.name, spec)


def inside(machine, line):
    server = f"--server=https://{address(machine)}:6443"
    return call(["kubectl", server, "exec", machine.name, "--", "sh", "-ec", line])


def writes(*machines):
    """Waits for a new synced write of each Pod, which must then see all earlier ones."""
    for machine in machines:

        def logged(at=machine):
            return {line for line in kubectl(f"logs {at.name}", at).split() if len(line) == 36}

        before = soon(f"{machine.name} has written", logged)
        CONFIRMED.update(before)
        soon(f"{machine.name} goes on", lambda old=before, now=logged: now() - old)
        found = soon("it reads", lambda at=machine: inside(at, "cat /data/*-*"))
        equal(CONFIRMED - set(found.split()), set())


def event(reason, text):
    line = f"get events --field-selector reason={reason}"
    soon(f"{reason}: {text}", lambda: text in kubectl(line))


def says(text, command="storage status", machine=FIRST):
    def has_it():
        output = on(machine, f"sleep 2; podmesh {command} 2>&1 || true")
        expect(text in output, output)
        return True

    soon(f"{command} says {text}", has_it)


def runs(machine, program):
    return on(machine, f"pgrep --full '^{program} ' || true").split()


def active():
    servers = json.loads(on(FIRST, f"ceph {CONF} fs get shared --format json"))["mdsmap"]["info"]
    name = next(one["name"] for one in servers.values() if one["state"] == "up:active")
    return next(one for one in [*STORING, FOURTH] if name == f"node-{one.name}")


def locker(machine, then):
    """The image has no flock, so this runs the node's Python until the container ends."""
    process = on(machine, f"pgrep --oldest --uid 100{machine.name[-1]}").strip()
    code = f"""import fcntl, time
file = open("/proc/{process}/root/data/lock", "w")
for take in fcntl.flock, fcntl.lockf:
    try: take(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError: print("locked")
{then}"""
    return f"nsenter --target {process} --pid /usr/bin/python3 -c '{code}'"


def is_locked(machine):
    return {"": False, "locked\nlocked\n": True}[on(machine, locker(machine, ""))]


def lock(machine, other):
    expect(not is_locked(other))
    machine.serve(locker(machine, "time.sleep(9999)").replace(" | fcntl.LOCK_NB", ""))
    soon("the lock is held", lambda: is_locked(other))


def enable(machine):
    on(machine, "podmesh storage enable --size 2Gi")


def delete_pods():
    call(["kubectl", "delete", "pods", "--all"])
    soon(
        "all is detached",
        lambda: equal(kubectl("get volumeattachments --output name"), ""),
    )


def keep_fuse_device_open(machine, process):
    """As ceph-fuse's children do. Once the process has died, calls hang until an abort."""
    code = f"""import ctypes, os, select
PIDFD_GETFD = 438
names = os.listdir("/proc/{process}/fd")
number = next(one for one in names if os.readlink("/proc/{process}/fd/" + one) == "/dev/fuse")
owner = os.pidfd_open({process})
device = ctypes.CDLL(None).syscall(PIDFD_GETFD, owner, int(number), 0)
assert device >= 0
if os.fork() == 0:
    for stream in 0, 1, 2: os.dup2(os.open(os.devnull, os.O_RDWR), stream)
    select.select([owner], [], [])
    while True: os.read(device, 4 << 20)"""
    on(machine, f"python3 -c '{code}'")


def restart_while_waiting(signal, program, frozen):
    """Ends the daemon once a thread of the program waits for either client of CephFS."""
    stacks = f"for pid in $(pgrep -f '^{program} '); do cat /proc/$pid/task/*/stack; done"
    try:
        soon(f"{program} hangs", lambda: on(FIRST, f"{stacks} | grep -E ' (fuse|ceph)_'"))
        on(FIRST, f"pkill -{signal} -f '^podmesh run'; flock --wait 20 podmesh/lock true")
        start(FIRST)
        soon("the API is back", lambda: kubectl("get pvc files"))
    finally:
        on(FIRST, f"kill -CONT {frozen}")
    writes(FIRST)


@check
def missing_packages_are_named():
    has_kernel_client = os.path.exists("/sys/module/ceph")
    enable(FIRST)
    equal(runs(FIRST, "ceph-mds"), [])
    on(
        FIRST,
        "for name in mds fuse; do mount --bind /dev/null /usr/bin/ceph-$name; done",
    )
    claim("files", "32Mi")
    pod(FIRST)
    event("ProvisioningFailed", "ceph-mds")
    says("recommends ceph-mds", "doctor")
    on(FIRST, "umount /usr/bin/ceph-mds")
    if not has_kernel_client:
        event("FailedMount", "ceph-fuse")
        says("recommends ceph-fuse", "doctor")
    on(FIRST, "umount /usr/bin/ceph-fuse")
    writes(FIRST)
    equal(len(runs(FIRST, "ceph-mds")), 1)


@check
def a_server_whose_pid_was_not_recorded_is_adopted():
    server = runs(FIRST, "ceph-mds")
    record = "/run/podmesh/ceph/mds.pid"
    # The state after a daemon has ended in the middle of the server's start.
    on(FIRST, f": >{record}; sleep 10")
    equal(runs(FIRST, "ceph-mds"), server)
    equal(on(FIRST, f"cat {record}").split(), server)
    # Neither a container's process nor another user's may be taken for it.
    on(FIRST, "cp /bin/sh ceph-mds")
    for wrapper in "unshare --mount", "setpriv --reuid 1005":
        FIRST.serve(f"{wrapper} /var/lib/ceph-mds -c 'sleep 600; true' {CONF}")
    soon("both run", lambda: len(runs(FIRST, "/var/lib/ceph-mds")) == 2)
    on(FIRST, f": >{record}; kill -KILL {server[0]}")
    soon("it is replaced", lambda: runs(FIRST, "ceph-mds") not in ([], server))
    on(FIRST, "pkill --full '^/var/lib/ceph-mds '")
    writes(FIRST)


@check
def the_daemon_restarts_while_the_mount_hangs():
    def usage():
        summary = kubectl("get --raw /api/v1/nodes/machine-1/proxy/stats/summary")
        return any(
            (one["capacityBytes"], one["inodes"]) == (32 << 20, 4096) and 0 < one["inodesUsed"] < 99
            for entry in json.loads(summary)["pods"]
            for one in entry.get("volume", [])
        )

    soon("the volume's size and files are reported", usage)
    monitor, client = runs(FIRST, "ceph-mon")[0], runs(FIRST, "ceph-fuse")
    on(FIRST, f"kill -STOP {monitor}")
    restart_while_waiting("TERM", "stat", monitor)
    # That daemon had started it, like the backups' clients that it kills.
    equal(runs(FIRST, "ceph-fuse"), client)


@check
def the_daemon_is_killed_while_a_subpath_hangs():
    server, writer = runs(FIRST, "ceph-mds")[0], on(FIRST, "pgrep --oldest --uid 1001").strip()
    # A write that hangs would hold the directory's lock, and keep other calls from the client.
    on(FIRST, f"kill -STOP {writer}; sleep 3")
    inside(FIRST, "ls -lR /data; sync /data")
    on(FIRST, f"kill -STOP {server}")
    pod(FIRST, "late")
    restart_while_waiting("KILL", "podmesh", f"{server} {writer}")
    soon("the Pod starts", lambda: kubectl("exec late -- sh -c 'echo text | tee /part/file'"))
    equal(inside(FIRST, "cat /data/late/file"), "text\n")
    kubectl("delete pod late")


@check
def a_subpath_does_not_leave_the_volume():
    inside(FIRST, "ln -s /etc /data/link")
    pod(FIRST, "link")
    event("Failed", "failed to prepare subPath")
    kubectl("delete pod link")


@check
def the_daemon_restarts_while_a_backup_hangs():
    def set_repository(path):
        patch = json.dumps({"data": {"restic.repository": path}})
        kubectl(f"-n kube-system patch configmap podmesh-settings --patch '{patch}'")

    monitor, client = runs(FIRST, "ceph-mon")[0], runs(FIRST, "ceph-fuse")
    # This is Ceph's last command before the backup opens the mounted snapshot.
    wrapper = f"""#!/bin/sh
        /var/lib/ceph-original "$@" || exit
        case "$*" in *"set podmesh/snapshot-readers"*)
            kill -STOP {monitor}; umount --lazy /usr/bin/ceph
        esac"""
    on(FIRST, f"mkdir repository; cp /usr/bin/ceph ceph-original; echo '{wrapper}' >wrapper")
    on(FIRST, "chmod +x wrapper; mount --bind wrapper /usr/bin/ceph")
    password = "--from-literal RESTIC_PASSWORD=correct-horse-battery"
    kubectl(f"-n kube-system create secret generic podmesh-backup {password}")
    set_repository("/var/lib/repository")
    FIRST.serve("podmesh backup now")
    soon("the monitor is frozen", lambda: "T" in on(FIRST, f"ps -o state= {monitor}"))
    (backup_client,) = set(runs(FIRST, "ceph-fuse")) - set(client)
    keep_fuse_device_open(FIRST, backup_client)
    restart_while_waiting("TERM", "podmesh", monitor)
    on(FIRST, "podmesh backup now --pvc files")
    equal(runs(FIRST, "ceph-fuse"), client)
    set_repository(None)


@check
def new_nodes_get_copies_and_share_the_files():
    for machine in SECOND, THIRD:
        enable(machine)
        pod(machine)
    says("is healthy")
    equal(on(FIRST, f"ceph {CONF} osd dump").count("size 3 min_size 2"), 3)
    writes(*STORING)
    inside(FIRST, "umask 007; echo one >/part/file; touch /data/lock")
    inside(SECOND, "echo two >>/data/part/file")
    equal(inside(THIRD, "cat /part/file; stat -c %g /part/file"), "one\ntwo\n2000\n")


@check
def the_size_is_enforced_and_grows():
    fill = "dd if=/dev/zero of=/data/zeros bs=1M count=48 2>&1"
    expect("quota exceeded" in inside(SECOND, f"{fill} || true"))
    root = on(SECOND, "pgrep --oldest --uid 1002").strip()
    removal = f'import os; os.removexattr("/proc/{root}/root/data", "ceph.dir.layout")'
    on(SECOND, f"rm /proc/{root}/root/data/zeros; python3 -c '{removal}'")
    claim("files", "128Mi")
    soon("the PVC has grown", lambda: "128Mi" in kubectl("get pvc files"))
    inside(SECOND, f"{fill}; rm /data/zeros")
    claim("huge", "800Mi")
    event("ProvisioningFailed", "are free")
    claim("raw", "32Mi", volumeMode="Block")
    event("ProvisioningFailed", "volumeMode Filesystem")
    kubectl("delete pvc huge raw")


@check
def an_import_that_does_not_fit_says_to_expand():
    on(FIRST, "cd /var/tmp; head -c 48M /dev/urandom >tight; tar -cf tight.tar tight")
    command = "podmesh storage import tight /var/tmp/tight.tar"
    once = {"accessModes": ["ReadWriteOnce"]}
    for fields in {}, once, {**once, "volumeMode": "Block"}:
        claim("tight", "16Mi", **fields)
        soon("the PVC is bound", lambda: "Bound" in kubectl("get pvc tight"))
        # Where the write ends, and so what tar says, differs from run to run.
        for _ in range(3):
            output = on(FIRST, f"! {command} 2>&1")
            expect("Expand it and repeat" in output, output)
        claim("tight", "96Mi", **fields)
        soon("the volume has grown", lambda: "96Mi" in kubectl("get pv"))
        on(FIRST, command)
        kubectl("delete pvc tight")
        soon("the volume is deleted", lambda: "/tight" not in kubectl("get pv"))


@check
def a_key_mounts_only_its_own_volume():
    claim("other", "32Mi")
    soon("it is bound", lambda: "Bound" in kubectl("get pvc other"))
    own, other = handle("files"), handle("other")
    on(FIRST, f"ceph {CONF} auth get client.{own} >own.keyring; mkdir -p own")
    user = f"{CONF} --id {own} --keyring /var/lib/own.keyring"
    for volume, expected in (own, ""), (other, "denied\ndenied\n"):
        attempts = f"""
            ceph-fuse {user} -r /{volume} $PWD/own >/dev/null 2>&1 && umount -l own || echo denied
            rados {user} --pool shared-data --namespace {volume} ls >/dev/null || echo denied"""
        equal(on(FIRST, attempts), expected)
    source = f"--pool shared-data --namespace {other}"
    on(FIRST, f"rados {CONF} {source} put probe /etc/passwd")
    copy = on(FIRST, f"! rados {user} {source} --target-nspace {own} cp probe copy 2>&1")
    expect("not permitted" in copy, copy)
    kubectl("delete pvc other")


@check
def a_mount_outlives_the_daemon_and_a_false_verdict():
    home = active()
    other = FIRST if home is not FIRST else SECOND
    lock(home, other)
    on(home, "pkill -STOP -f '^podmesh run'; sleep 2; pkill -CONT -f '^podmesh run'")
    says("is healthy")
    stop(home)
    start(home)
    writes(home, other)
    expect(is_locked(other))
    on(home, f"kill {runs(home, '/usr/bin/python3 -c import')[0]}")
    soon("the lock is free", lambda: not is_locked(other))


@check
def a_writer_of_one_object_learns_that_its_osd_is_down():
    says("is healthy")
    code = f"""import json, rados, subprocess, time
own = int(open("podmesh/ceph/osd/whoami").read())
def primary(name):
    query = dict(prefix="osd map", pool="rbd", object=name, format="json")
    return json.loads(ceph.mon_command(json.dumps(query), b"")[1])["acting_primary"]
with rados.Rados(conffile="{CONF.split()[1]}") as ceph, ceph.open_ioctx("rbd") as pool:
    name = next(name for name in map(str, range(999)) if primary(name) == own)
    pool.write(name, b"1")
    subprocess.check_call("pkill -STOP ceph-osd; ceph {CONF} osd down %d" % own, shell=True)
    start = time.monotonic()
    pool.remove_object(name)
    print(time.monotonic() - start)"""
    # With Ceph's default objecter_timeout, it cannot take less.
    seconds = float(on(FIRST, f"/usr/bin/python3 -c '{code}'; pkill -CONT ceph-osd"))
    expect(seconds < 10, seconds)
    says("is healthy")


@check
def a_client_that_died_or_was_evicted_is_replaced():
    if runs(SECOND, "ceph-fuse"):
        client = runs(SECOND, "ceph-fuse")[0]
        keep_fuse_device_open(SECOND, client)
        on(SECOND, f"kill -KILL {client}")
        event("VolumeClientDied", "ceph-fuse")
        writes(SECOND)
    lock(THIRD, FIRST)
    on(
        FIRST,
        f"ceph {CONF} tell mds.shared:0 client evict client_metadata.hostname={THIRD.name}",
    )
    expect(not is_locked(FIRST))
    writes(THIRD)


@check
def a_lost_node_gives_up_its_locks_and_mounts_anew():
    for fault in "partition", "kill":
        home = active()
        other = FIRST if home is not FIRST else SECOND
        lock(home, other)
        writes(home)
        script(fault, home)
        # Ceph by itself would evict the client, but leave its attachment.
        listing = "get volumeattachments"
        soon(
            "it is detached",
            lambda a=home, b=other, c=listing: a.name not in kubectl(c, b),
        )
        writes(other)
        expect(not is_locked(other))
        if fault == "kill":
            script("start", home)
        else:
            script("heal")
        writes(home)
        says("is healthy")


@check
def all_nodes_lose_power():
    writes(*STORING)
    script("kill", *STORING, FOURTH)
    for machine in *STORING, FOURTH:
        script("start", machine)
    writes(*STORING)
    says("is healthy")


@check
def nodes_move_grow_retire_and_die():
    move(THIRD, 23)
    writes(THIRD)
    on(SECOND, "podmesh storage enable --size 2200Mi")
    enable(FOURTH)
    says("is healthy")
    relay = Path(__file__).with_name("cut_handshake.py")
    FIRST.serve(f"sh -c 'python3 {relay} {address(SECOND)} {CONF} >/var/lib/handshake'")
    soon("a client waits for that monitor", lambda: on(FIRST, "cat handshake") == "cut\n")
    on(SECOND, "podmesh storage disable")
    equal(on(FIRST, "cat handshake"), "cut\nfree\n")
    equal(runs(SECOND, "ceph-mds"), [])
    writes(*STORING)
    script("kill", FOURTH)
    soon("it is removed", lambda: on(FIRST, "podmesh storage disable machine-4 2>&1"))
    on(FIRST, "podmesh members remove machine-4")
    enable(SECOND)
    says("is healthy")
    writes(*STORING)


@check
def two_storage_nodes_are_lost():
    script("kill", SECOND, THIRD)
    soon("the API is back", lambda: on(FIRST, "podmesh recover --yes 2>&1"))
    on(FIRST, "podmesh storage recover --yes")
    kubectl("delete pods machine-2 machine-3 --force --ignore-not-found")
    writes(FIRST)
    soon("the keys are new", lambda: "removed server" not in on(FIRST, "podmesh storage status"))


@check
def a_disk_is_read_without_podmesh():
    volume = handle("files")
    inside(FIRST, "seq 900000 >/part/long")
    delete_pods()
    on(FIRST, "podmesh storage export files files.tar")
    stop(FIRST)
    for program in "ceph-mds", "ceph-osd", "ceph-mon":
        on(FIRST, f"kill {runs(FIRST, program)[0]}")
        soon(f"{program} ends", lambda name=program: not runs(FIRST, name))
    guide = (ROOT / "docs/guides/replicated-storage.md").read_text()
    example = next(part for part in guide.split("\n\n") if "    ceph-mds " in part)
    example = example.replace("cephfs-…", volume).replace("node1", FIRST.name)
    on(FIRST, f"exec >rescue.log 2>&1\n{example}")
    on(FIRST, "seq 900000 | cmp - files/part/long; umount files")


@check
def all_disks_are_lost():
    script("kill", FIRST)
    script("start", FIRST)
    says("with one storage node")
    on(
        FIRST,
        """echo correct-horse-battery >passphrase
        podmesh snapshot save last.snapshot --passphrase-file passphrase
        cp /etc/podmesh/config.yaml .
        podmesh reset --yes --force --delete-volumes
        cp config.yaml /etc/podmesh
        podmesh snapshot restore last.snapshot --passphrase-file passphrase
        podmesh up
        podmesh storage recover --start-over --yes""",
    )
    Path(os.environ["KUBECONFIG"]).write_text(on(FIRST, "podmesh kubeconfig"))
    enable(FIRST)
    event("VolumeDataLost", "default/files")
    on(FIRST, "podmesh storage import files files.tar")
    pod(FIRST)
    writes(FIRST)


@check
def a_writer_of_many_files_frees_the_metadata_servers_cache():
    def caps():
        sessions = json.loads(on(FIRST, f"sleep 1; ceph {CONF} tell mds.shared:0 session ls"))
        return max(one["num_caps"] for one in sessions)

    root = on(FIRST, "pgrep --oldest --uid 1001").strip()
    # Open files exceed mds_max_caps_per_client on a host of any speed.
    code = f"""import os
os.mkdir("/proc/{root}/root/data/many")
names = [f"/proc/{root}/root/data/many/{{number}}" for number in range(6000)]
for file in [os.open(name, os.O_CREAT | os.O_WRONLY) for name in names]:
    os.write(file, b"1")"""
    on(FIRST, f"prlimit --nofile=8192 python3 -c '{code}'")
    soon("the client releases its caps", lambda: caps() <= 4096)
    equal(inside(FIRST, "cat /data/many/* | wc -c"), "6000\n")


@check
def the_last_volume_takes_the_metadata_server_along():
    expect("last copy" in on(FIRST, "! podmesh storage disable --force 2>&1"))
    volume = handle("files")

    def remains():
        objects = on(FIRST, f"rados {CONF} --pool shared-data --namespace {volume} ls")
        return bool(objects), volume in on(FIRST, f"ceph {CONF} auth ls")

    expect(all(remains()) and runs(FIRST, "ceph-mds"))
    delete_pods()
    kubectl("delete pvc files")
    try:
        soon("it stops", lambda: not runs(FIRST, "ceph-mds"))
    except AssertionError:
        print(kubectl("describe pv"))
        logs = "/run/podmesh/ceph/*.pid /var/log/podmesh.log /var/log/podmesh-ceph-mds.log"
        print(on(FIRST, f"ps axo pid,etime,stat,comm; rbd {CONF} ls; tail -n 40 {logs}"))
        raise
    equal(remains(), (False, False))
    on(FIRST, "podmesh storage disable")


if __name__ == "__main__":
    run()
