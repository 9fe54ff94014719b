"""Prints a figure's name and value on each line: bench.py RUNS."""

import sys
import time

import packages
from scene import STATE, shell
from stage import NODES, deploy, good_package, next_suffix


def timed(figure, command, **options):
    start = time.monotonic()
    shell(command, **options)
    print(figure, f"{time.monotonic() - start:.1f}", flush=True)


deploy()
for _ in range(int(sys.argv[1])):
    timed("upgrade-s", f"podmesh upgrade {good_package()}", says="4 nodes were upgraded")
    for fault in ["exits", "crashes", "hangs"]:
        package = packages.build_bad(STATE, next_suffix(), fault, is_whole=True)
        timed(f"{fault}-s", f"podmesh upgrade {package}", fails=True, says="went back")
    timed("reboot-3-s", f"podmesh reboot {' '.join(NODES[1:])}", says="3 nodes were rebooted")
