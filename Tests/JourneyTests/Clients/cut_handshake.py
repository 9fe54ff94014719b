"""Usage: cut_handshake.py MONITOR CEPH-OPTION…

Relays a real Ceph client to the monitor, and cuts the connection right after its authentication,
as the monitor's exit can. Prints "cut", and "free" once that client looks for another monitor.
The client's retries reach whatever responds at the monitor's address, except the monitor itself.
"""

import contextlib
import socket
import struct
import subprocess
import sys
import threading
import time

BANNER_BYTES = 26
PREAMBLE_BYTES = 32
AUTH_DONE = 6


def connect():
    return socket.create_connection((sys.argv[1], 3310), timeout=10)


def read(source, count):
    return source.recv(count, socket.MSG_WAITALL)


def copy(source, target):
    with contextlib.suppress(OSError):
        while data := source.recv(4096):
            target.sendall(data)


def cut(client):
    """Returns the monitor's banner."""
    with client, connect() as monitor:
        monitor.settimeout(None)
        threading.Thread(target=copy, args=(client, monitor), daemon=True).start()
        banner, tag = read(monitor, BANNER_BYTES), None
        client.sendall(banner)
        while tag != AUTH_DONE:
            preamble = read(monitor, PREAMBLE_BYTES)
            tag, _, length = struct.unpack_from("<BBI", preamble)
            # One segment, and its checksum.
            client.sendall(preamble + read(monitor, length + 4))
        time.sleep(1)
        client.shutdown(socket.SHUT_RDWR)
    return banner


def relay(listener):
    banner = cut(listener.accept()[0])
    print("cut", flush=True)
    while True:
        with contextlib.suppress(OSError), listener.accept()[0] as client, connect() as server:
            greeting = read(server, BANNER_BYTES)
            if greeting != banner:
                client.sendall(greeting)


def main():
    listener = socket.create_server(("127.0.0.1", 0))
    threading.Thread(target=relay, args=(listener,), daemon=True).start()
    options = "--no-mon-config --client-mount-timeout 900 --debug-monc 10 --log-to-stderr true"
    address = f"v2:127.0.0.1:{listener.getsockname()[1]}"
    command = ["rados", *sys.argv[2:], *options.split(), "-m", address, "lspools"]
    with subprocess.Popen(command, stderr=subprocess.PIPE, text=True) as client:
        if all(any(step in line for line in client.stderr) for step in ("found", "reopen_session")):
            print("free")
        client.kill()


if __name__ == "__main__":
    main()
