# shellcheck shell=sh disable=SC2154 # The sourcing script sets the shared variables.
# The failover of one replica with a large image, on an installed cluster. Sourced by bench.

# install_anew [NODES]
# shellcheck disable=SC2120 # Other files pass one.
install_anew() {
    "$scripts/down"
    "$scripts/package"
    "$scripts/up" "${1:-3}" --installed
}

# choose_victim RUN: sets $victim, the leader in every other run, and $survivor, whose API is used.
choose_victim() {
    victim=$(leader machine-1)
    [ $(($1 % 2)) = 0 ] || victim=$(machines | grep --invert-match "$victim" | shuf --head-count 1)
    survivor=$(machines | grep --invert-match "$victim" | head -n 1)
    sed --in-place "s|https://[0-9.]*|https://$(address_of "$survivor")|" "$KUBECONFIG"
}

# start_application IMAGE NODE: with a new image, so that no run profits from the one before.
start_application() {
    (
        images=$state/bench
        make_busybox 150
        push_image "$images/busybox.tar" "$1"
    )
    kubectl cordon --selector "kubernetes.io/hostname!=$2"
    # Unlike busybox's httpd, this server keeps its connections.
    # shellcheck disable=SC2016
    kubectl create deployment bench --image "$1" --dry-run=client --output yaml -- \
        sh -c 'trap exit TERM
        nc -ll -p 80 -e sh -c "$0" & wait' 'while read -r line; do
        [ ${#line} -gt 1 ] || printf "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n"; done' |
        sed 's/^\( *\)resources: {}/\1readinessProbe: {tcpSocket: {port: 80}}/' |
        kubectl create --filename -
    kubectl rollout status deployment/bench --timeout 300s
    kubectl uncordon --selector kubernetes.io/hostname
    for _ in $(seq 300); do
        ! in_machine "$2" podmesh failover "$2" | grep 'deployment/bench .* moves' || return 0
        sleep 1
    done
    fail "the image did not become warm"
}

# bench_application application|registry-down
bench_application() {
    install_anew >/dev/null
    expose_at_30000 bench 80
    for run in $(seq "$runs"); do
        choose_victim "$run"
        if [ "$1" = application ]; then tag=1; else tag=latest; fi
        start_application "bench-$run:$tag" "$victim" >/dev/null
        "$scripts/registry" throttle 50 >/dev/null
        [ "$1" = application ] || stop_registry
        sync
        with_client http "$(address_of "$survivor"):30000" time_replacement "$victim" 1
        {
            start_registry
            "$scripts/registry" throttle off
            "$scripts/start" "$victim"
            kubectl delete deployment bench --cascade=foreground
        } >/dev/null
        await "the return of $victim" has_no_taints
    done >"$state/times"
    summary "$1" s <"$state/times"
    summary client s <"$state/client"
}
