"""The machines of the cluster, from inside."""
import json
import os
import signal
import subprocess

from checks import eventually, expect


class Machine:
    def __init__(self, name):
        self.name = name

    def record(self):
        with open(os.path.join(os.environ["PODMESH_STATE"], "machines.json")) as file:
            return next(one for one in json.load(file) if one["name"] == self.name)

    def line(self, script):
        return ["nsenter", "--target", str(self.record()["pid"]), "--mount", "--net", "--uts",
                "--ipc", "--pid", "--cgroup", "sh", "-ec", f"PATH=/run/podmesh/bin:$PATH\n{script}"]

    def run(self, script, stdin=""):
        """Runs a script of the shell to its end, and returns what it printed."""
        done = subprocess.run(
            self.line(script), input=stdin, capture_output=True, text=True, timeout=90)
        expect(done.returncode == 0, f"{script}: {done.returncode}\n{done.stdout}{done.stderr}")
        return done.stdout

    def write(self, path, text):
        self.run(f"mkdir -p {os.path.dirname(path)}; cat >{path}", stdin=text)

    def serve(self, script):
        """Starts a program that runs as long as the machine does."""
        self.run(f"setsid {script} </dev/null >/dev/null 2>&1 &")

    def restart_daemon(self):
        former = self.record()["daemon_pid"]
        os.kill(former, signal.SIGKILL)
        eventually("a new daemon", lambda: self.record()["daemon_pid"] not in (former, None))
        eventually("it answers", lambda: subprocess.run(
            ["kubectl", "get", "nodes"], capture_output=True, timeout=30).returncode == 0)
