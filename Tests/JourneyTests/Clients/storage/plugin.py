"""The test driver's node plugin, which registers itself with the kubelet. driver.yaml runs it.

Its only state is the mount table, so it forgets what a reboot ends and nothing else.
"""

import os
import subprocess
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import TypeVar

import csi_pb2 as csi
import grpc
from google.protobuf.message import Message
from store import DRIVER, Store

NODE = os.environ["NODE_NAME"]
STORE = Store(Path("/store"))
DEVICES = Path("/host/dev")
KUBELET = Path("/var/lib/kubelet")
ENDPOINT = KUBELET / "plugins" / DRIVER / "csi.sock"

Request = TypeVar("Request", bound=Message)


class Violation(Exception):
    """A request that CSI forbids."""


def mounts() -> dict[Path, str]:
    """The name of the device that is mounted at each path, as a file system or as a file."""
    found: dict[Path, str] = {}
    for line in Path("/proc/self/mountinfo").read_text().splitlines():
        fields = line.split(" ")
        root, path, kind, source = fields[3], fields[4], fields[-3], fields[-2]
        found[Path(path)] = Path(source if kind == "ext4" else root).name
    return found


def run(*command: str | Path) -> None:
    result = subprocess.run(command, capture_output=True, text=True, check=False)
    if result.returncode != 0:
        raise OSError(f"{command[0]} failed: {result.stderr.strip()}")


def attached_device(request: csi.NodeStageVolumeRequest | csi.NodePublishVolumeRequest) -> str:
    attachment = STORE.attachment(request.volume_id)
    if attachment is None or attachment.node != NODE:
        raise Violation("the volume is not attached to this node")
    if request.publish_context.get("device") != attachment.device:
        raise Violation("the publish context is not that of the current attachment")
    capability = request.volume_capability
    if not capability.WhichOneof("access_type") or not capability.access_mode.mode:
        raise Violation("the volume capability lacks its access type or access mode")
    return attachment.device


def staged_path(directory: str, is_block: bool) -> Path:
    return Path(directory, "device") if is_block else Path(directory)


def is_mounted(device: str, path: Path) -> bool:
    mounted = mounts().get(path)
    if mounted not in (None, device):
        raise Violation(f"an earlier attachment is still mounted at {path}")
    return mounted is not None


def stage(request: csi.NodeStageVolumeRequest) -> Message:
    device = attached_device(request)
    if not os.path.isdir(request.staging_target_path):
        raise Violation(f"{request.staging_target_path} is not a directory")
    is_block = request.volume_capability.HasField("block")
    path = staged_path(request.staging_target_path, is_block)
    if not is_mounted(device, path):
        if is_block:
            path.touch()
            run("mount", "--bind", DEVICES / device, path)
        else:
            options = ",".join(["defaults", *request.volume_capability.mount.mount_flags])
            run("mount", "--types", "ext4", "--options", options, DEVICES / device, path)
        STORE.record_event(NODE, "stage", path)
    return csi.Empty()


def publish(request: csi.NodePublishVolumeRequest) -> Message:
    device = attached_device(request)
    is_block = request.volume_capability.HasField("block")
    source, target = staged_path(request.staging_target_path, is_block), Path(request.target_path)
    if not is_mounted(device, source):
        raise Violation("the volume is not staged")
    if not target.parent.is_dir():
        raise Violation(f"{target.parent} is not a directory")
    if not is_mounted(device, target):
        if is_block:
            target.touch()
        else:
            target.mkdir(exist_ok=True)
        run("mount", "--options", "bind,ro" if request.readonly else "bind", source, target)
        STORE.record_event(NODE, "publish", target)
    return csi.Empty()


def unpublish(request: csi.NodeUnpublishVolumeRequest) -> Message:
    target = Path(request.target_path)
    if target in mounts():
        run("umount", target)
        STORE.record_event(NODE, "unpublish", target)
    if target.is_dir():
        target.rmdir()
    else:
        target.unlink(missing_ok=True)
    return csi.Empty()


def unstage(request: csi.NodeUnstageVolumeRequest) -> Message:
    file = staged_path(request.staging_target_path, is_block=True)
    table = mounts()
    for path in {file, file.parent} & table.keys():
        for other, device in table.items():
            if device == table[path] and other != path:
                raise Violation(f"the volume is still published at {other}")
        run("umount", path)
        STORE.record_event(NODE, "unstage", path)
    file.unlink(missing_ok=True)
    return csi.Empty()


def volume_stats(request: csi.NodeGetVolumeStatsRequest) -> Message:
    path, usage = Path(request.volume_path), csi.VolumeUsage
    if path not in mounts():
        raise FileNotFoundError(f"nothing is mounted at {path}")
    if path.is_block_device():
        size = STORE.image(request.volume_id).stat().st_size
        return csi.NodeGetVolumeStatsResponse(usage=[usage(unit=usage.BYTES, total=size)])
    stats = os.statvfs(path)
    space = usage(
        unit=usage.BYTES,
        total=stats.f_blocks * stats.f_frsize,
        available=stats.f_bavail * stats.f_frsize,
        used=(stats.f_blocks - stats.f_bfree) * stats.f_frsize,
    )
    inodes = usage(
        unit=usage.INODES,
        total=stats.f_files,
        available=stats.f_ffree,
        used=stats.f_files - stats.f_ffree,
    )
    return csi.NodeGetVolumeStatsResponse(usage=[space, inodes])


def on_registration(status: csi.RegistrationStatus) -> Message:
    if not status.plugin_registered:
        STORE.record_violation(NODE, DRIVER, f"registration failed: {status.error}")
    return csi.Empty()


def unary(
    kind: type[Request], method: Callable[[Request], Message]
) -> "grpc.RpcMethodHandler[Request, Message]":
    def handle(request: Request, context: grpc.ServicerContext) -> Message:
        try:
            return method(request)
        except Violation as violation:
            volume = getattr(request, "volume_id", "")
            STORE.record_violation(NODE, volume, f"{method.__name__}: {violation}")
            context.abort(grpc.StatusCode.FAILED_PRECONDITION, str(violation))
        except FileNotFoundError as error:
            context.abort(grpc.StatusCode.NOT_FOUND, str(error))
        except OSError as error:
            context.abort(grpc.StatusCode.INTERNAL, str(error))

    return grpc.unary_unary_rpc_method_handler(
        handle, kind.FromString, lambda response: response.SerializeToString()
    )


def constant(response: Message) -> "grpc.RpcMethodHandler[csi.Empty, Message]":
    return unary(csi.Empty, lambda _: response)


def serve(socket: Path, *services: grpc.GenericRpcHandler) -> grpc.Server:
    # One thread, so that requests cannot race for the mount table.
    server = grpc.server(ThreadPoolExecutor(max_workers=1), list(services))
    socket.parent.mkdir(exist_ok=True)
    server.add_insecure_port(f"unix:{socket}")
    server.start()
    return server


def main() -> None:
    service, capability = grpc.method_handlers_generic_handler, csi.NodeServiceCapability
    capabilities = [
        capability(rpc=capability.RPC(type=kind))
        for kind in (capability.STAGE_UNSTAGE_VOLUME, capability.GET_VOLUME_STATS)
    ]
    identity = {
        "GetPluginInfo": constant(csi.GetPluginInfoResponse(name=DRIVER, vendor_version="1")),
        "GetPluginCapabilities": constant(csi.Empty()),
        "Probe": constant(csi.Empty()),
    }
    node = service(
        "csi.v1.Node",
        {
            "NodeGetInfo": constant(csi.NodeGetInfoResponse(node_id=NODE)),
            "NodeGetCapabilities": constant(
                csi.NodeGetCapabilitiesResponse(capabilities=capabilities)
            ),
            "NodeStageVolume": unary(csi.NodeStageVolumeRequest, stage),
            "NodePublishVolume": unary(csi.NodePublishVolumeRequest, publish),
            "NodeUnpublishVolume": unary(csi.NodeUnpublishVolumeRequest, unpublish),
            "NodeUnstageVolume": unary(csi.NodeUnstageVolumeRequest, unstage),
            "NodeGetVolumeStats": unary(csi.NodeGetVolumeStatsRequest, volume_stats),
        },
    )
    info = csi.PluginInfo(
        type="CSIPlugin", name=DRIVER, endpoint=str(ENDPOINT), supported_versions=["1.0.0"]
    )
    registration = service(
        "pluginregistration.Registration",
        {
            "GetInfo": constant(info),
            "NotifyRegistrationStatus": unary(csi.RegistrationStatus, on_registration),
        },
    )
    servers = [
        serve(ENDPOINT, service("csi.v1.Identity", identity), node),
        serve(KUBELET / "plugins_registry" / f"{DRIVER}-reg.sock", registration),
    ]
    for server in servers:
        server.wait_for_termination()


if __name__ == "__main__":
    main()
