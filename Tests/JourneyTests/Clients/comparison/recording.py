"""Keeps refusals that both servers gave alike, one for each rule, for RecordedRefusalTests.

A line is an object to make, or a request about the last such object and Kubernetes' answer.
"""

import json
import re

from servers import causes


def faults(answer):
    return sorted({f"{field}: {text.splitlines()[0]}" for field, _, text in causes(answer)})


class Recording:
    def __init__(self, path):
        self.file = open(path, "w")
        self.rules, self.subject = set(), None

    def note(self, subject, verb, change, theirs, ours):
        found = faults(theirs)
        if theirs.code != 422 or found != faults(ours):
            return
        # A rule is known by the end of its path, and by its words without the values.
        bare = (re.sub(r'\[\d+]|"[^"]*"|-?\d+|{.*}', "", fault) for fault in found)
        rules = {re.sub(r"^[^ ]*\.(?=\w+\.\w+:)", "", fault) for fault in bare}
        # What may change of a definition depends on a controller, and the tests have none.
        is_controlled = verb == "update" and subject.document["kind"].endswith("Definition")
        if rules <= self.rules or is_controlled:
            return
        self.rules |= rules
        if subject is not self.subject:
            self.subject = subject
            self.write({"collection": subject.collection, "object": subject.document})
        self.write({"verb": verb, "change": change, "faults": found})

    def write(self, line):
        print(json.dumps(line, separators=",:"), file=self.file, flush=True)
