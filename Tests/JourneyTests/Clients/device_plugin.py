"""A device plugin whose sticks are /dev/zero. It registers with each new kubelet."""

import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import grpc

SOCKET = Path("/var/lib/kubelet/device-plugins/stick.sock")


def message(*fields):
    """Encodes fields of less than 128 bytes, which are numbered from 1."""
    return b"".join(
        bytes([number << 3 | 2, len(field)]) + field
        for number, field in enumerate(fields, 1)
        if field
    )


def list_and_watch(_, context):
    sticks = {b"bad": b"Unhealthy", b"distant": b"Healthy", b"good": b"Healthy"}
    yield b"".join(message(message(*stick)) for stick in sticks.items())
    while context.is_active():
        time.sleep(0.2)


def allocate(request, _):
    variable = message(b"STICK", request[4:])
    mount = message(b"/prepared", b"/var/lib/prepared")
    device = message(b"/dev/stick", b"/dev/zero", b"rw")
    # As Intel's plugin does, it also gives a CDI name.
    return message(message(variable, mount, device, b"", message(b"example.com/stick=any")))


def pre_start(request, _):
    Path("/var/lib/prepared").write_bytes(request[2:])
    return b""


HANDLERS = {
    "GetDevicePluginOptions": grpc.unary_unary_rpc_method_handler(lambda *_: b"\x08\x01\x10\x01"),
    "GetPreferredAllocation": grpc.unary_unary_rpc_method_handler(
        lambda *_: message(message(b"good"))
    ),
    "ListAndWatch": grpc.unary_stream_rpc_method_handler(list_and_watch),
    "Allocate": grpc.unary_unary_rpc_method_handler(allocate),
    "PreStartContainer": grpc.unary_unary_rpc_method_handler(pre_start),
}

while True:
    service = grpc.method_handlers_generic_handler("v1beta1.DevicePlugin", HANDLERS)
    server = grpc.server(ThreadPoolExecutor(4), [service])
    server.add_insecure_port(f"unix:{SOCKET}")
    server.start()
    with grpc.insecure_channel(f"unix:{SOCKET.parent}/kubelet.sock") as channel:
        register = channel.unary_unary("/v1beta1.Registration/Register")
        register(message(b"v1beta1", b"stick.sock", b"example.com/stick"), wait_for_ready=True)
    while SOCKET.exists():
        time.sleep(0.2)
    server.stop(0).wait()
