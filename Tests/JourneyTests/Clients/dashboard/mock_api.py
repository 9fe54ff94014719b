"""An API server on the loopback address that has only watches, of objects that a test sets."""

import json
import queue
import ssl
import subprocess
import threading
from datetime import UTC, datetime, timedelta
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import urlsplit

INITIAL_EVENTS_END = {"k8s.io/initial-events-end": "true"}
SELF_SIGN = (
    "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=mock -keyout key -out certificate"
    " -addext subjectAltName=IP:127.0.0.1"
)


def timestamp(seconds_ago=0):
    return (datetime.now(UTC) - timedelta(seconds=seconds_ago)).isoformat()


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_message(self, *_):
        pass

    def do_GET(self):
        url = urlsplit(self.path)
        resource = url.path.split("/")[-1]
        if not self.server.is_up:
            self.close_connection = True
        elif resource == "gossip" or "watch=true" in url.query:
            self.watch(resource, "sendInitialEvents" in url.query)
        else:
            self.respond(200, {"items": self.server.usage})

    def respond(self, code, document):
        body = json.dumps(document).encode()
        self.send_response(code)
        self.send_header("Content-Length", len(body))
        self.end_headers()
        self.wfile.write(body)

    def watch(self, resource, wants_all):
        lines = self.server.subscribe(resource, wants_all)
        self.send_response(200)
        self.send_header("Transfer-Encoding", "chunked")
        self.end_headers()
        self.close_connection = True
        for line in iter(lines.get, None):
            self.wfile.write(b"%x\r\n%s\n\r\n" % (len(line) + 1, line))


class MockAPI(ThreadingHTTPServer):
    request_queue_size = 64

    def __init__(self, directory):
        super().__init__(("127.0.0.1", 0), Handler)
        self.directory = Path(directory)
        self.lock = threading.Lock()
        self.is_up = True
        self.revision = 0
        self.events = {}
        self.watchers = []
        self.usage = []
        # The gossip view, which the test sets first.
        self.view = None
        subprocess.run(SELF_SIGN, shell=True, cwd=directory, check=True, capture_output=True)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.directory / "certificate", self.directory / "key")
        self.socket = context.wrap_socket(self.socket, server_side=True)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def handle_error(self, *_):
        """Clients hang up on watches."""

    def kubeconfig(self):
        cluster = {
            "server": f"https://127.0.0.1:{self.server_port}",
            "certificate-authority": "certificate",
        }
        config = {
            "clusters": [{"name": "mock", "cluster": cluster}],
            "users": [{"name": "mock", "user": {}}],
            "contexts": [{"name": "mock", "context": {"cluster": "mock", "user": "mock"}}],
            "current-context": "mock",
        }
        (self.directory / "kubeconfig").write_text(json.dumps(config))
        return str(self.directory / "kubeconfig")

    def subscribe(self, resource, wants_all):
        lines = queue.SimpleQueue()
        with self.lock:
            self.watchers.append((resource, lines))
            if resource == "gossip":
                lines.put(json.dumps({**self.view, "time": timestamp()}).encode())
            elif wants_all:
                metadata = {
                    "resourceVersion": str(self.revision),
                    "annotations": INITIAL_EVENTS_END,
                }
                end = json.dumps({"type": "BOOKMARK", "object": {"metadata": metadata}}).encode()
                lines.put(b"\n".join([*self.events.get(resource, {}).values(), end]))
        return lines

    def put(self, resource, document):
        with self.lock:
            self.revision += 1
            document["metadata"]["resourceVersion"] = str(self.revision)
            line = json.dumps({"type": "MODIFIED", "object": document}).encode()
            self.events.setdefault(resource, {})[document["metadata"]["uid"]] = line
            for watched, lines in self.watchers:
                if watched == resource:
                    lines.put(line)

    def hang_up(self, resource=None):
        """Cuts the watches of a resource, or all."""
        with self.lock:
            for watched, lines in self.watchers:
                if resource in (watched, None):
                    lines.put(None)

    def set_view(self, view):
        self.view = view
        self.hang_up("gossip")
