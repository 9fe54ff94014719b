"""Later versions of the package, good and bad."""

import re
import shutil
import subprocess
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[4]
RUNS_INSTALLED = "exec /usr/bin/podmesh run"
# What a daemon does in place of its work.
BAD_DAEMONS = {
    "exits": "exit 1",
    "hangs": "exec sleep 999",
    "crashes": f"(sleep 4; kill -KILL $$) & {RUNS_INSTALLED}",
    "freezes": f"(sleep 4; kill -STOP $$) & {RUNS_INSTALLED}",
}


def build(directory, suffix, program=None, postinst="", is_whole=False, **fields):
    """The package with a suffix on its version.

    `program` is a script in place of all its files, or with `is_whole` beside them."""
    (source,) = (ROOT / ".build/packages").glob("*.deb")
    target = Path(directory) / f"podmesh{suffix}.deb"
    with tempfile.TemporaryDirectory() as name:
        tree = Path(name)
        tree.chmod(0o755)
        subprocess.run(["dpkg-deb", "--control", source, tree / "DEBIAN"], check=True)
        control = re.sub(
            r"(?m)^Version: .*", rf"\g<0>{suffix}", (tree / "DEBIAN/control").read_text()
        )
        for field, value in fields.items():
            control = re.sub(rf"(?m)^{field}: .*(\n .*)*", f"{field}: {value}", control)
        (tree / "DEBIAN/control").write_text(control)
        with (tree / "DEBIAN/postinst").open("a") as file:
            file.write(postinst)
        if program:
            (tree / "usr/bin").mkdir(parents=True)
            if is_whole:
                subprocess.run(["dpkg-deb", "--extract", source, tree / "opt"], check=True)
            (tree / "usr/bin/podmesh").write_text(f"#!/bin/sh\n{program}\n")
            (tree / "usr/bin/podmesh").chmod(0o755)
        line = ["dpkg-deb", "-Zgzip", "-z1", "--build", tree, target]
        subprocess.run(line, check=True, stdout=subprocess.DEVNULL)
        if not program:
            # This spares the time to compress the files again.
            subprocess.run(["ar", "x", target, "control.tar.gz"], cwd=tree, check=True)
            shutil.copy(source, target)
            subprocess.run(["ar", "r", target, "control.tar.gz"], cwd=tree, check=True)
    return target


def build_bad(directory, suffix, fault, is_whole=False):
    return build(
        directory,
        suffix,
        is_whole=is_whole,
        program=f'[ "$1" = run ] || exit 0\n{BAD_DAEMONS[fault]}',
    )
