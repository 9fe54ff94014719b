"""`podmesh logs`, `why` and `notify`, with `doctor` and the dashboard, on real applications."""

import contextlib
import json
import re
import shutil
import time
from pathlib import Path

from browser import Browser, Dashboard
from checks import check, equal, eventually, expect, run
from kubectl import Kubectl
from scene import (
    NODES,
    SERVERS,
    STATE,
    WORKER,
    Follower,
    Ntfy,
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
    tenant,
    use_api_of,
)

HTML = "<img src=x onerror=alert(1)>"


def why(*arguments):
    return json.loads(podmesh("why", "--output=json", *arguments, code=None))


def wait_for_cause(cause, *arguments):
    def has_cause():
        finding = why(*arguments)
        expect((finding["cause"] or "healthy") == cause, finding)
        return finding

    return eventually(f"{arguments} is {cause}", has_cause, within=120)


def wait_for_lines(lines, *arguments):
    eventually("the lines are there", lambda: equal(messages(*arguments), lines))


@contextlib.contextmanager
def receiving(**receivers):
    """Adds receivers with these paths and options, beside one named json with a short delay."""
    webhook = Webhook()
    receivers = {"json": "/json --format json --delay 5"} | receivers
    for name, options in receivers.items():
        shell(f"podmesh notify add {name} {webhook.url}{options}")
    try:
        yield webhook
    finally:
        kubectl("delete", "secret", "podmesh-notify", "--namespace=kube-system")


def wait_for_doctor(text, node="machine-1", fails=False):
    eventually(text, lambda: shell("podmesh doctor", node, fails=fails, says=text), within=90)


@check
def causes():
    """A model wrote the applications and their labels, without sight of the rules."""
    cases = []
    for path in sorted((Path(__file__).parent / "applications").iterdir()):
        subject, cause = re.findall(r"^# (?:ask|cause): (\S+)", path.read_text(), re.MULTILINE)
        namespace(path.stem)("apply", "--validate=false", f"--filename={path}")
        cases.append((cause, subject, "-n", path.stem))
    for cause, *arguments in cases:
        wait_for_cause(cause, *arguments)
        text = podmesh("why", *arguments, code=int(cause != "healthy"))
        expect(len(text.splitlines()) <= 10, text)
        expect(text.endswith("All is well.\n") or f"Cause: {cause}\nFix: " in text, text)
    shell("podmesh doctor", fails=True, says="08-search/deployment/search is down (Unschedulable)")
    wait_for_cause("NotFound", "deployment/typo")
    podmesh("why", "volume/data", code=1, err="is not one of ingress, service")
    kubectl("delete", "namespaces", *(case[-1] for case in cases), timeout=180)
    wait_for_doctor("ok       workloads")


@check
def logs():
    client = namespace("shop")
    deploy(client, "agent", "echo up; echo ERROR $HOSTNAME >&2; sleep 9999", kind="DaemonSet")
    deploy(client, "web", "seq 3; printf 'last words'; sleep 9999", [WORKER])
    wait_for_lines(["up"] * 4, "-n=shop", "ds/agent", "--grep=(?i)^UP$")
    lines = [json.loads(line) for line in podmesh("logs", "-n=shop", "-o=json").splitlines()]
    equal(list(lines[0]), ["time", "node", "pod", "container", "stream", "message"])
    equal([line["time"] for line in lines], sorted(line["time"] for line in lines))
    equal(sorted(line["node"] for line in lines if line["stream"] == "stderr"), NODES)

    with Follower("-n=shop", "deployment/web", "--tail=1") as follower:
        follower.wait_for("/main 3")
        deploy(client, "web", "echo second; sleep 9999", ["machine-2"])
        for text in ["/main second", "/main last words"]:
            follower.wait_for(text)
        equal(len(follower.lines), 3)
    client("delete", "deployment", "web", "--cascade=foreground")
    for choice in ["deployment/web", "--selector=app in (web)"]:
        equal(sorted(messages("-n=shop", choice)), ["1", "2", "3", "last words", "second"])
    equal(messages("-n=shop", "deployment/web", "--tail=1", "--grep=[0-9]", "--since=2d"), ["3"])
    podmesh("logs", "-n=shop", "deployment/wob", code=1, err="deployment/wob does not exist")
    podmesh("logs", "--grep=(", code=1, err="missing closing )")
    podmesh("logs", "--since=yesterday", code=1, err="such as 90s")

    deploy(client, "burst", "seq 400000; sleep 9999", ["machine-1"])
    wait_for_lines(["400000"], "-n=shop", "deployment/burst", "--tail=1")
    numbers = [line.split()[-1] for line in podmesh("logs", "-n=shop", "deploy/burst").splitlines()]
    expect(numbers == [str(number + 1) for number in range(400_000)], "a rotation tore a line")

    # Its node loses power, and returns after the Pod has been replaced.
    kubectl("cordon", *SERVERS)
    deploy(client, "db", "echo started; sleep 9999")
    first = eventually("it has started", lambda: podmesh("logs", "-n=shop", "deployment/db"))
    kubectl("uncordon", *SERVERS)
    shell("sync", WORKER)
    with Follower("-n=shop", "ds/agent", "--grep=up") as follower:
        follower.wait_for("/main up", 4)
        script("kill", WORKER)
        wait_for_cause("NodeDown", "-n=shop", "daemonset/agent")
        podmesh("logs", "-n=shop", code=1, err=f"node {WORKER} is down")
        follower.wait_for(f"warning: node {WORKER}")
        wait_for_cause("healthy", "-n=shop", "deployment/db")
        boot(WORKER)
        follower.wait_for("/main up", 5)
    client("delete", "deployment", "db", "--cascade=foreground", timeout=180)
    expect(WORKER in first and podmesh("logs", "-n=shop", "deployment/db").startswith(first))
    kubectl("delete", "namespace", "shop")


@check
def tenants():
    configure(WORKER, "keepLogs", "kubelet: {keepLogsMegabytes: 5}")
    client, loud = namespace("quiet"), namespace("loud")
    deploy(client, "old", "echo secret; sleep 9999", [WORKER])
    viewer = tenant("quiet")
    wait_for_lines(["secret"], viewer)
    for command in [["logs"], ["why", "deployment/web"]]:
        podmesh(*command, viewer, "-n=loud", code=1, err="forbidden")
    podmesh("why", "node/machine-1", viewer, code=1, err="forbidden")
    for path in ["monitor", "health"]:
        kubectl("get", "--raw", f"/podmesh/v1/{path}", viewer, code=1)
    client("delete", "deployment", "old", "--cascade=foreground")

    flood = ["sh", "-c", "seq 50000"]
    pinned = json.dumps({"spec": {"nodeName": WORKER}})
    for number in range(5):
        options = ["--image=busybox", "--restart=Never", f"--overrides={pinned}"]
        loud("run", f"flood-{number}", *options, "--", *flood)
    wait_for_lines(["50000"] * 5, "-n=loud", "--grep=^50000")
    loud("delete", "pods", "--all")
    eventually("the flood is cut", lambda: len(messages("-n=loud", "--grep=^50000")) in (1, 2))
    equal(messages(viewer), ["secret"])

    with Follower(viewer) as follower:
        follower.wait_for("secret")
        kubectl("delete", "namespaces", "quiet", "loud")
        follower.wait_for("you may no longer read")
    equal(messages("-n=quiet"), ["secret"])
    namespace("quiet")
    equal(messages(tenant("quiet")), [])
    kubectl("delete", "namespace", "quiet")
    configure(WORKER, "keepLogs")


@check
def dead_leader():
    others = {"slack": "/slack --format slack --delay 5", "hung": "/hang --format json --delay 0"}
    with receiving(beat="/beat --format heartbeat --interval 1", **others) as webhook:
        dead = leader()
        survivor = next(node for node in SERVERS if node != dead)
        use_api_of(survivor)
        script("kill", dead)
        fired = webhook.wait_for(f"firing NodeDown node/{dead}")
        for node in [survivor, WORKER]:
            wait_for_doctor(dead, node, fails=True)
        equal(why(f"node/{dead}")["cause"], "NodeDown")
        expect(webhook.seen["/beat"][-1]["at"] > fired["at"] - 3)

        # Another server leads by the time that it is over.
        boot(dead)
        configure(leader(), "nothing")
        resolved = webhook.wait_for(f"resolved NodeDown node/{dead}")
        time.sleep(7)
        equal([notice["id"] for notice in webhook.seen["/json"]], [fired["id"], resolved["id"]])
        equal(fired["id"], resolved["id"])
        blocks = [notice["blocks"][0]["text"] for notice in webhook.seen["/slack"]]
        equal([block["type"] for block in blocks], ["plain_text"] * 2)
        expect(blocks[1]["text"].startswith(f"Resolved: NodeDown node/{dead}\n"), blocks)
    use_api_of("machine-1")


@check
def dashboard():
    """The outage is over before the page opens."""
    script("kill", WORKER)
    wait_for_cause("NodeDown", f"node/{WORKER}")
    boot(WORKER)
    client = namespace("broken")
    with contextlib.ExitStack() as cleanup:
        admin, viewer = Dashboard(), Dashboard(tenant("broken"))
        cleanup.callback(admin.close)
        cleanup.callback(viewer.close)
        browser = cleanup.enter_context(Browser())
        browser.get(admin.next_url())
        browser.wait_for(f'#outages [data-outage="{WORKER}"]', "Back after")
        browser.wait_for(".summary.good")
        deploy(client, "api", f"echo '{HTML}'; exit 3")
        for url in [None, viewer.next_url()]:
            if url:
                browser.get(url)
            for text in ["broken/deployment/api", "Crash", "exits with code 3", HTML]:
                browser.wait_for(".problem", text)
            browser.wait_for(".summary.bad", "1 problem")
            equal(browser.texts(".problem img"), [])
        client("delete", "deployment", "api")
        browser.wait_for(".summary.good")
        browser.expect_no_errors()
    kubectl("delete", "namespace", "broken")


@check
def receivers():
    add = "podmesh notify add"
    shell(f"{add} x ntfy.sh/topic --format ntfy", fails=True, says="must begin with https://")
    shell(f"{add} x https://ntfy.sh --format ntfy", fails=True, says="end with the topic")
    shell(f"{add} x http://x/y --format json", WORKER, fails=True, says="server")
    metadata = {"name": "old", "annotations": {"podmesh.io/version": "0.17.0"}}
    node = {"apiVersion": "v1", "kind": "Node", "metadata": metadata}
    kubectl("create", "--filename=-", stdin=json.dumps(node))
    shell(f"{add} x http://x/y --format json", fails=True, says="old runs podmesh 0.17.0")
    kubectl("delete", "node", "old")
    with (
        contextlib.ExitStack() as cleanup,
        receiving(broken="/fail-SECRET --format json --delay 0") as webhook,
    ):
        ntfy = Ntfy() if shutil.which("micromamba") else None
        if ntfy:
            cleanup.callback(ntfy.process.kill)
            shell(f"{add} phone {ntfy.url} --format ntfy")
            shell("podmesh notify test phone", fails=True, says="check the URL and the token")
            shell(f"{add} phone {ntfy.url.replace('//', '//me:p%40ss@')} --format ntfy")
            shell("podmesh notify test phone")
            shell(f"printf '{ntfy.token}\\r\\n' >/run/token")
            shell(f"{add} phone {ntfy.url} --format ntfy --delay 5 --token-file /run/token")
        script("kill", WORKER)
        webhook.wait_for(f"firing NodeDown node/{WORKER}")
        text = shell("podmesh notify list; podmesh notify list -o json", says="HTTP 500")
        text += shell("podmesh doctor", fails=True, says="cannot notify broken")
        text += kubectl("get", "configmaps", "--namespace=kube-system", "--output=yaml")
        text += shell("cat /var/log/podmesh*.log", leader(), says="cannot notify broken")
        expect("SECRET" not in text and "tk_" not in text, text)
        boot(WORKER)
        webhook.wait_for(f"resolved NodeDown node/{WORKER}")
        webhook.is_failing = False
        webhook.wait_for(f"resolved NodeDown node/{WORKER}", "/fail-SECRET", within=90)
        equal(webhook.told("/fail-SECRET"), webhook.told())
        if ntfy:
            titles = [(one["title"], one["priority"]) for one in ntfy.messages()[1:]]
            equal(
                titles, [(f"NodeDown node/{WORKER}", 4), (f"Resolved: NodeDown node/{WORKER}", 3)]
            )
        shell("podmesh notify remove broken; podmesh doctor", says="ok       notify")


@check
def lost_quorum():
    with receiving() as webhook:
        script("kill", "machine-2", "machine-3")
        fired = webhook.wait_for("firing NoQuorum cluster")
        equal(why("node/machine-1")["cause"], "Unknown")
        podmesh("logs", code=1, err="node machine-2 is down")
        shell("podmesh notify list", says="after 5s")
        script("kill", "machine-1")
        boot(*SERVERS)
        equal(webhook.wait_for("resolved NoQuorum cluster")["id"], fired["id"])
        equal(sum("NoQuorum" in text for text in webhook.told()), 2)
    with contextlib.closing(Dashboard()) as page, Browser() as browser:
        browser.get(page.next_url())
        for node in SERVERS:
            browser.wait_for(f'#outages [data-outage="{node}"]', "Back")


@check
def crash_loop():
    client = namespace("crashing")
    with receiving() as webhook:
        deploy(client, "api", "echo 'password: hunter2'; exit 1", kind="DaemonSet")
        fired = webhook.wait_for("firing CrashLoop crashing/daemonset/api", within=120)
        expect("hunter2" not in fired["message"], fired)
        equal(why("-n=crashing", "daemonset/api")["logs"][-1], "password: hunter2")
        kubectl("delete", "namespace", "crashing")
        webhook.wait_for("resolved CrashLoop crashing/daemonset/api")
        equal(len(webhook.told()), 2)


@check
def backups():
    system, repository = Kubectl("kube-system"), STATE / "repository"

    def use(path):
        patch = json.dumps({"data": {"restic.repository": path}})
        system("patch", "configmap", "podmesh-settings", "--patch", patch)

    repository.mkdir()
    system("create", "secret", "generic", "podmesh-backup", "--from-literal=RESTIC_PASSWORD=x")
    use("/run/podmesh/state/repository")
    eventually("there is a backup", lambda: shell("podmesh backup now"))
    with receiving() as webhook, contextlib.closing(Dashboard()) as page, Browser() as browser:
        repository.rename(STATE / "away")
        shell("podmesh backup now", fails=True)
        webhook.wait_for("firing BackupFailed backups")
        browser.get(page.next_url())
        browser.wait_for(".problem", "BackupFailed")
        browser.wait_for(".summary.warning", "1 problem")
        (STATE / "away").rename(repository)
        shell("podmesh backup now")
        webhook.wait_for("resolved BackupFailed backups")
        browser.wait_for(".summary.good")
        equal(len(webhook.told()), 2)
    use(None)


@check
def full_disk():
    """Kept logs go before a Pod does, and the leader tells of its own disk although it is full."""
    node, client = leader(), namespace("filling")
    deploy(client, "steady", "sleep 9999", [node])
    for number in range(4):
        deploy(client, f"old-{number}", "seq 200000; sleep 9999", [node])
    wait_for_lines(["200000"] * 4, "-n=filling", "--grep=^200000")
    client("delete", "deployments", *(f"old-{n}" for n in range(4)), "--cascade=foreground")

    def leave(share, megabytes=0):
        shell(
            f"""rm -f /var/lib/podmesh/ballast
            set -- $(df --block-size 1 --output=size,avail /var/lib/podmesh | tail -1)
            fallocate --length $(($2 - $1 / 100 * {share} + {megabytes << 20})) \
                /var/lib/podmesh/ballast""",
            node,
        )

    with receiving() as webhook:
        leave(17)
        webhook.wait_for(f"firing DiskFilling node/{node}", within=90)
        equal(len(messages("-n=filling", "--grep=^200000")), 4)
        # 20 MiB below the threshold of evictions.
        leave(15, 20)
        eventually("they are gone", lambda: not messages("-n=filling", "--grep=^200000"))
        time.sleep(12)
        expect("Evict" not in kubectl("get", "events", "--all-namespaces"))
        shell("rm /var/lib/podmesh/ballast; sync /var/lib/podmesh", node)
        webhook.wait_for(f"resolved DiskFilling node/{node}", within=90)
        webhook.seen.clear()
        shell("fallocate --length 99G /var/lib/podmesh/ballast || :", node)
        webhook.wait_for(f"firing DiskFilling node/{node}", within=90)
        shell("rm /var/lib/podmesh/ballast; sync /var/lib/podmesh", node)
    kubectl("delete", "namespace", "filling")


@check
def full_pvc():
    """The volume is on a disk of its own."""
    volumes = "/var/lib/podmesh/volumes"
    shell(f"mkdir -p {volumes}; mount -t tmpfs -o size=10m none {volumes}", WORKER)
    client = namespace("data")
    claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "10Mi"}}}
    main = {"name": "main", "image": "busybox", "command": ["sleep", "9999"]}
    pod = {
        "nodeSelector": {"kubernetes.io/hostname": WORKER},
        "terminationGracePeriodSeconds": 0,
        "containers": [main | {"volumeMounts": [{"name": "data", "mountPath": "/data"}]}],
        "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "db"}}],
    }
    for kind, spec in [("PersistentVolumeClaim", claim), ("Pod", pod)]:
        manifest = {"apiVersion": "v1", "kind": kind, "metadata": {"name": "db"}, "spec": spec}
        client("create", "--filename=-", stdin=json.dumps(manifest))
    wait_for_cause("healthy", "-n=data", "pod/db")
    with receiving() as webhook:
        client("exec", "db", "--", "dd", "if=/dev/zero", "of=/data/file", "bs=1M", "count=9")
        expect("90%" in webhook.wait_for("firing DiskFilling data/pvc/db", within=90)["message"])
        script("kill", WORKER)
        wait_for_cause("NodeDown", "-n=data", "pvc/db")
        boot(WORKER)
        kubectl("delete", "namespace", "data")
        webhook.wait_for("resolved DiskFilling data/pvc/db")


run()
