"""Usage: outage.py http|sql HOST:PORT

Keeps one connection with default settings, and connects again after any error. Prints "connected",
waits for an outage, and prints the time since which it has worked again for three seconds.
"""

import http.client
import signal
import sys
import time
import uuid

import psycopg2


def requests(address):
    connection = http.client.HTTPConnection(address)
    while True:
        connection.request("GET", "/", headers={"Host": "hello.example.com"})
        response = connection.getresponse()
        response.read()
        yield response.status == 200


def commits(address):
    connection = psycopg2.connect(f"postgresql://postgres@{address}")
    while True:
        connection.cursor().execute("INSERT INTO rows VALUES (%s)", [uuid.uuid4().hex])
        connection.commit()
        yield True


def outcomes():
    while True:
        try:
            yield from {"http": requests, "sql": commits}[sys.argv[1]](sys.argv[2])
        except (OSError, http.client.HTTPException, psycopg2.Error):
            yield False


signal.alarm(60)
last = since = None
has_failed = False
for is_ok in outcomes():
    now = time.time()
    if last is None:
        if is_ok:
            print("connected", flush=True)
            last = now
    elif not is_ok:
        has_failed, since = True, None
    else:
        if since is None or now - last > 0.5:
            since = now
        last = now
        if has_failed and now - since > 3:
            print(since)
            break
    time.sleep(0.05)
