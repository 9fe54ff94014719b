"""The directory that the test driver's controller and node plugins share.

VOLUME.img         the volume's data
VOLUME.attachment  `NODE DEVICE`, while it is attached
events             a line for each change: `NODE ACTION PATH`
violations         a line for each request that CSI forbids
"""

from dataclasses import dataclass
from pathlib import Path
from typing import NamedTuple

DRIVER = "loop.test.podmesh.io"


class Attachment(NamedTuple):
    node: str
    # A name in /dev.
    device: str


@dataclass(frozen=True)
class Store:
    path: Path

    def image(self, volume: str) -> Path:
        return self.path / f"{volume}.img"

    def attachment(self, volume: str) -> Attachment | None:
        try:
            return Attachment(*(self.path / f"{volume}.attachment").read_text().split())
        except FileNotFoundError:
            return None

    def set_attachment(self, volume: str, attachment: Attachment | None) -> None:
        file = self.path / f"{volume}.attachment"
        if attachment is None:
            file.unlink()
        else:
            new = self.path / f"{volume}.new"
            new.write_text(" ".join(attachment))
            new.replace(file)

    def record_event(self, node: str, action: str, path: Path) -> None:
        self._append("events", f"{node} {action} {path}")

    def record_violation(self, node: str, volume: str, problem: str) -> None:
        self._append("violations", f"{node} {volume}: {problem}")

    def _append(self, name: str, line: str) -> None:
        with (self.path / name).open("a") as file:
            file.write(line + "\n")
