"""What needs containerd 2: user namespaces, read-only below a mount, and groups without the
image's."""
import json

from checks import check, equal, eventually, expect, run
from machines import Machine
from pods import apply, begin, container, end, inside, kubectl, pod, shell, status, wait

SLEEP = "exec sleep 3600"
MACHINE = Machine("machine-1")


def start(name, *containers, **spec):
    apply(pod(name, *containers, terminationGracePeriodSeconds=0, **spec))
    wait(name)


def first_user(name):
    """The number of the machine that stands for root in a Pod."""
    users, groups = (inside(name, "cat", f"/proc/self/{map}_map").split() for map in ("uid", "gid"))
    expect(users == groups and users[0] == "0" and users[2] == "65536", (users, groups))
    return int(users[1])


@check
def a_fresh_namespace():
    begin()
    node = json.loads(kubectl("get", "node", MACHINE.name, "--output", "json"))["status"]
    expect(node["nodeInfo"]["containerRuntimeVersion"].startswith("containerd://2."), node)
    usual = next(handler for handler in node["runtimeHandlers"] if not handler.get("name"))
    expect(usual["features"] == {"recursiveReadOnlyMounts": True, "userNamespaces": True}, usual)


@check
def root_of_a_pod_is_nobody_of_the_machine():
    start("one", shell("main", "echo page >/tmp/index.html; exec httpd -f -p 80 -h /tmp"),
          hostUsers=False)
    start("two", shell("main", "exec sleep 3602"), hostUsers=False)
    expect(inside("one", "id", "-u") == "0\n")
    firsts = [first_user("one"), first_user("two")]
    expect(min(firsts) >= 65536 and abs(firsts[0] - firsts[1]) >= 65536, firsts)
    owner = MACHINE.run("ps -o uid= -p $(pgrep --full '^sleep 3602')")
    expect(int(owner) == firsts[1], owner)
    address = status("one")["podIP"]
    eventually("its page", lambda: equal(inside("two", "wget", "-qO-", address), "page\n"))


@check
def a_handler_without_user_namespaces_gets_no_such_pod():
    """The machine's runc is the computer's own, which is older."""
    apply({"apiVersion": "node.k8s.io/v1", "kind": "RuntimeClass", "metadata": {"name": "older"},
           "handler": "runc"})
    start("plain", shell("main", SLEEP), runtimeClassName="older")
    apply(pod("refused", shell("main", SLEEP), hostUsers=False, runtimeClassName="older"))
    eventually("why", lambda: 'handler "runc" does not support user namespaces' in kubectl(
        "events", "--for", "pod/refused"))


@check
def its_volumes_are_its_own():
    kubectl("create", "secret", "generic", "keys", "--from-literal=key=open")
    mounts = [{"name": name, "mountPath": f"/{name}"} for name in ("keys", "scratch", "machine")]
    mounts.append({"name": "scratch", "mountPath": "/part", "subPath": "part"})
    start("files", shell("main", SLEEP, volumeMounts=mounts), hostUsers=False, volumes=[
        {"name": "keys", "secret": {"secretName": "keys", "defaultMode": 0o400}},
        {"name": "scratch", "emptyDir": {"medium": "Memory"}},
        {"name": "machine", "hostPath": {"path": "/var/lib/isolation", "type": "DirectoryOrCreate"}}])
    expect(inside("files", "cat", "/keys/key") == "open")
    inside("files", "sh", "-ec", "touch /part/a /machine/b; chown 7:8 /machine/b; "
           "echo '# more' >>/etc/hosts; test -s /var/run/secrets/kubernetes.io/serviceaccount/token")
    expect(inside("files", "stat", "-c", "%u", "/scratch/part/a") == "0\n")
    expect(MACHINE.run("stat -c %u:%g /var/lib/isolation/b") == "7:8\n")


@check
def a_new_daemon_leaves_pods_their_users():
    before = {name: (first_user(name), container(name)["containerID"]) for name in ("one", "two")}
    MACHINE.restart_daemon()
    start("later", shell("main", SLEEP), hostUsers=False)
    expect(first_user("later") not in [first_user(name) for name in ("one", "two", "files")])
    kubectl("debug", "one", "--image=busybox", "--container=look", "--profile=baseline", "--",
            "cat", "/proc/self/uid_map")
    eventually("a new container has the same", lambda: equal(
        kubectl("logs", "one", "--container=look").split()[1], str(before["one"][0])))
    expect(before == {name: (first_user(name), container(name)["containerID"]) for name in before})


@check
def proc_is_unmasked_on_demand():
    start("unmasked", shell("main", SLEEP, securityContext={"procMount": "Unmasked"}),
          hostUsers=False)
    for name, is_masked in [("one", True), ("unmasked", False)]:
        mounts = inside(name, "cat", "/proc/mounts")
        expect((" /proc/keys " in mounts) == is_masked, mounts)
        expect((" /proc/sys proc ro" in mounts) == is_masked, mounts)


@check
def what_is_mounted_below_is_read_only_too():
    MACHINE.run("mkdir -p /var/lib/above/below; mount -t tmpfs tmpfs /var/lib/above/below")
    mounts = [
        {"name": "v", "mountPath": f"/{mode}", "readOnly": True, "recursiveReadOnly": mode}
        for mode in ("Enabled", "IfPossible", "Disabled")]
    start("recursive", shell("main", SLEEP, volumeMounts=mounts),
          volumes=[{"name": "v", "hostPath": {"path": "/var/lib/above"}}])
    inside("recursive", "touch", "/Disabled/below/a")
    for mode in ("Enabled", "IfPossible"):
        refusal = kubectl("exec", "recursive", "--", "touch", f"/{mode}/below/a", code=1)
        expect("Read-only file system" in refusal, refusal)
    shown = [mount.get("recursiveReadOnly") for mount in container("recursive")["volumeMounts"]]
    expect(shown[:3] == ["Enabled", "Enabled", "Disabled"], shown)


@check
def groups_of_the_image_are_left_out():
    for policy, groups in [("Merge", {"65534", "50", "4000"}), ("Strict", {"65534", "4000"})]:
        start(policy.lower(), shell("main", SLEEP), securityContext={
            "runAsUser": 65534, "runAsGroup": 65534, "supplementalGroups": [4000],
            "supplementalGroupsPolicy": policy})
        seen = inside(policy.lower(), "id", "-G")
        expect(set(seen.split()) == groups, seen)


@check
def everything_goes():
    expect("/podmesh/pods/" in MACHINE.run("cat /proc/mounts"), "no Pod has a mount")
    end()
    kubectl("delete", "runtimeclass", "older")
    eventually("no mount is left", lambda: "/podmesh/pods/" not in MACHINE.run("cat /proc/mounts"))


if __name__ == "__main__":
    run()
