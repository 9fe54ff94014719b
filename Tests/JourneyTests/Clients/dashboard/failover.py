"""The dashboard against a real cluster. The node VICTIM is its API server, and is killed."""

import contextlib
import json
import os
import subprocess
import tempfile
import threading
import time
from datetime import datetime
from pathlib import Path

from browser import Browser, Dashboard
from checks import check, equal, eventually, expect, run
from kubectl import Kubectl
from machines import Machine
from selenium.webdriver import Keys

SPACE = "dashboard"
VICTIM = os.environ["VICTIM"]
SURVIVORS = [name for name in ["machine-1", "machine-2", "machine-3"] if name != VICTIM]
CARD = f'[data-node="{VICTIM}"]'
HTML = "<img src=x onerror=alert(1)><script>alert(2)</script>"
SCRIPTS = Path(__file__).parents[4] / "docker-compose-free-scripts"
IDLE = "terminationGracePeriodSeconds: 0, containers: [{name: main, image: busybox, command: %s}]"
SLEEP = IDLE % "[sleep, '3600']"
MANIFESTS = f"""
apiVersion: apps/v1
kind: Deployment
metadata: {{name: web}}
spec:
  replicas: 2
  selector: {{matchLabels: {{app: web}}}}
  template: {{metadata: {{labels: {{app: web}}}}, spec: {{{SLEEP}}}}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {{name: db}}
spec:
  selector: {{matchLabels: {{app: db}}}}
  template: {{metadata: {{labels: {{app: db}}}}, spec: {{{SLEEP}}}}}
---
apiVersion: v1
kind: Service
metadata: {{name: web}}
spec: {{selector: {{app: web}}, ports: [{{port: 80}}]}}
---
apiVersion: v1
kind: Pod
metadata: {{name: impatient}}
spec: {{{SLEEP}, tolerations: [{{key: node.kubernetes.io/unreachable, operator: Exists,
  effect: NoExecute, tolerationSeconds: 7}}]}}
---
apiVersion: v1
kind: Pod
metadata: {{name: html, annotations: {{note: "{HTML}"}}}}
spec: {{nodeName: {SURVIVORS[0]}, {IDLE % f'''[sh, -c, "echo '{HTML}'; sleep 3600"]'''}}}
---
apiVersion: v1
kind: Pod
metadata: {{name: picky}}
spec: {{nodeSelector: {{disk: tape}}, {SLEEP}}}
"""


def server(name):
    return ["--server", f"https://{Machine(name).record()['address']}:6443"]


kubectl = Kubectl(SPACE)
kubectl.line += server(SURVIVORS[0])


def script(*arguments):
    subprocess.run([SCRIPTS / arguments[0], *arguments[1:]], check=True, timeout=120)


def tile(name):
    return f'.tile[aria-label^="{SPACE}/{name}"]'


def deploy():
    """Starts the workloads on the victim."""
    kubectl("cordon", *SURVIVORS)
    try:
        kubectl("apply", "--filename", "-", stdin=MANIFESTS)
        eventually(
            "five Pods are Ready",
            lambda: equal(kubectl("get", "pods").count("1/1"), 5),
        )
    finally:
        kubectl("uncordon", *SURVIVORS)
    kubectl("wait", "--for", "condition=podmesh.io/Movable", "pod/db-0")


def viewer_kubeconfig(directory):
    """Of a user who may view one namespace, and nothing else."""
    kubectl("create", "serviceaccount", "viewer")
    kubectl(
        "create", "rolebinding", "viewer", "--clusterrole=view", f"--serviceaccount={SPACE}:viewer"
    )
    config = json.loads(kubectl("config", "view", "--raw", "--output", "json"))
    config["users"][0]["user"] = {"token": kubectl("create", "token", "viewer").strip()}
    config["contexts"][0]["context"]["namespace"] = SPACE
    path = Path(directory) / "kubeconfig"
    path.write_text(json.dumps(config))
    return str(path)


def watch_api(resource, template):
    """When a surviving node's API first printed each line for the template."""
    process = kubectl.start("get", resource, "--watch", "--output", f'jsonpath={template}{{"\\n"}}')
    cleanup.callback(process.kill)
    times = {}

    def read():
        for line in process.stdout:
            times.setdefault(line.strip(), time.time())

    threading.Thread(target=read, daemon=True).start()
    eventually("the watch has begun", lambda: times)
    return times


@contextlib.contextmanager
def another_tab():
    first = browser.current_window_handle
    browser.switch_to.new_window("tab")
    try:
        yield
    finally:
        browser.close()
        browser.switch_to.window(first)


def look_up(name):
    field = browser.find("#name")
    field.clear()
    field.send_keys(name, Keys.ENTER)


@check
def only_the_page_with_a_session_is_served():
    url = admin.next_url()
    origin = f"http://{admin.host}"
    secret = f"Bearer {url.split('=')[1]}"
    equal(admin.request("GET", "/", Host="dashboard.example").status, 403)
    equal(admin.request("GET", "/cluster").status, 401)
    equal(admin.request("GET", "/cluster", Authorization=secret).status, 401)
    other_port = "http://127.0.0.1:1"
    equal(admin.request("POST", "/session", Origin=other_port, Authorization=secret).status, 403)
    expect("default-src 'none'" in admin.request("GET", "/").getheader("Content-Security-Policy"))
    browser.get(url)
    browser.wait_for("#banner", "can take 1 more voter failure")
    equal(browser.current_url, origin + "/")
    equal(browser.get_cookies(), [])
    equal(admin.request("POST", "/session", Origin=origin, Authorization=secret).status, 401)
    session = "Bearer " + browser.execute_script("return localStorage.session")
    equal(admin.request("GET", "/api/v1/secrets", Authorization=session).status, 404)


@check
def the_page_recovers_from_a_file_that_failed_to_load():
    """Chromium cancels requests whenever an address of its machine changes."""
    browser.execute_cdp_cmd("Network.enable", {})
    for name in ["timeline.js", "style.css"]:
        browser.execute_cdp_cmd("Network.setBlockedURLs", {"urls": [f"*/{name}"]})
        browser.refresh()
        browser.execute_cdp_cmd("Network.setBlockedURLs", {"urls": []})
        browser.wait_for("#link", "Live")
        eventually("the page has its style", browser.has_style)
    browser.execute_cdp_cmd("Network.disable", {})


@check
def a_card_shows_its_node():
    for text in ["Ready", "alive", "% of", "GiB", "web", "db"]:
        browser.wait_for(CARD, text)
    for text in ["leader", "voter", "this node", " ms"]:
        browser.wait_for("#cards .facts", text)
    equal(len(browser.texts(f"{CARD} {tile('web')}.good")), 2)


@check
def html_in_an_annotation_and_a_log_is_text():
    browser.find(tile("html")).click()
    browser.wait_for("#log", HTML)
    browser.wait_for("#details-metadata", HTML)
    browser.wait_for("#details .events", "Started")
    equal(browser.texts("#details img, #details script"), [])
    browser.press(Keys.ESCAPE)


@check
def the_keyboard_reaches_a_pod_and_why_it_waits():
    browser.find("#filter").send_keys(f"{SPACE}/picky")
    eventually("one tile is left", lambda: equal(len(browser.texts("#cards .tile")), 1))
    browser.press(Keys.TAB, Keys.ENTER)
    browser.wait_for("#details-body", "didn't match Pod's node affinity/selector")
    browser.wait_for("#details-body", "disk=tape")
    browser.press(Keys.ESCAPE)
    browser.find("#filter").send_keys(Keys.CONTROL, "a", Keys.NULL, Keys.BACKSPACE)
    first = browser.find(tile("web"))
    first.send_keys(Keys.ARROW_RIGHT)
    focused = browser.switch_to.active_element
    expect(focused != first and "/web-" in focused.get_attribute("aria-label"))


@check
def each_node_tells_its_dns_response():
    address = kubectl.get("service", "web")["spec"]["clusterIP"]
    look_up(f"web.{SPACE}")
    browser.wait_for("#verdict", "the same response from 3 nodes")
    equal(browser.texts("#responses code"), [f"A {address}"] * 3)
    look_up(address)
    browser.wait_for("#responses", f"PTR web.{SPACE}.svc.cluster.local")
    look_up(f"nothing.{SPACE}.svc.cluster.local")
    browser.wait_for("#responses", "NXDOMAIN")
    look_up("../secrets")
    browser.wait_for("#verdict", "Not a DNS name")


@check
def a_dead_node_and_the_replacements_show_within_a_second():
    nodes = watch_api("nodes", '{.metadata.name} {.status.conditions[?(@.type=="Ready")].status}')
    pods = watch_api("pods", r"{.metadata.annotations.podmesh\.io/replaces}")
    originals = [
        pod["metadata"]["name"] for pod in kubectl.get("pods", "--selector=app=web")["items"]
    ]
    browser.note_first("failed", f"{CARD}.bad")
    for name in originals:
        browser.note_first(name, f'.tile[aria-label$="replaces {name}"]')
    script("kill", VICTIM)
    failed = eventually("the API has the failure", lambda: nodes[f"{VICTIM} False"])
    eventually("the API has the replacements", lambda: all(name in pods for name in originals))
    delays = [browser.noted("failed") - failed]
    delays += [browser.noted(name) - pods[name] for name in originals]
    print("dashboard: card and replacements", *(f"{one:+.2f} s" for one in delays), "after the API")
    expect(max(delays) < 1, delays)
    browser.wait_for("#banner", "cannot take another voter failure")
    browser.wait_for("#link", "Live")
    browser.find(f'.tile.good[aria-label$="replaces {originals[0]}"]').send_keys(Keys.ENTER)
    browser.wait_for("#details-body", f"It replaces {originals[0]}, whose node {VICTIM} failed")
    browser.wait_for("#details-body", "The scheduler chose")
    browser.press(Keys.ESCAPE)
    look_up(f"web.{SPACE}")
    browser.wait_for("#verdict", "the same response from 2 nodes. No result from 1 node")


@check
def the_forecast_warns_of_the_next_failure():
    browser.find(f'#lost-node [data-key="{SURVIVORS[0]}"]').click()
    browser.find("#what-if button").send_keys(Keys.ENTER)
    browser.wait_for("#forecast-summary", f"without {SURVIVORS[0]}, the cluster loses its quorum")
    browser.wait_for("#forecast", "deployment/web")
    browser.wait_for("#forecast", "Waits: quorum")


@check
def the_storage_report_is_shown():
    report = {"health": "degraded", "freeBytes": 2**30, "capacityBytes": 2**32, "problems": [HTML]}
    configmap = ["configmap", "podmesh-storage", "--namespace", "kube-system"]
    kubectl("create", *configmap, f"--from-literal=report={json.dumps(report)}")
    try:
        browser.wait_for("#totals", "4.0 GiB free")
        browser.wait_for("#notices", HTML)
    finally:
        kubectl("delete", *configmap)


@check
def the_last_backup_of_each_pvc_is_shown():
    record = {"title": "shop/data", "lastSuccess": "2026-03-01T00:00:00Z", "error": HTML}
    configmap = ["configmap", "podmesh-backup", "--namespace=kube-system"]
    kubectl("create", *configmap, f"--from-literal=pvc.1={json.dumps(record)}")
    try:
        for text in ["shop/data", "Failed", "ago, 2026-03-01", HTML]:
            browser.wait_for("#backup-rows tr", text)
    finally:
        kubectl("delete", *configmap)


@check
def the_viewer_of_a_namespace_gets_that_and_a_message():
    with another_tab():
        # Its server is dead, and it may not list Nodes to find another.
        browser.get(viewer.next_url())
        browser.wait_for("#notices", f"Namespace {SPACE} only.")
        browser.wait_for("#notices", "Your user may not read Nodes, gossip and Raft state")
        browser.wait_for("#outages", "may not see when nodes fail")
        browser.wait_for(tile("html"))
        equal(browser.texts(f"#cards .tile:not({tile('')})"), [])
        look_up(f"web.{SPACE}")
        browser.wait_for("#responses", "may not get nodes/stats")
        viewer.close()
        browser.wait_for("#banner", "Disconnected")
        browser.wait_for("#notices", "Stale data since")
        browser.wait_for(tile("html"))
        browser.expect_no_errors()


@check
def nodes_authorize_the_paths_of_the_dashboard():
    lookups = [f"/api/v1/nodes/{name}/proxy/stats/dns/A/web.{SPACE}" for name in SURVIVORS]
    for path in ["/podmesh/v1/gossip", "/podmesh/v1/failover", *lookups]:
        for user in [f"--kubeconfig={kubeconfig}", "--as=system:anonymous"]:
            kubectl("get", "--raw", path, user, code=1, err="Forbidden", timeout=10)


@check
def the_timeline_has_every_step_and_the_node_returns():
    outage = f'#outages [data-outage="{VICTIM}"]:first-child'
    browser.wait_for(f'{outage} .done[data-step="Fenced"]')
    browser.wait_for(f'{outage} .done[data-step="Evicted"]')
    browser.find(f"[data-node]:not({CARD}) {tile('db-0')}.good").send_keys(Keys.ENTER)
    browser.wait_for("#details-body", f"an earlier db-0 that was fenced on {VICTIM}")
    browser.press(Keys.ESCAPE)
    # Starting a node changes this machine's interfaces, upon which Chromium drops connections.
    script("start", VICTIM)
    browser.wait_for(f"{CARD}.good")
    browser.wait_for(outage, "Back after")
    browser.wait_for("#banner", "can take 1 more voter failure")
    expect(browser.noted("failed"), "the page was not reloaded")

    def times():
        steps = browser.find_elements("css selector", f"{outage} .done")
        return {
            step.get_attribute("data-step"): datetime.fromisoformat(
                step.find_element("tag name", "time").get_attribute("datetime")
            )
            for step in steps
        }

    seen = times()
    # Gossip may bring a verdict without the suspicion before it.
    expect(seen.get("Suspected", seen["Failed"]) <= seen["Failed"], seen)
    for step in ["Endpoints removed", "Replacements Ready", "Fenced", "Evicted"]:
        expect((seen["Failed"] - seen[step]).total_seconds() < 2, seen)
        expect(seen[step] < seen["Returned"], seen)
    event = kubectl.get("events", "--field-selector=reason=Fenced")["items"][0]
    fenced = datetime.fromisoformat(event["firstTimestamp"])
    expect(abs((seen["Fenced"] - fenced).total_seconds()) < 2, (seen, fenced))
    browser.refresh()
    eventually("a reload keeps the steps", lambda: equal(times().keys(), seen.keys()))
    browser.expect_no_errors()


with contextlib.ExitStack() as cleanup:
    kubectl("create", "namespace", SPACE)
    cleanup.callback(kubectl, "delete", "namespace", SPACE)
    cleanup.callback(script, "start", VICTIM)
    deploy()
    kubeconfig = viewer_kubeconfig(cleanup.enter_context(tempfile.TemporaryDirectory()))
    admin = Dashboard(*server(VICTIM))
    cleanup.callback(admin.close)
    viewer = Dashboard("--kubeconfig", kubeconfig, *server(VICTIM))
    cleanup.callback(viewer.close)
    browser = cleanup.enter_context(Browser())
    run()
