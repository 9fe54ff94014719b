"""Requests to the API server of $KUBECONFIG, which give up quickly when its node has failed."""

import base64
import http.client
import json
import os
import ssl
import tempfile
from pathlib import Path
from typing import Any

import yaml

Object = dict[str, Any]


class APIError(Exception):
    pass


class API:
    def __init__(self) -> None:
        config = yaml.safe_load(Path(os.environ["KUBECONFIG"]).read_text())
        cluster, user = config["clusters"][0]["cluster"], config["users"][0]["user"]
        ca = base64.b64decode(cluster["certificate-authority-data"]).decode()
        context = ssl.create_default_context(cadata=ca)
        with tempfile.NamedTemporaryFile() as chain:
            for field in ("client-certificate-data", "client-key-data"):
                chain.write(base64.b64decode(user[field]) + b"\n")
            chain.flush()
            context.load_cert_chain(chain.name)
        host = cluster["server"].removeprefix("https://")
        self._connection = http.client.HTTPSConnection(host, timeout=1, context=context)

    def request(self, method: str, path: str, body: Object | None = None) -> Object:
        kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
        try:
            self._connection.request(
                method, path, json.dumps(body).encode() if body else None, {"Content-Type": kind}
            )
            response = self._connection.getresponse()
            text = response.read().decode()
            if response.status >= 300:
                raise http.client.HTTPException(text)
        except (OSError, http.client.HTTPException) as error:
            # The virtual IP may have moved.
            self._connection.close()
            raise APIError(f"{method} {path}: {error}") from error
        result: Object = json.loads(text)
        return result

    def items(self, path: str) -> list[Object]:
        return self.request("GET", path)["items"] or []
