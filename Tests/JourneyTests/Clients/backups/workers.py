"""What differs for a PVC on a worker. The spare machine becomes one for these checks."""

import io
import json
import os
import stat
import subprocess
import tarfile
from pathlib import Path

from checks import equal, eventually, expect
from machines import Machine
from scene import (
    BACK_UP,
    IDLE,
    NODE,
    ON_WORKER,
    SPARE,
    Scene,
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

RESTORE = "podmesh backup restore --pvc data --yes"


def create_claim(name, node):
    text = manifests(IDLE, node).split("---")[0].replace("name: data", f"name: {name}")
    kubectl("apply", "--filename=-", stdin=text)
    eventually("it is bound", lambda: directory(name))


def set_hooks(**scripts):
    hooks = [
        f"{phase}.hook.backup.velero.io/command={json.dumps(['sh', '-c', text])}"
        for phase, text in scripts.items()
    ]
    kubectl("annotate", "--overwrite", "pod", "app-0", *hooks)


def fill(volume):
    (volume / "directory").mkdir(0o750)
    file = volume / "directory" / os.fsdecode(b"caf\xe9\n")
    file.write_bytes(os.urandom(3_000_000))
    os.chown(file, 5, 6)
    file.chmod(0o6751)
    os.setxattr(file, "user.note", b"kept")
    os.link(file, volume / "hard")
    (volume / "soft").symlink_to("/etc")
    os.mkfifo(volume / "fifo")
    with (volume / "sparse").open("wb") as sparse:
        sparse.truncate(20_000_000)


def describe(volume):
    def facts(path):
        status = path.lstat()
        common = (status.st_mode, status.st_uid, status.st_gid, status.st_nlink)
        if not stat.S_ISREG(status.st_mode):
            return (*common, path.is_symlink() and path.readlink())
        is_sparse = status.st_blocks * 512 < status.st_size / 2
        return (*common, status.st_mtime_ns, hash(path.read_bytes()), os.listxattr(path), is_sparse)

    return {path.relative_to(volume): facts(path) for path in [volume, *volume.rglob("*")]}


def worker():
    with Scene() as scene:
        deploy(*IDLE)
        volume = directory()
        fill(volume)
        set_hooks(pre="touch between", post="rm between")
        files = describe(volume)
        shell(BACK_UP, says=f"running on {NODE}")
        equal(describe(volume), files)
        equal(listing()["backups"][-1]["consistency"], "hooks")

        # The restore that the Event advises.
        scale(0)
        volume.rename(scene.home / "lost")
        scale(1)
        wait_for_event("podmesh backup restore")
        scale(0)
        shell(RESTORE, says="is restored")
        scale(1)
        eventually("it starts", lambda: kubectl("exec", "app-0", "--", "rm", "between") == "", 150)
        equal(describe(volume), files)

        scale(0)
        create_claim("new", SPARE)
        shell(f"cd {scene.inside}; podmesh storage export data a.tar; gzip -1 a.tar")
        shell(f"podmesh storage import new {scene.inside}/a.tar.gz")
        equal(describe(directory("new")), files)
        shell(f"podmesh storage import new {scene.inside}/a.tar.gz", fails=True, says="been used")


def check_confinement(scene):
    outside = scene.home / "outside"
    outside.write_text("untouched")
    target = f"{scene.inside}/outside"
    with tarfile.open(scene.home / "links.tar", "w") as archive:
        for name, kind, link in [
            ("plain", tarfile.REGTYPE, ""),
            ("link", tarfile.SYMTYPE, scene.inside),
            ("link/outside", tarfile.REGTYPE, ""),
            ("hard", tarfile.LNKTYPE, target),
            (target, tarfile.REGTYPE, ""),
        ]:
            member = tarfile.TarInfo(name)
            member.type, member.linkname = kind, link
            archive.addfile(member, io.BytesIO())
    for node in [NODE, SPARE]:
        create_claim(node, node)
        shell(f"podmesh storage import {node} {scene.inside}/links.tar", fails=True, says="tar has")
    expect((directory(NODE, NODE) / "plain").exists() and not directory(SPARE).exists())
    equal((outside.read_text(), outside.stat().st_nlink), ("untouched", 1))


def worker_files():
    with Scene() as scene:
        deploy(*IDLE)
        fill(directory())
        files = describe(directory())
        kubectl("annotate", "pvc", "data", "podmesh.io/backup-limit=1Mi")
        shell(BACK_UP, fails=True, says="has sent over 1Mi")
        equal(listing()["backups"], [])
        scale(0)
        shell(f"podmesh storage export data {scene.inside}/a.tar", fails=True, says="sent over")
        kubectl("annotate", "pvc", "data", "podmesh.io/backup-limit-")
        shell(BACK_UP)
        dump = "restic --no-cache -r repository -p backup-credentials/RESTIC_PASSWORD dump"
        name = listing()["backups"][-1]["id"]
        shell(f"cd {scene.inside}; {dump} {name} volume.tar | tar -t", says="./hard")

        # To a server, and from its backup to the worker again.
        create_claim("there", NODE)
        shell(f"{RESTORE} --as there; podmesh backup now --pvc there")
        equal(describe(directory("there", NODE)), files)
        create_claim("back", SPARE)
        shell("podmesh backup restore --pvc there --as back --yes")
        equal(describe(directory("back")), files)
        check_confinement(scene)

        # Only root on a server reaches the volumes.
        curl = "curl -ski --http1.1 -m 3 -H 'connection: upgrade' -H 'upgrade: podmesh-volume'"
        path = f"podmesh/v1/volume?{SPARE}"
        socket = "--unix-socket /var/lib/podmesh/podmesh.sock http://podmesh"
        shell(f"{curl} {socket}/{path} || :", says="HTTP/1.1 101")
        for node in [NODE, SPARE]:
            shell(f"{curl} https://{Machine(node).record()['address']}:6443/{path}", says=" 404 ")


def worker_damage():
    with Scene() as scene:
        deploy(*IDLE)
        for number in range(120):
            (directory() / f"file: {number}").write_bytes(os.urandom(100_000))
        files = contents(directory())
        shell(BACK_UP)
        spoil_largest_pack(scene)
        scale(0)
        shell(RESTORE, fails=True, says="old data is intact")
        kubectl("annotate", "pvc", "data", "podmesh.io/restoring-")
        expect(contents(directory()) == files)
        scene.follow("--partial", "--yes")
        rest = contents(directory("data-rest"))
        lines = (directory("data-rest") / "podmesh-damaged-files.txt").read_text().splitlines()
        expect(rest and rest.items() < files.items(), len(rest))
        equal({line.rpartition(": ")[0] for line in lines} - {"./"}, set(files) - set(rest))
        scene.follow("backup accept")
        scene.follow("backup repair", "--yes")
        expect(contents(restored_copy()) == files)


def interrupt_backup(node, signal):
    between = directory() / "between"
    backup = subprocess.Popen(Machine(NODE).line(f"{BACK_UP} >/dev/null 2>&1"))
    eventually("the pre hook runs", between.exists)
    shell(f"pkill -{signal} --full '^podmesh run'", node)
    if node == SPARE:
        expect(backup.wait(100) != 0)
        shell("while pgrep --full '^podmesh run'; do sleep 0.2; done; podmesh up", node)
    eventually("the post hook runs", lambda: not between.exists())
    backup.wait(100)
    shell("podmesh up", node)


def worker_outages():
    with Scene():
        deploy(*IDLE)
        (directory() / "file").write_bytes(os.urandom(30_000_000))
        set_hooks(pre="touch between; false", post="rm between")
        shell(BACK_UP, fails=True, says="pre hook of Pod app-0 failed")
        expect(not (directory() / "between").exists())
        set_hooks(pre="touch between; sleep 4")
        for node, signal in [(NODE, "KILL"), (SPARE, "KILL"), (SPARE, "TERM")]:
            interrupt_backup(node, signal)
        equal(listing()["backups"], [])
        shell(BACK_UP)

        # The worker loses its power in the middle of a restore.
        files = contents(directory())
        scale(0)
        (directory() / "file").write_text("newer")
        restore = subprocess.Popen(Machine(NODE).line(f"{RESTORE} >/dev/null 2>&1"))
        shell(
            "until [ -d /var/lib/podmesh/volumes/pvc-restoring ]; do sleep 0.01; done\n"
            "pkill -STOP --full '^podmesh run'",
            SPARE,
        )
        script("kill", SPARE)
        equal(contents(directory()), {"file": b"newer"})
        script("start", SPARE)
        eventually("it is repeated", lambda: contents(directory()) == files, within=200)
        restore.wait(100)
        eventually("it ends", lambda: equal(listing()["status"][0]["status"], "ok"))

        reset_spare()
        shell("podmesh backup now", says=f"its node {SPARE} is gone")
        join_spare()


def worker_disaster():
    with Scene() as scene:
        deploy(*IDLE)
        (scene.home / "file").write_text("old")
        shell(f"cd {scene.inside}; tar -cf a.tar file")
        for name, node in [("unsaved", SPARE), ("lost", SPARE), ("moved", NODE)]:
            create_claim(name, node)
            shell(f"podmesh storage import {name} {scene.inside}/a.tar")
        kubectl("annotate", "pvc", "unsaved", "podmesh.io/backup=false")
        shell("podmesh backup now")
        (directory() / "file").write_text("newer")
        directory("lost").rename(scene.home / "lost")

        # The server comes back under another name, so its PVC needs another node.
        replace_server(lambda: scene.follow("--cluster --repository", "--yes --name other"))
        kubectl("cordon", "other")
        kubectl("delete", "node", NODE)
        volumes = [{"name": "data", "persistentVolumeClaim": {"claimName": "moved"}}]
        spec = json.dumps({"spec": {"volumes": volumes, "terminationGracePeriodSeconds": 0}})
        kubectl("run", "user", "--image=busybox", f"--overrides={spec}", "--", *IDLE)
        eventually("all are back", lambda: "restore:" not in shell("podmesh backup list"), 180)
        for name in ["unsaved", "lost", "moved"]:
            equal(contents(directory(name)), {"file": b"old"})
        read = ["exec", "app-0", "--", "cat", "file"]
        eventually("it runs on its data", lambda: equal(kubectl(*read), "newer"), within=180)
        shell("podmesh backup now")
    replace_server(lambda: shell("podmesh up"))


def replace_server(start):
    shell("pkill -KILL --full '^podmesh run'")
    shell("podmesh reset --yes --force --delete-volumes; rm -f /etc/podmesh/config.yaml*")
    start()
    Path(os.environ["KUBECONFIG"]).write_text(shell("cat /etc/podmesh/kubeconfig"))
    reset_spare()
    if ON_WORKER and SPARE in kubectl("get", "nodes"):
        line = shell("podmesh up | grep -- --join").splitlines()[-1]
        shell(line, SPARE, fails=True, says="was a worker")
    join_spare()


CHECKS = [worker, worker_files, worker_damage, worker_outages, worker_disaster]
