"""Others who decide about writes: webhooks, whose server is this program, and policies."""
import base64
import json

from checks import check, expect, run
from kubectl import Kubectl
from manifests import deployment
from webhooks import own_address, serve

SPACE = "admission"
GROUP = "admissionregistration.k8s.io/v1"
HERE = {"matchLabels": {"kubernetes.io/metadata.name": SPACE}}
#: Everything that is not in the namespace.
RULES = [
    "mutatingadmissionpolicy/team", "mutatingadmissionpolicybinding/team",
    "mutatingwebhookconfiguration/labels", "validatingwebhookconfiguration/colours",
    "validatingwebhookconfiguration/nobody", "mutatingwebhookconfiguration/scale",
    "validatingwebhookconfiguration/attach", "validatingadmissionpolicy/replicas",
    "validatingadmissionpolicybinding/replicas", "validatingadmissionpolicy/rule",
    "validatingadmissionpolicybinding/rule"]
kubectl = Kubectl(SPACE)


def label(_):
    patch = [{"op": "add", "path": "/metadata/labels", "value": {"seen": "yes"}}]
    return {"allowed": True, "patchType": "JSONPatch",
            "patch": base64.b64encode(json.dumps(patch).encode()).decode()}


def judge(request):
    if request["object"]["data"].get("colour") != "red":
        return {"allowed": True}
    return {"allowed": False, "status": {"code": 403, "message": "red is taken"}}


def ask(kind, name, about, operation="CREATE", **client):
    """Has a webhook asked about what is done in the namespace."""
    kubectl("create", "--filename", "-", stdin=json.dumps({
        "apiVersion": GROUP, "kind": f"{kind}WebhookConfiguration", "metadata": {"name": name},
        "webhooks": [{
            "name": f"{name}.example.com", "clientConfig": client, "sideEffects": "None",
            "admissionReviewVersions": ["v1"], "namespaceSelector": HERE,
            "rules": [{"apiGroups": ["*"], "apiVersions": ["v1"], "resources": [about],
                       "operations": [operation]}]}]}))


@check
def a_fresh_namespace():
    kubectl("delete", *RULES, "--ignore-not-found")
    kubectl("delete", "namespace", SPACE, "--ignore-not-found")
    kubectl("create", "namespace", SPACE)


@check
def webhooks_change_and_refuse():
    address = own_address()
    port, certificate = serve(address, {"/label": label, "/judge": judge})
    for kind, name, path in [("Mutating", "labels", "label"), ("Validating", "colours", "judge")]:
        ask(kind, name, "configmaps", url=f"https://{address}:{port}/{path}", caBundle=certificate)
    kubectl("create", "configmap", "one", "--from-literal=colour=blue")
    seen = kubectl.get("configmap", "one")
    expect(seen["metadata"]["labels"] == {"seen": "yes"}, seen)
    kubectl("create", "configmap", "two", "--from-literal=colour=red", code=1,
            err='admission webhook "colours.example.com" denied the request: red is taken')
    kubectl("get", "configmap", "two", code=1, err="not found")


@check
def a_webhook_behind_a_service():
    """Changes a Scale, and keeps kubectl from attaching to a Pod."""
    patch = [{"op": "replace", "path": "/spec/replicas", "value": 1}]
    address = own_address()
    port, certificate = serve(address, {
        "/scale": lambda _: {
            "allowed": True, "patchType": "JSONPatch",
            "patch": base64.b64encode(json.dumps(patch).encode()).decode()},
        "/attach": lambda request: {"allowed": False, "status": {
            "message": f"not to {request['object']['container']}"}}}, f"hooks.{SPACE}.svc")
    client = {"caBundle": certificate}
    for kind, name, about, operation in [
            ("Mutating", "scale", "deployments/scale", "UPDATE"),
            ("Validating", "attach", "pods/attach", "CONNECT")]:
        service = {"name": "hooks", "namespace": SPACE, "path": "/" + name}
        ask(kind, name, about, operation, **client, service=service)
    labels = {"kubernetes.io/service-name": "hooks"}
    for document in [
            {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "hooks"},
             "spec": {"ports": [{"port": 443, "targetPort": port}]}},
            {"apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice", "addressType": "IPv4",
             "metadata": {"name": "hooks", "labels": labels}, "ports": [{"name": "", "port": port}],
             "endpoints": [{"addresses": [address]}]},
            deployment("scaled", replicas=0)]:
        kubectl("create", "--filename", "-", stdin=json.dumps(document))
    kubectl("scale", "deployment", "scaled", "--replicas=9")
    seen = kubectl.get("deployment", "scaled")
    expect(seen["spec"]["replicas"] == 1, seen)
    kubectl("wait", "--for=condition=Available", "deployment/scaled", "--timeout=60s")
    kubectl("attach", "deployment/scaled", "--container=main", code=1, err="not to main")
    kubectl("delete", "deployment/scaled", "mutatingwebhookconfiguration/scale",
            "validatingwebhookconfiguration/attach")


@check
def a_webhook_that_nobody_answers():
    ask("Validating", "nobody", "secrets", url=f"https://{own_address()}:1/")
    create = ["create", "secret", "generic", "one"]
    kubectl(*create, code=1, err=(
        'failed calling webhook "nobody.example.com": failed to call webhook: Post "https://.*'
        "refused"))
    kubectl("patch", "validatingwebhookconfiguration", "nobody", "--type=json", "--patch",
            '[{"op":"replace","path":"/webhooks/0/failurePolicy","value":"Ignore"}]')
    kubectl(*create, out="secret/one created")


@check
def a_policy_limits_replicas():
    policy = {
        "matchConstraints": {"namespaceSelector": HERE, "resourceRules": [{
            "apiGroups": ["apps"], "apiVersions": ["v1"], "operations": ["CREATE", "UPDATE"],
            "resources": ["deployments", "deployments/scale"]}]},
        "validations": [{"expression": "object.spec.replicas <= 5"}]}
    binding = {"policyName": "replicas", "validationActions": ["Deny"]}
    for kind, spec in [("Policy", policy), ("PolicyBinding", binding)]:
        kubectl("create", "--filename", "-", stdin=json.dumps({
            "apiVersion": GROUP, "kind": f"ValidatingAdmission{kind}",
            "metadata": {"name": "replicas"}, "spec": spec}))
    refused = ("ValidatingAdmissionPolicy 'replicas' with binding 'replicas' denied request: "
               "failed expression: object.spec.replicas <= 5")
    for replicas, expected in [(6, {"code": 1, "err": refused}), (1, {"out": "created"})]:
        kubectl("create", "--filename", "-", stdin=json.dumps(deployment("web", replicas)),
                **expected)
    kubectl("scale", "deployment/web", "--replicas=6", code=1, err=refused)
    kubectl("scale", "deployment/web", "--replicas=2", out="scaled")


@check
def a_policy_changes_what_is_written():
    def mutation(kind, field, expression):
        return {"patchType": kind, field: {"expression": expression}}

    policy = {
        "matchConstraints": {"namespaceSelector": HERE, "resourceRules": [{
            "apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE", "UPDATE"],
            "resources": ["configmaps"]}]},
        "matchConditions": [{"name": "teams", "expression": "object.metadata.name == 'team'"}],
        "reinvocationPolicy": "IfNeeded",
        "mutations": [
            mutation("ApplyConfiguration", "applyConfiguration",
                     "Object{metadata: Object.metadata{labels: {'team': object.data.name}}}"),
            mutation("JSONPatch", "jsonPatch", (
                "[JSONPatch{op: 'add', path: '/data/' + jsonpatch.escapeKey('size'), "
                "value: string(object.metadata.labels.size())}]"))]}
    for kind, spec in [("Policy", policy), ("PolicyBinding", {"policyName": "team"})]:
        kubectl("create", "--filename", "-", stdin=json.dumps({
            "apiVersion": GROUP, "kind": f"MutatingAdmission{kind}",
            "metadata": {"name": "team"}, "spec": spec}))
    kubectl("get", "mutatingadmissionpolicy", "team", out="team +2 +<unset>")
    kubectl("create", "configmap", "team", "--from-literal=name=red", "--from-literal=colour=blue")
    made = kubectl.get("configmap", "team")
    expect(made["metadata"]["labels"]["team"] == "red" and int(made["data"]["size"]) > 0, made)
    kubectl("patch", "configmap", "team", "--patch", '{"data":{"name":"green"}}')
    expect(kubectl.get("configmap", "team")["metadata"]["labels"]["team"] == "green")
    kubectl("patch", "configmap", "team", "--type=json", "--patch",
            '[{"op":"remove","path":"/data/name"}]', code=1,
            err="policy 'team' with binding 'team' denied request: .*no such key: name")


def require(expression, resource, operation="CREATE"):
    """Replaces the policy `rule`."""
    policy = {
        "matchConstraints": {"namespaceSelector": HERE, "resourceRules": [{
            "apiGroups": [""], "apiVersions": ["v1"], "operations": [operation],
            "resources": [resource]}]},
        "validations": [{"expression": expression}]}
    binding = {"policyName": "rule", "validationActions": ["Deny"]}
    for kind, spec in [("Policy", policy), ("PolicyBinding", binding)]:
        kubectl("apply", "--filename", "-", stdin=json.dumps({
            "apiVersion": GROUP, "kind": f"ValidatingAdmission{kind}",
            "metadata": {"name": "rule"}, "spec": spec}))


@check
def a_controller_is_no_administrator():
    require("!object.spec.?hostPID.orValue(false) || 'system:masters' in request.userInfo.groups",
            "pods")
    host = deployment("host", replicas=1)
    host["spec"]["template"]["spec"]["hostPID"] = True
    kubectl("create", "--filename", "-", stdin=json.dumps(host))
    kubectl("wait", "--for=condition=ReplicaFailure", "deployment/host", "--timeout=60s")
    kubectl("get", "deployment/host", "--output=json", out="binding 'rule' denied request")
    kubectl("delete", "deployment/host", "--cascade=foreground")


@check
def a_policy_limits_tokens():
    require("object.spec.expirationSeconds <= 7200", "serviceaccounts/token")
    kubectl("create", "token", "default", "--duration=8760h", code=1, err="denied request")
    kubectl("create", "token", "default", out="eyJ")


@check
def a_policy_forbids_forced_deletions():
    kubectl("create", "--filename", "-", stdin=json.dumps(deployment("forced", replicas=1)))
    kubectl("wait", "--for=condition=Available", "deployment/forced", "--timeout=60s")
    require("request.options.?gracePeriodSeconds.orValue(1) != 0 || "
            "'system:nodes' in request.userInfo.groups", "pods", "DELETE")
    kubectl("delete", "pods", "--selector=app=forced", "--force", code=1, err="denied request")
    kubectl("delete", "pods", "--selector=app=forced", "--grace-period=1", out="deleted")


@check
def everything_ends():
    kubectl("delete", *RULES, f"namespace/{SPACE}", "--ignore-not-found")


run()
