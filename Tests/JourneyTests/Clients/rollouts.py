"""Requests by NodePort and through Traefik while a server without a preStop hook is replaced."""

import contextlib
import threading
import urllib.request

from checks import check, eventually, expect, run, run_kubectl

MANIFESTS = """
apiVersion: apps/v1
kind: Deployment
metadata: {name: graceful}
spec:
  replicas: REPLICAS
  selector: {matchLabels: {app: graceful}}
  template:
    metadata: {labels: {app: graceful}}
    spec:
      containers:
        - name: httpd
          image: busybox
          readinessProbe: {tcpSocket: {port: 80}, periodSeconds: 1, timeoutSeconds: 5}
          command:
            - sh
            - -c
            - |
              # SIGTERM closes the listener; the children finish their requests.
              trap 'kill $!; while pidof httpd; do sleep 0.1; done; exit' TERM
              sleep 1
              httpd -f -h /etc &
              wait
---
apiVersion: v1
kind: Service
metadata: {name: graceful}
spec: {type: NodePort, selector: {app: graceful}, ports: [{port: 80, nodePort: 30080}]}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: graceful}
spec: {defaultBackend: {service: {name: graceful, port: {number: 80}}}}
"""
OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def kubectl(line, text=""):
    return run_kubectl(*line.split(), stdin=text, timeout=None).stdout.split()


def pods(field):
    return kubectl(f"get pods --selector app=graceful --output jsonpath={{.items[*].{field}}}")


def fetch(url):
    with OPENER.open(url, timeout=10) as response:
        return response.read()


def settle(replicas):
    kubectl("rollout status deployment/graceful --timeout 90s")
    eventually("the old Pods are gone", lambda: len(pods("metadata.name")) == replicas)


@contextlib.contextmanager
def no_request_lost(replicas):
    kubectl("apply --filename -", MANIFESTS.replace("REPLICAS", str(replicas)))
    settle(replicas)
    nodes = kubectl('get nodes --output jsonpath={..addresses[?(@.type=="InternalIP")].address}')
    ingress = eventually(
        "the Ingress has addresses", lambda: kubectl("get ingress --output jsonpath={..ip}")
    )
    urls = [f"http://{host}/hostname" for host in ingress + [f"{node}:30080" for node in nodes]]
    eventually("every address responds", lambda: [fetch(url) for url in urls])
    responses, errors, done = [], [], threading.Event()

    def send(url):
        while not done.wait(0.02):
            try:
                responses.append(fetch(url))
            except Exception as error:  # noqa: BLE001
                errors.append(f"{url}: {error}")

    threads = [threading.Thread(target=send, args=(url,)) for url in urls]
    for thread in threads:
        thread.start()
    try:
        yield
        settle(replicas)
    finally:
        done.set()
        for thread in threads:
            thread.join()
    print(f"{len(errors)} of {len(errors) + len(responses)} requests failed")
    expect(not errors, sorted(set(errors)))
    expect(len(set(responses)) > replicas, set(responses))


def roll_out_and_drain(replicas):
    with no_request_lost(replicas):
        kubectl("rollout restart deployment/graceful")
        settle(replicas)
        node = pods("spec.nodeName")[0]
        kubectl(f"drain {node} --ignore-daemonsets --delete-emptydir-data --timeout 90s")
        kubectl(f"uncordon {node}")


@check
def a_sole_replica():
    roll_out_and_drain(1)


@check
def two_replicas():
    roll_out_and_drain(2)


run()
