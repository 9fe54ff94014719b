"""A machine's disk is copied and started at another address."""
import json
import os
import pathlib
import subprocess

from checks import check, eventually, expect, run, run_kubectl
from machines import Machine

SCRIPTS = pathlib.Path(__file__).parents[3] / "docker-compose-free-scripts"
CONFIGS = pathlib.Path(os.environ["PODMESH_CONFIGS"])
FOLDERS = pathlib.Path(os.environ["PODMESH_STATE"], "machines")
FIRST, ORIGINAL, COPY = Machine("machine-1"), Machine("machine-2"), Machine("machine-4")


def script(name, machine):
    subprocess.run([SCRIPTS / name, machine.name], check=True, timeout=60)


def kubectl(machine, *arguments):
    server = f"https://{machine.record()['address']}:6443"
    return run_kubectl("--server", server, "--request-timeout", "2s", *arguments, timeout=30)


def has_the_name(machine):
    members = json.loads(FIRST.run("podmesh members --output json"))
    seen = next(one for one in members if one["name"] == ORIGINAL.name)
    expect(seen["status"] == "alive" and machine.record()["address"] in seen["address"], seen)
    address = f"--for=jsonpath={{.status.addresses[0].address}}={machine.record()['address']}"
    for condition in address, "--for=condition=Ready":
        expect(kubectl(FIRST, "wait", "node", ORIGINAL.name, condition, "--timeout=0"), condition)
    server = FIRST if seen["role"] == "worker" else machine
    return kubectl(server, "label", "node", ORIGINAL.name, f"at={machine.name}", "--overwrite")


def copy_the_disk():
    script("kill", ORIGINAL)
    disk = FOLDERS / COPY.name / "disk"
    disk.parent.mkdir()
    subprocess.run(["cp", "--archive", FOLDERS / ORIGINAL.name / "disk", disk], check=True)
    # Without it the machine starts no daemon by itself.
    (disk / "etc/podmesh/member").unlink()
    address = ORIGINAL.record()["address"]
    text = (CONFIGS / f"{ORIGINAL.name}.yaml").read_text()
    (CONFIGS / f"{COPY.name}.yaml").write_text(text.replace(address, address[:-1] + "4"))
    script("start", ORIGINAL)
    script("start", COPY)
    eventually("the original is back", lambda: has_the_name(ORIGINAL))


def fails(command, saying):
    text = COPY.run(f"! timeout 30 podmesh {command} 2>&1")
    expect(saying in text, text)


@check
def the_copy_of_a_machine_that_runs_is_refused():
    copy_the_disk()
    fails("run", "a copy of node machine-2")
    eventually("the original goes on", lambda: has_the_name(ORIGINAL))


@check
def the_copy_of_a_machine_that_is_gone_takes_its_place_only_on_request():
    script("kill", ORIGINAL)
    for command in "run", "doctor":
        fails(command, 'run "podmesh take-over"')
    COPY.run("podmesh take-over")
    COPY.serve("podmesh run")
    eventually("the copy serves at its own address", lambda: has_the_name(COPY))


if __name__ == "__main__":
    run()
