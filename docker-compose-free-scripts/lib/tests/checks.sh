# shellcheck shell=sh disable=SC2154 # The sourcing script sets the shared variables.
# The assertions of test-vms, test-upgrade and bench. Sourced after common.sh.

# await DESCRIPTION COMMAND…: until it succeeds, for $await_seconds at most. $await_failure and
# $await_success name the commands that report the outcome.
await() {
    what=$1
    shift
    end=$(($(date +%s) + ${await_seconds:-600}))
    until last=$("$@" 2>&1); do
        [ "$(date +%s)" -lt $end ] || "${await_failure:-fail}" "timed out: $what: $last"
        sleep "${await_pause:-3}"
    done
    "${await_success:-say}" "ok: $what"
}

# expect DESCRIPTION COMMAND…
expect() {
    what=$1
    shift
    "$@" || fail "not true: $what"
    say "ok: $what"
}

# lacks PATTERN COMMAND…: the command succeeds, and prints no such line.
lacks() (
    pattern=$1
    shift
    output=$("$@") && ! say "$output" | grep -e "$pattern"
)

is_ready() { [ "$(kubectl get nodes --no-headers | awk '$2 == "Ready"' | wc --lines)" = "$1" ]; }
is_serving() {
    [ "$(kubectl get pods --selector app=web --output wide | grep " Running " |
        grep --count --invert-match "${1:-no-node}")" -ge 6 ] &&
        kubectl exec busybox2 -- timeout 20 wget -qO- web
}
containers() {
    kubectl get pods --all-namespaces \
        --output jsonpath='{.items[*].status.containerStatuses[*].containerID}'
}
resolves() { dig +short "@$1" busybox-2.default-subdomain | grep --quiet '^10\.244\.'; }

# deploy_examples NODE: with the Pod busybox2, the client of is_serving, on that node.
deploy_examples() {
    kubectl cordon --selector "kubernetes.io/hostname!=$1"
    kubectl apply --filename "$root/docs/examples/subdomain.yaml"
    kubectl wait --for condition=PodScheduled pod/busybox2 --timeout 300s
    kubectl uncordon --selector "kubernetes.io/hostname!=$1"
    kubectl apply --filename "$root/docs/examples/web.yaml"
    await "the examples run" is_serving
}
