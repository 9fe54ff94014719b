"""Schemas of CustomResourceDefinitions in which several keywords must agree."""

PATH = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions?dryRun=All&fieldValidation=Strict"
TEXT = {"type": "string"}
RULES = {"x-kubernetes-validations": [{"rule": "self != 'a'"}]}


def record(required=(), **properties):
    return {"type": "object", "properties": properties, "required": list(required)}


def merged(kind, items, *keys):
    return {"type": "array", "items": items, "x-kubernetes-list-type": kind,
            "x-kubernetes-list-map-keys": list(keys)}


FIELDS = [
    *(merged("set", items) for items in [
        TEXT, {**TEXT, "nullable": True}, record(a=TEXT), merged("set", TEXT),
        merged("atomic", TEXT), {**record(a=TEXT), "x-kubernetes-map-type": "atomic"}]),
    *(merged("map", items, *keys) for keys in ["", "a", "aa", "b"] for items in [
        TEXT, record(a=TEXT), record("a", a=TEXT), record(a={**TEXT, "default": "a"}),
        record("a", a=record()), record("a", a={**TEXT, "nullable": True})]),
    {**TEXT, "allOf": [RULES]}, {**TEXT, **RULES}, {**TEXT, "descripton": "a"},
    {**TEXT, "maxLength": "a"}, {**TEXT, "nullable": False, "default": None, "enum": ["a", None]},
    {"type": "number", "minimum": 0, "maximum": 1.5}, {"type": "array", "items": [TEXT]},
    {"type": "object", "additionalProperties": True}, {"type": "object", "additionalProperties": 1},
    {"type": "object", "x-kubernetes-embedded-resource": True},
    {"x-kubernetes-int-or-string": True, "anyOf": [{"type": "integer"}, TEXT]},
    {**record(a=TEXT), "oneOf": [{"required": ["a"]}, {"properties": {"b": {"minLength": 1}}}]},
]
ROOTS = [
    {**record(a=TEXT), "anyOf": [{"properties": {name: judge}}]}
    for name in "ab" for judge in [{"minLength": 1}, TEXT, {"not": {"items": {}}}]
]


def compare(pair):
    pair.tell("schemas of definitions")
    for schema in [record(field=field) for field in FIELDS] + ROOTS:
        version = {"name": "v1", "served": True, "storage": True,
                   "schema": {"openAPIV3Schema": schema}}
        body = {"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
                "metadata": {"name": "odds.a.example"},
                "spec": {"group": "a.example", "scope": "Cluster", "versions": [version],
                         "names": {"plural": "odds", "kind": "Odd"}}}
        pair.judge(f"definition {schema}",
                   *(server.ask("POST", PATH, body) for server in pair.servers))
