"""What Pods have of a machine that is set up for it: static Pods, huge pages, shared mounts, limits
of processes and logs, a registry with TLS; and what a disk or a socket that fails does to them."""
import contextlib
import json
import socket

import yaml

from checks import check, equal, eventually, expect, run
from machines import Machine
from pods import SPACE, apply, begin, container, end, inside, kubectl, pod, shell, status, wait

SLEEP = "exec sleep 3600"
MACHINE = Machine("machine-1")
CONFIGURATION = "/etc/podmesh/config.yaml"
SERVED = "/var/lib/served/pods.yaml"


def start(name, main, **spec):
    apply(pod(name, main, terminationGracePeriodSeconds=0, **spec))


def says(name, words):
    eventually(words, lambda: words in kubectl("events", "--for", f"pod/{name}"))


@check
def a_machine_that_is_set_up():
    begin()
    MACHINE.write(SERVED, "")
    MACHINE.serve("busybox httpd -f -p 127.0.0.1:8000 -h /var/lib/served")
    configuration = yaml.safe_load(MACHINE.run(f"cat {CONFIGURATION}"))
    configuration["kubelet"] |= {
        "staticPodURL": "http://127.0.0.1:8000/pods.yaml", "staticPodPeriodSeconds": 1,
        "podProcesses": 50, "logMegabytes": 1, "logFiles": 2}
    configuration["control"] = {"terminatedPods": 2}
    MACHINE.write(CONFIGURATION, yaml.safe_dump(configuration))
    MACHINE.restart_daemon()


@check
def no_thread_of_the_daemon_can_starve():
    threads = MACHINE.run("ps -L -o nice= -p $(pgrep --oldest --full '^podmesh run')")
    values = sorted({int(value) for value in threads.split()})
    expect(values == [-20, -15, -10], values)


@check
def static_pods_follow_their_manifests():
    for name, path in [("filed", "/var/lib/podmesh/manifests/pod.yaml"), ("fetched", SERVED)]:
        mirror = f"{name}-{MACHINE.name}"
        for word in ("first", "second"):
            manifest = pod(name, shell("main", f"echo {word}; {SLEEP}"),
                           terminationGracePeriodSeconds=0)
            manifest["metadata"]["namespace"] = SPACE
            MACHINE.write(path, yaml.safe_dump(manifest))
            eventually(f"{name} says {word}", lambda: equal(kubectl("logs", mirror), f"{word}\n"))
        running = container(mirror)["containerID"]
        kubectl("delete", "pod", mirror, "--wait=false")
        eventually("its mirror is back", lambda: "Terminating" not in kubectl("get", "pod", mirror)
                   and container(mirror)["containerID"] == running)
        MACHINE.write(path, "")
        eventually("it ends", lambda: mirror not in kubectl("get", "pods"))


@contextlib.contextmanager
def huge_pages(count):
    """The pages are the computer's, so they are given back."""
    path = "/sys/kernel/mm/hugepages/hugepages-2048kB/nr_hugepages"
    before = int(MACHINE.run(f"cat {path}"))
    MACHINE.run(f"echo {before + count} >{path}")
    try:
        MACHINE.restart_daemon()
        yield before + count
    finally:
        MACHINE.run(f"echo {before} >{path}")


@check
def huge_pages_are_offered_and_mounted():
    def free():
        return int(MACHINE.run("awk '/HugePages_Free/ {print $2}' /proc/meminfo"))

    def asking(amount):
        return shell("main", SLEEP, volumeMounts=[{"name": "pages", "mountPath": "/pages"}],
                     resources={"limits": {"hugepages-2Mi": amount, "memory": "32Mi"}})

    volumes = [{"name": "pages", "emptyDir": {"medium": "HugePages"}}]
    with huge_pages(4) as count:
        eventually("the Node has them", lambda: equal(kubectl(
            "get", "node", MACHINE.name, "--output=jsonpath={.status.allocatable.hugepages-2Mi}"),
            f"{2 * count}Mi"))
        before = free()
        start("paged", asking("4Mi"), volumes=volumes)
        wait("paged")
        inside("paged", "fallocate", "-l", "4194304", "/pages/two")
        expect(free() == before - 2, free())
        start("greedy", asking(f"{2 * count}Mi"), volumes=volumes)
        says("greedy", "Insufficient hugepages-2Mi")
        kubectl("delete", "pod", "greedy", "paged")
        eventually("they are free again", lambda: equal(free(), before))


@check
def mounts_are_passed_on_in_both_directions():
    def mounting(mode, **more):
        mount = {"name": "v", "mountPath": "/v", "mountPropagation": mode}
        start(mode.lower(), shell("main", SLEEP, volumeMounts=[mount], **more),
              volumes=[{"name": "v", "hostPath": {"path": "/var/lib/passed"}}])
        wait(mode.lower())

    MACHINE.run("mkdir -p /var/lib/passed/below")
    mounting("None")
    mounting("HostToContainer")
    mounting("Bidirectional", securityContext={"privileged": True})
    inside("bidirectional", "sh", "-ec", "mount -t tmpfs tmpfs /v/below; touch /v/below/there")
    expect(MACHINE.run("ls /var/lib/passed/below") == "there\n")
    expect(inside("hosttocontainer", "ls", "/v/below") == "there\n")
    expect(inside("none", "ls", "/v/below") == "")
    MACHINE.run("umount /var/lib/passed/below")


@check
def the_machines_ipc_and_variables_of_services_are_a_choice():
    kubectl("create", "service", "clusterip", "linked", "--tcp=80")
    start("usual", shell("main", SLEEP))
    start("chosen", shell("main", SLEEP), hostIPC=True, enableServiceLinks=False)
    own = MACHINE.run("readlink /proc/self/ns/ipc")
    for name, is_chosen in [("usual", False), ("chosen", True)]:
        wait(name)
        expect((inside(name, "readlink", "/proc/self/ns/ipc") == own) == is_chosen, name)
        variables = inside(name, "env")
        expect("KUBERNETES_SERVICE_HOST=" in variables, variables)
        expect(("LINKED_SERVICE_HOST=" in variables) != is_chosen, variables)


@check
def processes_and_logs_are_bounded():
    start("forking", shell("main", "for n in $(seq 100); do sleep 1000 & done"),
          restartPolicy="Never")
    eventually("it cannot", lambda: "can't fork" in kubectl("logs", "forking"))
    start("talking", shell("main", "while :; do head -c 300000 /dev/zero | tr '\\0' '\\n' "
                           "| head -n 10000; sleep 0.5; done"))
    seen = set()

    def set_aside():
        names = MACHINE.run(f"ls /var/log/pods/{SPACE}_talking_*/main").split()
        seen.update(name for name in names if name != "0.log")
        return len(seen) >= 2 and len(names) == 2

    eventually("two logs were set aside, and one of them is gone", set_aside)
    kubectl("delete", "pod", "talking", "forking")


@check
def the_oldest_pods_that_have_ended_go():
    for number in range(3):
        start(f"ended-{number}", shell("main", "true"), restartPolicy="Never")
    eventually("two are left", lambda: equal(kubectl(
        "get", "pods", "--field-selector=status.phase=Succeeded", "--output=name").count("\n"), 2)
        and kubectl("get", "pods").count("ended-") == 2)


@check
def a_pod_waits_for_a_disk_that_can_be_written():
    folder = "/var/lib/podmesh/pods"
    MACHINE.run(f"mount --bind {folder} {folder}; mount -o remount,bind,ro {folder}")
    try:
        start("patient", shell("main", SLEEP))
        says("patient", "ead-only file system")
        expect(status("patient")["phase"] == "Pending")
    finally:
        MACHINE.run(f"umount {folder}")
    wait("patient")


@check
def pods_outlast_the_runtimes_socket():
    def readiness():
        node = json.loads(kubectl("get", "node", MACHINE.name, "--output", "json"))
        return next(one for one in node["status"]["conditions"] if one["type"] == "Ready")

    start("lasting", shell("main", SLEEP), tolerations=[{"operator": "Exists"}])
    wait("lasting")
    running = container("lasting")["containerID"]
    path = "/run/containerd/containerd.sock"
    MACHINE.run(f"mv {path} {path}.away")
    try:
        MACHINE.restart_daemon()
        eventually("the Node says why", lambda: readiness()["status"] == "False"
                   and "container runtime" in readiness()["message"])
    finally:
        MACHINE.run(f"mv {path}.away {path}")
    eventually("it is back", lambda: readiness()["status"] == "True")
    wait("lasting")
    expect(container("lasting")["containerID"] == running)


@check
def the_virtual_address_survives_a_slow_start():
    """A holder of DNS sockets that stays silent delays the start; requests elect the node."""
    def starts():
        return int(MACHINE.run("grep --count ' serves https:' /var/log/podmesh.log"))

    before = starts()
    with socket.socket(socket.AF_UNIX) as holder:
        holder.bind(f"/proc/{MACHINE.record()['pid']}/root/run/podmesh/dns.sock")
        holder.listen()
        MACHINE.restart_daemon()
        eventually("the start is complete", lambda: starts() > before)
    # Network changes are made in order, so this one comes after those of the start.
    MACHINE.run("nft delete table ip podmesh")
    eventually("the rules are restored", lambda: MACHINE.run("nft list table ip podmesh"))
    kubectl("get", "nodes")


@check
def a_registry_with_tls_and_passwords():
    """It comes last: busybox is for those with the login afterwards."""
    registry = "localhost:5443"
    trusted = f"/etc/containerd/certs.d/{registry}"
    # The password of `reader` is `secret`.
    MACHINE.write("/var/lib/registry/passwords",
                  "reader:$2b$05$t8YBhowdP87C3YpN4KxVHOhGjWs/36t85yEydq/jO/T54K79hMxzC\n")
    MACHINE.write("/var/lib/registry/config.yaml", yaml.safe_dump({
        "version": 0.1, "storage": {"filesystem": {"rootdirectory": "/var/lib/registry/images"}},
        "auth": {"htpasswd": {"realm": "private", "path": "/var/lib/registry/passwords"}},
        "http": {"addr": "127.0.0.1:5443", "tls": {
            "certificate": f"{trusted}/ca.crt", "key": "/var/lib/registry/key"}}}))
    MACHINE.run(f"mkdir -p {trusted}; openssl req -x509 -newkey rsa:2048 -nodes -days 2 "
                "-subj /CN=localhost -addext subjectAltName=DNS:localhost "
                f"-keyout /var/lib/registry/key -out {trusted}/ca.crt")
    MACHINE.serve(
        "/run/podmesh/runtime/usr/bin/docker-registry serve /var/lib/registry/config.yaml")
    images = "ctr --namespace k8s.io images"
    eventually("it takes an image", lambda: MACHINE.run(
        f"{images} push --local --user reader:secret --tlscacert {trusted}/ca.crt "
        f"{registry}/private/busybox:1 docker.io/library/busybox:latest; echo done"))
    digest = MACHINE.run(f"{images} list | awk '/library.busybox:latest/ {{print $3}}'").strip()
    kubectl("create", "secret", "docker-registry", "login", f"--docker-server={registry}",
            "--docker-username=reader", "--docker-password=secret")
    pinned = {**shell("main", SLEEP), "image": f"{registry}/private/busybox@{digest}"}
    start("stranger", pinned)
    says("stranger", "no basic auth credentials")
    start("known", pinned, imagePullSecrets=[{"name": "login"}])
    wait("known")
    says("known", "Successfully pulled image")


@check
def everything_goes():
    end()


if __name__ == "__main__":
    run()
