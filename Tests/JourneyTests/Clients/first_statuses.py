"""Sends requests with a token while a node restarts, and prints each status that it gets.

Usage: first_statuses.py ADDRESS TOKEN. Ends at the first success after the node was away.
"""

import concurrent.futures
import http.client
import ssl
import sys
import time

context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
context.check_hostname = False
context.verify_mode = ssl.CERT_NONE


def statuses(path):
    seen = set()
    was_away = False
    deadline = time.monotonic() + 60
    connection = http.client.HTTPSConnection(sys.argv[1], 6443, timeout=20, context=context)
    while time.monotonic() < deadline:
        try:
            connection.request("GET", path, headers={"Authorization": f"Bearer {sys.argv[2]}"})
            response = connection.getresponse()
            response.read()
        except (OSError, http.client.HTTPException):
            was_away = True
            connection.close()
            continue
        if was_away:
            seen.add(response.status)
            if response.status == 200:
                break
    return seen


with concurrent.futures.ThreadPoolExecutor(8) as pool:
    print(*sorted(set().union(*pool.map(statuses, ["/api"] * 8))), sep="\n")
