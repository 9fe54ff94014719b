"""Sends requests with a token while a node starts, and prints each status that it gets.

Usage: first_statuses.py ADDRESS TOKEN. Ends at the first success.
"""

import concurrent.futures
import http.client
import ssl
import sys
import time

context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
context.check_hostname = False
context.verify_mode = ssl.CERT_NONE


def statuses(_):
    seen = set()
    deadline = time.monotonic() + 40
    connection = http.client.HTTPSConnection(sys.argv[1], 6443, timeout=10, context=context)
    while 200 not in seen and time.monotonic() < deadline:
        try:
            connection.request("GET", "/api", headers={"Authorization": f"Bearer {sys.argv[2]}"})
            response = connection.getresponse()
            response.read()
            seen.add(response.status)
        except (OSError, http.client.HTTPException):
            connection.close()
            time.sleep(0.001)
    return seen


with concurrent.futures.ThreadPoolExecutor(8) as pool:
    print(*sorted(set().union(*pool.map(statuses, range(8)))), sep="\n")
