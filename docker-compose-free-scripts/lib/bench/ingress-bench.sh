# shellcheck shell=sh disable=SC2154 # The sourcing script sets the shared variables.
# The benchmark of Ingress failover. Sourced by bench, after failover.sh.

# fresh_cluster N LINE: a new cluster whose nodes have one more line of configuration.
fresh_cluster() {
    "$scripts/down" >/dev/null
    copy=$root/.build/bench-configs
    mkdir -p "$copy"
    for file in "$configs"/machine-*.yaml; do
        { cat "$file" && echo "$2"; } >"$copy/${file##*/}"
    done
    export PODMESH_CONFIGS="$copy"
    "$scripts/up" "$1" >/dev/null
}

# move_ingress NAME: gives Traefik's Service an address that this node announces, and prints it.
move_ingress() {
    for last in $(seq 50 79); do
        kubectl --namespace kube-system patch service traefik \
            --patch "{\"spec\": {\"loadBalancerIP\": \"$network.$last\"}}" >/dev/null
        busybox arping -f -w 2 -I "$bridge" "$network.$last" |
            grep --quiet --ignore-case "$(hardware_address "$1")" || continue
        echo "$network.$last"
        return
    done
    fail "$1 announces no address of the pool"
}

# time_ingress NAME ADDRESS: cuts its power while the host sends a request every 25 ms for 5 s, and
# prints the seconds until the last one was sent that failed.
time_ingress() {
    request="timeout 0.5 busybox wget -Y off -q -O /dev/null --header Host:hello.example.com http://$2"
    until $request 2>/dev/null; do sleep 0.1; done
    start=$(now)
    "$scripts/kill" "$1" >/dev/null &
    cut=$!
    for _ in $(seq 200); do
        (sent=$(now) && { $request 2>/dev/null || echo "$sent"; }) &
        sleep 0.025
    done | awk -v start="$start" '$1 - start > last {last = $1 - start} END {printf "%.3f\n", last}'
    wait $cut
}

bench_ingress() {
    fresh_cluster 3 "loadBalancer: {addresses: [$network.50-$network.79]}"
    "$scripts/ingress" >/dev/null
    kubectl apply --filename "$root/docs/examples/ingress.yaml" >/dev/null
    for run in $(seq "$runs"); do
        # Pods do not move back by themselves; a victim without any would flatter the result.
        victim=$(leader)
        [ $((run % 2)) = 0 ] ||
            victim=$(machines | grep --invert-match --line-regexp "$victim" | shuf --head-count 1)
        # Otherwise the scheduler may prefer the other two for minutes.
        spare=$(machines | grep --invert-match --line-regexp "$victim" | shuf --head-count 1)
        kubectl cordon "$spare" >/dev/null
        place_on "$victim" kube-system traefik
        place_on "$victim" default hello
        kubectl uncordon "$spare" >/dev/null
        pooled=$(move_ingress "$victim")
        with_client http "$pooled" time_ingress "$victim" "$pooled"
        "$scripts/start" "$victim" >/dev/null
        until [ -z "$(kubectl get nodes --output 'jsonpath={..taints}' 2>&1)" ]; do sleep 0.1; done
        sleep 5
    done >"$state/times"
    summary ingress s <"$state/times"
    summary client s <"$state/client"
    "$scripts/down" >/dev/null
}

# place_on NAME NAMESPACE DEPLOYMENT: restarts it until that node runs one of its Pods.
place_on() {
    while kubectl --namespace "$2" rollout status "deployment/$3" >/dev/null; do
        kubectl --namespace "$2" get pods --field-selector "spec.nodeName=$1" --no-headers 2>&1 |
            grep --quiet "^$3-.* 1/1 *Running" && return
        kubectl --namespace "$2" rollout restart "deployment/$3" >/dev/null
        sleep 1
    done
}
