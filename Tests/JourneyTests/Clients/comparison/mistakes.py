"""Makes people's mistakes in working manifests, one at a time, in dry runs of create and apply.

Where both servers accept a manifest, the objects that they return are compared.
"""

import json
import re

from fields import Subject
from manifests import MANIFESTS
from servers import Answer

NAMESPACE = "mistaken"
QUANTITIES = [
    "1.2Gi",
    "0.1Mi",
    "1.5Gi",
    "0.3Ki",
    "1.2G",
    "1 Gi",
    "1GB",
    "1,5Gi",
    "Gi",
    "+1Gi",
    "01Gi",
    "1.Gi",
    ".5Gi",
    "1.250G",
    "1E3",
    "1Gi\n",
    "0.0001",
    0.5,
    1e9,
]
APPLY = {"Content-Type": "application/apply-patch+yaml"}


def misspellings(text):
    variants = [
        text + " ",
        " " + text,
        text.lower(),
        text.upper(),
        text.capitalize(),
        re.sub(r"[-.]", "_", text),
    ]
    return [variant for variant in dict.fromkeys(variants) if variant != text]


def mistakes(value, path=""):
    """Yields a description of each mistake, and the value with it."""
    if isinstance(value, dict):
        for name, member in value.items():
            for what, wrong in mistakes(member, f"{path}.{name}"):
                yield what, {**value, name: wrong}
            if not isinstance(member, (dict, list)):
                for wrong in [name + " ", name.capitalize()]:
                    renamed = {wrong if key == name else key: value[key] for key in value}
                    yield f"{path}.{name} named {json.dumps(wrong)}", renamed
    elif isinstance(value, list):
        for index, item in enumerate(value):
            for what, wrong in mistakes(item, f"{path}[{index}]"):
                yield what, value[:index] + [wrong] + value[index + 1 :]
    # An empty Helm variable renders as null, or as "" when it is quoted.
    replacements = [None, ""] if path else []
    if isinstance(value, str):
        replacements += misspellings(value)
        if re.fullmatch(r"\d+(m|Mi|Gi)", value):
            replacements += QUANTITIES
    for wrong in replacements:
        yield f"{path}={json.dumps(wrong)}", wrong


def essence(response, verb):
    """Leaves out the wording of rejections, and what controllers write, which only podmesh has."""
    if response.code >= 400:
        return Answer(400, [], {})
    body = {**response.body, "status": None}
    if verb == "reapply":
        body["metadata"] = {"labels": body["metadata"].get("labels")}
    return response._replace(body=body)


def send_all(subject, content, verb, method, path):
    headers = APPLY if method == "PATCH" else None
    for what, wrong in [("no mistake", content), *mistakes(content)]:
        body = {**subject.document, **wrong}
        responses = [
            server.ask(method, f"{path}?dryRun=All&fieldManager=a", body, headers)
            for server in subject.pair.servers
        ]
        if len({response.code < 400 for response in responses}) == 1:
            responses = [essence(response, verb) for response in responses]
        subject.pair.judge(f"{verb} {subject.title}: {what}", *responses)


def compare(pair, kinds):
    for server in pair.servers:
        server.ask("POST", "/api/v1/namespaces", {"metadata": {"name": NAMESPACE}})
        server.ask(
            "POST",
            f"/api/v1/namespaces/{NAMESPACE}/serviceaccounts",
            {"metadata": {"name": "default"}},
        )
    for number, (version, kind, content) in enumerate(MANIFESTS):
        if kinds and kind not in kinds:
            continue
        subject = Subject(pair, number, version, kind, content, NAMESPACE)
        pair.tell(f"Mistakes in {subject.title}")
        send_all(subject, content, "create", "POST", subject.collection)
        send_all(subject, content, "apply", "PATCH", subject.path)
        for server in pair.servers:
            server.ask("PATCH", f"{subject.path}?fieldManager=a", subject.document, APPLY)
        send_all(subject, content, "reapply", "PATCH", subject.path)
        for server in pair.servers:
            server.ask("DELETE", subject.path)
