"""Usage: writer.py ADDRESS…

Inserts rows into the PostgreSQL of database.yaml at all these nodes at once, so that two running
servers would both be written to. Prints `ADDRESS ID` for each row whose commit was confirmed.
"""

import os
import sys
import threading
import time
import uuid
from contextlib import closing, suppress

import psycopg2

# A node that was killed closes no connection.
TIMEOUTS = "connect_timeout=2 tcp_user_timeout=5000 keepalives_idle=1 keepalives_interval=1"


def write(address: str) -> None:
    while True:
        row = uuid.uuid4().hex
        # A connection for each row, because PostgreSQL waits for open ones after SIGTERM.
        with (
            suppress(psycopg2.Error),
            closing(psycopg2.connect(TIMEOUTS, host=address, user="postgres")) as connection,
        ):
            connection.cursor().execute("INSERT INTO rows VALUES (%s)", [row])
            connection.commit()
            os.write(sys.stdout.fileno(), f"{address} {row}\n".encode())
        time.sleep(0.05)


if __name__ == "__main__":
    for argument in sys.argv[1:]:
        threading.Thread(target=write, args=[argument]).start()
