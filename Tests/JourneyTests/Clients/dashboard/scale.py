"""The dashboard against a mock API with 100 nodes and 5,000 Pods."""

import contextlib
import statistics
import tempfile
import time

from browser import Browser, Dashboard
from checks import check, equal, eventually, expect, run
from mock_api import MockAPI, timestamp

NODES = [f"node-{number}" for number in range(100)]
PODS = 5000
CREATED = timestamp(3600)


def node(name, ready="True"):
    return {
        "kind": "Node",
        "metadata": {"name": name, "uid": name},
        "status": {
            "capacity": {"cpu": "4", "memory": "8Gi"},
            "conditions": [{"type": "Ready", "status": ready, "lastTransitionTime": timestamp()}],
        },
    }


def pod(number, ready=True):
    """About 4 kB, like a real one. Each node has 50 Pods of ten Deployments."""
    owner = f"app-{number // 500}-5d4f8c"
    conditions = ["PodReadyToStartContainers", "Initialized", "Ready", "ContainersReady"]
    return {
        "kind": "Pod",
        "metadata": {
            "name": f"{owner}-{number}",
            "generateName": f"{owner}-",
            "namespace": "default",
            "uid": f"pod-{number}",
            "creationTimestamp": CREATED,
            "labels": {"pod-template-hash": "5d4f8c"},
            "ownerReferences": [{"kind": "ReplicaSet", "name": owner, "controller": True}],
            "managedFields": [{"fieldsV1": {f"f:field{index}": {} for index in range(150)}}],
        },
        "spec": {
            "nodeName": NODES[number % len(NODES)],
            "containers": [{"name": "main", "image": "busybox"}],
        },
        "status": {
            "phase": "Running",
            "conditions": [
                {"type": name, "status": str(ready), "lastTransitionTime": CREATED}
                for name in conditions
            ],
            "containerStatuses": [
                {"name": "main", "ready": ready, "restartCount": 0, "state": {"running": {}}}
            ],
        },
    }


def view(observer, failed=(), leader="node-0"):
    """What a node reports after it has seen these others fail. The first five nodes vote."""
    members = [
        {
            "name": name,
            "isSelf": name == observer,
            "status": "failed" if name in failed else "alive",
            "role": "leader" if name == leader else "voter" if index < 5 else "learner",
            "roundTripMilliseconds": 0.4,
        }
        for index, name in enumerate(NODES)
    ]
    changes = [
        {"sequence": index + 1, "node": name, "status": "failed", "time": timestamp()}
        for index, name in enumerate(failed)
    ]
    return {"epoch": observer, "members": members, "changes": changes}


def tile_count(selector=""):
    return browser.execute_script(f"return cards.querySelectorAll('.tile{selector}').length")


@check
def the_page_loads():
    url = dashboard.next_url()
    start = time.time()
    browser.get(url)
    eventually("all tiles are there", lambda: equal(tile_count(), PODS))
    print(f"dashboard: {PODS} Pods shown after {time.time() - start:.1f} s")
    equal(len(browser.texts(".card")), len(NODES))
    browser.wait_for("#banner", "can take 2 more voter failures")


@check
def changes_show_promptly_while_200_pods_change_a_second():
    browser.execute_script(
        """
        window.longest = 0;
        const note = (time, last) => {
          longest = Math.max(longest, time - last);
          requestAnimationFrame((next) => note(next, time));
        };
        requestAnimationFrame((time) => note(time, time));
        """
    )
    marked = range(0, 800, 80)
    for number in marked:
        browser.note_first(f"pod-{number}", f'[data-pod="pod-{number}"].warning')
    start, sent = time.time(), {}
    for number in range(800):
        time.sleep(max(0, start + number / 200 - time.time()))
        sent[number] = time.time()
        api.put("pods", pod(number, ready=False))
    delays = [browser.noted(f"pod-{number}") - sent[number] for number in marked]
    longest = browser.execute_script("return longest")
    print(
        f"dashboard: a change shows after {statistics.median(delays) * 1000:.0f} ms, at most"
        f" {max(delays) * 1000:.0f} ms; the longest frame took {longest:.0f} ms"
    )
    expect(statistics.median(delays) < 1 and longest < 1000, (delays, longest))
    eventually("no change is lost", lambda: equal(tile_count(".warning"), 800))


@check
def a_node_that_was_cut_off_leaves_no_outages_of_the_others():
    api.set_view(view("node-0", failed=NODES[1:], leader=None))
    browser.wait_for("#banner", "No quorum")
    api.put("nodes", node("node-0", "Unknown"))
    api.set_view(view("node-1", failed=["node-0"], leader="node-1"))
    browser.wait_for("#banner", "can take 1 more voter failure")
    eventually("one outage is left", lambda: equal(browser.texts(".outage h3"), ["node-0"]))
    eventually("its Pods are marked", lambda: equal(tile_count(".lost"), PODS // len(NODES)))


@check
def the_page_says_when_no_node_responds_and_recovers():
    api.is_up = False
    api.hang_up()
    browser.wait_for("#banner", "Cluster unreachable")
    browser.wait_for("#notices", "Stale data")
    api.is_up = True
    browser.wait_for("#link", "Live")
    equal(tile_count(), PODS)
    browser.expect_no_errors()


with contextlib.ExitStack() as cleanup:
    api = MockAPI(cleanup.enter_context(tempfile.TemporaryDirectory()))
    for name in NODES:
        api.put("nodes", node(name))
        api.usage.append({"metadata": {"name": name}, "usage": {"cpu": "900m", "memory": "3Gi"}})
    for number in range(PODS):
        api.put("pods", pod(number))
    api.set_view(view("node-0"))
    dashboard = Dashboard("--kubeconfig", api.kubeconfig())
    cleanup.callback(dashboard.close)
    browser = cleanup.enter_context(Browser())
    run()
