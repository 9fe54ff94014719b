"""A database and a web server on one worker, their clients on another, and no server."""

import time

from checks import check, equal, eventually, expect, run
from machines import Machine
from stage import POSTGRES, WEB, Stage, script

SERVER, BACKEND, FRONTEND = "machine-1", "machine-2", "machine-3"
STOP = "daemon=$(pgrep -of '^podmesh run'); kill $daemon; tail --pid $daemon -f /dev/null"


def start(stage):
    stage.run("StatefulSet", "db", BACKEND, POSTGRES, 5432)
    stage.run("Deployment", "web", BACKEND, WEB, 8081)
    stage.expose("db", "db", 5432)
    stage.expose("web", "web", 8081)
    stage.connect("clients", {"sql": "sql_client,db", "listener": "websocket_client,web:8081"})
    stage.wait_until_connected()
    stage.start = time.time()


def containers(stage):
    fields = "{.metadata.name},{.status.containerStatuses[*]['containerID','ready']}"
    return stage.kubectl("get", "pods", f"-ojsonpath={{range .items[*]}}{fields};{{end}}")


def wait_for_mobility(stage, status):
    condition = f"--for=condition=podmesh.io/Movable={status}"
    eventually(condition, lambda: stage.kubectl("wait", "pod/db-0", condition))


@check
def absence():
    with Stage(BACKEND, FRONTEND) as stage:
        start(stage)
        forecast = Machine(SERVER).run(f"podmesh failover {BACKEND}")
        expect("statefulset/db: the cluster has one voter" in forecast, forecast)
        stage.kubectl("annotate", "pod/db-0", "podmesh.io/failover=fence")
        wait_for_mobility(stage, "True")
        Machine(SERVER).run(f"{STOP}; sleep 8; podmesh up")
        wait_for_mobility(stage, "True")
        equal(stage.errors(), set())

        stage.kubectl("annotate", "pod/db-0", "podmesh.io/failover-")
        wait_for_mobility(stage, "False")
        script("kill", SERVER)
        try:
            for worker in map(Machine, [BACKEND, FRONTEND]):
                worker.run(STOP)
                worker.serve("podmesh up")
            time.sleep(8)
            equal(stage.errors(), set())
            # The client needs DNS and the Service to come back.
            Machine(BACKEND).run("pkill -KILL --full '^/usr/bin/python3 .*websocket_server'")
            eventually("the client notices", lambda: equal(stage.errors(), {"listener"}))
            stage.wait_until_connected()
        finally:
            script("start", SERVER)
        stage.settle()
        eventually("workers are back", lambda: stage.kubectl("exec", "db-0", "--", "pwd"))
        equal(stage.errors(), {"listener"})


@check
def cable():
    with Stage(BACKEND, FRONTEND) as stage:
        start(stage)
        before = containers(stage)
        script("partition", SERVER)
        time.sleep(45)
        stage.settle()
        eventually("all is as before", lambda: equal(containers(stage), before))
        equal(stage.errors(), set())


run()
