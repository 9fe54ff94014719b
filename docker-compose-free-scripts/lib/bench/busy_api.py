"""A light client of the local cluster's API, for `bench busy`."""

import base64
import http.client
import json
import os
import ssl
import subprocess
import time
from pathlib import Path
from typing import Any

Document = dict[str, Any]

STATE: Path = Path(os.environ["PODMESH_STATE"])
FAILURES: tuple[type[Exception], ...] = (OSError, http.client.HTTPException)


def machines() -> dict[str, Document]:
    return {each["name"]: each for each in json.loads((STATE / "machines.json").read_text())}


def save_credentials() -> None:
    """The ssl module reads keys only from files."""
    command: list[str] = ["kubectl", "config", "view", "--raw", "--output", "json"]
    config: Document = json.loads(subprocess.check_output(command))
    fields: Document = config["clusters"][0]["cluster"] | config["users"][0]["user"]
    for name in ("certificate-authority", "client-certificate", "client-key"):
        (STATE / f"{name}.pem").write_bytes(base64.b64decode(fields[f"{name}-data"]))


class Client:
    """One connection, of a ServiceAccount or, without a token, of the administrator."""

    def __init__(self, node: str, token: str = "", timeout: float = 15) -> None:
        self.node: str = node
        self.timeout: float = timeout
        self.headers: dict[str, str] = {"Authorization": f"Bearer {token}"} if token else {}
        self.tls: ssl.SSLContext = ssl.create_default_context(
            cafile=STATE / "certificate-authority.pem"
        )
        if not token:
            self.tls.load_cert_chain(STATE / "client-certificate.pem", STATE / "client-key.pem")
        self.connection: http.client.HTTPSConnection | None = None
        self.buffer: bytearray = bytearray(1 << 20)

    def close(self) -> None:
        if self.connection:
            self.connection.close()
        self.connection = None

    def move_on(self) -> None:
        """Turns to the next server."""
        names: list[str] = list(machines())
        self.node = names[(names.index(self.node) + 1) % len(names)]
        self.close()

    def send(self, method: str, path: str, body: Document | None) -> http.client.HTTPResponse:
        self.connection = self.connection or http.client.HTTPSConnection(
            machines()[self.node]["address"], 6443, timeout=self.timeout, context=self.tls
        )
        kind: str = "merge-patch+json" if method == "PATCH" else "json"
        headers: dict[str, str] = self.headers | {"Content-Type": f"application/{kind}"}
        data: bytes | None = None if body is None else json.dumps(body).encode()
        self.connection.request(method, path, data, headers)
        return self.connection.getresponse()

    def discard(self, method: str, path: str, body: Document | None = None) -> int:
        """Returns the status, and keeps nothing of the response."""
        response: http.client.HTTPResponse = self.send(method, path, body)
        while response.readinto(self.buffer):
            pass
        return response.status

    def insist(self, method: str, path: str, body: Document | None = None) -> bytes:
        """Repeats a request for up to three minutes while the cluster is unavailable."""
        end: float = time.monotonic() + 180
        problem: str = ""
        while time.monotonic() < end:
            try:
                response: http.client.HTTPResponse = self.send(method, path, body)
                data: bytes = response.read()
            except FAILURES as error:
                problem = repr(error)
                self.close()
            else:
                # An attempt that seemed to fail may have created the object.
                if response.status < 300 or (method == "POST" and response.status == 409):
                    return data
                problem = f"{response.status} {data[:500].decode(errors='replace')}"
                if response.status in (400, 403, 405, 413, 415, 422):
                    break
            time.sleep(0.1)
        raise RuntimeError(f"{method} {path} on {self.node}: {problem}")

    def get(self, path: str) -> Document:
        document: Document = json.loads(self.insist("GET", path))
        return document

    def new_account(self, name: str) -> str:
        """Returns a token. Unlike the administrator, it is subject to priority and fairness."""
        path: str = "/api/v1/namespaces/clients/serviceaccounts"
        self.insist("POST", path, {"metadata": {"name": name}})
        request: Document = {
            "apiVersion": "authentication.k8s.io/v1",
            "kind": "TokenRequest",
            "spec": {"expirationSeconds": 7_200},
        }
        response: bytes = self.insist("POST", f"{path}/{name}/token", request)
        return str(json.loads(response)["status"]["token"])
