"""Usage: endpoint_delay.py NODE CA_FILE CLUSTER_IP RUNS, with a token in TOKEN.

Lets the Pod `bench` join and leave its Service. Prints the milliseconds from the start of each
PATCH until a connection to the Service shows the change.
"""

import http.client
import json
import os
import socket
import ssl
import sys
import time


def is_served(address: str) -> bool:
    with socket.socket() as connection:
        connection.settimeout(0.002)
        return connection.connect_ex((address, 80)) == 0


def main(node: str, ca_file: str, address: str, runs: str) -> None:
    api = http.client.HTTPSConnection(
        node, 6443, context=ssl.create_default_context(cafile=ca_file)
    )
    api.connect()
    headers = {
        "Authorization": f"Bearer {os.environ['TOKEN']}",
        "Content-Type": "application/merge-patch+json",
    }
    for joins in [True, False] * int(runs):
        patch = json.dumps({"metadata": {"labels": {"app": "bench" if joins else None}}})
        start = time.monotonic()
        api.request("PATCH", "/api/v1/namespaces/default/pods/bench", patch, headers)
        response = api.getresponse()
        text = response.read()
        if response.status != 200:
            sys.exit(f"PATCH failed: {text.decode()}")
        while is_served(address) != joins:
            if time.monotonic() - start > 30:
                sys.exit("the Service rules did not change within 30 s")
            time.sleep(0.001)
        # A slow connection would pass for a removed endpoint, so only additions count.
        if joins:
            print(f"{(time.monotonic() - start) * 1000:.1f}")
        time.sleep(1)


if __name__ == "__main__":
    main(*sys.argv[1:])
