"""Clients that keep their connections, on three installed servers and a worker."""

import time

from checks import check, equal, eventually, expect, run
from machines import Machine
from stage import POSTGRES, RUN, SERVERS, WEB, WORKER, Stage, leader, script


def start_waiting_pod(stage, **fields):
    """A bare Pod waits for its node. Its client only listens."""
    stage.run("Pod", "bare", stage.victim, WEB, 8081, **fields)
    stage.expose("bare", "bare", 8081)
    stage.connect("waiting", {"waiting": "websocket_client,bare:8081"})
    stage.wait_until_connected()
    stage.clients.remove("waiting")


@check
def power_cut():
    with Stage(leader(), WORKER) as stage:
        stage.start_replicas()
        stage.start_databases()
        # It does not run again, so no kernel has its address after the boot.
        start_waiting_pod(stage, restartPolicy="Never")
        stage.fail("kill")
        stage.recovery_times()
        equal(stage.errors() & {"waiting", "subscriber"}, {"subscriber"})
        script("start", stage.victim)
        eventually("the waiting client gets a reset", lambda: "waiting" in stage.errors())


@check
def partition():
    with Stage(WORKER, SERVERS[1]) as stage:
        isolation = {"podSelector": {"matchLabels": {"role": "client"}}, "policyTypes": ["Ingress"]}
        stage.create("networking.k8s.io/v1", "NetworkPolicy", "clients", isolation)
        stage.start_replicas()
        start_waiting_pod(stage)
        # The kernel of a paused VM is silent, too. The scripts would take too long to keep to 2 s.
        stage.start = time.time()
        Machine(stage.victim).run("""daemon=$(pgrep --oldest --full '^podmesh run')
            nft 'table ip frozen {
                chain arriving { type filter hook prerouting priority -500; iifname eth0 drop; }
                chain leaving { type filter hook postrouting priority 500; oifname eth0 drop; }; }'
            kill -STOP $daemon; sleep 2; kill -CONT $daemon; nft delete table ip frozen""")
        time.sleep(4)
        equal(stage.errors(), set())

        pods = [stage.pod(app, stage.victim) for app in ["web", "broker", "bare"]]
        before = [stage.established(pod) for pod in pods]
        # A connection that its client does not hold, such as a probe's, may end.
        held = {local for local, _ in stage.established("waiting")}
        before[2] = {(local, remote) for local, remote in before[2] if remote in held}
        expect(all(before), before)
        stage.fail("partition")
        stage.recovery_times()
        # By then, connection tracking has forgotten what was reset.
        time.sleep(12)
        script("heal")
        eventually(
            "only the waiting Pod keeps its connections",
            lambda: equal(
                [stage.established(pod) & old for pod, old in zip(pods, before, strict=True)],
                [set(), set(), before[2]],
            ),
            within=20,
        )
        equal(stage.errors() & {"waiting", "subscriber"}, {"subscriber"})


@check
def host_network():
    with Stage(WORKER, SERVERS[1]) as stage:
        stage.run("Deployment", "web", stage.victim, WEB, 8081, hostNetwork=True)
        stage.run("Pod", "locks", stage.home, POSTGRES, 5432, hostNetwork=True)
        stage.expose("web", "web", 8081)
        stage.expose("locks", "locks", 5432)
        stage.run("Deployment", "holder", stage.victim, f"exec {RUN} lock=lock_holder,locks")
        stage.clients.append("lock")
        stage.connect("clients", {"listener": "websocket_client,web:8081"})
        stage.wait_until_connected()
        stage.fail("kill")
        stage.recovery_times()


@check
def lost_reset():
    with Stage(WORKER, SERVERS[1]) as stage:
        stage.run("Deployment", "web", stage.victim, WEB, 8081)
        stage.expose("web", "web", 8081)
        stage.connect("clients", {"listener": "websocket_client,web:8081"})
        stage.wait_until_connected()
        in_pod = "nsenter --net --target $(pgrep --full '^/usr/bin/python3 .* listener=') nft"
        Machine(stage.home).run(f"""{in_pod} 'table ip lossy {{ chain input {{
            type filter hook input priority 0
            tcp flags & rst != 0 numgen inc mod 1000 < 2 counter drop; }}; }}'""")
        stage.fail("partition")
        stage.recovery_times()
        rules = Machine(stage.home).run(f"{in_pod} list ruleset")
        expect("packets 2 " in rules, rules)


def fail_over(device, setting):
    for machine in map(Machine, [*SERVERS, WORKER]):
        machine.run(f"""cd /etc/podmesh
            sed -Ei '/^network:/{{n; s/^ +/&{setting}\\n&/}}' config.yaml
            daemon=$(pgrep --oldest --full '^podmesh run')
            kill $daemon; while [ -e /proc/$daemon ]; do sleep 0.1; done; podmesh up""")
    routes = f"ip route show dev {device}"
    eventually(device, lambda: equal(len(Machine(WORKER).run(routes).splitlines()), 3))
    with Stage(SERVERS[2], WORKER) as stage:
        stage.start_replicas()
        start_waiting_pod(stage, restartPolicy="Never")
        stage.fail("kill")
        stage.recovery_times()
        script("start", stage.victim)
        eventually("the waiting client gets a reset", lambda: "waiting" in stage.errors())


@check
def tunnel():
    fail_over("podmesh-tunnel", "alwaysTunnel: true")


@check
def wireguard():
    fail_over("podmesh-wg", "encryption: wireguard")


run()
