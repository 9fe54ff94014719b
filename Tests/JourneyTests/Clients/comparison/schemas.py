"""What the OpenAPI documents tell clients about merging and about fields, type by type."""

from objects import OBJECTS
from servers import Answer

MARKS = ["list-type", "list-map-keys", "map-type", "patch-merge-key", "patch-strategy"]


def outline(schema):
    """A schema without its words."""
    kept = {name: schema.get(f"x-kubernetes-{name}") for name in MARKS}
    kept.update({name: schema.get(name) for name in ["type", "format"]})
    kept["of"] = schema.get("allOf", [schema])[0].get("$ref", "").rpartition("/")[2]
    kept["required"] = {name: True for name in schema.get("required", [])}
    for name in ["items", "additionalProperties"]:
        kept[name] = outline(schema[name]) if name in schema else None
    kept.update({f"fields.{name}": outline(field)
                 for name, field in schema.get("properties", {}).items()})
    return {name: value for name, value in kept.items() if value}


def compare(pair):
    pair.tell("OpenAPI documents")
    theirs, ours = {}, {}
    for version in {version for version, _, _ in OBJECTS}:
        path = "/openapi/v3/api/v1" if version == "v1" else f"/openapi/v3/apis/{version}"
        for server, types in zip(pair.servers, [theirs, ours]):
            types.update(server.ask("GET", path).body["components"]["schemas"])
    for name in sorted(theirs.keys() & ours.keys()):
        pair.judge(f"schema {name}",
                   *(Answer(200, [], outline(types[name])) for types in [theirs, ours]))
