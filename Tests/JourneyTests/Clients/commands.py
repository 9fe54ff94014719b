"""kubectl's subcommands one by one: exit codes and output as on Kubernetes."""
import base64
import json
import os
import re
import subprocess
import tempfile
import time
import urllib.request

import yaml

from checks import check, equal, eventually, expect, run
from kubectl import KUBECTL, Kubectl
from manifests import config_map, deployment, server, sleeper

SPACE = "commands"
FOLDER = tempfile.mkdtemp()
kubectl = Kubectl(SPACE)
started = kubectl.start
get = kubectl.get


def manifest(document):
    return json.dumps(document)


@check
def a_fresh_namespace():
    kubectl("delete", "namespace", SPACE, "--ignore-not-found")
    kubectl("create", "namespace", SPACE, out=f"namespace/{SPACE} created")
    eventually("its account", lambda: kubectl("get", "serviceaccount", "default"))


@check
def run_and_wait():
    kubectl("run", "one", "--image=busybox", "--labels=a=b", "--", "sh", "-c",
            "echo hello; echo bad >&2; exec sleep 3600", out="pod/one created")
    kubectl("wait", "--for=condition=Ready", "pod/one", "--timeout=60s",
            out="pod/one condition met")
    kubectl("wait", "--for=jsonpath={.status.phase}=Running", "pod/one", "--timeout=5s")
    kubectl("wait", "--for=condition=Nonsense", "pod/one", "--timeout=1s", code=1,
            err="timed out waiting for the condition on pods/one")
    kubectl("apply", "--filename", "-", stdin=manifest(server("web")))
    kubectl("wait", "--for=condition=Ready", "pod/web", "--timeout=60s")


@check
def logs():
    eventually("it speaks", lambda: equal(set(kubectl("logs", "one").split()), {"hello", "bad"}))
    expect(kubectl("logs", "one", "--tail=1").count("\n") == 1)
    kubectl("logs", "one", "--timestamps", out=r"20\d\d-\S+Z hello\n")
    kubectl("logs", "--selector", "a=b", "--prefix", out=r"\[pod/one/one\] hello")
    kubectl("logs", "one", "--limit-bytes=3", out="^...$")
    kubectl("logs", "one", "--since=1h", out="hello")
    eventually("it is older than a second", lambda: equal(kubectl("logs", "one", "--since=1s"), ""))
    kubectl("logs", "one", "--since-time=2020-01-01T00:00:00Z", out="hello")
    expect(kubectl("logs", "one", "--since-time=2100-01-01T00:00:00Z") == "")
    pair = sleeper("pair", script="echo left; exec sleep 3600")
    left = pair["spec"]["containers"][0]
    pair["spec"]["containers"].append(
        {**left, "name": "right", "command": ["sh", "-c", "echo right; exec sleep 3600"]})
    kubectl("apply", "--filename", "-", stdin=manifest(pair))
    eventually("both speak", lambda: equal(
        sorted(kubectl("logs", "pair", "--all-containers").split()), ["left", "right"]))
    kubectl("logs", "one", "--previous", code=1,
            err='previous terminated container "one" in pod "one" not found')
    kubectl("logs", "one", "--container=no", code=1, err="container no is not valid for pod one")
    kubectl("logs", "nobody", code=1, err=r'\(NotFound\): pods "nobody" not found')


@check
def exec_and_attach():
    for environment in [{}, {"KUBECTL_REMOTE_COMMAND_WEBSOCKETS": "false"}]:
        expect(kubectl("exec", "one", "--", "echo", "hi", env=environment) == "hi\n")
        kubectl("exec", "one", "--", "sh", "-c", "exit 3", code=3, env=environment,
                err="command terminated with exit code 3")
        expect(kubectl("exec", "--stdin", "one", "--", "cat", stdin="abc", env=environment)
               == "abc")
        text = "line\n" * 200_000
        expect(kubectl("exec", "--stdin", "one", "--", "cat", stdin=text, env=environment)
               == text)
        kubectl("exec", "one", "--", "no-such-program", code=1, err="no-such-program",
                env=environment)
    kubectl("exec", "one", "--container=no", "--", "true", code=1,
            err="container not found|container no is not valid for pod one")
    echo = sleeper("echo", script="exec cat")
    echo["spec"]["containers"][0]["stdin"] = True
    kubectl("apply", "--filename", "-", stdin=manifest(echo))
    kubectl("wait", "--for=condition=Ready", "pod/echo", "--timeout=60s")
    process = started("attach", "--stdin", "echo")
    process.stdin.write("attached\n")
    process.stdin.flush()
    # The end of its input would detach it, perhaps before the answer.
    while "attached" not in (line := process.stdout.readline()):
        expect(line, "no echo")
    process.terminate()
    process.communicate()


@check
def commands_that_end_at_once():
    """They are over before kubectl can attach, which then prints their log."""
    for number in range(3):
        expect(kubectl("run", f"short-{number}", "--image=busybox", "--restart=Never", "--rm",
                       "--stdin", "--quiet", "--", "echo", "hi") == "hi\n")


@check
def copying():
    data = os.urandom(3_000_000)
    with open(f"{FOLDER}/there", "wb") as file:
        file.write(data)
    kubectl("cp", f"{FOLDER}/there", "one:/tmp/there")
    kubectl("cp", "one:/tmp/there", f"{FOLDER}/back")
    with open(f"{FOLDER}/back", "rb") as file:
        expect(file.read() == data, "other bytes came back")


def answers_through(target, environment):
    """What a forwarded port answers to five requests, and what kubectl printed meanwhile."""
    port = "80" if target.startswith("service") else "8080"
    process = subprocess.Popen(
        [KUBECTL, "--namespace", SPACE, "port-forward", target, f":{port}"],
        stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
        env={**os.environ, **environment})
    line = process.stdout.readline()
    found = re.search(r"127\.0\.0\.1:(\d+) -> 8080", line)
    answers = []
    try:
        for _ in range(5 if found else 0):
            url = f"http://127.0.0.1:{found[1]}/"
            answers.append(urllib.request.urlopen(url, timeout=60).read())
    except OSError as error:
        answers.append(error)
    process.terminate()
    return answers, line + process.communicate()[0]


@check
def forwarding_ports():
    kubectl("expose", "pod", "web", "--port=80", "--target-port=8080",
            out="service/web exposed")
    for environment, target in [
            ({}, "pod/web"), ({}, "service/web"),
            ({"KUBECTL_PORT_FORWARD_WEBSOCKETS": "false"}, "pod/web")]:
        answers, printed = answers_through(target, environment)
        expect(answers == [b"web\n"] * 5, f"{target} {environment}: {answers}\n{printed}")


@check
def proxying():
    process = started("proxy", "--port=0")
    try:
        found = re.search(r"127\.0\.0\.1:\d+", process.stdout.readline())
        base = f"http://{found[0]}"
        version = json.load(urllib.request.urlopen(f"{base}/version", timeout=60))
        expect(version["gitVersion"].startswith("v1.36"))
        path = f"{base}/api/v1/namespaces/{SPACE}"
        for name in ["pods/web:8080", "services/web:80", "pods/http:web:8080", "pods/web"]:
            def answer():
                return urllib.request.urlopen(f"{path}/{name}/proxy/", timeout=10).read()
            eventually(name, lambda: answer() == b"web\n")
    finally:
        process.terminate()
        process.wait()
    kubectl("get", "--raw", f"/api/v1/namespaces/{SPACE}/pods/web:9/proxy/", code=1,
            err="error trying to reach service: dial tcp .*:9: connect: connection refused")
    node = get("pod", "web")["spec"]["nodeName"]
    expect(kubectl("get", "--raw", f"/api/v1/nodes/{node}/proxy/healthz") == "ok")
    pods = json.loads(kubectl("get", "--raw", f"/api/v1/nodes/{node}/proxy/pods"))
    expect("web" in [pod["metadata"]["name"] for pod in pods["items"]], pods)


@check
def creating_of_all_kinds():
    with open(f"{FOLDER}/file", "w") as file:
        file.write("text\n")
    for line in [
            "configmap c1 --from-literal=a=b", f"configmap c2 --from-file={FOLDER}/file",
            f"configmap c3 --from-env-file={os.devnull}", "secret generic s1 --from-literal=a=b",
            "secret docker-registry s2 --docker-username=a --docker-password=b",
            "serviceaccount robot", "role r1 --verb=get,list --resource=pods",
            "rolebinding b1 --role=r1 --serviceaccount=commands:robot",
            "clusterrole commands-r --verb=get --resource=nodes",
            "clusterrole commands-p --verb=get --non-resource-url=/metrics",
            "clusterrolebinding commands-b --clusterrole=commands-r --user=u",
            "quota q1 --hard=pods=100",
            "poddisruptionbudget p1 --selector=of=none --min-available=1",
            "priorityclass commands-p --value=10", "ingress i1 --rule=a.b/x*=web:80",
            "service clusterip v1 --tcp=80", "service nodeport v2 --tcp=80",
            "service loadbalancer v3 --tcp=80", "service externalname v4 --external-name=a.b",
            "deployment d1 --image=busybox --replicas=0", "job j1 --image=busybox -- true",
            "cronjob k1 --image=busybox --schedule='0 0 1 1 *' -- true",
            "job j2 --from=cronjob/k1"]:
        words = [word.strip("'") for word in re.findall(r"'[^']*'|\S*'[^']*'|\S+", line)]
        words = [word.replace("='", "=") for word in words]
        kubectl("create", *words, out=" created\n")
    nightly = {"schedule": "30 2 * * *", "timeZone": "Europe/Berlin", "suspend": True}
    kubectl("patch", "cronjob/k1", "--patch", json.dumps({"spec": nightly}),
            err="Warning: spec.schedule: .* is skipped and .* happens twice")
    kubectl("create", "configmap", "c1", code=1, err='configmaps "c1" already exists')
    kubectl("create", "configmap", "Bad", code=1, err=r"is invalid: metadata.name: Invalid value")
    token = kubectl("create", "token", "robot").strip()
    expect(token.count(".") == 2, token)
    kubectl("get", "pods", "--token", token, "--client-certificate=", "--client-key=")
    kubectl("delete", "clusterrole/commands-r", "clusterrole/commands-p",
            "clusterrolebinding/commands-b", "priorityclass/commands-p", "quota/q1",
            "job/j1", "job/j2", "cronjob/k1", "--wait=false")


@check
def applying_in_every_way():
    first, second = config_map("one", a="1", b="2"), config_map("one", a="3")
    kubectl("diff", "--filename", "-", stdin=manifest(first), code=1, out=r"\+  a: \"1\"")
    kubectl("apply", "--filename", "-", stdin=manifest(first), out="configmap/one created")
    kubectl("apply", "--filename", "-", stdin=manifest(first), out="configmap/one unchanged")
    kubectl("diff", "--filename", "-", stdin=manifest(first))
    kubectl("apply", "--filename", "-", stdin=manifest(second), out="configmap/one configured")
    expect(get("configmap", "one")["data"] == {"a": "3"})
    kubectl("apply", "view-last-applied", "configmap/one", out='a: "3"')
    kubectl("apply", "--server-side", "--filename", "-", stdin=manifest(config_map("two", a="1")),
            out="configmap/two serverside-applied")
    kubectl("apply", "--server-side", "--field-manager=other", "--filename", "-", code=1,
            stdin=manifest(config_map("two", a="2")), err=r"conflict with \"kubectl\"")
    kubectl("apply", "--server-side", "--field-manager=other", "--force-conflicts",
            "--filename", "-", stdin=manifest(config_map("two", a="2")))
    pruned = [dict(config_map(name), metadata={"name": name, "labels": {"set": "x"}})
              for name in ["keep", "drop"]]
    text = manifest({"apiVersion": "v1", "kind": "List", "items": pruned})
    prune = ["--prune", "--selector=set=x", "--prune-allowlist=core/v1/ConfigMap"]
    kubectl("apply", "--filename", "-", *prune, stdin=text)
    kubectl("apply", "--filename", "-", *prune, stdin=manifest(pruned[0]),
            out="configmap/drop pruned")
    strange = dict(config_map("three"), datta={"a": "b"})
    kubectl("apply", "--filename", "-", stdin=manifest(strange), code=1,
            err='unknown field "datta"')
    kubectl("apply", "--filename", "-", code=1, err="no matches for kind \"Unknown\"",
            stdin=manifest({"apiVersion": "a.b/v1", "kind": "Unknown", "metadata": {"name": "a"}}))
    kubectl("replace", "--filename", "-", stdin=manifest(config_map("two", c="4")),
            out="configmap/two replaced")
    kubectl("create", "--filename", "-", "--dry-run=server", stdin=manifest(config_map("dry")),
            out=r"configmap/dry created \(server dry run\)")
    kubectl("get", "configmap", "dry", code=1, err="not found")
    kubectl("edit", "configmap", "two", env={"KUBE_EDITOR": "sed -i 's/c: \"4\"/c: \"5\"/'"},
            out="configmap/two edited")
    expect(get("configmap", "two")["data"] == {"c": "5"})


@check
def workloads():
    kubectl("apply", "--filename", "-", stdin=manifest(deployment("app", 2)))
    kubectl("rollout", "status", "deployment/app", "--timeout=80s", out="successfully rolled out")
    kubectl("scale", "deployment/app", "--replicas=3", out="deployment.apps/app scaled")
    kubectl("scale", "deployment/app", "--current-replicas=7", "--replicas=1", code=1,
            err="Expected replicas to be 7, was 3")
    kubectl("set", "env", "deployment/app", "A=b", out="deployment.apps/app env updated")
    kubectl("set", "image", "deployment/app", "main=busybox:latest", out="image updated")
    kubectl("set", "resources", "deployment/app", "--requests=cpu=1m", out="updated")
    kubectl("rollout", "status", "deployment/app", "--timeout=80s")
    kubectl("rollout", "history", "deployment/app", out="REVISION")
    kubectl("rollout", "undo", "deployment/app", out="rolled back")
    kubectl("rollout", "pause", "deployment/app", out="paused")
    kubectl("rollout", "resume", "deployment/app", out="resumed")
    kubectl("rollout", "restart", "deployment/app", out="restarted")
    kubectl("rollout", "status", "deployment/app", "--timeout=80s")
    kubectl("autoscale", "deployment/app", "--min=1", "--max=5", out="autoscaled")
    kubectl("patch", "deployment/app", "--patch", '{"spec":{"replicas":1}}', out="patched")
    kubectl("patch", "deployment/app", "--type=json", "--patch",
            '[{"op":"replace","path":"/spec/replicas","value":0}]', out="patched")
    kubectl("get", "deployment", "app", "--subresource=scale", out="NAME +DESIRED +AVAILABLE")
    kubectl("describe", "deployment", "app", out="OldReplicaSets:.*NewReplicaSet:.*Events:")
    kubectl("delete", "deployment/app", "hpa/app")


@check
def labels_annotations_and_nodes():
    kubectl("label", "pod", "one", "x=y", out="pod/one labeled")
    kubectl("label", "pod", "one", "x=z", code=1, err="already has a value")
    kubectl("label", "pod", "one", "x-", out="pod/one unlabeled")
    kubectl("annotate", "pod", "one", "d=e", out="pod/one annotated")
    node = get("pod", "one")["spec"]["nodeName"]
    kubectl("taint", "node", node, "commands=b:PreferNoSchedule", out="tainted")
    kubectl("taint", "node", node, "commands-", out="untainted")
    kubectl("cordon", node, out="cordoned")
    kubectl("uncordon", node, out="uncordoned")
    kubectl("drain", node, "--dry-run=server", "--ignore-daemonsets", "--force",
            "--delete-emptydir-data", out="evicting pod commands/one")
    kubectl("label", "pod", "pair", "drained=yes")
    drained = get("pod", "pair")["spec"]["nodeName"]
    try:
        kubectl("drain", drained, "--force", "--pod-selector=drained=yes",
                out=f"pod/pair evicted.*node/{drained} drained")
        kubectl("get", "pod", "pair", code=1, err="NotFound")
    finally:
        kubectl("uncordon", drained)
    kubectl("describe", "node", node, out="Conditions:.*Capacity:.*Allocated resources:")
    eventually("usage of the Node", lambda: kubectl(
        "top", "node", node, out=f"CPU.*MEMORY.*{node}"))
    eventually("usage of the Pod", lambda: kubectl("top", "pod", "one", out="NAME.*one"))


@check
def autoscaling():
    busy = deployment("busy")
    main = busy["spec"]["template"]["spec"]["containers"][0]
    main["command"] = ["sh", "-c", "while :; do :; done"]
    main["resources"] = {"requests": {"cpu": "20m"}, "limits": {"cpu": "60m"}}
    kubectl("create", "--filename", "-", stdin=manifest(busy), out="created")
    kubectl("autoscale", "deployment/busy", "--min=1", "--max=3", out="autoscaled")
    eventually("more Pods", lambda: get("deployment", "busy")["status"]["readyReplicas"] == 3, 180)
    eventually("what it measures", lambda: kubectl(
        "get", "hpa", "busy", out=r"Deployment/busy +cpu: \d+%/80% +1 +3 +\d"))
    eventually("what it did", lambda: kubectl("describe", "hpa", "busy", out=(
        "ScalingLimited +True +TooManyReplicas.*SuccessfulRescale.*New size: 3; reason: cpu "
        "resource utilization \\(percentage of request\\) above target")))
    kubectl("delete", "deployment/busy", "hpa/busy")


@check
def the_kubelet_behind_the_api():
    pod = get("pod", "one")
    path = f"/api/v1/nodes/{pod['spec']['nodeName']}/proxy"
    kubectl("get", "--raw", f"{path}/metrics/resource",
            out='pod_memory_working_set_bytes{namespace="commands",pod="one"}')
    kubectl("get", "--raw", f"{path}/metrics/cadvisor", out="container_cpu_usage_seconds_total")
    kubectl("get", "--raw", f"{path}/metrics/probes")
    container = pod["spec"]["containers"][0]["name"]
    kubectl("get", "--raw", f"{path}/containerLogs/{SPACE}/one/{container}", out="hello")
    kubectl("get", "--raw", f"{path}/logs/", out="<pre>")
    # Programs for monitoring ask it at its own port.
    own = f"--server=https://{pod['status']['hostIP']}:10250"
    kubectl("get", "--raw", "/stats/summary", own, out='"nodeName":')
    kubectl("get", "--raw", "/metrics", own, out="kubelet_running_pods")


@check
def questions_of_authorization():
    kubectl("auth", "whoami", out="kubernetes-admin")
    expect(kubectl("auth", "can-i", "create", "pods") == "yes\n")
    robot = f"--as=system:serviceaccount:{SPACE}:robot"
    expect(kubectl("auth", "can-i", "list", "pods", robot) == "yes\n")
    expect(kubectl("auth", "can-i", "list", "secrets", robot, code=1) == "no\n")
    kubectl("auth", "can-i", "--list", robot, out=r"pods +\[\] +\[\] +\[get list\]")
    kubectl("get", "secrets", robot, code=1, err=(
        'secrets is forbidden: User "system:serviceaccount:commands:robot" cannot list resource '
        '"secrets" in API group "" in the namespace "commands"'))
    kubectl("auth", "reconcile", "--filename", "-", out="reconciled", stdin=manifest({
        "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "Role",
        "metadata": {"name": "re", "namespace": SPACE},
        "rules": [{"apiGroups": [""], "resources": ["pods"], "verbs": ["get"]}]}))


@check
def certificates():
    key = f"{FOLDER}/key"
    subprocess.run(["openssl", "req", "-new", "-newkey", "rsa:2048", "-nodes", "-keyout", key,
                    "-subj", "/CN=commands-user/O=g", "-out", f"{FOLDER}/csr"], check=True,
                   capture_output=True)
    with open(f"{FOLDER}/csr", "rb") as file:
        request = base64.b64encode(file.read()).decode()
    kubectl("delete", "csr", "commands", "--ignore-not-found")
    kubectl("create", "--filename", "-", stdin=manifest({
        "apiVersion": "certificates.k8s.io/v1", "kind": "CertificateSigningRequest",
        "metadata": {"name": "commands"}, "spec": {
            "request": request, "signerName": "kubernetes.io/kube-apiserver-client",
            "usages": ["client auth"]}}))
    kubectl("certificate", "approve", "commands", out="commands approved")
    issued = eventually("the certificate", lambda: get("csr", "commands")["status"].get(
        "certificate"))
    kubectl("get", "csr", "commands", out="Approved,Issued")
    with open(key, "rb") as file:
        secret = base64.b64encode(file.read()).decode()
    expect_user({"client-certificate-data": issued, "client-key-data": secret}, "commands-user")
    kubectl("delete", "csr", "commands")


@check
def lasting_tokens():
    kubectl("create", "serviceaccount", "lasting")
    kubectl("create", "--filename", "-", stdin=manifest({
        "apiVersion": "v1", "kind": "Secret", "type": "kubernetes.io/service-account-token",
        "metadata": {"name": "lasting", "annotations": {
            "kubernetes.io/service-account.name": "lasting"}}}))
    data = eventually("the token", lambda: get("secret", "lasting").get("data"))
    expect(base64.b64decode(data["namespace"]).decode() == SPACE)
    token = base64.b64decode(data["token"]).decode()
    expect_user({"token": token}, f"system:serviceaccount:{SPACE}:lasting")
    kubectl("delete", "serviceaccount", "lasting")
    eventually("its Secret to go", lambda: kubectl(
        "get", "secret", "lasting", "--ignore-not-found") == "")


def expect_user(credentials, name):
    """Asks the API who somebody with these credentials is."""
    config = yaml.safe_load(kubectl("config", "view", "--raw", "--minify"))
    config["users"][0]["user"] = credentials
    path = f"{FOLDER}/kubeconfig"
    with open(path, "w", encoding="utf-8") as file:
        yaml.safe_dump(config, file)
    kubectl("--kubeconfig", path, "auth", "whoami", out=name)


@check
def looking_around():
    kubectl("get", "all", out="pod/one")
    kubectl("get", "pods", "--output", "wide", out="NOMINATED NODE")
    kubectl("get", "pods", "--output=custom-columns=N:.metadata.name", out="N\n.*echo")
    kubectl("get", "pods", "--field-selector=status.phase=Running", "--output=name",
            out="pod/one")
    kubectl("get", "pods", "--sort-by=.metadata.name", "--show-labels", out="LABELS")
    yaml.safe_load(kubectl("get", "pod", "one", "--output=yaml", "--show-managed-fields"))
    kubectl("get", "nonsense", code=1, err='the server doesn\'t have a resource type "nonsense"')
    kubectl("describe", "pod", "one", out="Events:.*Started")
    kubectl("events", "--for", "pod/one", out="Scheduled")
    kubectl("get", "events", "--field-selector=involvedObject.name=one", out="Scheduled")
    kubectl("explain", "pod.spec.containers.image", out="FIELD: image <string>")
    kubectl("explain", "deployment", "--recursive", out="managedFields")
    kubectl("explain", "pod.nonsense", code=1, err='field "nonsense" does not exist')
    kubectl("api-resources", "--verbs=list", "--namespaced", out="deployments +deploy +apps/v1")
    kubectl("api-versions", out="rbac.authorization.k8s.io/v1")
    kubectl("version", out="Server Version: v1.36")
    kubectl("cluster-info", out="control plane.* is running at")
    kubectl("cluster-info", "dump", "--namespaces", SPACE, out='"kind": "PodList"')
    kubectl("config", "view", "--minify", out="kind: Config")
    kubectl("get", "--raw", "/readyz?verbose", out="check passed|ok")
    kubectl("get", "--raw", "/.well-known/openid-configuration", out="jwks_uri")
    kubectl("get", "--raw", "/openid/v1/jwks", out='"kty":"EC"')


@check
def debugging():
    kubectl("debug", "one", "--image=busybox", "--container=look", "--", "echo", "debugged")
    eventually("its log", lambda: "debugged" in kubectl("logs", "one", "--container=look"))
    kubectl("debug", "one", "--image=busybox", "--copy-to=copy", "--", "sleep", "60")
    kubectl("get", "pod", "copy", out="copy")
    node = get("pod", "one")["spec"]["nodeName"]
    kubectl("debug", f"node/{node}", "--image=busybox", "--", "true",
            out="Creating debugging pod|^$")


@check
def deleting():
    watch = started("get", "pods", "--watch", "--output=name")

    def hear_of_one():
        while (line := watch.stdout.readline()) != "pod/one\n":
            expect(line, "the watch has ended")

    # It watches when it has told what is there.
    hear_of_one()
    kubectl("delete", "pod", "one", "--now", out='pod "one" deleted')
    kubectl("get", "pod", "one", code=1, err=r'\(NotFound\): pods "one" not found')
    kubectl("delete", "pod", "one", code=1, err="not found")
    kubectl("delete", "pods", "--all", "--grace-period=0", "--force", err="Warning: Immediate")
    hear_of_one()
    watch.terminate()
    watch.wait()
    begin = time.monotonic()
    kubectl("delete", "namespace", SPACE, out=f'namespace "{SPACE}" deleted', timeout=90)
    expect(time.monotonic() - begin < 60)


run()
