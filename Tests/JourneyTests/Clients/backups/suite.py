"""Backups of local PVCs on two installed nodes, judged by the data that comes back."""

import json
import os
import sqlite3
import subprocess
import time
from contextlib import closing
from itertools import pairwise

import rehearsal
import workers
from checks import check, equal, eventually, expect, run
from kubectl import Kubectl
from machines import Machine
from scene import (
    BACK_UP,
    HOME,
    IDLE,
    NODE,
    PASSWORD,
    SPARE,
    Scene,
    conda,
    configure,
    contents,
    deploy,
    directory,
    join_spare,
    kubectl,
    listing,
    manifests,
    reset_spare,
    restored_copy,
    scale,
    script,
    shell,
    spoil_largest_pack,
    wait_for_event,
)

PYTHON = ["/usr/bin/python3", "-uc"]
# 100 MB in WAL mode, ten commits a second, and a checkpoint every few seconds.
SQLITE = """
import random, sqlite3, time
db = sqlite3.connect("db")
db.execute("PRAGMA journal_mode = WAL")
db.execute("CREATE TABLE t (id INTEGER PRIMARY KEY, balance, key, pad)")
db.execute("CREATE INDEX keys ON t (key)")
db.executemany("INSERT INTO t VALUES (?, 0, random(), randomblob(970))", zip(range(100_000)))
db.commit()
print("ready")
while True:
    print(time.time())
    transfers = [(amount, random.randrange(100_000)) for amount in [1, -1] * 10]
    db.executemany("UPDATE t SET balance = balance + ?, key = random() WHERE id = ?", transfers)
    db.commit()
    time.sleep(0.1)
"""
POSTGRES = """for directory in /usr/lib/postgresql/*/bin; do PATH=$directory:$PATH; done
    export PGDATA=/data/pg PGHOST=/tmp PGUSER=postgres
    [ -d pg ] || { initdb --username postgres --data-checksums --no-sync; is_new=true; }
    rm -f pg/postmaster.pid
    pg_ctl start -o '-k /tmp -c max_wal_size=32MB -c min_wal_size=32MB'
    [ "$is_new" ] || exec sleep 9999
    pgbench --initialize --scale 4; echo loaded; pgbench --time 9999"""
# It counts in a mapped file and in a directory that it moves, and replaces files all over a tree.
SCATTERED = """
import itertools, mmap, os, time
for n in range(3000):
    os.makedirs(f"cold/{n % 100}", exist_ok=True)
    open(f"cold/{n % 100}/{n}", "w").write(str(n))
os.mkdir("at-0")
open("mapped", "wb").write(bytes(8))
mapped = mmap.mmap(os.open("mapped", os.O_RDWR), 8)
print("ready")
for n in itertools.count(1):
    open(f"cold/{n % 100}/new-{n}", "w").close()
    os.rename(f"at-{n - 1}", f"at-{n}")
    mapped[:] = n.to_bytes(8, "big")
    time.sleep(0.05)
"""
# It adds a file a second to 50,000, and counts them elsewhere.
CROWDED = """
import itertools, os, threading, time
def clock():
    while True:
        print(time.time())
        time.sleep(0.05)
os.mkdir("mail")
for n in range(50_000):
    open(f"mail/{n}", "w").close()
print("ready")
threading.Thread(target=clock).start()
for n in itertools.count(50_000):
    open(f"mail/{n}", "w").close()
    open(f"count-{n}", "w").close()
    time.sleep(1)
"""


@check
def sqlite():
    with Scene():
        deploy(*PYTHON, SQLITE)
        for _ in range(int(os.environ.get("BACKUP_RUNS", "2"))):
            start = time.time()
            shell(BACK_UP)
            commits = [t for t in map(float, kubectl("logs", "app-0").split()[1:]) if t > start]
            with closing(sqlite3.connect(restored_copy() / "db")) as db:
                equal(db.execute("PRAGMA integrity_check").fetchall(), [("ok",)])
                equal(db.execute("SELECT count(*), sum(balance) FROM t").fetchone(), (100_000, 0))
            # For `bench pause`: the application's longest wait, beyond its own sleep.
            print("pause", round(max(b - a for a, b in pairwise(commits)) * 1000) - 100)
        expect(int(listing()["backups"][-1]["size"]) > 100_000_000)


@check
def postgres():
    with Scene():
        deploy("sh", "-ec", POSTGRES)
        eventually("pgbench runs", lambda: "loaded" in kubectl("logs", "app-0"), within=180)
        time.sleep(5)
        shell(BACK_UP)
        scale(0)
        shell("podmesh backup restore --pvc data --yes", says="is restored")
        scale(1)
        query = """SELECT count(*), sum(abalance), (SELECT sum(tbalance) FROM pgbench_tellers),
            (SELECT sum(bbalance) FROM pgbench_branches), (SELECT sum(delta) FROM pgbench_history)
            FROM pgbench_accounts"""
        psql = f"/usr/lib/postgresql/*/bin/psql -h /tmp -U postgres -Atc '{query}'"
        row = eventually("it responds", lambda: kubectl("exec", "app-0", "--", "sh", "-c", psql))
        count, *sums = map(int, row.split("|"))
        expect(count == 400_000 and len(set(sums)) == 1, row)


@check
def scattered_writes():
    with Scene():
        deploy(*PYTHON, SCATTERED)
        shell(BACK_UP)
        copy = restored_copy()
        counts = [
            len(list(copy.glob("cold/*/new-*"))),
            *(int(path.name[3:]) for path in copy.glob("at-*")),
            int.from_bytes((copy / "mapped").read_bytes(), "big"),
        ]
        expect(len(counts) == 3 and counts[0] >= counts[1] >= counts[2] >= counts[0] - 1, counts)
        expect(all((copy / f"cold/{n % 100}/{n}").read_text() == str(n) for n in range(3000)))


@check
def crowded_directory():
    with Scene():
        deploy(*PYTHON, CROWDED)
        shell(BACK_UP)
        times = map(float, kubectl("logs", "app-0").split()[1:])
        pause = max(b - a for a, b in pairwise(times))
        expect(pause < 1, f"the Pod stood still for {pause:.2f} s")
        copy = restored_copy()
        files = {int(path.name) for path in copy.glob("mail/*")}
        equal(files, set(range(len(files))))
        expect(len(files) - 50_000 - len(list(copy.glob("count-*"))) in (0, 1), len(files))


def during_pause(script):
    """`thawed` waits for the end of the pause."""
    backup = subprocess.Popen(Machine(NODE).line(f"{BACK_UP} >/dev/null 2>&1"))
    steps = f"""daemon=$(pgrep --oldest --full '^podmesh run')
        until read -r uid </run/podmesh/backup/paused; [ "$uid" ]; do sleep 0.01; done 2>/dev/null
        cd /sys/fs/cgroup
        state="freezer/*/*/*$uid/freezer.state */*/*$uid/cgroup.events"
        frozen="grep -qsE 'FROZEN|frozen 1' $state"
        thawed() {{ timeout 30 sh -c "while $frozen; do sleep 0.1; done"; }}
        until eval "$frozen"; do :; done
        {script}"""
    shell(steps, HOME)
    backup.wait(400)
    shell("podmesh up", HOME)


def keep_mounted(path, during):
    steps = f"mkdir -p {path}; mount --bind {path} /mnt; {during}"
    return subprocess.Popen(Machine(HOME).line(f"unshare -m sh -ec '{steps}'"))


@check
def pause():
    with Scene() as scene:
        # So many changed files make the pause long enough to catch.
        busy = "while :; do seq 4000 | xargs touch; date >>log; echo ready; sleep 0.1; done"
        probe = {"exec": {"command": ["true"]}, "periodSeconds": 1, "timeoutSeconds": 9}
        deploy("sh", "-c", busy, livenessProbe=probe | {"failureThreshold": 1})
        configure(pauseSeconds="300")
        child = "--parent $daemon --exact sh"
        during_pause(f'pkill -STOP {child}; sleep 12; eval "$frozen"; pkill -CONT {child}')
        during_pause("kill -KILL $daemon; thawed")
        configure(pauseSeconds=None)
        during_pause("kill -STOP $daemon; thawed; kill -CONT $daemon")
        expect("pause was too short" in listing()["status"][0]["status"], listing())
        equal(kubectl.get("pod", "app-0")["status"]["containerStatuses"][0]["restartCount"], 0)

        kubectl("annotate", "pvc", "data", "podmesh.io/backup-pause=false")
        shell(BACK_UP, fails=True, says="is turned off")
        shell("podmesh doctor || :", says="default/data is not sound")
        # It stands for a container that is slow to end after its Pod has gone.
        volume = f"/var/lib/podmesh/volumes/{directory().name}"
        user = keep_mounted(volume, "sleep 27; ls /mnt/log")
        # A tenant can give a subPath any name.
        namesake = keep_mounted(f"/var/lib/tenant/{directory().name}", "sleep 60")
        scale(0)
        shell("podmesh backup restore --pvc data --yes", fails=True, says=f"has {volume} mounted")
        shell("podmesh backup restore --pvc data --yes", says="podmesh backup accept")
        equal((user.wait(30), namesake.poll()), (0, None))
        scale(1)
        wait_for_event("is waiting to be restored")
        scene.follow("backup accept", "--pvc data")
        eventually("the Pod starts", lambda: "ready" in kubectl("logs", "app-0"))


@check
def missing_disk():
    with Scene():
        deploy(*IDLE)
        volume = directory()
        (volume / "file").write_text("data" * 100)
        shell("podmesh backup now", says="on this node's own disk")
        stamp = volume.with_name(f".{volume.name}.stamp")
        first_stamp = stamp.read_text()
        away = volume.rename(volume.with_name("away"))
        # Neither a container's restart nor a boot creates it again.
        shell("pkill -KILL --full '^sleep 9999'", HOME)
        wait_for_event(f"{volume.name} is missing")
        script("kill", HOME)
        script("start", HOME)
        wait_for_event("FailedMount")
        advice = [
            e["message"] for e in kubectl.get("events")["items"] if "is missing" in e["message"]
        ]
        expect(advice and all(text.endswith('podmesh.io/created-"') for text in advice), advice)
        # As where the volume has a disk of its own.
        volume.mkdir()
        shell(BACK_UP, fails=True, says="unknown, empty directory")
        kubectl("exec", "app-0", "--", "true", code=1)
        kubectl("annotate", "pv", volume.name, "podmesh.io/created-")
        eventually("it starts empty", lambda: kubectl("exec", "app-0", "--", "ls") == "")
        shell(BACK_UP, says="shrunk from 400 to 0")
        shell("podmesh backup accept --pvc data")
        equal(listing()["status"][0]["status"], "ok")

        away.rename(volume)
        stamp.write_text(first_stamp)
        shell(BACK_UP, says="older copy of the volume")
        scale(0)
        kubectl("delete", "pvc", "data")
        eventually("nothing is left", lambda: not list(volume.parent.glob(f"*{volume.name}*")))
        shell("podmesh backup restore --pvc data --yes")
        metadata = kubectl.get("pvc", "data")["metadata"]
        equal((metadata["labels"], metadata["annotations"]["note"]), ({"app": "app"}, "kept"))


@check
def damage():
    with Scene() as scene:
        deploy(*IDLE)
        volume = directory()
        for number in range(50):
            (volume / f"file: {number}").write_bytes(os.urandom(100_000))
        files = contents(volume)
        shell("podmesh backup now")
        spoil_largest_pack(scene)
        # Tonight's check is due, and reads the only part.
        configure(verifyDays="1")
        patch = json.dumps({"data": {"verifiedAt": "2020-01-01T00:00:00Z"}})
        Kubectl("kube-system")("patch", "configmap", "podmesh-backup", "--patch", patch)
        wait_for_event("the repository is damaged")
        shell("podmesh backup check", fails=True, says="has not read")
        shell("podmesh doctor", fails=True, says="podmesh backup repair")
        shell(BACK_UP, fails=True, says="needs data that is damaged")

        scale(0)
        shell("podmesh backup restore --pvc data --yes", fails=True, says="--partial")
        shell("podmesh backup repair --yes", fails=True, says="is being restored")
        kubectl("annotate", "pvc", "data", "podmesh.io/restoring-")
        expect(contents(volume) == files)
        scene.follow("--partial", "--yes")
        rest = directory("data-rest")
        (lost,) = set(files) - set(contents(rest))
        expect(contents(rest).items() < files.items())
        expect((rest / "podmesh-damaged-files.txt").read_text().startswith(f"{lost}: "))
        scene.follow("backup accept")

        # No backup can bring this file back, so those that had it are given up.
        (volume / lost).unlink()
        scene.follow("backup repair", "--yes", says="the backup of default/data")
        scene.follow("--read-data")
        equal(listing()["status"][0]["status"], "ok")
        expect(contents(restored_copy()) == contents(volume))


@check
def lost_metadata():
    with Scene() as scene:
        shell("podmesh backup now")
        next(scene.repository.glob("snapshots/*")).write_bytes(os.urandom(400))
        # As on a new machine, whose cache has no copy of the file.
        source = "--repository $PWD/repository --credentials backup-credentials"
        shell(f"cd {scene.inside}; podmesh backup list {source}", says="is unreadable")
        shell("podmesh backup check", fails=True, says="is damaged")
        next(scene.repository.glob("index/*")).write_bytes(os.urandom(400))
        shell("podmesh backup repair --yes", says="damaged: snapshots/")
        for snapshot in scene.repository.glob("snapshots/*"):
            snapshot.unlink()
        shell("podmesh doctor || :", says="cluster is missing from the repository")


@check
def failed_removal():
    with Scene() as scene:
        deploy(*IDLE)
        shell("podmesh backup now")
        scale(0)
        kubectl("delete", "pvc", "data")
        forget = "podmesh backup forget --pvc data --yes"
        snapshots = scene.repository / "snapshots"
        subprocess.run(["chattr", "+i", *snapshots.iterdir()], check=True)
        try:
            shell(forget, fails=True, says="remove")
            shell("podmesh backup list", says="deletion is pending for 1 of its backups")
        finally:
            subprocess.run(["chattr", "-i", *snapshots.iterdir()], check=True)
        expect("default/data" in scene.restic("snapshots", "--no-lock"))
        shell(forget)
        expect("pending" not in shell("podmesh backup list"))
        expect("default/data" not in scene.restic("snapshots", "--no-lock"))


@check
def full_disk():
    with Scene() as scene:
        volumes = "/var/lib/podmesh/volumes"
        # Beyond the 256 MiB that a restore leaves free, it has room for the data only once.
        shell(f"mkdir -p {volumes}; mount -t tmpfs -o size=286m small {volumes}", HOME)
        try:
            deploy("sh", "-c", "head -c 20000000 /dev/urandom >file; echo ready; sleep 9999")
            scale(0)
            shell(BACK_UP)
            digest = f"sha256sum {volumes}/*/file"
            before = shell(digest, HOME)
            shell(f"echo more | tee -a {volumes}/*/file", HOME)
            # An erasure that waited for this mount would miss a cancellation meanwhile.
            volume = shell(f"dirname {volumes}/*/file", HOME).strip()
            user = keep_mounted(volume, "sleep 14; ls /mnt/file")
            shell("podmesh backup restore --pvc data --yes", fails=True, says="mounted; stop its")
            equal(user.wait(30), 0)
            shell(f"grep --quiet more {volumes}/*/file", HOME)
            shell("podmesh backup restore --pvc data --yes")
            equal(shell(digest, HOME), before)
            spoil_largest_pack(scene)
            shell("podmesh backup restore --pvc data --yes", fails=True, says="data is intact")
            equal(shell(digest, HOME), before)
        finally:
            shell(f"umount --lazy {volumes}", HOME)


@check
def passwords():
    with Scene() as scene:
        shell("podmesh backup now")
        scene.follow("key passwd")
        expect((scene.credentials / "RESTIC_PASSWORD").read_bytes() != PASSWORD)
        shell("podmesh backup now")
    # 0.16.0 has created its repositories so.
    scene = Scene()
    (scene.home / "altered").write_text(PASSWORD.decode(errors="replace"))
    scene.restic("init", password_file=scene.home / "altered")
    with scene:
        shell("podmesh backup now")


def delete_and_restore_shop(scene):
    shop = Kubectl("shop")
    eventually("it runs", lambda: shop("exec", "app-0", "--", "tee", "orders") == "")
    shell("podmesh backup now")
    shop("delete", "namespace", "shop")
    shell("podmesh backup now")
    scene.follow("--namespace shop", "--yes", says="shop/data is restored")
    eventually("it starts on its data", lambda: equal(shop("logs", "app-0"), "orders\n"))


def restore_one_secret(scene):
    shop = Kubectl("shop")
    may_read = ["auth", "can-i", "get", "secrets", "--as=alice"]
    shop(*may_read)
    shop("create", "secret", "generic", "db")
    shop("create", "configmap", "other")
    shell("podmesh backup now")
    shop("delete", "rolebinding/alice", "secret/db", "configmap/other")
    text = scene.follow("--namespace shop", "--yes")
    shop(*may_read, code=1)
    created, left_out = text.split("LEFT OUT")[:2]
    expect("Secret/db" in created and "RoleBinding/alice" in left_out, text)
    shop("delete", "secret/db", "configmap/other")
    # The newest backup lacks them all.
    shell("podmesh backup now")
    scene.follow("--only secret/db", "--yes", says="the 1 that")
    shop("get", "secret/db")
    shop("get", "configmap/other", code=1)
    scene.follow("--only secret/db", "secret/typo", fails=True, says="has no backup with")
    scene.follow("--only secret/db", "rolebinding/alice --yes")
    shop(*may_read)


@check
def namespace():
    with Scene() as scene:
        shop = Kubectl("shop")
        apply = ["apply", "--server-side", "--filename=-"]
        shop("create", "namespace", "shop")
        shop(*apply, stdin=manifests(["sh", "-c", "ls; sleep 9999"]))
        shop("create", "service", "nodeport", "app", "--tcp=80")
        shop("create", "secret", "generic", "owned")
        owner = {"apiVersion": "v1", "kind": "Service", "name": "app"}
        service = shop.get("service", "app")
        patch = {"metadata": {"ownerReferences": [owner | {"uid": service["metadata"]["uid"]}]}}
        shop("patch", "secret", "owned", "--patch", json.dumps(patch))
        shop("patch", "sa", "default", "--patch", '{"imagePullSecrets": [{"name": "owned"}]}')
        shop("create", "rolebinding", "alice", "--clusterrole=edit", "--user=alice")
        delete_and_restore_shop(scene)
        restore_one_secret(scene)
        scene.follow("--namespace shop", "--yes", says="the 0 that are missing")
        restored = shop.get("service", "app")
        equal(restored["spec"], service["spec"])
        owners = shop.get("secret", "owned")["metadata"]["ownerReferences"]
        equal(owners, [owner | {"uid": restored["metadata"]["uid"]}])
        equal(shop.get("sa", "default")["imagePullSecrets"], [{"name": "owned"}])
        shop(*apply, stdin=manifests(IDLE))

        volume = shop.get("pvc", "data")["spec"]["volumeName"]
        policy = '{"spec": {"persistentVolumeReclaimPolicy": "Retain"}}'
        shop("patch", "pv", volume, "--patch", policy)
        shell("podmesh backup now")
        eventually("it runs", lambda: shop("exec", "app-0", "--", "tee", "newer") == "")
        shop("delete", "namespace", "shop")
        scene.follow("--namespace shop", "--yes", says="retained volume")
        eventually("it has the newer data", lambda: shop("exec", "app-0", "--", "ls", "newer"))
        shop("delete", "namespace", "shop")
        shell("podmesh backup restore --namespace none", fails=True, says="has no backup")


@check
def helm():
    with Scene() as scene:
        chart = scene.home / "chart"
        (chart / "templates").mkdir(parents=True)
        (chart / "Chart.yaml").write_text("{apiVersion: v2, name: shop, version: 1.0.0}")
        command = ["sh", "-c", "ls; sleep 99{{ .Release.Revision }}"]
        (chart / "templates/all.yaml").write_text(manifests(command))
        line = [conda("kubernetes-helm=4.2.0", "helm"), "--namespace=shop"]
        subprocess.run([*line, "install", "--create-namespace", "shop", chart], check=True)
        delete_and_restore_shop(scene)
        subprocess.run([*line, "upgrade", "--wait", "shop", chart], check=True)
        Kubectl("shop")("exec", "app-0", "--", "sh", "-c", "ls; ps", out="orders.*sleep 992")
        kubectl("delete", "namespace", "shop")


@check
def copies():
    with Scene() as scene:
        # The spare's file names a setting, which must outlast its reinstallation.
        shell("echo 'restic: {keepLast: 9}' >>/etc/podmesh/config.yaml", SPARE)
        shell("while pkill --full '^podmesh run'; do sleep 0.5; done; podmesh up", SPARE)
        settings = ["get", "configmap", "podmesh-settings", "--output=yaml"]
        eventually("it is set", lambda: Kubectl("kube-system")(*settings, out="keepLast"))
        reset_spare()
        deploy("sh", "-c", "echo ready; cat file; sleep 9999")
        restore_on_spare(scene)
        join_spare()
        time.sleep(3)
        Kubectl("kube-system")(*settings, out='keepLast: "9"')


def restore_on_spare(scene):
    def wait_for(text):
        eventually(text, lambda: shell("kubectl logs app-0", SPARE, says=text), within=180)

    options = f"--yes --name {NODE}"
    (directory() / "file").write_text("winter\n")
    shell("podmesh backup now")
    before = scene.files()
    scene.follow("--rehearse", options, node=SPARE)
    wait_for("winter")
    shell("podmesh backup now", SPARE, fails=True, says="rehearsal")
    reset_spare()
    equal(scene.files(), before)

    (directory() / "file").write_text("summer\n")
    shell("podmesh backup now")
    scene.follow("--cluster --repository", options, node=SPARE)
    wait_for("summer")
    shell("cat /var/lib/podmesh/volumes/*.before-*/file", SPARE, says="winter")
    shell("podmesh backup now; podmesh reset --yes --delete-volumes", SPARE)

    snapshot = f"{scene.inside}/snapshot --passphrase-file {scene.inside}/phrase"
    (scene.home / "phrase").write_text("twelve bytes or more")
    shell(f"podmesh snapshot save {snapshot}")
    shell(f"podmesh snapshot restore {snapshot}; podmesh up", SPARE)
    shell("podmesh backup now", SPARE, fails=True, says="is missing")
    reset_spare()
    choices = scene.follow("--cluster --repository", options, node=SPARE, fails=True)
    equal((choices.count("written by"), choices.count("a copy or successor")), (3, 2))
    expect(Machine(NODE).record()["address"] in choices, choices)
    reset_spare()


for each in [rehearsal.safeguards, *workers.CHECKS]:
    check(each)
run()
