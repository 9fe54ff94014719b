"""Usage: main.py KUBERNETES PODMESH CERTIFICATE KEY [KIND…]; the script `compare` calls it."""

import os
import sys
import time
from collections import Counter

import definitions
import fields
import mistakes
import schemas
import verbs
from recording import Recording
from servers import Server, difference


class Pair:
    """Both servers, and the count of what came of asking them."""

    def __init__(self, theirs, ours):
        self.theirs, self.ours, self.servers = theirs, ours, [theirs, ours]
        self.outcomes = Counter()
        self.shown = set()
        self.recording = Recording(os.environ["RECORD"]) if "RECORD" in os.environ else None

    def tell(self, text):
        print(f"{text}…", file=sys.stderr)

    def judge(self, question, theirs, ours):
        aspect, lines = difference(theirs, ours) or ("alike", [])
        if aspect == "verdict":
            aspect = ("podmesh alone takes it" if ours.code < 400
                      else "podmesh alone refuses it" if theirs.code < 400 else "code")
        self.outcomes[aspect] += 1
        if lines and tuple(lines) not in self.shown:
            self.shown.add(tuple(lines))
            print(f"{aspect}: {question}", *(line[:300] for line in lines), sep="\n    ")


def ready(address, certificate, key):
    for _ in range(120):
        try:
            server = Server(address, certificate, key)
            if server.ask("GET", "/readyz").code == 200:
                return server
        except OSError:
            pass
        time.sleep(0.5)
    sys.exit(f"no API server is ready at {address}")


def main(theirs, ours, certificate, key, *kinds):
    pair = Pair(ready(theirs, certificate, key), ready(ours, certificate, key))
    if not kinds:
        verbs.compare(pair)
        schemas.compare(pair)
        definitions.compare(pair)
    if "mistakes" in kinds:
        mistakes.compare(pair, set(kinds) - {"mistakes"})
    else:
        mistakes.compare(pair, kinds)
        fields.compare(pair, kinds)
    version = pair.theirs.ask("GET", "/version").body["gitVersion"]
    print(f"\n{pair.outcomes.total():,} questions to podmesh and Kubernetes {version}")
    for aspect, count in pair.outcomes.most_common():
        print(f"{count:8,}  {aspect}")


main(*sys.argv[1:])
