"""The greedy clients of `bench busy`. Each sends its next request as soon as it has a response."""

import http.client
import json
import random
import threading
import time
from collections import Counter, defaultdict
from collections.abc import Callable
from multiprocessing.connection import Connection

from busy_api import FAILURES, Client, Document, machines
from busy_objects import GROUP, Crowd, path_of

COUNT: int = 32
LAST_CHUNK: bytes = b"\r\n0\r\n\r\n"


class GreedyClient:
    """Each habit does one round, and returns its worst status."""

    def __init__(self, number: int, token: str, crowd: Crowd) -> None:
        nodes: list[str] = list(machines())
        self.home: str = nodes[number % len(nodes)]
        self.api: Client = Client(self.home, token)
        self.name: str = f"greedy-{number}"
        self.crowd: Crowd = crowd
        self.random: random.Random = random.Random(number)
        self.outcomes: Counter[str] = Counter()
        habits: list[Callable[[], int]] = [self.lists] * 8 + [self.watches] * 8
        habits += [self.patches] * 6 + [self.deletions] * 5 + [self.validations] * 5
        self.habit: Callable[[], int] = habits[number]

    def run(self) -> None:
        while True:
            try:
                status: int = self.habit()
            except FAILURES:
                self.outcomes["without a response"] += 1
                self.api.move_on()
                time.sleep(0.1)
                continue
            self.outcomes["ok" if status < 300 else f"with {status}"] += 1
            # A restarted server gets its clients back.
            if self.api.node != self.home and self.is_home_up():
                self.api.close()
                self.api.node = self.home

    def is_home_up(self) -> bool:
        return machines()[self.home]["pid"] is not None

    def lists(self) -> int:
        return self.api.discard("GET", path_of(self.random.choice(list(self.crowd.counts))))

    def watches(self) -> int:
        path: str = path_of("pods")
        response: http.client.HTTPResponse = self.api.send("GET", f"{path}?limit=1", None)
        page: bytes = response.read()
        if response.status != 200:
            return response.status
        start: int = max(1, int(json.loads(page)["metadata"]["resourceVersion"]) - 2_000)
        query: str = f"watch=true&resourceVersion={start}&timeoutSeconds=1"
        response = self.api.send("GET", f"{path}?{query}", None)
        # Reading below http.client saves decoding a chunk for each event.
        tail: bytes = b""
        while response.status == 200 and not tail.endswith(LAST_CHUNK):
            data: bytes = response.fp.read1(1 << 20)
            if not data:
                break
            tail = (tail + data[-200:])[-200:]
        self.api.close()
        return 410 if b'"code":410' in tail else response.status

    def patches(self) -> int:
        others: list[str] = ["jobs", "services", "deployments", "rolebindings", "namespaces"]
        resource: str = self.random.choice(["pods"] * 5 + others)
        path: str = "/api/v1/namespaces/default"
        if resource != "namespaces":
            path = f"{path_of(resource)}/n{self.random.randrange(self.crowd.counts[resource])}"
        label: Document = {"round": str(self.random.randrange(1_000_000))}
        return self.api.discard("PATCH", path, {"metadata": {"labels": label}})

    def deletions(self) -> int:
        resources: list[str] = ["pods", "jobs", "services", "rolebindings", "networkpolicies"]
        resource: str = self.random.choice([*resources, "serviceaccounts"])
        path: str = "/api/v1/namespaces/crowd/serviceaccounts"
        document: Document = {"metadata": {"name": self.name}}
        if resource in resources:
            path, document = path_of(resource), self.crowd.document(resource, 0, self.name)
        return max(
            self.api.discard("POST", path, document),
            self.api.discard("DELETE", f"{path}/{self.name}?propagationPolicy=Background"),
        )

    def validations(self) -> int:
        path: str = f"/apis/{GROUP}/v1/namespaces/crowd/widget0s"
        widget: Document = {
            "apiVersion": f"{GROUP}/v1",
            "kind": "Widget0",
            "metadata": {"name": self.name},
            "spec": {"ports": list(range(300))},
        }
        return max(
            self.api.discard("POST", path, widget),
            self.api.discard("DELETE", f"{path}/{self.name}"),
        )


def run(tokens: list[str], crowd: Crowd, parent: Connection) -> None:
    """Runs until the parent writes or ends, and sends it a line about each habit."""
    clients: list[GreedyClient] = [GreedyClient(*each, crowd) for each in enumerate(tokens)]
    for client in clients:
        threading.Thread(target=client.run, daemon=True).start()
    parent.recv()
    totals: defaultdict[str, Counter[str]] = defaultdict(Counter)
    for client in clients:
        totals[client.habit.__name__].update(dict(client.outcomes))
    parent.send(
        [
            f"{habit}: " + ", ".join(f"{count} {what}" for what, count in outcomes.most_common())
            for habit, outcomes in totals.items()
        ]
    )
