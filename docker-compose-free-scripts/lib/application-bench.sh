# shellcheck shell=sh disable=SC2154 # The sourcing script sets the shared variables.
# The failover of one replica with a large image, on an installed cluster. Sourced by bench.

# start_application IMAGE NODE: with a new image, so that no run profits from the one before.
start_application() {
    (
        images=$state/bench
        make_busybox 150
        push_image "$images/busybox.tar" "$1"
    )
    kubectl cordon --selector "kubernetes.io/hostname!=$2"
    kubectl create deployment bench --image "$1" -- sh -c 'trap exit TERM; sleep 3600 & wait'
    kubectl rollout status deployment/bench --timeout 300s
    "$scripts/registry" throttle 50
    kubectl uncordon --selector kubernetes.io/hostname
    for _ in $(seq 300); do
        ! in_machine "$2" podmesh failover "$2" | grep 'deployment/bench .* moves' || return 0
        sleep 1
    done
    fail "the image did not become warm"
}

# bench_application application|registry-down
bench_application() {
    {
        "$scripts/down"
        "$scripts/package"
        "$scripts/up" 3 --installed
    } >/dev/null
    for run in $(seq "$runs"); do
        victim=$(leader)
        [ $((run % 2)) = 0 ] || victim=$(machines | grep --invert-match "$victim" | head -n 1)
        server=$(kubectl get nodes --selector "kubernetes.io/hostname!=$victim" \
            --output 'jsonpath={.items[0].status.addresses[0].address}')
        sed --in-place "s|https://[0-9.]*|https://$server|" "$KUBECONFIG"
        if [ "$1" = application ]; then tag=1; else tag=latest; fi
        start_application "bench-$run:$tag" "$victim" >/dev/null
        [ "$1" = application ] || stop_registry
        sync
        time_replacement "$victim" 1
        {
            start_registry
            "$scripts/registry" throttle off
            "$scripts/start" "$victim"
            kubectl delete deployment bench --cascade=foreground
        } >/dev/null
        until [ -z "$(kubectl get nodes --output 'jsonpath={..taints}' 2>&1)" ]; do sleep 0.1; done
    done | summary "$1" s
}
