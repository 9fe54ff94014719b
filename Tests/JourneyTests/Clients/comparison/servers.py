"""Two API servers that are asked the same, and what tells their answers apart."""

import http.client
import json
import re
import ssl
from collections import namedtuple

Answer = namedtuple("Answer", "code warnings body")

# What two servers draw or count each for itself.
OWN = [(re.compile(pattern), name) for pattern, name in [
    (r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", "UID"),
    (r"20[2-9]\d-\d\d-\d\dT[\d:.]+Z", "TIME"),
    (r"(kube-api-access|drawn)-[a-z0-9]{5}", r"\1-DRAWN"),
    (r"10\.96\.\d+\.\d+", "ADDRESS"),
    (r'("resourceVersion"|"continue"): "[^"]+"', r'\1: "OWN"'),
    # podmesh describes columns in its own words.
    (r'"description": "(\\.|[^"\\])*"', '"description": "OWN"'),
    (r'("nodePort"|"healthCheckNodePort"): 3[0-2]\d{3}', r"\1: 30000"),
]]


class Server:
    def __init__(self, address, certificate, key):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        # Both run in a namespace of this program's making.
        context.check_hostname = False
        context.verify_mode = ssl.CERT_NONE
        context.load_cert_chain(certificate, key)
        self.connection = http.client.HTTPSConnection(address, context=context, timeout=20)

    def ask(self, method, path, body=None, headers=None):
        if body is not None and not isinstance(body, (bytes, str)):
            body = json.dumps(body)
        fields = {"Content-Type": "application/json", "User-Agent": "comparison", **(headers or {})}
        self.connection.request(method, path, body, fields)
        answer = self.connection.getresponse()
        text = answer.read().decode(errors="replace")
        warnings = answer.headers.get_all("Warning") or []
        try:
            if "watch=" in path and answer.status == 200:
                return Answer(200, warnings, [json.loads(line) for line in text.splitlines()])
            return Answer(answer.status, warnings, json.loads(text))
        except ValueError:
            return Answer(answer.status, warnings, text)


def causes(answer):
    """(field, reason, message) of each fault that an answer names."""
    details = answer.body.get("details") if isinstance(answer.body, dict) else None
    return [(cause.get("field", ""), cause.get("reason", ""), cause.get("message", ""))
            for cause in (details or {}).get("causes", [])]


def leaves(value, path=""):
    if isinstance(value, dict):
        # Go writes null for a time or a list that is not set; podmesh leaves it out.
        value = {name: member for name, member in value.items() if member is not None}
    if isinstance(value, dict) and value:
        return {line for name in value for line in leaves(value[name], f"{path}.{name}")}
    if isinstance(value, list) and value:
        return {line for index, item in enumerate(value)
                for line in leaves(item, f"{path}[{index}]")}
    return {f"{path} = {json.dumps(value)}"}


def common(value):
    text = json.dumps(value)
    for pattern, name in OWN:
        text = pattern.sub(name, text)
    return json.loads(text)


def aspects(answer):
    """What a client can see of an answer, the weightiest first."""
    answer = answer._replace(body=common(answer.body))
    faults = causes(answer) if answer.code == 422 else []
    words = str(answer.body.get("message", "") if isinstance(answer.body, dict) else answer.body)
    yield "verdict", {str(answer.code)}, [words[:300]] if answer.code >= 400 else []
    yield "causes", {f"{field}: {reason}" for field, reason, _ in faults}, [words[:300]]
    # Further lines show the difference between two of Go's structures.
    yield "wording", {f"{field}: {message.splitlines()[0]}" for field, _, message in faults}, []
    lines = set() if faults else leaves(answer.body)
    owners = {line for line in lines if ".managedFields" in line}
    yield "content", lines - owners, []
    yield "owners", owners, []
    yield "warnings", set(answer.warnings), []


def difference(theirs, ours):
    """The weightiest aspect in which two answers differ, and lines that show it; or None."""
    for (name, left, left_words), (_, right, right_words) in zip(aspects(theirs), aspects(ours)):
        if left != right:
            return name, [f"Kubernetes {line}" for line in sorted(left - right) + left_words] + [
                f"podmesh    {line}" for line in sorted(right - left) + right_words]
    return None
