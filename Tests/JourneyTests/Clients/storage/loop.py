"""Loop devices that cannot outlive this process and their mounts, and can be revoked."""

import fcntl
import os
import struct
import subprocess
import time
from contextlib import suppress
from pathlib import Path

# From linux/loop.h.
LOOP_SET_STATUS64 = 0x4C04
LOOP_GET_STATUS64 = 0x4C05
LOOP_INFO64_SIZE = 232
LO_SIZELIMIT_POSITION = 32


class LoopDevice:
    def __init__(self, image: Path) -> None:
        self.path = Path(
            subprocess.check_output(["losetup", "--find", "--show", image], text=True).strip()
        )
        # Never closed, so that a node that still knows a revoked device cannot reach a later
        # attachment under the same number.
        self._descriptor = os.open(self.path, os.O_RDWR)
        # The kernel defers this until the device's last user has gone.
        subprocess.run(["losetup", "--detach", self.path], check=True)

    def revoke(self) -> None:
        """Shrinks the device to nothing, so that all its I/O fails, as after a SAN's unmapping."""
        info = bytearray(LOOP_INFO64_SIZE)
        fcntl.ioctl(self._descriptor, LOOP_GET_STATUS64, info)
        # Less than a sector, since zero means no limit.
        struct.pack_into("Q", info, LO_SIZELIMIT_POSITION, 1)
        fcntl.ioctl(self._descriptor, LOOP_SET_STATUS64, info)
        # Writes that passed the size check during the call enter the queue only now. Another call
        # drains it.
        time.sleep(0.1)
        fcntl.ioctl(self._descriptor, LOOP_SET_STATUS64, info)
        if os.lseek(self._descriptor, 0, os.SEEK_END) != 0:
            raise RuntimeError(f"this kernel did not shrink {self.path}")

    def users(self) -> list[str]:
        """The IDs of the processes on any node whose working directory is on the device."""
        number = os.fstat(self._descriptor).st_rdev
        found: list[str] = []
        for process in filter(str.isdigit, os.listdir("/proc")):
            # The process may have exited.
            with suppress(OSError):
                if os.stat(f"/proc/{process}/cwd").st_dev == number:
                    found.append(process)
        return found
