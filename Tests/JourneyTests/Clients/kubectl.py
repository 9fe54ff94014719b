"""kubectl as users run it. KUBECTL names the program, so that several versions can be run."""
import json
import os
import re
import subprocess

from checks import expect

KUBECTL = os.environ.get("KUBECTL", "kubectl")


class Kubectl:
    """Runs kubectl in a namespace."""

    def __init__(self, space):
        self.line = [KUBECTL, "--namespace", space]

    def __call__(self, *arguments, code=0, stdin="", out=None, err=None, timeout=90, env=None):
        """Runs it; both outputs must match what is given as a pattern. Returns what it printed."""
        line = [*self.line, *arguments]
        # With a terminal, `kubectl edit` would get this background process group stopped.
        done = subprocess.run(line, input=stdin, capture_output=True, text=True, timeout=timeout,
                              env={**os.environ, **(env or {})}, start_new_session=True)
        seen = f"{' '.join(line)}: {done.returncode}\n{done.stdout}{done.stderr}"
        expect(done.returncode == code, seen)
        for pattern, text in [(out, done.stdout), (err, done.stderr)]:
            if pattern is not None:
                expect(re.search(pattern, text, re.S), seen)
        return done.stdout

    def start(self, *arguments):
        return subprocess.Popen([*self.line, *arguments], stdin=subprocess.PIPE,
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)

    def get(self, *arguments):
        return json.loads(self("get", *arguments, "--output", "json"))
