"""What operators see of the mesh, and what a flood of noise does to it."""
import json
import os
import re
import socket
import subprocess

from checks import check, eventually, expect, run
from machines import Machine
from server import Server

NAMES = ["machine-1", "machine-2", "machine-3"]
FIRST = Machine(NAMES[0])


def members():
    return json.loads(FIRST.run("podmesh members --output json"))


def dropped():
    return json.loads(FIRST.run("podmesh status"))["mesh"]["datagramsDropped"]


@check
def members_tell_how_each_one_is():
    eventually("all were probed", lambda: all(
        one["isSelf"] or one["roundTripMilliseconds"] for one in members()))
    seen = members()
    expect([one["name"] for one in seen] == NAMES, seen)
    expect(sorted(one["role"] for one in seen) == ["leader", "voter", "voter"], seen)
    for one in seen:
        expect(one["status"] == "alive" and one["incarnation"] > 0 and one["localHealth"] >= 0, one)
        expect(one["isSelf"] or 0 <= one["lastHeardSeconds"] < 10, one)
        for way in ("In", "Out"):
            expect(one["isSelf"] or one[f"bytes{way}"] > one[f"datagrams{way}"] > 0, one)
    table = FIRST.run("podmesh members --output wide").splitlines()
    expect(re.search("INCARNATION.*HEALTH.*RTT", table[0]), table)
    expect(table[0].endswith("VERSION") and re.search(r" 0\.\d+\.\d+$", table[1]), table)
    expect([row.split()[0] for row in table[1:]] == NAMES, table)


@check
def metrics_tell_the_same():
    text = Server().ask("GET", "/metrics").text
    for name in [
            "gossip_members", "gossip_incarnation", "gossip_peer_received_bytes_total",
            "gossip_peer_sent_datagrams_total", "raft_term", "raft_commit_index", "raft_has_leader",
            "store_objects", "store_revision", "disk_sync_duration_seconds_count"]:
        values = re.findall(rf"(?m)^podmesh_{name}(?:{{.*}})? (\S+)$", text)
        expect(any(float(value) > 0 for value in values), (name, values))


@check
def noise_is_never_answered_and_makes_nobody_suspect():
    address = FIRST.record()["address"]
    # Whoever is suspected refutes that with a new incarnation.
    before = [one["incarnation"] for one in members()]
    count = dropped()
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as stranger:
        for size in range(1, 1_400, 7):
            stranger.sendto(os.urandom(size), (address, 7946))
        subprocess.run([os.environ["PODMESH_BINARY"], "bench", "noise", address, "--seconds", "3"],
                       check=True, capture_output=True, timeout=60)
        expect(dropped() > count + 100_000, dropped() - count)
        stranger.setblocking(False)
        try:
            expect(False, stranger.recv(2_000))
        except BlockingIOError:
            pass
    expect([one["incarnation"] for one in members()] == before, (before, members()))


if __name__ == "__main__":
    run()
