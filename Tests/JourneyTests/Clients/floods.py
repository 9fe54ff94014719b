"""A user who lists a large collection on hundreds of connections, and another one beside that."""
import http.client
import select
import ssl
import urllib.parse

from checks import check, expect, run
from pods import SPACE, begin, kubectl
from server import Server

PATH = f"/api/v1/namespaces/{SPACE}/configmaps"
SERVER = Server()


def ask(token):
    """A connection on which a list is asked for when `send` is called."""
    address = urllib.parse.urlparse(SERVER.url)
    connection = http.client.HTTPSConnection(
        address.hostname, address.port, timeout=60,
        context=ssl.create_default_context(cafile=SERVER.session.verify))
    # Its first answer shows that the daemon has the connection, and takes what TLS has to say.
    connection.request("GET", "/version")
    connection.getresponse().read()
    headers = {"Authorization": f"Bearer {token}", "Accept-Encoding": "gzip"}
    return connection, lambda: connection.request("GET", PATH, headers=headers)


@check
def a_large_collection():
    begin()
    kubectl("create", "role", "reader", "--verb=list", "--resource=configmaps")
    for name in ("mallory", "alice"):
        kubectl("create", "serviceaccount", name)
        kubectl("create", "rolebinding", name, "--role=reader", f"--serviceaccount={SPACE}:{name}")
    for number in range(200):
        made = SERVER.ask("POST", PATH, json={
            "metadata": {"name": f"item-{number}"},
            "data": {"text": " ".join(str(number * word) for word in range(3_000))}})
        expect(made.status_code == 201, made.text)


@check
def another_user_does_not_wait_for_the_flood():
    mallory, alice = (kubectl("create", "token", name).strip() for name in ("mallory", "alice"))
    flood = [ask(mallory) for _ in range(400)]
    own, send_own = ask(alice)
    for _, send in flood:
        send()
    send_own()
    expect(own.getresponse().status == 200)
    waiting = select.poll()
    for connection, _ in flood:
        waiting.register(connection.sock, select.POLLIN)
    answered = {descriptor for descriptor, _ in waiting.poll(0)}
    answers = [one.getresponse() for one, _ in flood if one.sock.fileno() in answered]
    refused = [answer for answer in answers if answer.status == 429]
    expect(len(answers) - len(refused) < 150, f"{len(answers) - len(refused)} lists came first")
    # Connections are read in any order, so the other user may be served before the queue is full.
    later = (one.getresponse() for one, _ in reversed(flood) if one.sock.fileno() not in answered)
    rejected = refused[0] if refused else next((one for one in later if one.status == 429), None)
    expect(rejected and rejected.getheader("Retry-After") == "1", "nobody is told to come again")
    for connection, _ in flood:
        connection.close()


@check
def everything_goes():
    kubectl("delete", "namespace", SPACE)


if __name__ == "__main__":
    run()
