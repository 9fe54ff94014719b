"""Prints those of the texts that are in a process's memory, plain or in Base64.

Usage: memory.py PID TEXT…
"""

import base64
import sys

process, texts = sys.argv[1], sys.argv[2:]
found = set()
with open(f"/proc/{process}/maps") as maps, open(f"/proc/{process}/mem", "rb", 0) as memory:
    for line in maps:
        span, access = line.split()[:2]
        if not access.startswith("rw"):
            continue
        start, end = (int(address, 16) for address in span.split("-"))
        try:
            memory.seek(start)
            content = memory.read(end - start)
        except OSError:  # Unmapped meanwhile.
            continue
        for text in texts:
            if text.encode() in content or base64.b64encode(text.encode()) in content:
                found.add(text)
print("\n".join(sorted(found)))
