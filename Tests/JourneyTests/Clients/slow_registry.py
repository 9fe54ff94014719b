"""A registry on a free port of 127.0.0.1, which it prints first.

Every name and tag is an image with one layer, which the tags of a name share. A layer takes ten
seconds, or two from where a download resumes. That of `stalled…` stops halfway. Each GET is
printed as `NAME manifests` or `NAME blobs OFFSET`, and `NAME halfway` follows.
"""

import hashlib
import http.server
import io
import json
import platform
import tarfile
import time

MANIFEST = "application/vnd.oci.image.manifest.v1+json"
LAYER = "application/vnd.oci.image.layer.v1.tar"
ARCHITECTURE = {"x86_64": "amd64", "aarch64": "arm64"}[platform.machine()]
# containerd writes a download in pieces of 1 MiB.
PIECE = 1 << 20
PIECES = 20
blobs: dict[str, bytes] = {}


def keep(kind: str, data: bytes) -> dict[str, str | int]:
    digest = "sha256:" + hashlib.sha256(data).hexdigest()
    blobs[digest] = data
    return {"mediaType": kind, "digest": digest, "size": len(data)}


def manifest(name: str, tag: str) -> bytes:
    archive = io.BytesIO()
    with tarfile.open(fileobj=archive, mode="w") as tar:
        entry = tarfile.TarInfo(name)
        entry.size = PIECE * PIECES
        tar.addfile(entry, io.BytesIO(bytes(entry.size)))
    layer = keep(LAYER, archive.getvalue())
    rootfs = {"type": "layers", "diff_ids": [layer["digest"]]}
    settings = {"architecture": ARCHITECTURE, "os": "linux", "author": tag, "rootfs": rootfs}
    config = keep("application/vnd.oci.image.config.v1+json", json.dumps(settings).encode())
    document = {"schemaVersion": 2, "mediaType": MANIFEST, "config": config, "layers": [layer]}
    return json.dumps(document).encode()


class Registry(http.server.BaseHTTPRequestHandler):
    def respond(self) -> None:
        name, kind, reference = self.path.split("?")[0].split("/")[2:]
        data = blobs.get(reference) or manifest(name, reference)
        wanted = self.headers.get("Range")
        start = int(wanted.removeprefix("bytes=").split("-")[0]) if wanted else 0
        self.send_response(206 if wanted else 200)
        self.send_header("Content-Type", MANIFEST if kind == "manifests" else LAYER)
        self.send_header("Content-Length", str(len(data) - start))
        self.send_header("Docker-Content-Digest", str(keep(kind, data)["digest"]))
        if wanted:
            self.send_header("Content-Range", f"bytes {start}-{len(data) - 1}/{len(data)}")
        self.end_headers()
        if self.command == "HEAD":
            return
        if kind == "manifests":
            print(f"{name} manifests\n", end="", flush=True)
        elif len(data) > PIECE:
            print(f"{name} blobs {start}\n", end="", flush=True)
        for offset in range(start, len(data), PIECE):
            if offset == PIECE * PIECES // 2:
                print(f"{name} halfway\n", end="", flush=True)
                time.sleep(600 if name.startswith("stalled") else 0)
            time.sleep(0 if offset == start else 0.2 if start else 0.5)
            self.wfile.write(data[offset : offset + PIECE])

    do_GET = do_HEAD = respond


server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Registry)
print(server.server_port, flush=True)
server.serve_forever()
