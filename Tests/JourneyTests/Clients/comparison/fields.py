"""Gives each field of each kind good and bad values, in dry runs of create, update and status.

The fields are those of Kubernetes' own OpenAPI documents. Where it says that something is required,
that is filled in, so that the fields beside it are tried in an object that is otherwise good.
"""

import json
import re
from collections import Counter

from objects import OBJECTS
from servers import causes

NAMESPACE = "compared"
SCALARS = {
    "Quantity": ["1", "-1", "0", "0.5", "1000m"],
    "IntOrString": [1, 0, -1, 70000, "a", "50%", "150%", "Bad Text!"],
    "Time": ["2020-01-01T00:00:00Z"],
    "MicroTime": ["2020-01-01T00:00:00.000000Z"],
    "RawExtension": [{"a": 1}],
    "FieldsV1": [{}],
    "JSON": [1],
    "byte": ["YQ==", ""],
    "string": ["a", "", "Bad Text!", "/a/../b", "10.1.1.1",
               "a\u0600/../\u0301b", "a\r\nb", "\u212a", "a\0b"],
    "integer": [1, 0, -1, 2000000000],
    "number": [1],
    "boolean": [True, False],
}
KEYS = ["a", "cpu", "example.com/a", "Bad Key!"]
# A type that many kinds share is looked into so often, and after that only set as a whole.
VISITS_MAX = 2
COMPLETIONS_MAX = 6


def put(document, path, value):
    """A copy with the value at that path, or without what stands there."""
    if not path:
        return value
    step, rest = path[0], path[1:]
    if isinstance(step, int):
        items = list(document or [])
        return items[:step] + [put((items[step:] or [None])[0], rest, value)] + items[step + 1:]
    members = dict(document or {})
    members[step] = put(members.get(step), rest, value)
    return {name: member for name, member in members.items() if member is not None}


def get(document, path):
    try:
        for step in path:
            document = document[step]
    except (KeyError, IndexError, TypeError):
        return None
    return document


class Schemas:
    def __init__(self, server, prefix, version, kind):
        self.types = server.ask("GET", f"/openapi/v3{prefix}").body["components"]["schemas"]
        group, _, number = version.rpartition("/")
        wanted = {"group": group, "version": number, "kind": kind}
        self.root = next(schema for schema in self.types.values()
                         if wanted in schema.get("x-kubernetes-group-version-kind", []))

    def resolve(self, schema):
        """The name of a field's type, if it has one, and its schema."""
        name = schema.get("allOf", [schema])[0].get("$ref", "").rpartition("/")[2]
        return name, self.types.get(name, schema)

    def at(self, path):
        schema = self.root
        for step in path:
            schema = self.resolve(schema)[1]
            schema = schema.get("items") if step == 0 else schema.get("properties", {}).get(step)
            if schema is None:
                return None
        return schema

    def values(self, schema):
        name, schema = self.resolve(schema)
        for word in [name.rpartition(".")[2], schema.get("format"), schema.get("type")]:
            if word in SCALARS:
                return schema["enum"] + ["", "a"] if "enum" in schema else SCALARS[word]
        if "items" in schema:
            items = self.values(schema["items"])
            return [[item] for item in items] + [[], items[:1] * 2]
        if "additionalProperties" in schema:
            members = self.values(schema["additionalProperties"])
            return [{key: members[0]} for key in KEYS] + [{"cpu": one} for one in members[1:]]
        return [{}]


class Walk:
    """Through the fields of one object, with one verb. A change is a list of (path, value)."""

    def __init__(self, schemas, send, visits):
        self.schemas, self.send, self.visits = schemas, send, visits

    def complete(self, change):
        """The change with what Kubernetes misses in it."""
        for _ in range(COMPLETIONS_MAX):
            more = [edit for cause in causes(self.send(change)) if (edit := self.remedy(*cause))]
            more = [edit for edit in more if edit not in change]
            if not more:
                break
            change = change + more
        return change

    def remedy(self, field, reason, message):
        path = [int(step) if step.isdigit() else step for step in re.findall(r"[^.\[\]]+", field)]
        schema = self.schemas.at(path)
        if schema is None or "properties" in self.schemas.resolve(schema)[1]:
            return None
        supported = re.search(r'supported values: (?:"", )?"([^"]*)"', message)
        if supported:
            return path, supported[1]
        if reason == "FieldValueRequired" or re.match(r'Invalid value: (""|0):', message):
            return path, self.schemas.values(schema)[0]
        return None

    def members(self, change, path, document, names=None):
        name, schema = self.schemas.resolve(self.schemas.at(path))
        self.visits[name] += 1
        if path not in ([], ["spec"], ["status"]) and self.visits[name] > VISITS_MAX:
            return
        for member in names or schema["properties"]:
            self.field(change, path + [member], document)

    def field(self, change, path, document):
        schema = self.schemas.at(path)
        present = get(document, path)
        for value in self.schemas.values(schema) + ([] if present is None else [None]):
            self.complete(change + [(path, value)])
        inner = path + [0] if "items" in schema else path
        if "properties" not in self.schemas.resolve(self.schemas.at(inner))[1]:
            return
        if get(document, inner) is None:
            change = self.complete(change + [(inner, {})])
        document = changed(document, change)
        if inner != path:
            self.send(change + [(path + [1], get(document, inner))])
        self.members(change, inner, document)


def changed(document, change):
    for path, value in change:
        document = put(document, path, value)
    return document


class Subject:
    """One object in both servers."""

    def __init__(self, pair, number, version, kind, content, namespace=NAMESPACE):
        self.pair, self.title = pair, f"{kind} ({version}, object {number})"
        prefix = "/api/v1" if version == "v1" else f"/apis/{version}"
        self.schemas = Schemas(pair.theirs, prefix, version, kind)
        resources = pair.theirs.ask("GET", prefix).body["resources"]
        resource = next(one for one in resources if one["kind"] == kind and "/" not in one["name"])
        self.has_status = any(one["name"] == resource["name"] + "/status" for one in resources)
        scope = f"/namespaces/{namespace}" if resource["namespaced"] else ""
        self.collection = f"{prefix}{scope}/{resource['name']}"
        self.document = {"apiVersion": version, "kind": kind,
                         "metadata": {"name": f"{namespace}-{number}"}, **content}
        self.path = f"{self.collection}/{self.document['metadata']['name']}"
        self.names = [name for name in self.schemas.root["properties"]
                      if name not in ("apiVersion", "kind", "status")]

    def create(self, change):
        body = changed(self.document, change)
        answers = [server.ask("POST", self.collection + "?dryRun=All", body)
                   for server in self.pair.servers]
        return self.judge("create", change, answers)

    def replace(self, change, subresource=""):
        """Controllers, which only podmesh has here, write statuses and keep their own books."""
        answers = []
        for server in self.pair.servers:
            body = server.ask("GET", self.path).body
            body = changed({**body, "status": {}} if subresource else body, change)
            answer = server.ask("PUT", f"{self.path}{subresource}?dryRun=All", body)
            if answer.code == 200:
                names = ["status"] if subresource else set(self.names) - {"metadata"}
                kept = {name: answer.body.get(name) for name in names}
                kept["generation"] = answer.body["metadata"].get("generation")
                answer = answer._replace(body=kept)
            answers.append(answer)
        return self.judge("status" if subresource else "update", change, answers)

    def report(self, change):
        return self.replace(change, "/status")

    def judge(self, verb, change, answers):
        edits = "; ".join(f"{'.'.join(map(str, path))}={json.dumps(value)}"
                          for path, value in change)
        self.pair.judge(f"{verb} {self.title}: {edits}", *answers)
        if self.pair.recording:
            self.pair.recording.note(self, verb, change, *answers)
        return answers[0]


def compare(pair, kinds):
    for server in pair.servers:
        server.ask("POST", "/api/v1/namespaces", {"metadata": {"name": NAMESPACE}})
        server.ask("POST", f"/api/v1/namespaces/{NAMESPACE}/serviceaccounts",
                   {"metadata": {"name": "default"}})
    visits = {verb: Counter() for verb in ["create", "update", "status"]}
    for number, (version, kind, content) in enumerate(OBJECTS):
        if kinds and kind not in kinds:
            continue
        subject = Subject(pair, number, version, kind, content)
        pair.tell(subject.title)
        schemas, document = subject.schemas, subject.document
        Walk(schemas, subject.create, visits["create"]).members([], [], document, subject.names)
        for server in pair.servers:
            server.ask("POST", subject.collection, document)
        Walk(schemas, subject.replace, visits["update"]).members([], [], document, subject.names)
        if subject.has_status:
            Walk(schemas, subject.report, visits["status"]).members([], ["status"], document)
        for server in pair.servers:
            server.ask("DELETE", subject.path)
