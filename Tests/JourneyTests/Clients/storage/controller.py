"""Usage: controller.py STORE

The test driver's controller. It runs outside the nodes, as a SAN's does, and treats PVCs and
VolumeAttachments as external-provisioner and external-attacher do. It first creates STORE with the
node plugin's code in it, and prints `ready`.
"""

import shutil
import subprocess
import sys
import time
from pathlib import Path

from api import API, APIError, Object
from loop import LoopDevice
from store import DRIVER, Attachment, Store

PVS = "/api/v1/persistentvolumes"
ATTACHMENTS = "/apis/storage.k8s.io/v1/volumeattachments"
FINALIZER = "external-attacher/" + DRIVER.replace(".", "-")


class Controller:
    def __init__(self, store: Store) -> None:
        self.store = store
        self.api = API()
        self.devices: dict[str, LoopDevice] = {}

    def reconcile(self) -> None:
        for pvc in self.api.items("/api/v1/persistentvolumeclaims"):
            annotations = pvc["metadata"].get("annotations", {})
            is_ours = annotations.get("volume.kubernetes.io/storage-provisioner") == DRIVER
            if is_ours and not pvc["spec"].get("volumeName"):
                self.provision(pvc)
        ours = [each for each in self.api.items(ATTACHMENTS) if each["spec"]["attacher"] == DRIVER]
        # Attachments first, to catch one that was requested before a detachment had finished.
        for each in ours:
            is_attached = each.get("status", {}).get("attached")
            if not each["metadata"].get("deletionTimestamp") and not is_attached:
                self.attach(each)
        for each in ours:
            if each["metadata"].get("deletionTimestamp"):
                self.detach(each)

    def provision(self, pvc: Object) -> None:
        metadata, spec = pvc["metadata"], pvc["spec"]
        volume = f"pvc-{metadata['uid']}"
        if any(pv["metadata"]["name"] == volume for pv in self.api.items(PVS)):
            return
        size, image = spec["resources"]["requests"]["storage"], self.store.image(volume)
        if not image.exists():
            subprocess.run(["truncate", "--size", f"{size}B", image], check=True)
            if spec["volumeMode"] == "Filesystem":
                subprocess.run(["mkfs.ext4", "-q", "-b", "4096", image], check=True)
        pv = {
            "apiVersion": "v1",
            "kind": "PersistentVolume",
            "metadata": {
                "name": volume,
                "annotations": {"pv.kubernetes.io/provisioned-by": DRIVER},
            },
            "spec": {
                **{key: spec[key] for key in ("accessModes", "storageClassName", "volumeMode")},
                "capacity": {"storage": size},
                "claimRef": {
                    "apiVersion": "v1",
                    "kind": "PersistentVolumeClaim",
                    **{key: metadata[key] for key in ("namespace", "name", "uid")},
                },
                "csi": {"driver": DRIVER, "volumeHandle": volume},
            },
        }
        self.api.request("POST", PVS, pv)

    def attach(self, request: Object) -> None:
        path, node, volume = describe(request)
        attachment = self.store.attachment(volume)
        if attachment and attachment.node != node:
            if not request.get("status", {}).get("attachError"):
                problem = f"attach: the volume is attached to {attachment.node}"
                self.store.record_violation(node, volume, problem)
                error = {"attachError": {"message": problem}}
                self.api.request("PATCH", f"{path}/status", {"status": error})
            return
        self.api.request("PATCH", path, {"metadata": {"finalizers": [FINALIZER]}})
        if attachment is None:
            device = self.devices[volume] = LoopDevice(self.store.image(volume))
            attachment = Attachment(node, device.path.name)
            self.store.set_attachment(volume, attachment)
            self.store.record_event(node, "attach", device.path)
        context = {"device": attachment.device}
        status = {"attached": True, "attachmentMetadata": context, "attachError": None}
        self.api.request("PATCH", f"{path}/status", {"status": status})

    def detach(self, request: Object) -> None:
        path, node, volume = describe(request)
        attachment = self.store.attachment(volume)
        if attachment and attachment.node == node:
            device = self.devices.pop(volume)
            # Revocation would hide that fencing has failed.
            if users := device.users():
                self.store.record_violation(node, volume, f"detach: in use by processes {users}")
            device.revoke()
            self.store.set_attachment(volume, None)
            self.store.record_event(node, "detach", device.path)
        self.api.request("PATCH", path, {"metadata": {"finalizers": None}})


def describe(request: Object) -> tuple[str, str, str]:
    """A VolumeAttachment's URL path, node and volume."""
    spec = request["spec"]
    path = f"{ATTACHMENTS}/{request['metadata']['name']}"
    return path, spec["nodeName"], spec["source"]["persistentVolumeName"]


def create_store(path: Path) -> Store:
    sources = Path(__file__).parent
    path.mkdir()
    for name in ("plugin.py", "store.py"):
        shutil.copy(sources / name, path)
    subprocess.run(["protoc", f"-I{sources}", f"--python_out={path}", "csi.proto"], check=True)
    for name in ("events", "violations"):
        (path / name).touch()
    return Store(path)


def main() -> None:
    controller = Controller(create_store(Path(sys.argv[1])))
    print("ready", flush=True)
    while True:
        try:
            controller.reconcile()
        except APIError as error:
            print(f"will retry {error}", flush=True)
        time.sleep(0.05)


if __name__ == "__main__":
    main()
