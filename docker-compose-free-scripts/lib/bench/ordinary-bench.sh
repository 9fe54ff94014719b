# shellcheck shell=sh disable=SC2154 # The sourcing script sets the shared variables.
# Ordinary work on a node of podmesh and on one of Kubernetes. Sourced by bench, after
# ingress-bench.sh.

# shellcheck source=/dev/null
for part in build/cache dependencies/debian dependencies/go; do . "$scripts/lib/$part.sh"; done

peer=$cache/kubernetes

# Kubernetes, etcd, Helm and Go are conda-forge's, and the sources of client-go Debian 13's.
make_peer() {
    has_conda || fail "Kubernetes comes from conda-forge, which needs micromamba and amd64"
    set -- kubernetes-server=1.34.3 kubernetes-client=1.34.3 kubernetes-helm=4.2.0 etcd=3.4.16 \
        "go-nocgo=$go_version"
    renew "$peer" "$*"
    if [ ! -e "$peer/complete" ]; then
        say "fetching $* and client-go" >&2
        micromamba create --yes --quiet --override-channels --channel conda-forge \
            --prefix "$peer/conda" "$@" >/dev/null
        start_apt trixie "$peer/debian"
        download_with_dependencies golang-k8s-client-go-dev >/dev/null
        extract_downloads
        touch "$peer/complete"
    fi
    export PATH="$peer:$peer/conda/bin:$PATH"
    GO111MODULE=off GOPATH=$peer/debian/usr/share/gocode GOCACHE=$peer/objects CGO_ENABLED=0 \
        go build -o "$peer/client-go" "$scripts/lib/bench/ordinary_client.go"
}

start_kubernetes() {
    "$scripts/down" >/dev/null
    "$scripts/up" 1 --bare
    in_machine machine-1 "$scripts/lib/bench/kubernetes-node" "$(address_of machine-1)" \
        >"$state/kubernetes.log" 2>&1 || fail "Kubernetes did not start: see $state/kubernetes.log"
    cp "$state/machines/machine-1/disk/etc/kubernetes/super-admin.conf" "$KUBECONFIG"
    wait_until_ready 1
}

# bench_ordinary ordinary [RUNS] [podmesh]
bench_ordinary() {
    make_peer
    results=$root/.build/ordinary
    mkdir -p "$results"
    measure() { python3 -Bu "$scripts/lib/bench/ordinary.py" "$@"; }
    fresh_cluster 1 ""
    measure "${2:-3}" "$(daemon_of machine-1)" >"$results/podmesh.json"
    if [ "${3:-}" != podmesh ]; then
        start_kubernetes
        server=$(pgrep --ns "$(pid_of machine-1)" --nslist pid --exact kube-apiserver)
        measure "${2:-3}" "$server" >"$results/kubernetes.json"
    fi
    "$scripts/down" >/dev/null
    measure compare "$results/podmesh.json" "$results/kubernetes.json"
}
