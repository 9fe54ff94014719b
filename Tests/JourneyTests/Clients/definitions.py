"""A resource of one's own, the Crawlers of the examples: for users of kubectl, for the official
Python client, and for an operator that kr8s runs."""
import asyncio
import json
import pathlib
import threading

import kr8s.asyncio
from kr8s.asyncio.objects import ConfigMap, new_class
from kubernetes import client, config, watch

from checks import check, equal, eventually, expect, run
from kubectl import Kubectl
from manifests import config_map
from webhooks import own_address, serve

SPACE = "definitions"
EXAMPLES = pathlib.Path(__file__).parents[3] / "docs/examples/crawlers"
DEFINITION = "crd/crawlers.example.com"
PLACES = "crd/places.example.com"
SITE = "https://example.com"
kubectl = Kubectl(SPACE)


def crawler(name, **spec):
    return {"apiVersion": "example.com/v1", "kind": "Crawler", "metadata": {"name": name},
            "spec": spec}


def define():
    kubectl("apply", "--filename", f"{EXAMPLES}/definition.yaml",
            out="crawlers.example.com created")
    kubectl("wait", "--for=condition=established", DEFINITION, "--timeout=60s", out="condition met")


@check
def a_definition_is_established():
    kubectl("delete", "namespace", SPACE, "--ignore-not-found")
    kubectl("delete", DEFINITION, "--ignore-not-found")
    kubectl("create", "namespace", SPACE)
    define()
    kubectl("api-resources", "--api-group=example.com",
            out="crawlers +cw +example.com/v1 +true +Crawler")
    kubectl("explain", "crawler.spec.replicas",
            out="FIELD: replicas <integer>.*How many crawl at the same time")


@check
def objects_are_made_shown_and_changed():
    kubectl("apply", "--filename", f"{EXAMPLES}/crawler.yaml",
            out="crawler.example.com/news created")
    kubectl("get", "crawlers",
            out=r"NAME +SITE +REPLICAS +AGE\s+news +https://news.example.com +2 +\d+s")
    expect(kubectl.get("crawler", "news")["spec"]["maxReplicas"] == 10)
    kubectl("patch", "crawler", "news", "--type=merge", "--patch", '{"spec":{"replicas":3}}',
            out="crawler.example.com/news patched")
    kubectl("patch", "crawler", "news", "--patch", '{"spec":{"replicas":3}}', code=1,
            err="application/strategic-merge-patch.json is not supported by example.com/v1")
    kubectl("scale", "crawler/news", "--replicas=4", out="crawler.example.com/news scaled")
    kubectl("patch", "crawler", "news", "--subresource=status", "--type=merge", "--patch",
            '{"spec":{"replicas":9},"status":{"replicas":4}}', out="patched")
    seen = kubectl.get("crawler", "news")
    expect(seen["spec"]["replicas"] == 4 and seen["status"] == {"replicas": 4}, seen)
    kubectl("get", "crawlers.v1beta1.example.com", "news", "--output=jsonpath={.apiVersion}",
            out="^example.com/v1beta1$",
            err="Warning: example.com/v1beta1 Crawler is deprecated")


@check
def what_does_not_fit_is_refused():
    for spec, words in [
            ({}, "spec.site: Required value"),
            ({"site": 5}, 'spec.site: Invalid value: "integer": spec.site in body must be of type '
                          'string: "integer"'),
            ({"site": SITE, "replicas": 11}, "spec: Invalid value: .*must not exceed maxReplicas"),
            ({"site": SITE, "colour": "red"}, 'strict decoding error: unknown field "spec.colour"'),
    ]:
        kubectl("create", "--filename", "-", stdin=json.dumps(crawler("bad", **spec)), code=1,
                err=words)
    kubectl("scale", "crawler/news", "--replicas=11", code=1, err="must not exceed maxReplicas")


@check
def fields_have_owners():
    def apply(replicas, *options, **expected):
        document = crawler("owned", site=SITE, replicas=replicas)
        kubectl("apply", "--server-side", "--filename", "-", *options,
                stdin=json.dumps(document), **expected)

    apply(1, out="crawler.example.com/owned serverside-applied")
    apply(2, "--field-manager=other", code=1, err=r'conflict with "kubectl": \.spec\.replicas')
    apply(2, "--field-manager=other", "--force-conflicts", out="serverside-applied")


def watch_changes(resource, name, field, changes):
    """Makes each change as soon as a watch has shown what the one before makes of the field."""
    # A watch by name would not do: kubectl hides its first event, as what it has shown already.
    process = kubectl.start(
        "get", resource, f"--field-selector=metadata.name={name}", "--watch",
        f'--output=jsonpath={{{field}}}{{"\\n"}}', "--request-timeout=60s")
    for value, command in changes.items():
        kubectl(*command)
        while (line := process.stdout.readline()) != f"{value}\n":
            expect(line, "the watch has ended")
    process.terminate()
    process.communicate()


@check
def a_watch_shows_changes():
    watch_changes("crawlers", "news", ".spec.replicas", {
        replicas: ["scale", "crawler/news", f"--replicas={replicas}"] for replicas in [4, 5]})


@check
def a_definition_takes_its_objects_with_it():
    kubectl("api-resources", "--api-group=example.com", out="Crawler")
    kubectl("delete", DEFINITION, out='"crawlers.example.com" deleted')
    expect("Crawler" not in kubectl("api-resources", "--api-group=example.com"))
    kubectl("get", "crawlers", code=1,
            err="doesn't have a resource type|could not find the requested resource")
    define()
    kubectl("get", "crawlers", err="No resources found")


@check
def the_official_client_needs_no_model():
    config.load_kube_config()
    objects, place = client.CustomObjectsApi(), ("example.com", "v1", SPACE, "crawlers")
    version = objects.list_namespaced_custom_object(*place)["metadata"]["resourceVersion"]
    made = objects.create_namespaced_custom_object(*place, crawler("one", site=SITE))
    expect(made["spec"]["replicas"] == 1, made)
    objects.patch_namespaced_custom_object(*place, "one", {"spec": {"replicas": 2}})
    listed = objects.list_namespaced_custom_object(*place)
    expect([item["metadata"]["name"] for item in listed["items"]] == ["one"], listed)
    objects.delete_namespaced_custom_object(*place, "one")
    seen = []
    for event in watch.Watch().stream(
            objects.list_namespaced_custom_object, *place, resource_version=version,
            timeout_seconds=60):
        seen.append((event["type"], event["object"]["spec"]["replicas"]))
        if event["type"] == "DELETED":
            break
    expect(seen == [("ADDED", 1), ("MODIFIED", 2), ("DELETED", 2)], seen)


async def operate():
    """Gives each new Crawler a ConfigMap of its own, and tells in its status how many crawl."""
    api = await kr8s.asyncio.api()
    kind = new_class("Crawler", "example.com/v1")
    async for event, item in api.watch(kind, namespace=SPACE):
        if event == "ADDED":
            work = await ConfigMap(config_map(item.name, site=item.spec.site), SPACE, api)
            await work.create()
            await item.adopt(work)
            await item.patch({"status": {"replicas": item.spec.replicas}}, subresource="status")


@check
def an_operator_does_what_objects_ask_for():
    threading.Thread(target=asyncio.run, args=[operate()], daemon=True).start()
    kubectl("create", "--filename", "-", stdin=json.dumps(crawler("asked", site=SITE)))
    kubectl("wait", "--for=jsonpath={.status.replicas}=1", "crawler/asked", "--timeout=60s")
    expect(kubectl.get("configmap", "asked")["data"] == {"site": SITE})
    kubectl("delete", "crawler", "asked")
    eventually("what it owned is gone", lambda: equal(
        kubectl("get", "configmap", "asked", "--ignore-not-found"), ""))


def convert(request):
    """A Place has `address` in v1 and `host` and `port` in v2."""
    for item in request["objects"]:
        item["apiVersion"], spec = request["desiredAPIVersion"], item["spec"]
        if "address" in spec:
            spec["host"], spec["port"] = spec.pop("address").split(":")
        else:
            spec["address"] = f"{spec.pop('host')}:{spec.pop('port')}"
    return {"convertedObjects": request["objects"], "result": {"status": "Success"}}


def place(name, version, **spec):
    return json.dumps({"apiVersion": f"example.com/{version}", "kind": "Place",
                       "metadata": {"name": name}, "spec": spec})


def define_places(**client):
    def version(name, *fields):
        properties = {field: {"type": "string"} for field in fields}
        return {"name": name, "served": True, "storage": name == "v2", "schema": {
            "openAPIV3Schema": {"type": "object", "properties": {
                "spec": {"type": "object", "properties": properties}}}}}

    kubectl("apply", "--filename", "-", stdin=json.dumps({
        "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
        "metadata": {"name": "places.example.com"},
        "spec": {
            "group": "example.com", "scope": "Namespaced",
            "names": {"plural": "places", "kind": "Place"},
            "versions": [version("v1", "address"), version("v2", "host", "port")],
            "conversion": {"strategy": "Webhook", "webhook": {
                "clientConfig": client, "conversionReviewVersions": ["v1"]}}}}))
    kubectl("wait", "--for=condition=established", PLACES, "--timeout=60s")


@check
def a_webhook_converts_between_versions():
    kubectl("delete", PLACES, "--ignore-not-found")
    address = own_address()
    port, certificate = serve(address, {"/convert": convert})
    define_places(url=f"https://{address}:{port}/convert", caBundle=certificate)
    kubectl("create", "--filename", "-", stdin=place("a", "v1", address="one:1"))
    kubectl("create", "--filename", "-", stdin=place("b", "v2", host="two", port="2"))
    old, new = "places.v1.example.com", "places.v2.example.com"
    kubectl("get", old, r'--output=jsonpath={.items[*].spec.address}', out="^one:1 two:2$")
    kubectl("get", new, r'--output=jsonpath={.items[*].spec.host}', out="^one two$")
    watch_changes(old, "a", ".spec.address", {
        f"one:{port}": ["patch", new, "a", "--type=merge", "--patch", json.dumps(
            {"spec": {"port": str(port)}})] for port in [3, 4]})
    kubectl("apply", "--server-side", "--filename", "-", stdin=place("c", "v1", address="three:3"))
    kubectl("get", new, "c", "--output=jsonpath={.spec.port}", out="^3$")


@check
def only_whoever_wants_another_version_needs_the_webhook():
    define_places(url=f"https://{own_address()}:1/convert")
    kubectl("get", "places.v2.example.com", "a", out="a ")
    kubectl("get", "places.v1.example.com", "a", code=1, err=(
        "conversion webhook for example.com/v2, Kind=Place failed: Post .*/convert.*refused"))
    kubectl("delete", PLACES, out="deleted")


@check
def everything_ends():
    kubectl("delete", DEFINITION, f"namespace/{SPACE}")


run()
