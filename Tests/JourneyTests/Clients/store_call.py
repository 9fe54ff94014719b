"""Sends a raw store call to a node's Raft port as another node, and prints the response's size.

Usage: store_call.py IDENTITY-FILE ADDRESS [ANOTHER-FRAME-IN-HEX]
"""

import json
import socket
import ssl
import struct
import sys
import tempfile

with open(sys.argv[1]) as file:
    identity = json.load(file)
context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
context.check_hostname = False
context.load_verify_locations(cadata="".join(a["certificatePEM"] for a in identity["authorities"]))
with tempfile.NamedTemporaryFile("w") as chain:
    chain.write(f"{identity['certificatePEM']}\n{identity['privateKeyPEM']}")
    chain.flush()
    context.load_cert_chain(chain.name)

# Call number 1, a read of the Namespace default.
key = [b"", b"namespaces", b"", b"default"]
call = bytes([64, 1, 2]) + b"".join(bytes([len(part)]) + part for part in key)
if len(sys.argv) > 3:
    call = bytes.fromhex(sys.argv[3])
with context.wrap_socket(socket.create_connection((sys.argv[2], 7947), timeout=20)) as link:
    link.sendall(struct.pack(">I", len(call)) + call)
    print(len(link.recv(4096)))
