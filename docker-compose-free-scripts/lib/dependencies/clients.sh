# Sourced by setup: the clients of Kubernetes with which the tests ask a cluster.

# make_clients: installs them from PyPI into a folder of their own.
make_clients() {
    wanted=$root/Tests/JourneyTests/Clients/requirements.txt
    link_cached clients "$(python3 -VV && cksum <"$wanted")"
    clients=$cache/clients
    cmp --silent "$wanted" "$clients/requirements.txt" && return 0
    say "installing kubectl and the Python clients"
    python3 -m venv "$clients"
    "$clients/bin/pip" install --quiet --disable-pip-version-check --requirement "$wanted"
    cp "$wanted" "$clients/requirements.txt"
}
