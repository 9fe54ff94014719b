"""Usage: programs.py NAME=PROGRAM[,ARGUMENT…]…

Servers and clients that keep TCP connections. They set no timeout and no keepalive, and connect
again after any error. A client prints `NAME TIME NODE` when it first hears from a server on that
node, and `NAME TIME error` when that connection breaks.
"""

import http.client
import http.server
import os
import resource
import socket
import sys
import threading
import time

NODE = os.environ.get("NODE", "")


def forever():
    threading.Event().wait()


def http_server(_, port):
    class Handler(http.server.BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def do_GET(self):
            self.send_response_only(200)
            self.send_header("Content-Length", len(NODE))
            self.end_headers()
            self.wfile.write(NODE.encode())

    http.server.ThreadingHTTPServer(("", int(port)), Handler).serve_forever()


def websocket_server(_, port):
    import asyncio

    import websockets

    async def greet(connection):
        await connection.send(NODE)
        await connection.wait_closed()

    async def serve():
        # Without pings, both ends stay silent.
        await (await websockets.serve(greet, "0.0.0.0", port, ping_interval=None)).wait_closed()

    asyncio.run(serve())


def publisher(_):
    from paho.mqtt import publish

    publish.single("node", NODE, qos=1, retain=True, hostname="127.0.0.1")
    forever()


def http_client(report, address):
    connection = http.client.HTTPConnection(address)
    while True:
        connection.request("GET", "/")
        report(connection.getresponse().read().decode())
        time.sleep(0.1)


def websocket_client(report, address):
    import websocket

    connection = websocket.create_connection(f"ws://{address}")
    while text := connection.recv():
        report(text)


def subscriber(report, host):
    from paho.mqtt import client as mqtt

    client = mqtt.Client()
    client.on_message = lambda _client, _data, message: report(message.payload.decode())
    client.connect(host)
    client.subscribe("node")
    while client.loop() == mqtt.MQTT_ERR_SUCCESS:
        pass


def sql_client(report, host):
    import psycopg2

    cursor = psycopg2.connect(host=host, user="postgres").cursor()
    while True:
        cursor.execute("SHOW cluster_name")
        report(cursor.fetchone()[0])
        time.sleep(0.1)


def lock_holder(report, host):
    import psycopg2

    cursor = psycopg2.connect(host=host, user="postgres").cursor()
    cursor.execute("SELECT pg_advisory_lock(1)")
    report(NODE)
    forever()


def watcher(report, selector, count):
    """Reports the node of the newest Ready Pod, once all watches have seen it."""
    import kubernetes

    kubernetes.config.load_incluster_config()
    seen = [None] * int(count)

    def watch(_, number):
        pods = kubernetes.client.CoreV1Api().list_namespaced_pod
        space = os.environ["NAMESPACE"]
        for event in kubernetes.watch.Watch().stream(pods, space, label_selector=selector):
            pod = event["object"]
            if any((c.type, c.status) == ("Ready", "True") for c in pod.status.conditions or []):
                seen[number] = pod.spec.node_name
                if len(set(seen)) == 1:
                    report(pod.spec.node_name)

    for number in range(len(seen)):
        threading.Thread(target=repeat, args=["", watch, number]).start()
    forever()


def raise_file_limit():
    resource.setrlimit(resource.RLIMIT_NOFILE, [resource.getrlimit(resource.RLIMIT_NOFILE)[1]] * 2)


def sink(_, port):
    raise_file_limit()
    listener = socket.create_server(("", int(port)), backlog=4096)
    held = []
    while True:
        held.append(listener.accept())


def hoarder(report, host, port, count):
    raise_file_limit()
    address = (socket.gethostbyname(host), int(port))
    held = [socket.create_connection(address) for _ in range(int(count))]
    report(len(held))
    forever()


def repeat(name, program, *arguments):
    last = "error"

    def report(news):
        nonlocal last
        if news != last:
            os.write(sys.stdout.fileno(), f"{name} {time.time()} {news}\n".encode())
        last = news

    while True:
        try:
            program(report, *arguments)
        except ImportError:
            raise
        except Exception:  # noqa: BLE001, S110 - Each library has its own errors.
            pass
        report("error")
        time.sleep(0.05)


if __name__ == "__main__":
    for argument in sys.argv[1:]:
        name, line = argument.split("=", 1)
        program, *rest = line.split(",")
        threading.Thread(target=repeat, args=[name, globals()[program], *rest]).start()
    forever()
