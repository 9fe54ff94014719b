"""A command gets all of its input, and a container's log has its last line."""

import hashlib
import json
import os
import subprocess

from checks import check, equal, eventually, expect, run
from pods import SPACE, apply, begin, end, inside, kubectl, pod, shell, wait

DATA = os.urandom(20 << 20)
DIGEST = hashlib.md5(DATA).hexdigest()
TRANSPORTS = [{}, {"KUBECTL_REMOTE_COMMAND_WEBSOCKETS": "false"}]
# kubectl talks to the first node, so the last one is reached through it.
NODE = json.loads(kubectl("get", "nodes", "--output", "json"))["items"][-1]["metadata"]["name"]


def pipe(arguments, variables):
    line = ["kubectl", "--namespace", SPACE, *arguments]
    return subprocess.run(
        line, input=DATA, capture_output=True, env=os.environ | variables, timeout=60, check=False
    )


def execute(script, variables):
    return pipe(["exec", "--stdin", "target", "--", "sh", "-c", script], variables)


@check
def a_pod_starts():
    begin()
    env = [{"name": "WHO", "value": "target"}]
    main = shell("main", "exec sleep 600", env=env, workingDir="/tmp")
    apply(pod("target", main, nodeName=NODE, securityContext={"runAsUser": 1234}))
    wait("target")


@check
def exec_gets_its_input_after_closing_an_output():
    for variables in TRANSPORTS:
        for script in "cat >file", "dd of=file", "exec cat >file 2>&-":
            done = execute(f"rm -f file; {script}", variables)
            equal((done.returncode, inside("target", "md5sum", "file")[:32]), (0, DIGEST))


@check
def exec_returns_output_and_exit_code():
    for variables in TRANSPORTS:
        done = execute("cat; echo $WHO $PWD $(id -u) >&2; exit 3", variables)
        expect(done.stdout == DATA, f"{len(done.stdout)} bytes")
        equal((done.returncode, done.stderr.splitlines()[0]), (3, b"target /tmp 1234"))
        done = execute("head -c 5", variables)
        equal((done.returncode, done.stdout), (0, DATA[:5]))
        done = pipe(["exec", "--stdin", "target", "--", "missing"], variables)
        expect(done.returncode != 0 and b"missing" in done.stderr, done.stderr)


@check
def attach_gets_its_input_after_closing_an_output():
    # One closes stdout before the client attaches, and one after the first byte.
    scripts = ["exec >file; cat", "dd bs=1 count=1 of=file 2>&-; exec >>file; cat"]
    for number, (script, variables) in enumerate(zip(scripts, TRANSPORTS, strict=True)):
        name = f"attached-{number}"
        main = shell("main", f"{script}; md5sum file >&2", stdin=True, stdinOnce=True)
        apply(pod(name, main, nodeName=NODE, restartPolicy="Never"))
        wait(name)
        done = pipe(["attach", "--stdin", "--quiet", name], variables)
        equal((done.returncode, done.stderr[-39:-7].decode()), (0, DIGEST))


@check
def a_log_has_its_last_line():
    crash = "seq 20000; seq 20000 >&2; echo the reason; exit 1"
    containers = [shell(f"crash-{number}", crash, tty=number == 0) for number in range(4)]
    apply(pod("crash", *containers, nodeName=NODE, restartPolicy="Never"))
    wait("crash", "jsonpath={.status.phase}=Failed")
    for container in containers:

        def is_whole(name=container["name"]):
            lines = kubectl("logs", "crash", "--container", name).splitlines()
            return equal((len(lines), "the reason" in lines), (40_001, True))

        eventually("the log is whole", is_whole, within=3)


check(end)
run()
