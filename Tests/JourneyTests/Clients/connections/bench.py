"""Usage: bench.py clients|flows RUNS

Prints `NAME SECONDS` for each measurement of each run. The leader fails in every other run.
"""

import re
import sys
import time

from checks import equal, eventually, expect
from machines import Machine
from stage import RUN, SERVERS, WORKER, Stage, leader

PORTS = range(9000, 9005)
FLOWS = 50_000


def clients(victim):
    times = {}
    # All nodes share the CPUs, so the replacements of one group would delay the other's.
    for start in [Stage.start_replicas, Stage.start_databases]:
        with Stage(victim(), WORKER) as stage:
            start(stage)
            time.sleep(2)
            stage.fail("kill")
            times |= stage.recovery_times()
    times["after-ready"] = times["psycopg2"] - times.pop("db-ready")
    return times


def flows(victim):
    """The daemon's log has the time of its first sweep. The client's sockets show the result."""
    with Stage(victim(), WORKER) as stage:
        sinks = "".join(f"{RUN} a=sink,{port} & " for port in PORTS)
        stage.run("Deployment", "sink", stage.victim, f"{sinks} wait", PORTS[-1])
        stage.expose("sink", "sink", *PORTS)
        share = FLOWS // len(PORTS)
        hoarders = "".join(f"{RUN} held=hoarder,sink,{port},{share} & " for port in PORTS)
        stage.run("Pod", "clients", stage.home, f"{hoarders} wait")
        eventually("all are open", lambda: equal(len(stage.news()["held"]), len(PORTS)))
        equal(len(stage.established("clients")), FLOWS)
        stage.add_replicas("sink")
        log = "cat /var/log/podmesh.log"
        known = len(Machine(WORKER).run(log))
        # After `kill`, the shared kernel would spend the CPUs on the victim's 50,000 sockets.
        stage.fail("partition")
        # The sweep may have to wait for one that probes the node of the run before.
        time.sleep(5)
        pattern = re.compile(r"reset (\d+) TCP .* in (\d+) ms")
        sweep = eventually("a sweep", lambda: pattern.search(Machine(WORKER).run(log)[known:]))
        equal(len(stage.established("clients")), 0)
        expect(int(sweep[1]) >= FLOWS, sweep[0])
        return {"flows": int(sweep[2]) / 1000}


def follower():
    return min(set(SERVERS) - {leader()})


for number in range(int(sys.argv[2])):
    measure = {"clients": clients, "flows": flows}[sys.argv[1]]
    for name, seconds in measure(leader if number % 2 else follower).items():
        print(f"{name} {seconds:.2f}", flush=True)
