"""Streams arrive whole at a slow reader, from the API's own node and through it from another.

With ALL, also over a slow link, after a long pause, and for input that is read slowly."""

import concurrent.futures
import functools
import hashlib
import os
import pathlib
import re
import signal
import subprocess
import tempfile
import time
import urllib.parse
import urllib.request

import websocket
from checks import check, equal, eventually, expect, run
from machines import Machine
from pods import SPACE, apply, begin, end, inside, pod, shell, wait
from server import Server

NODES = ["machine-1", "machine-2"]
API = Machine(NODES[0])
ADDRESS = API.record()["address"]
KUBECTL = ["kubectl", "--namespace", SPACE, "--server", f"https://{ADDRESS}:6443"]
DATA = b"".join(b"%0999d\n" % number for number in range(4_000))
SERVE = """mkdir /www; for n in $(seq 0 3999); do printf '%0999d\\n' $n; done >/www/data
cat /www/data; exec httpd -f -p 80 -h /www"""
SPDY = {"KUBECTL_REMOTE_COMMAND_WEBSOCKETS": "false", "KUBECTL_PORT_FORWARD_WEBSOCKETS": "false"}
HTTP1 = {"DISABLE_HTTP2": "1"}


def slow(function):
    return check(function) if "ALL" in os.environ else function


def start(arguments, variables):
    return subprocess.Popen(KUBECTL + arguments, stdout=subprocess.PIPE, env=os.environ | variables)


def read_slowly(file, pause=0):
    """Reads at 2 Mbit/s, and pauses shortly before the end."""
    data = bytearray()
    while piece := file.read(25_000):
        data += piece
        time.sleep(pause if len(data) == len(DATA) - 1_000_000 else 0.1)
    expect(data == DATA, f"{len(data)} of {len(DATA)} bytes")


def output(arguments, variables, pause=0):
    with start(arguments, variables) as process:
        read_slowly(process.stdout, pause)
    equal(process.returncode, 0)


def forward(name, variables):
    with start(["port-forward", name, ":80"], variables) as process:
        try:
            port = re.findall(r":(\d+) ->", process.stdout.readline().decode())[0]
            direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
            read_slowly(direct.open(f"http://127.0.0.1:{port}/data"))
        finally:
            process.kill()


def cat(name):
    return ["exec", name, "--", "cat", "/www/data"]


def proxy(name):
    return ["get", "--raw", f"/api/v1/namespaces/{SPACE}/pods/{name}:80/proxy/data"]


def together(calls):
    with concurrent.futures.ThreadPoolExecutor(len(calls)) as pool:
        results = [(call[1:], pool.submit(*call)) for call in calls]
    equal([(call, result.exception()) for call, result in results if result.exception()], [])


@check
def pods_start():
    begin()
    probe = {"tcpSocket": {"port": 80}, "periodSeconds": 1}
    for name in NODES:
        apply(pod(name, shell("main", SERVE, readinessProbe=probe), nodeName=name))
    for name in NODES:
        wait(name)


@check
def a_slow_reader_gets_everything():
    calls: list[tuple] = []
    for name in NODES:
        calls += [(output, cat(name), variables) for variables in ({}, SPDY)]
        calls += [(output, ["logs", name], {}), (output, proxy(name), HTTP1), (forward, name, {})]
    together(calls)


@slow
def a_reader_may_pause_for_longer_than_any_timeout():
    requests = [request for name in NODES for request in (["logs", name], proxy(name))]
    together([(output, one, variables, 100) for one in requests for variables in ({}, HTTP1)])


def copy(variables):
    with tempfile.TemporaryDirectory() as directory:
        for paths in [f"{NODES[1]}:www/data", "data"], ["data", f"{NODES[1]}:back"]:
            line = [*KUBECTL, "cp", *paths]
            subprocess.run(line, cwd=directory, env=os.environ | variables, check=True, timeout=200)
        expect(pathlib.Path(directory, "data").read_bytes() == DATA)
    inside(NODES[1], "sh", "-c", "cmp /www/data /back && rm /back")


@slow
def copies_cross_a_slow_link():
    device = API.run(f"ip -oneline address show to {ADDRESS}").split()[1]
    API.run(f"tc qdisc add dev {device} root tbf rate 2mbit burst 32k latency 50ms")
    try:
        for variables in {}, SPDY:
            copy(variables)
            forward(NODES[1], variables)
    finally:
        API.run(f"tc qdisc del dev {device} root")


def upload(name):
    """Leaves after the last byte, as fabric8 does, while the command reads for a minute."""
    reads = "for n in $(seq 60); do dd bs=200000 count=1 iflag=fullblock; sleep 1; done"
    command = ["sh", "-c", f"{reads} | md5sum >/sum; echo done"]
    query = urllib.parse.urlencode({"command": command, "stdin": 1, "stdout": 1}, doseq=True)
    session = Server().session
    certificate, key = session.cert
    socket = websocket.create_connection(
        f"wss://{ADDRESS}:6443/api/v1/namespaces/{SPACE}/pods/{name}/exec?{query}",
        subprotocols=["v4.channel.k8s.io"],
        sslopt={"certfile": certificate, "keyfile": key, "ca_certs": session.verify},
    )
    data = DATA * 3
    for offset in range(0, len(data), 1 << 16):
        socket.send_binary(b"\0" + data[offset : offset + (1 << 16)])
    socket.close()
    digest = hashlib.md5(data).hexdigest()
    eventually("all is read", lambda: equal(inside(name, "cat", "/sum")[:32], digest), within=150)


@slow
def input_outlasts_its_client():
    together([(upload, name) for name in NODES])


def holds(wanted):
    """Whether the Pod's node has a connection from the API's node, and the log open."""
    node = Machine(NODES[1])
    sockets = node.run(f"ss -Htn exclude time-wait sport :6443 dst {ADDRESS}")
    # ls fails if a file closes meanwhile. The sockets show that the daemon is still there.
    files = node.run("ls -l /proc/$(pgrep -of '[p]odmesh run')/fd || true")
    equal("socket:" in files, True)
    return equal([bool(sockets), "0.log" in files], [wanted, wanted])


@slow
def a_client_that_is_killed_leaves_nothing():
    endless = ["exec", NODES[1], "--", "yes"]
    clients = [start(endless, {}), start(endless, SPDY), start(["logs", "-f", NODES[1]], {})]
    try:
        for client in clients:
            client.stdout.read(len(DATA))
        holds(True)
    finally:
        for client in clients:
            client.kill()
    eventually("all is closed", functools.partial(holds, False))


@check
def a_silent_client_does_not_keep_the_daemon_from_restarting():
    def daemon():
        return API.run("pgrep --oldest --full '^podmesh run'").strip()

    clients = [
        start(["exec", name, "--", "sh", "-c", script], variables)
        for name in NODES
        for script, variables in [("echo; sleep 60", {}), ("yes", {}), ("yes", SPDY)]
    ]
    try:
        for client in clients:
            expect(client.stdout.readline())
            client.send_signal(signal.SIGSTOP)
        former = daemon()
        API.run(f"kill {former}")
        eventually("a new daemon runs", lambda: daemon() != former, within=30)
    finally:
        for client in clients:
            client.kill()
    eventually("it serves streams", lambda: inside(NODES[0], "echo", "up"))


check(end)
run()
