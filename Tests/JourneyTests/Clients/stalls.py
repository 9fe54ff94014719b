"""A container floods its log, and containerd hangs for a minute."""

import time

from checks import check, equal, eventually, expect, run
from machines import Machine
from pods import SPACE, apply, begin, end, kubectl, pod, restarts, shell, wait

NODE = Machine("machine-2")
LIMIT = 50 << 20


def start(name, script, **fields):
    spec = {"nodeName": NODE.name, "terminationGracePeriodSeconds": 1}
    apply(pod(name, shell("main", script, **fields), labels={"app": name}, **spec))


def probe(script):
    return {"exec": {"command": ["sh", "-c", script]}, "periodSeconds": 2}


check(begin)


@check
def a_flood_stays_within_twice_the_limit():
    start("flood", "yes $(printf %0200d 0)")
    measure = f"du -sb /var/log/pods/{SPACE}_flood_* | cut -f1"
    sizes = NODE.run(f"for n in $(seq 400); do {measure}; sleep 0.05; done")
    kubectl("delete", "pod", "flood")
    peak = max(map(int, sizes.split()))
    print(f"at most {peak >> 20} MiB")
    expect(LIMIT * 0.8 < peak < LIMIT * 2, peak)


@check
def a_probe_that_hangs_still_restarts_its_container():
    start("hung", "sleep 1000", livenessProbe=probe("sleep 1000; true"))
    eventually("it is restarted", lambda: restarts("hung"))
    kubectl("delete", "pod", "hung")


@check
def a_stalled_runtime_costs_no_container_and_no_endpoint():
    start("well", "httpd -f -h /etc", livenessProbe=probe("true"), readinessProbe=probe("true"))
    wait("well")
    kubectl("expose", "pod", "well", "--port=80")
    address = kubectl("get", "service", "well", "--output=jsonpath={.spec.clusterIP}")

    def request():
        return Machine("machine-1").run(f"curl -fsS -m 10 --noproxy '*' http://{address}/hostname")

    def serve_for(seconds):
        until = time.monotonic() + seconds
        while time.monotonic() < until:
            request()
            time.sleep(0.5)

    eventually("the Service works", request)
    runtime = NODE.run("pgrep --exact --oldest containerd")
    NODE.run(f"kill -s STOP {runtime}")
    try:
        serve_for(60)
    finally:
        NODE.run(f"kill -s CONT {runtime}")
    serve_for(15)
    equal(restarts("well"), 0)
    expect("container runtime is not responding" in kubectl("events", "--for=pod/well"))


check(end)
run()
