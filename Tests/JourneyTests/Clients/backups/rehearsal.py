"""What a restored cluster on the spare machine does not do, while its original runs beside it."""

import json

from checks import equal, eventually, expect
from kubectl import Kubectl
from machines import Machine
from scene import NODE, SPARE, Scene, join_spare, kubectl, reset_spare, script, shell

LEDGER = "/var/lib/ledger"
PORT, SERVICE_PORT = 8025, 8026
OWN_SERVICE = ("$CLIENT_SERVICE_HOST", SERVICE_PORT)


def deployment(name, command, **fields):
    container = {"name": "main", "image": "busybox", "command": ["sh", "-c", command]}
    if "volumes" in fields:
        container["volumeMounts"] = [{"name": "data", "mountPath": "/data"}]
    pod = {"terminationGracePeriodSeconds": 0, "containers": [container]} | fields
    labels = {"app": name}
    template = {"metadata": {"labels": labels}, "spec": pod}
    spec = {"selector": {"matchLabels": labels}, "template": template}
    head = {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name}}
    kubectl("create", "--filename=-", stdin=json.dumps(head | {"spec": spec}))
    kubectl("rollout", "status", f"deployment/{name}")


def set_pool(pool):
    patch = json.dumps({"data": {"loadBalancer.addresses": pool}})
    Kubectl("kube-system")("patch", "configmap", "podmesh-settings", "--patch", patch)


def on_spare(command, text):
    eventually(text, lambda: shell(command, SPARE, says=text), within=120)


def fetch(host, port=PORT):
    """From a Pod of the restored cluster."""
    get = f"timeout 3 wget -qO- http://{host}:{port}/name || echo unreachable"
    return f"kubectl exec deployment/client -- sh -c '{get}'"


def start_production():
    """Returns the addresses of its mail server and of its LoadBalancer Service."""
    address = Machine(NODE).record()["address"]
    pool = address.rsplit(".", 1)[0] + ".24"
    set_pool(f"{pool}0/29")
    eventually("the spare is gone", lambda: kubectl("get", "nodes").count(" Ready") == 1)
    serve = f"mkdir -p /www; echo mailbox >/www/name; httpd -f -h /www -p {PORT}"
    deployment("mail", serve, hostNetwork=True)
    deployment("client", serve.replace("mailbox", "itself"))
    ports = [f"--port={SERVICE_PORT}", f"--target-port={PORT}"]
    kubectl("expose", "deployment", "client", *ports, "--type=LoadBalancer")
    volume = {"name": "data", "hostPath": {"path": LEDGER, "type": "DirectoryOrCreate"}}
    deployment("ledger", "ls /data; touch /data/rows; echo started; sleep 9999", volumes=[volume])
    policy = {
        "apiVersion": "networking.k8s.io/v1",
        "kind": "NetworkPolicy",
        "metadata": {"name": "open"},
        "spec": {"podSelector": {}, "policyTypes": ["Egress"], "egress": [{}]},
    }
    kubectl("create", "--filename=-", stdin=json.dumps(policy))
    eventually("it has the address", lambda: kubectl("get", "service/client", out=pool))
    balanced = kubectl.get("service/client")["status"]["loadBalancer"]["ingress"][0]["ip"]
    eventually("it reaches the server", lambda: shell(fetch(address), says="mailbox"))
    return address, balanced


def rehearse(scene, address, balanced):
    # Under another name, so that the original's Node is still there.
    text = scene.follow("--rehearse", "--yes", node=SPARE)
    shell(f"kubectl cordon {NODE}; kubectl delete pods --all --force", SPARE)
    on_spare(fetch(*OWN_SERVICE), "itself")
    shell(fetch(address), SPARE, says="unreachable")
    pod = kubectl.get("pods", "--selector=app=client")["items"][0]
    shell(fetch(pod["status"]["podIP"]), SPARE, says="unreachable")
    on_spare("kubectl get service client", Machine(SPARE).record()["address"])
    shell(fetch(balanced, SERVICE_PORT), SPARE, says="unreachable")
    on_spare("kubectl get events", "podmesh backup allow hostNetwork")
    on_spare("kubectl get events", f"podmesh backup accept --host-path {LEDGER}")
    expect(LEDGER in text, text)
    shell(f"test ! -e {LEDGER}", SPARE)

    script("kill", SPARE)
    script("start", SPARE)
    on_spare(fetch(*OWN_SERVICE), "itself")
    shell(fetch(address), SPARE, says="unreachable")
    shell("nft flush ruleset", SPARE)
    on_spare(fetch(*OWN_SERVICE), "itself")
    shell(fetch(address), SPARE, says="unreachable")

    scene.follow("backup accept --host-path", node=SPARE, fails=True, says=LEDGER)
    shell(f"podmesh backup accept --host-path {LEDGER}", SPARE)
    scene.follow("backup allow", f"{address} hostNetwork", node=SPARE)
    on_spare(fetch(address), "mailbox")
    on_spare(fetch(Machine(SPARE).record()["address"]), "mailbox")
    on_spare("kubectl logs deployment/ledger", "started")
    shell(f"podmesh backup allow {address}", fails=True, says="no rehearsal")
    shell("podmesh reset --yes --delete-volumes --force", SPARE)
    expect("rehearsal" not in shell("nft list tables", SPARE))


def restore_snapshot(scene):
    snapshot = f"{scene.inside}/snapshot --passphrase-file {scene.inside}/phrase"
    (scene.home / "phrase").write_text("twelve bytes or more")
    # This copy is no rehearsal, and would announce the address.
    set_pool(None)
    shell(f"podmesh snapshot save {snapshot}")
    shell(f"rm {LEDGER}/rows; podmesh snapshot restore {snapshot}; podmesh up", SPARE, says=LEDGER)
    shell(f"kubectl cordon {NODE}; kubectl delete pods --all --force", SPARE)
    on_spare("kubectl get events", f"{LEDGER} is empty")
    shell(f"touch {LEDGER}/copied", SPARE)
    eventually(
        "it starts on the copy",
        lambda: equal(shell("kubectl logs deployment/ledger", SPARE), "copied\nstarted\n"),
    )


def safeguards():
    with Scene() as scene:
        reset_spare()
        try:
            address, balanced = start_production()
            shell("podmesh backup now")
            rehearse(scene, address, balanced)
            restore_snapshot(scene)
        finally:
            set_pool(None)
            kubectl("delete", "deployments,networkpolicies", "--all")
            kubectl("delete", "service", "client", "--ignore-not-found")
            reset_spare()
            join_spare()
