"""Backups, exports and class names of replicated volumes. Each check builds on those before it."""

import json
import os
import struct

from checks import check, equal, eventually, expect, run
from scene import IDLE, NODE, SPARE, Kubectl, Scene, kubectl, shell, wait_for_event
from scene import script as power
from workers import replace_server

RBD = "rbd --conf /var/lib/podmesh/ceph/ceph.conf"
ENABLE = "podmesh storage enable"
FILES = """
    mkdir -p tree/empty; cd tree; head -c 3000000 /dev/urandom >random; echo text >file
    ln file hard; ln -s /etc link; mkfifo pipe; chown 5:6 file; chmod 4750 file; sync random file
"""
FINGERPRINT = "cd tree; stat -c '%n %F %a %u:%g' *; stat -c '%h %Y' file; md5sum random file"
shop = Kubectl("shop")


def create(kind, name, spec):
    manifest = {
        "apiVersion": "v1",
        "kind": kind,
        "metadata": {"name": name},
        "spec": spec,
    }
    shop("create", "--filename=-", stdin=json.dumps(manifest))


def create_claim(name, size="64Mi", mode="ReadWriteMany", **fields):
    spec = {"accessModes": [mode], "resources": {"requests": {"storage": size}}, **fields}
    create("PersistentVolumeClaim", name, spec | {"storageClassName": "longhorn"})
    if mode == "ReadWriteMany":
        shop("annotate", "pvc", name, "podmesh.io/allow-ceph-fuse=true")


def start(claim, node=SPARE, name=None, is_block=False):
    container = {
        "name": "main",
        "image": "busybox",
        "command": IDLE,
        "workingDir": "/data",
    }
    use = {"volumeMounts": [{"name": "data", "mountPath": "/data"}]}
    if is_block:
        use = {"volumeDevices": [{"name": "data", "devicePath": "/disk"}]}
    spec = {
        "nodeSelector": {"kubernetes.io/hostname": node},
        "terminationGracePeriodSeconds": 1,
        "containers": [container | use],
        "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": claim}}],
    }
    create("Pod", name or claim, spec)
    wait_for(name or claim)


def wait_for(pod):
    eventually(f"{pod} runs", lambda: inside(pod, "echo up"), within=400)


def inside(pod, script, **expected):
    return shop("exec", pod, "--", "sh", "-ec", script, timeout=400, **expected)


def remove(*names):
    shop("delete", "pod,pvc", "--ignore-not-found", *names, timeout=200)


def podmesh(command, **expected):
    return shell(f"cd {scene.inside}; podmesh {command} --namespace shop", **expected)


def wait_for_pool(without):
    eventually(
        f"{without} is gone",
        lambda: without not in shell(f"{RBD} ls --long"),
        within=400,
    )


@check
def class_names():
    shell(f"{ENABLE} --class longhorn", fails=True, says="add --size")
    shell(f"{ENABLE} --size 3Gi --class local", fails=True, says="another provisioner's")
    shell(f"{ENABLE} --size 3Gi --class first --class second")
    kubectl("get", "storageclass", "replicated", "first", "second")
    kubectl("create", "namespace", "shop")
    create_claim("data")
    eventually("it waits", lambda: '"longhorn" not found' in shop("get", "events"))
    shell(f"{ENABLE} --class Longhorn", fails=True, says="no valid name")
    for node in [SPARE, NODE]:
        shell(f"{ENABLE} --class longhorn", node)
    start("data")
    equal(inside("data", "stat -c %a ."), "777\n")
    inside("data", FILES)


def set_hooks(pod, pre, post):
    for phase, script in [("pre", pre), ("post", post)]:
        command = json.dumps(["sh", "-ec", script])
        annotation = f"{phase}.hook.backup.velero.io/command={command}"
        shop("annotate", "--overwrite", "pod", pod, annotation)


def last_backup(claim):
    return json.loads(podmesh(f"backup list --pvc {claim} --output json"))["backups"][-1]


def exported(claim):
    """Returns the directory with the export's files."""
    shell(f"cd {scene.inside}; rm -rf out out.tar; mkdir out")
    podmesh(f"storage export {claim} out.tar")
    shell(f"cd {scene.inside}; tar -xf out.tar -C out")
    return scene.home / "out"


def backed_up(claim):
    podmesh(f"backup now --pvc {claim}")
    backup = last_backup(claim)
    equal(backup["consistency"], "hooks")
    scene.restic("restore", "--no-lock", backup["id"], "--target", scene.home / backup["id"])
    return scene.home / backup["id"] / "volume"


def expect_unsynced_files(claim, pods):
    for pod in pods:
        set_hooks(pod, f"cp {pod}-1 {pod}-dump", f"rm {pod}-dump")
    for read in [exported, backed_up]:
        word = read.__name__
        for pod in pods:
            closed = f"for n in $(seq 10); do echo {word} >{pod}-$n; done"
            inside(pod, f"rm -f {pod}-*; {closed}; exec >{pod}-open 2>&1; echo {word}; sleep 999 &")
        files = read(claim)
        for pod in pods:
            equal([path.read_text() for path in files.glob(f"{pod}-*")], [f"{word}\n"] * 12)
            inside(pod, f"test ! -e {pod}-dump")


@check
def unsynced_writes():
    create_claim("single", mode="ReadWriteOnce")
    create_claim("shared")
    start("single")
    expect_unsynced_files("single", ["single"])
    start("shared")
    start("shared", NODE, "near")
    expect_unsynced_files("shared", ["shared", "near"])
    remove("near", "shared")


@check
def unsynced_blocks():
    create_claim("raw", "16Mi", "ReadWriteOnce", volumeMode="Block")
    start("raw", is_block=True)
    # The last close of a device would flush it.
    inside("raw", "sleep 999 </disk >/dev/null 2>&1 & sleep 1; echo first 1<>/disk")
    podmesh("storage export raw raw.img")
    equal((scene.home / "raw.img").read_bytes()[:6], b"first\n")
    inside("raw", "echo later 1<>/disk")
    podmesh("backup now --pvc raw")
    equal(scene.restic("dump", "--no-lock", last_backup("raw")["id"], "/volume")[:6], "later\n")
    remove("raw")


def signal_daemon(signal):
    shell(f"kill -{signal} $(pgrep --oldest --full '^podmesh run')", SPARE)


@check
def post_hook_always_runs():
    def begin_export():
        set_hooks("single", "touch /tmp/held; sleep 4", "rm /tmp/held")
        command = "podmesh storage export -n shop single lost.tar"
        shell(f"cd {scene.inside}; {command} >lost.log 2>&1 & echo $! >lost.pid")
        eventually("the pre hook runs", lambda: inside("single", "ls /tmp/held"))

    def wait_for_post_hook():
        eventually("the post hook runs", lambda: inside("single", "test -e /tmp/held || echo no"))

    set_hooks("single", "touch /tmp/held; exit 3", "rm /tmp/held")
    podmesh("storage export single lost.tar", fails=True, says="pre hook of Pod single failed")
    inside("single", "test ! -e /tmp/held")
    begin_export()
    shell(f"kill -STOP $(cat {scene.inside}/lost.pid)")
    wait_for_post_hook()
    shell(f"kill -KILL $(cat {scene.inside}/lost.pid)")
    begin_export()
    signal_daemon("KILL")
    log = scene.home / "lost.log"
    eventually("the export fails", lambda: "could lack the latest writes" in log.read_text())
    shell("podmesh up", SPARE)
    wait_for_post_hook()
    expect(not (scene.home / "lost.tar").exists())


@check
def silent_node():
    set_hooks("single", "true", "true")
    signal_daemon("STOP")
    try:
        podmesh("backup now --pvc single", fails=True, says=f"latest writes: node {SPARE}")
    finally:
        signal_daemon("CONT")
    equal(last_backup("single")["consistency"], "unsynced")
    wait_for("single")
    backed_up("single")


@check
def link_target_is_not_text():
    inside("single", "mkdir links; ln -s é links/text; ln -s $(printf 'caf\\351') links/bytes")
    shell("podmesh backup now --namespace shop --pvc single || :")
    backup = last_backup("single")
    scene.restic("restore", "--no-lock", backup["id"], "--target", scene.home / "links")
    if os.readlink(bytes(scene.home / "links/volume/links/bytes")) != b"caf\xe9":
        equal(backup["consistency"], "altered")
        podmesh("backup list --pvc single", says="install restic 0.16, or change links/bytes")
    inside("single", "rm links/bytes")
    backed_up("single")


@check
def backup_needs_its_stamp():
    before = last_backup("single")
    shell(f"""
        cd {scene.inside}; cp /usr/bin/rbd rbd; touch no-stamp; chmod +x no-stamp
        echo '#!/bin/sh\ncase "$*" in *podmesh.stamp*) echo broken >&2; exit 1; esac' >no-stamp
        echo exec $PWD/rbd '"$@"' >>no-stamp; mount --bind no-stamp /usr/bin/rbd
    """)
    try:
        podmesh("backup now --pvc single", fails=True, says="broken")
    finally:
        shell("umount --lazy /usr/bin/rbd")
    equal(last_backup("single"), before)
    remove("single")


@check
def export_and_import():
    start("data", NODE, "second")
    # At any instant, `z` has as many lines as `a`, or one fewer.
    loop = "until [ -e stop ]; do echo >>a; echo >>z; usleep 5000; done"
    writer = shop.start("exec", "second", "--", "sh", "-ec", loop)
    eventually("it writes", lambda: inside("data", "cat z"))
    podmesh("storage export data data.tar")
    podmesh("backup now --pvc data")
    inside("data", "touch stop")
    equal(writer.wait(), 0)
    equal(inside("data", "ls .snap"), "")
    podmesh("storage import data data.tar", fails=True, says="uses the PVC")
    for name, mode in [("many", "ReadWriteMany"), ("once", "ReadWriteOnce")]:
        create_claim(name, mode=mode)
        podmesh(f"storage import {name} data.tar")
        podmesh(f"storage import {name} data.tar", fails=True, says="has been used")
    podmesh("backup restore --pvc data --as copy --yes")
    for name in ["many", "once", "copy"]:
        start(name)
        equal(inside(name, FINGERPRINT), inside("data", FINGERPRINT))
        first, last = map(int, inside(name, "stat -c %s a z").split())
        expect(last > 0 and first - last in (0, 1), (first, last))
    remove("many", "once", "copy", "second")


@check
def overwrite():
    before = inside("data", FINGERPRINT)
    inside("data", "rm tree/random; echo newer >newer")
    shop("delete", "pod", "data")
    pack = max(scene.repository.glob("data/*/*"), key=lambda path: path.stat().st_size)
    sound = pack.read_bytes()
    pack.write_bytes(sound[:100_000] + b"broken" + sound[100_006:])
    podmesh("backup restore --pvc data --yes", fails=True, says="old data is intact")
    podmesh("storage export data kept.tar")
    shell(f"tar -xOf {scene.inside}/kept.tar ./newer", says="newer")
    pack.write_bytes(sound)
    podmesh("backup restore --pvc data --yes")
    shell("podmesh backup check --read-data")
    start("data")
    equal(inside("data", f"test ! -e newer; {FINGERPRINT}"), before)


@check
def access_control_lists():
    def python(expression):
        volume = shop.get("pvc", "data")["spec"]["volumeName"]
        mount = f"$(findmnt --list --output TARGET | grep '/pods/.*/{volume}/mount$')"
        return shell(f'cd {mount}/tree; /usr/bin/python3 -c "import os; {expression}"', SPARE)

    # The owner, user 77, the group, the mask and others, as the kernel encodes them.
    entries = [(1, 6, -1), (2, 4, 77), (4, 0, -1), (16, 4, -1), (32, 0, -1)]
    acl = struct.pack("<I", 2) + b"".join(struct.pack("<HHi", *entry) for entry in entries)
    attribute = "'random', 'system.posix_acl_access'"
    python(f"os.setxattr({attribute}, {acl})")
    podmesh("backup now --pvc data")
    python(f"os.removexattr({attribute})")
    shop("delete", "pod", "data")
    podmesh("backup restore --pvc data --yes")
    start("data")
    equal(python(f"print(os.getxattr({attribute}).hex())").strip(), acl.hex())


@check
def stalled_import_is_taken_over():
    create_claim("late")
    # The first import stalls just before it empties the volume.
    shell(f"""
        cd {scene.inside}; mkdir slow; mkfifo resume
        echo "#!/bin/sh\ntouch $PWD/stalled; cat $PWD/resume" >slow/stall
        echo exec $PWD/slow/find '"$@"' >>slow/stall; chmod +x slow/stall
        cp /usr/bin/find slow; mount --bind slow/stall /usr/bin/find
        (podmesh storage import -n shop late kept.tar || echo "exit $?") >late.log 2>&1 &
        until [ -e stalled ]; do sleep 0.2; done; umount --lazy /usr/bin/find
    """)
    podmesh("storage import late data.tar", node=SPARE)
    (scene.home / "resume").write_text("")
    eventually("it fails", lambda: "exit 1" in (scene.home / "late.log").read_text(), within=200)
    start("late")
    inside("late", "test ! -e newer; cmp tree/file tree/hard; test -s tree/random")
    remove("late")


@check
def sparse_file_is_not_cut_short():
    create_claim("sparse", "16Mi")
    shell(f"cd {scene.inside}; echo head >db; truncate -s 40M db; tar -cSf sparse.tar db")
    podmesh("storage import sparse sparse.tar", fails=True, says="expand the PVC")
    larger = {"spec": {"resources": {"requests": {"storage": "64Mi"}}}}
    shop("patch", "pvc", "sparse", "--patch", json.dumps(larger))
    volume = shop.get("pvc", "sparse")["spec"]["volumeName"]
    eventually("it has grown", lambda: "64Mi" in kubectl("get", "pv", volume))
    podmesh("storage import sparse sparse.tar")
    start("sparse")
    equal(int(inside("sparse", "stat -c %s db")), 40 << 20)
    remove("sparse")


@check
def full_volume():
    create_claim("full", "16Mi")
    start("full")
    fill = "for n in $(seq 500); do dd if=/dev/urandom of=$$-$n bs=1M count=1 conv=fsync; done"
    inside("full", fill, code=1, err="uota exceeded")
    before = inside("full", "md5sum *")
    podmesh("backup now --pvc full")
    shop("delete", "pod", "full")
    podmesh("backup restore --pvc full --yes")
    start("full")
    equal(inside("full", "md5sum *"), before)
    inside("full", fill, code=1, err="uota exceeded")
    create_claim("ext4", "16Mi", "ReadWriteOnce")
    podmesh("backup restore --pvc full --as ext4 --yes", fails=True, says="expand it first")
    remove("full", "ext4")


def interrupt_export(claim, signal):
    """Signals the command once it has begun to write. The exit code goes to `cut.log`."""
    shell(f"""
        cd {scene.inside}; rm -f cut.*
        (podmesh storage export -n shop {claim} cut.tar || echo "exit $?") >cut.log 2>&1 &
        until [ -s cut.tar.part ] || [ -s cut.log ]; do sleep 0.02; done
        pgrep -of '^podmesh storage export' >cut.pid; kill -{signal} $(cat cut.pid)
        {RBD} ls --long | grep @export
    """)


def rewrite_during_export(mode, mebibytes):
    """Twice the volume is more than the OSD has."""
    create_claim("large", f"{mebibytes + 90}Mi", mode)
    start("large")
    write = f"dd if=/dev/urandom of=file bs=1M count={mebibytes} conv=notrunc,fsync"
    inside("large", write)
    kubectl("delete", "events", "--all")
    interrupt_export("large", "STOP")
    inside("large", write)
    inside("data", "date >probe; sync probe")
    wait_for_event("SnapshotDropped")
    shell(f"kill -CONT $(cat {scene.inside}/cut.pid)")
    log = scene.home / "cut.log"
    eventually("the export fails", lambda: "exit 1" in log.read_text(), within=200)
    expect("snapshot was dropped" in log.read_text(), log.read_text())
    equal(list(scene.home.glob("cut.tar*")), [])


@check
def image_snapshot_is_dropped():
    rewrite_during_export("ReadWriteOnce", 1465)
    inside("large", "rm file")
    podmesh("backup now --pvc large")
    copy = "backup restore shop/large --as spare --yes"
    podmesh(copy, fails=True, says="--class local")
    remove("spare")
    podmesh(f"{copy} --class local")
    remove("large", "spare")


@check
def directory_snapshot_is_dropped():
    shell(f"{ENABLE} --size 4608Mi")
    rewrite_during_export("ReadWriteMany", 2135)
    equal(inside("large", "ls .snap"), "")


@check
def killed_export_is_swept():
    interrupt_export("large", "KILL")
    equal(inside("large", "ls .snap"), "export\n")
    wait_for_pool(without="export")
    equal(inside("large", "ls .snap"), "")
    shell("! grep '[.]export' /proc/mounts")
    remove("large")


@check
def namespace():
    before = inside("data", FINGERPRINT)
    shell("podmesh backup now")
    kubectl("delete", "namespace", "shop", timeout=200)
    wait_for_pool(without="cephfs-")
    podmesh("backup restore --yes")
    wait_for("data")
    equal(inside("data", FINGERPRINT), before)


@check
def disaster():
    before = inside("data", FINGERPRINT)
    shop("delete", "pod", "data")
    shell("podmesh backup now")
    create_claim("stuck", mode="ReadWriteOnce")
    start("stuck")

    def restore():
        shell(f"podmesh reset --yes --force >{scene.inside}/reset.log 2>&1 &", SPARE)
        log = scene.home / "reset.log"
        eventually("it says why", lambda: "power-cycle" in log.read_text(), within=200)
        power("kill", SPARE)
        power("start", SPARE)
        scene.follow("--cluster --repository", "--yes")

    replace_server(restore)
    shell(f"{ENABLE} --size 3Gi")
    start("data")
    equal(inside("data", FINGERPRINT), before)
    create_claim("new", mode="ReadWriteOnce")
    start("new")


try:
    with Scene() as scene:
        try:
            run()
        finally:
            kubectl("delete", "namespace", "shop", "--ignore-not-found", timeout=400)
finally:
    # The other suites of this cluster expect no replicated storage.
    replace_server(lambda: shell("podmesh up"))
