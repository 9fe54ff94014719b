"""Usage: worker_traffic.py scrape|traffic|names SERVER_PID

Reaches a cluster of the server machine-1 and its workers from outside.
"""

import json
import re
import subprocess
import sys

from checks import eventually, expect

CURL = "curl --silent --insecure --noproxy '*' --max-time 5"


def run(command, check=True):
    result = subprocess.run(command, shell=True, capture_output=True, text=True, check=False)
    assert not check or result.returncode == 0, result
    return result.stdout.strip()


def wait_for(pattern, command):
    def search():
        output = run(command, check=False)
        return re.search(pattern, output) or expect(False, output)

    return eventually(f"{command} prints {pattern}", search)


def status(node):
    return json.loads(run(f"kubectl get node {node} --output json"))["status"]


def address(node):
    return next(a["address"] for a in status(node)["addresses"] if a["type"] == "InternalIP")


def scrape():
    """Does what kube-prometheus-stack does by default."""
    port = status("machine-2")["daemonEndpoints"]["kubeletEndpoint"]["Port"]
    url = f"https://{address('machine-2')}:{port}"

    def get(path, token, options=""):
        header = f"--header 'Authorization: Bearer {token}'" if token else ""
        return run(
            f"{CURL} --path-as-is --write-out '%{{http_code}}' {header} {options} {url}{path}"
        )

    run("kubectl create serviceaccount scraper")
    token = run("kubectl create token scraper")
    assert get("/metrics", token).endswith("403")
    run("kubectl create clusterrole scraper --verb get --resource nodes/metrics")
    run(
        "kubectl create clusterrolebinding scraper --clusterrole scraper "
        "--serviceaccount default:scraper"
    )
    assert "kubelet_running_pods" in get("/metrics", token)
    for code, *request in [
        ("200", "/metrics/cadvisor", token),
        ("200", "/metrics/probes", token, "--http1.1"),
        ("200", "/metrics/resource", token),
        ("403", "/metrics", ""),
        (
            "403",
            "/metrics",
            "",
            "--header 'x-podmesh-user: a' --header 'x-podmesh-group: system:masters'",
        ),
        ("401", "/metrics", token[:-8] + "A" * 8),
        ("401", "/metrics", "x" * 9000),
        ("401", "/metrics", run("kubectl create token scraper --audience other")),
        ("403", "/metrics", token, "--header 'Impersonate-User: admin'"),
        ("403", "/metrics", token, "--request POST"),
        ("403", "/pods", token),
        ("403", "/logs/", token),
        ("404", "/metrics/../pods", token),
    ]:
        response = get(*request)
        assert response.endswith(code), (request[0], request[2:], response)
    summary = run(f"kubectl --insecure-skip-tls-verify --server {url} get --raw /stats/summary")
    assert json.loads(summary)["node"]["nodeName"] == "machine-2"
    run("kubectl delete serviceaccount,clusterrole,clusterrolebinding scraper")


def follow_advice(cause):
    """Runs the command that doctor and an Event give for a problem."""
    doctor = (
        f"nsenter --target {sys.argv[2]} --mount --net --uts --ipc --pid --cgroup "
        "sh -c 'PATH=/run/podmesh/bin:$PATH podmesh doctor'"
    )
    command = wait_for(rf'traffic: .*{cause}.*\n *fix: run "(kubectl [^"]*)"', doctor)[1]
    wait_for(re.escape(command), "kubectl get events --all-namespaces")
    run(command)
    wait_for("ok +traffic", doctor)


def traffic():
    """Needs the Pod and the Service `shop`, on machine-2."""
    try:
        run("kubectl create ingress shop --rule 'shop.test/*=shop:80'")
        run(
            "kubectl taint node machine-1 node-role.kubernetes.io/control-plane:NoSchedule "
            "own:NoSchedule"
        )
        run("kubectl --namespace kube-system delete pods --selector app.kubernetes.io/name=traefik")
        follow_advice("has the taint own")
        wait_for("shop-password", f"{CURL} --header Host:shop.test {address('machine-1')}")
        local = json.dumps({"spec": {"externalTrafficPolicy": "Local"}})
        run(
            "kubectl expose pod shop --name till --type LoadBalancer --port 81 --target-port 80 "
            f"--overrides '{local}'"
        )
        follow_advice("Service default/till")
        wait_for("shop-password", f"{CURL} {address('machine-2')}:81")
    finally:
        run("""kubectl patch node machine-1 --patch '{"spec": {"taints": null}}'""")
        run("kubectl label node machine-2 podmesh.io/load-balancer-")
        run("kubectl delete --ignore-not-found ingress/shop service/till service/shop pod/shop")


def names():
    def set_hosts(text):
        patch = json.dumps({"data": {"dns.hosts": text}})
        run(f"kubectl --namespace kube-system patch configmap podmesh-settings --patch '{patch}'")

    queries = [f"dig +short +time=1 +tries=1 @{address(f'machine-{n}')} a.test" for n in (1, 2)]
    try:
        for text, response in [
            ("a.test 192.0.2.9", r"^192\.0\.2\.9$"),
            ("*.test kubernetes.default.svc.cluster.local", r"local\.\n[\d.]+$"),
        ]:
            set_hosts(text)
            for query in queries:
                wait_for(response, query)
    finally:
        set_hosts(None)


{"scrape": scrape, "traffic": traffic, "names": names}[sys.argv[1]]()
