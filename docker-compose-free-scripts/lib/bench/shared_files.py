"""The workloads of the ReadWriteMany benchmarks. Usage: WORKLOAD DIRECTORY [COUNT]"""

import os
import shutil
import sys
import tempfile
import time
import uuid
from pathlib import Path


def sync(path: Path) -> None:
    descriptor = os.open(path, os.O_RDONLY)
    os.fsync(descriptor)
    os.close(descriptor)


def write_synced(directory: Path) -> str:
    name = uuid.uuid4().hex
    (directory / name).write_text(name)
    sync(directory / name)
    sync(directory)
    return name


def steady(directory: Path, seconds: int) -> None:
    """Prints the name of each synced file, and the seconds since the one before."""
    start = last = time.monotonic()
    while last < start + seconds:
        time.sleep(0.05)
        name = write_synced(directory)
        before, last = last, time.monotonic()
        print(name, round(last - before, 2), flush=True)


def verify(directory: Path) -> None:
    """Fails unless every file is there whose line from `steady` is on standard input."""
    for name, _ in map(str.split, sys.stdin):
        if (directory / name).read_text() != name:
            sys.exit(f"the synced file {name} has lost its content")


def small(directory: Path, count: int) -> None:
    """Prints synced files a second."""
    own = Path(tempfile.mkdtemp(dir=directory))
    start = time.monotonic()
    for _ in range(count):
        write_synced(own)
    print(round(count / (time.monotonic() - start), 1))
    shutil.rmtree(own)


def sequential(directory: Path, mebibytes: int) -> None:
    """Prints MiB a second."""
    block = os.urandom(1 << 20)
    with tempfile.NamedTemporaryFile(dir=directory) as file:
        start = time.monotonic()
        for _ in range(mebibytes):
            file.write(block)
        file.flush()
        os.fsync(file)
        print(round(mebibytes / (time.monotonic() - start), 1))


def tree(directory: Path, count: int) -> None:
    for number in range(count):
        parent = directory / str(number // 1000)
        if number % 1000 == 0:
            parent.mkdir()
        (parent / str(number)).write_text(str(number))


if __name__ == "__main__":
    globals()[sys.argv[1]](Path(sys.argv[2]), *map(int, sys.argv[3:]))
