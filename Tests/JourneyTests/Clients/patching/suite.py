"""Upgrades and reboots of an installed cluster. Each check can run alone."""

import json
import time
from collections import Counter

import packages
from checks import check, equal, eventually, expect, run
from machines import Machine
from scene import STATE, boot, kubectl, leader, script, shell
from stage import (
    NODES,
    apply,
    boot_ids,
    deploy,
    good_package,
    has_everywhere,
    installed,
    next_suffix,
    node_that_says,
    outside_client,
    receiving,
    serve,
    start,
    states,
    status,
    undisturbed,
    wait_for_end,
)

WORKER = NODES[-1]
PATH = "/podmesh/v1/rollout"


def daemons():
    return {node: shell("pgrep --full '^[^ ]*podmesh run'", node) for node in NODES}


def has_no_leftovers():
    """Only the tree stays from which the daemon runs."""
    for node in NODES:
        found = shell("find /var/lib/podmesh-upgrade -mindepth 2 -maxdepth 2 || true", node).split()
        program = shell("readlink /proc/$(pgrep --full '^[^ ]*podmesh run')/exe", node)
        expect(
            all(program.startswith(path) for path in found if "/" in path[1:] and path[0] == "/"),
            found,
        )
    return equal(kubectl("get", "nodes", "-o=jsonpath={..podmesh\\.io/restarting}"), "")


@check
def upgrade():
    deploy()
    package, before = good_package(), daemons()
    shell(f"podmesh upgrade {package} --dry-run", says=f"{WORKER}: done: it would be upgraded")
    bad = packages.build_bad(STATE, next_suffix(), "crashes")
    equal(daemons(), before)
    with receiving() as webhook:
        with undisturbed():
            shell(f"podmesh upgrade {bad}", fails=True, says="went back to its old daemon")
        equal(Counter(states("upgrade").values()), {"rolled-back": 1, "cancelled": len(NODES) - 1})
        webhook.wait_for("firing OperationFailed upgrade")
        with undisturbed("web", "db"):
            saver = leader()
            saved = shell("podmesh snapshot list", saver).count(".snapshot")
            start(f"upgrade {package}")
            node_that_says("restarting the daemon")
            expect(shell("podmesh snapshot list", saver).count(".snapshot") > saved)
            shell("podmesh reboot --all", fails=True, says="the last upgrade still runs")
            shell(f"podmesh upgrade {package}", says=f"{len(NODES)} nodes were upgraded")
        webhook.wait_for("resolved OperationFailed upgrade")
    has_everywhere(package)
    equal(states("upgrade"), dict.fromkeys(NODES, "done"))
    eventually("nothing is left", has_no_leftovers)
    before = daemons()
    shell(f"podmesh upgrade {package}", says="0 nodes were upgraded")
    equal(daemons(), before)


@check
def reboot():
    deploy()
    before = boot_ids()
    shell("podmesh reboot --all --if-required", says="0 nodes were rebooted")
    shell("podmesh reboot --all --dry-run", says="machine-1: done: it would be rebooted")
    equal(boot_ids(), before)
    events = [
        "get",
        "events",
        "--field-selector=reason=Rebooted",
        "-o=jsonpath={..involvedObject.name}",
    ]
    earlier = Counter(kubectl(*events).split())
    with receiving() as webhook, outside_client("web"):
        start("reboot --all")
        wait_for_end("reboot")
        time.sleep(4)
        equal(webhook.told(), [])
    expect(not set(boot_ids().values()) & set(before.values()))
    equal(states("reboot"), dict.fromkeys(NODES, "done"))
    equal(Counter(kubectl(*events).split()) - earlier, dict.fromkeys(NODES, 1))
    equal(kubectl("get", "nodes", "-o=jsonpath={..spec.unschedulable}{..spec.taints}"), "")


@check
def trust():
    before = boot_ids()
    shell("podmesh reboot --all", WORKER, fails=True, says="server")
    shell("setpriv --reuid 1000 podmesh reboot --all", fails=True, says="as root")
    request = {"id": "1", "origin": "machine-1", "nodes": [], "isDryRun": False}
    request |= {"isForced": True, "onlyIfRequired": False}
    begin = json.dumps({"start": {"_0": request}})

    def order(node):
        return json.dumps({"order": {"_0": {"reboot": {"bootID": before[node]}}}})

    def post(sender, node, body):
        """With the certificate of a node."""
        identity = json.loads(shell("cat /var/lib/podmesh/identity/identity.json", sender))
        pem = STATE / "node.pem"
        pem.write_text(identity["certificatePEM"] + "\n" + identity["privateKeyPEM"])
        url = f"https://{Machine(node).record()['address']}:6443{PATH}"
        curl = f"curl --noproxy '*' -sk -o /dev/null -w '%{{http_code}}' --cert {pem}"
        return shell(f"{curl} --json '{body}' {url}", sender)

    equal(post("machine-1", WORKER, json.dumps({"order": {"_0": {"report": {}}}})), "200")
    equal(post("machine-1", "machine-2", begin), "404")
    for body in [begin, order("machine-2")]:
        equal(post(WORKER, "machine-2", body), "404")
    for node in ["machine-1", "machine-2", WORKER]:
        for path in [
            PATH,
            f"/api/v1/nodes/{node}/proxy{PATH}",
            f"/api/v1/nodes/https:{node}:6443/proxy{PATH}",
        ]:
            for body in [begin, order(node)]:
                kubectl("create", "--raw", path, "--filename=-", stdin=body, code=1)
    for path in ["/apis/podmesh.io/v1/rollouts", "/apis/podmesh.io/v1/rollouts/reboot"]:
        kubectl("get", "--raw", path, code=1, err="NotFound")
    time.sleep(2)
    equal(kubectl("get", "nodes", "-o=jsonpath={..spec.taints}"), "")
    equal(boot_ids(), before)


def rejects(arguments, text):
    before = daemons(), [installed(node) for node in NODES]
    shell(f"podmesh upgrade {arguments}", fails=True, says=text)
    equal((daemons(), [installed(node) for node in NODES]), before)


@check
def bad_files():
    package = good_package()
    short = STATE / "short.deb"
    short.write_bytes(package.read_bytes()[:-100_000])
    rejects(short, "truncated")
    rejects("/etc/hosts", "it is no Debian package")
    rejects("/nowhere.deb", "No such file")
    rejects(f"{package} --skip nobody", 'there is no node "nobody"')
    for suffix, options, text in [
        ("~1", {}, "--allow-downgrade"),
        (next_suffix(), {"Package": "other"}, "it is the package other"),
        (next_suffix(), {"Version": "0.17.0"}, "apt install --allow-downgrades"),
        (next_suffix(), {"Architecture": "s390x"}, "no package is for its architecture"),
        (next_suffix(), {"Depends": "libabsent9"}, "libabsent9"),
        (next_suffix(), {"Podmesh-Upgrades-From": "99"}, "upgrade all nodes to 99 first"),
        (next_suffix(), {"program": "echo unknown field >&2; exit 1"}, "unknown field"),
    ]:
        rejects(packages.build(STATE, suffix, **{"program": "exit 0"} | options), text)
    eventually("nothing is left", has_no_leftovers)


@check
def unfit_nodes():
    package = good_package()
    root = "/var/lib/podmesh-upgrade"
    shell(f"mkdir -p {root}; mount -t tmpfs -o size=100m none {root}", WORKER)
    rejects(package, "free space")
    shell(f"umount {root}", WORKER)
    script("kill", WORKER)
    eventually("it is missed", lambda: "failed" in shell("podmesh members"))
    shell(f"podmesh upgrade {package}", fails=True, says=f"--skip {WORKER}")
    shell(f"podmesh upgrade {package} --skip {WORKER} --dry-run", says=f"{WORKER}: skipped")
    boot(WORKER)
    hold = "import fcntl, time; fcntl.lockf(3, fcntl.LOCK_EX); time.sleep(999)"
    Machine(WORKER).serve(f"/usr/bin/python3 -c '{hold}' 3>/var/lib/dpkg/lock-frontend")
    before = daemons()
    start(f"upgrade {package}")
    equal(node_that_says("dpkg's lock"), WORKER)
    shell("podmesh upgrade --cancel", says="cancelled")
    wait_for_end("upgrade", "cancelled")
    start(f"upgrade {package} --skip machine-1 --skip machine-2 --skip machine-3")
    node_that_says("dpkg's lock")
    equal(daemons(), before)
    shell("pkill --full '^/usr/bin/python3 -c'", WORKER)
    wait_for_end("upgrade")
    expect(installed(WORKER) != installed("machine-1"))


@check
def bad_daemons():
    deploy()
    before = [installed(node) for node in NODES]
    causes = {"exits": "exited", "hangs": "did not respond", "crashes": "exited"}
    with undisturbed():
        for fault, cause in (causes | {"freezes": "stopped responding"}).items():
            package = packages.build_bad(STATE, next_suffix(), fault)
            expect("went back" in shell(f"podmesh upgrade {package}", fails=True, says=cause))
    equal([installed(node) for node in NODES], before)
    shell("podmesh doctor || true", says="upgrade has failed")
    shell("podmesh upgrade --cancel")
    expect("upgrade has failed" not in shell("podmesh doctor || true", says="workloads"))
    equal(status("upgrade")["state"], "failed")


@check
def killed_supervisor():
    deploy()
    kill = "pkill -KILL --full '^[^ ]*podmesh supervise-upgrade'"
    with undisturbed():
        start(f"upgrade {packages.build_bad(STATE, next_suffix(), 'hangs')}")
        node = node_that_says("restarting the daemon")
        eventually("the trial runs", lambda: shell("pgrep --full '^sleep 999$'", node))
        shell(kill, node)
        equal(
            Counter(n["state"] for n in wait_for_end("upgrade", "failed")["nodes"])["rolled-back"],
            1,
        )
        package = good_package(postinst="sleep 2\n")
        start(f"upgrade {package}")
        shell(kill, node_that_says("installing the package"))
        # With the shell that would start it again.
        shell("pkill -KILL --full '[s]upervise-upgrade$'", node_that_says("trying the new daemon"))
        wait_for_end("upgrade")
    has_everywhere(package)


@check
def power_cuts():
    deploy()
    package = good_package(postinst="sleep 2\n")
    start(f"upgrade {package}")

    def cut(*nodes):
        script("kill", *nodes)
        boot(*nodes)

    node_that_says("downloading")
    cut("machine-1")
    first = node_that_says("trying the new daemon")
    cut(first)
    node_that_says("trying the new daemon")
    cut(leader())
    # A third cut in one node's turn would stop the upgrade.
    cut(node_that_says("installing the package", besides=first))
    node_that_says("trying the new daemon")
    cut(*NODES)
    wait_for_end("upgrade")
    cut(*NODES)
    has_everywhere(package)
    eventually("nothing is left", has_no_leftovers)


@check
def local():
    deploy()
    package = good_package()
    shell("echo podmesh hold | dpkg --set-selections", WORKER)
    with undisturbed():
        bad = packages.build_bad(STATE, next_suffix(), "exits")
        shell(f"podmesh upgrade --local {bad}", WORKER, fails=True, says="went back")
        unpack = f"cd /var/lib; dpkg-deb --extract {package} new"
        shell(
            f"{unpack}; new/usr/bin/podmesh upgrade --local {package}; rm -r new",
            WORKER,
            says="was upgraded",
        )
        shell(f"podmesh upgrade --local {package}", WORKER, says="already")
        older = packages.build(STATE, "+0")
        shell(f"podmesh upgrade --local {older}", WORKER, fails=True, says="--allow-downgrade")
        shell(f"podmesh upgrade --local {older} --allow-downgrade", WORKER, says="was upgraded")
    expect(installed(WORKER).endswith("+0"))
    shell("dpkg --get-selections podmesh", WORKER, says="hold")
    failing = good_package(postinst="[ -e /run/mended ] || { echo no luck >&2; exit 1; }\n")
    shell(f"podmesh upgrade --local {failing}", WORKER, fails=True, says="no luck")
    shell(f"touch /run/mended; podmesh upgrade --local {failing}", WORKER, says="was upgraded")
    eventually("nothing is left", has_no_leftovers)


@check
def obstacles():
    others = [node for node in NODES if node != WORKER]
    kubectl("cordon", *others)
    serve("Deployment", "slow", 2, delay=20)
    kubectl("uncordon", *others)
    budget = {"selector": {"matchLabels": {"app": "slow"}}}
    apply("PodDisruptionBudget", "slow", budget | {"minAvailable": 2}, "policy/v1")
    before = boot_ids()
    shell(f"podmesh reboot {WORKER} --dry-run", fails=True, says="default/slow allows no")
    start(f"reboot {WORKER}")
    node_that_says("PodDisruptionBudget default/slow", "reboot")
    shell("podmesh reboot --cancel")
    equal(wait_for_end("reboot", "cancelled")["nodes"][0]["state"], "cancelled")
    equal(boot_ids(), before)

    apply("PodDisruptionBudget", "slow", budget | {"minAvailable": 1}, "policy/v1")
    shell("touch /run/reboot-required", WORKER)
    with outside_client("slow"):
        shell("podmesh reboot --all --if-required", says="moving Pod slow-")
    equal([node for node, boot_id in boot_ids().items() if boot_id != before[node]], [WORKER])
    kubectl("delete", "deployment,service,poddisruptionbudget", "slow")

    script("kill", "machine-3")
    eventually("it is missed", lambda: "failed" in shell("podmesh members"))
    shell("podmesh reboot --all", fails=True, says="down: machine-3")
    start("reboot machine-2")
    node_that_says("no quorum without machine-2", "reboot")
    boot("machine-3")
    wait_for_end("reboot")


@check
def repeated_reboots():
    """Pods that restart with their node have not crashed."""
    serve("StatefulSet", "pinned", 1, nodeSelector={"kubernetes.io/hostname": WORKER})
    with receiving() as webhook:
        for _ in range(3):
            shell(f"podmesh reboot {WORKER}")
        shell("podmesh why statefulset/pinned", says="1 of 1")
        time.sleep(15)
        equal(webhook.told(), [])
    program = "/run/podmesh/bin/reboot"
    shell(
        f"cp {program} /run/saved; printf '#!/bin/sh\\necho inhibited; exit 1' >{program}", WORKER
    )
    shell(f"podmesh reboot {WORKER}", fails=True, says="has failed: inhibited")
    eventually("its Pod is back", lambda: shell("podmesh why statefulset/pinned"))
    shell(f"cp /run/saved {program}", WORKER)
    shell(f"podmesh reboot {WORKER}")
    kubectl("delete", "statefulset,service", "pinned")


@check
def restore():
    """On a cluster with one server."""
    deploy()
    budget = {"selector": {"matchLabels": {"app": "db"}}, "maxUnavailable": 0}
    apply("PodDisruptionBudget", "db", budget, "policy/v1")
    before = boot_ids()
    start("reboot --all")
    node_that_says("default/db allows no disruption", "reboot")
    shell(
        """podmesh snapshot save /var/lib/saved
        while pkill --full '^[^ ]*podmesh run'; do sleep 0.2; done
        podmesh forget; podmesh snapshot restore /var/lib/saved --identity /var/lib/podmesh/old
        podmesh up"""
    )
    kubectl("delete", "poddisruptionbudget", "db")
    expect("restored" in wait_for_end("reboot", "cancelled")["message"])
    time.sleep(5)
    equal(boot_ids(), before)


@check
def storage():
    for node in NODES[:3]:
        shell("podmesh storage enable --size 2Gi", node)
    eventually("it is whole", lambda: shell("podmesh storage status", says="is healthy"), 180)
    claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "32Mi"}}}
    apply("PersistentVolumeClaim", "notes", claim | {"storageClassName": "replicated"}, "v1")
    serve("StatefulSet", "notes", 1, claim="notes")
    kubectl("exec", "notes-0", "--", "sh", "-c", "echo kept >/data/word")
    report = ["get", "configmap", "podmesh-storage", "--namespace=kube-system", "-o=yaml"]
    eventually("its own alert is over", lambda: kubectl(*report, out=r"\bhealthy"), 90)
    with receiving() as webhook:
        start("reboot --all")
        node_that_says("replicated storage is not healthy", "reboot")
        wait_for_end("reboot")
        shell("podmesh storage status", says="is healthy")
        time.sleep(4)
        equal(webhook.told(), [])
    equal(kubectl("exec", "notes-0", "--", "cat", "/data/word"), "kept\n")


run()
