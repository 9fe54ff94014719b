"""Usage: busy.py PERCENT follower|leader, with PODMESH_STATE and KUBECONFIG of three new servers.

Loads the cluster, restarts the leader's daemon in order, and cuts a node's power. Fails if anything
else causes an election or a failure verdict, or touches a StatefulSet's container.
"""

import multiprocessing
import os
import signal
import statistics
import subprocess
import sys
import time
from collections import Counter
from collections.abc import Callable
from pathlib import Path

import busy_clients
from busy_api import Client, machines, save_credentials
from busy_objects import REPLICAS, Crowd, create_basics
from busy_probes import Daemons, QuietClient, containers, raft_metric, running_pods, verdicts

KILL: Path = Path(__file__).resolve().parents[2] / "kill"
STEADY_SECONDS: int = 20
# An event's effects, such as a new leader's first pass over all objects, outlast the event.
AFTERMATH_SECONDS: int = 10


def wait_for(what: str, is_so: Callable[[], bool], pause: float = 0.05, limit: int = 180) -> None:
    end: float = time.monotonic() + limit
    while not is_so():
        if time.monotonic() > end:
            raise RuntimeError(f"not within {limit} s: {what}")
        time.sleep(pause)


def leader() -> str:
    for _ in range(600):
        leaders: list[str] = [node for node, flag in raft_metric("is_leader").items() if flag]
        if len(leaders) == 1:
            return leaders[0]
        time.sleep(0.2)
    raise RuntimeError("the cluster has no leader")


class Trial:
    def __init__(self) -> None:
        save_credentials()
        self.admin: Client = Client("machine-1")
        create_basics(self.admin)
        wait_for("all replicas run", lambda: self.runs_outside("", "db", "web"), pause=0.5)
        for app in ("db", "web"):
            if len({node for node, _ in containers(self.admin, app)}) < 3:
                raise RuntimeError(f"the Pods of {app} are not on all nodes")
        wait_for("three nodes vote", self.has_voters, pause=0.5)
        self.quiet: QuietClient = QuietClient("machine-2", self.admin.new_account("quiet"))
        self.daemons: Daemons = Daemons()
        self.term: int = max(raft_metric("term").values())
        self.verdicts: Counter[str] = verdicts()
        self.databases: set[tuple[str, str]] = containers(self.admin, "db")
        self.restarted: str = ""
        self.dead: str = ""
        self.start: float = time.monotonic()
        self.periods: dict[str, list[tuple[float, float]]] = {}
        self.excess: Counter[str] = Counter()

    def has_voters(self) -> bool:
        enter: list[str] = ["nsenter", "--target", str(machines()["machine-1"]["pid"])]
        enter += ["--mount", "--net", "--uts", "--ipc", "--pid", "--cgroup"]
        text: str = subprocess.check_output(
            [*enter, "/run/podmesh/bin/podmesh", "members"], text=True
        )
        return sum(" voter " in line or " leader " in line for line in text.splitlines()) >= 3

    def runs_outside(self, node: str, *apps: str) -> bool:
        return all(
            sum(pod["spec"]["nodeName"] != node for pod in running_pods(self.admin, app))
            >= REPLICAS
            for app in apps
        )

    def end_phase(self, name: str, elections: int = 0) -> None:
        """Prints what has happened since the last phase, and notes what should not have."""
        self.daemons.note()
        term: int = max(raft_metric("term").values())
        seen: Counter[str] = verdicts()
        false: int = sum(n for node, n in (seen - self.verdicts).items() if node != self.dead)
        databases: set[tuple[str, str]] = containers(self.admin, "db")
        touched: int = sum(node != self.dead for node, _ in self.databases - databases)
        now: float = time.monotonic()
        print(
            f"{name:<10} {now - self.start:4.0f} s: {term - self.term} new terms, "
            f"{false} verdicts on live nodes, {touched} StatefulSet containers touched"
        )
        self.excess["terms"] += max(0, term - self.term - elections)
        self.excess["verdicts"] += false
        self.excess["touched containers"] += touched
        self.periods.setdefault(name, []).append((self.start, now))
        self.term, self.verdicts, self.databases, self.start = term, seen, databases, now

    def steady(self) -> None:
        time.sleep(STEADY_SECONDS)
        self.end_phase("steady")

    def observe_through(self, node: str) -> None:
        self.admin = Client(node)
        self.quiet.node = node
        time.sleep(1)

    def restart_leader(self) -> None:
        node: str = leader()
        self.observe_through(next(each for each in machines() if each != node))
        daemon: int = machines()[node]["daemon_pid"]
        self.daemons.note()
        self.restarted = node
        start: float = time.monotonic()
        os.kill(daemon, signal.SIGTERM)
        wait_for("a new daemon starts", lambda: machines()[node]["daemon_pid"] != daemon)
        Client(node).insist("GET", "/readyz")
        print(f"{node}, the leader, is ready again after {time.monotonic() - start:.2f} s")
        time.sleep(AFTERMATH_SECONDS)
        self.end_phase("restart", elections=1)

    def cut_power(self, role: str) -> None:
        leading: str = leader()
        # Of two followers, the one that has restarted survives, and must serve.
        followers: list[str] = [each for each in machines() if each != leading]
        followers.sort(key=lambda each: each == self.restarted)
        node: str = leading if role == "leader" else followers[0]
        self.observe_through(followers[1])
        self.daemons.note()
        self.dead = node
        start: float = time.monotonic()
        # The script unplugs the node at once, but takes seconds to end its processes.
        with subprocess.Popen([KILL, node]):
            for app, kind in (("web", "Deployment"), ("db", "StatefulSet")):
                self.time_replacement(app, f"{node}, a {role}, lost power: its {kind} Pods", start)
        time.sleep(AFTERMATH_SECONDS)
        if verdicts()[node] == self.verdicts[node]:
            raise RuntimeError(f"the logs have no verdict on {node}, so they may hide others")
        self.end_phase("power cut", elections=int(role == "leader"))

    def time_replacement(self, app: str, subject: str, start: float) -> None:
        wait_for(f"{subject} run elsewhere", lambda: self.runs_outside(self.dead, app))
        print(f"{subject} run elsewhere after {time.monotonic() - start:.2f} s")

    def print_latencies(self) -> None:
        """A write that reaches into an event counts for that event alone."""
        writes: set[tuple[float, float]] = set(self.quiet.writes())
        for name in ("restart", "power cut", "steady", "loading"):
            own: set[tuple[float, float]] = {
                (start, end)
                for start, end in writes
                if any(start < last and end > first for first, last in self.periods.get(name, []))
            }
            writes -= own
            times: list[float] = [end - start for start, end in own]
            if times:
                print(
                    f"quiet writes, {name:<10} median {statistics.median(times):.3f} s, "
                    f"worst {max(times):.3f} s ({len(times)} writes)"
                )

    def print_memory(self) -> None:
        self.daemons.note()
        for node, peaks in self.daemons.peak_megabytes.items():
            print(f"peak memory, {node}: {', then '.join(f'{n} MB' for n in peaks.values())}")
            self.excess["crashes"] += max(0, len(peaks) - 1 - (node == self.restarted))


def main(percent: str, role: str) -> None:
    trial: Trial = Trial()
    crowd: Crowd = Crowd(int(percent))
    tokens: list[str] = [trial.admin.new_account(f"greedy-{n}") for n in range(busy_clients.COUNT)]
    # The greedy clients get an interpreter of their own, whose lock delays no measurement.
    own_end, their_end = multiprocessing.Pipe()
    greedy: multiprocessing.process.BaseProcess = multiprocessing.get_context("spawn").Process(
        target=busy_clients.run, args=(tokens, crowd, their_end), daemon=True
    )
    trial.quiet.start()
    try:
        crowd.create()
        wait_for("all Pods exist", lambda: crowd.is_complete(trial.admin), pause=2, limit=600)
        trial.end_phase("loading")
        greedy.start()
        trial.steady()
        trial.restart_leader()
        trial.steady()
        trial.cut_power(role)
        trial.steady()
    except RuntimeError as error:
        # A cluster that has broken down is a result, too.
        print(f"gave up: {error}")
        trial.periods.setdefault("steady" if trial.periods else "loading", []).append(
            (trial.start, time.monotonic())
        )
        trial.excess["unfinished runs"] += 1
    trial.print_latencies()
    trial.print_memory()
    if greedy.is_alive():
        own_end.send(None)
        print("\n".join(f"greedy {line}" for line in own_end.recv()))
    if +trial.excess:
        counts: str = ", ".join(f"{what}: {count}" for what, count in (+trial.excess).items())
        sys.exit(f"busy: beyond the two events, {counts}")
    print("busy: no election, verdict or fencing beyond the two events")


if __name__ == "__main__":
    main(*sys.argv[1:])
