# shellcheck shell=sh disable=SC2154 # The sourcing script sets the shared variables.
# The benchmark of a fenced operator's failover. Sourced by bench, after failover.sh.

# operator_manifests CLASS: the Pod borrows the Python and the clients that setup --all has installed.
operator_manifests() {
    prefix=$("$root/.build/clients/bin/python" -c 'import sys; print(sys.base_prefix)')
    packages=$(realpath "$root"/.build/clients/lib/python*/site-packages)
    sed "s|PREFIX|$prefix|; s|CLIENTS|$packages|; s|CLASS|$1|" "$scripts/lib/bench/operator.yaml"
}

# await_operator [FORMER]: waits until a Pod other than that one holds the Lease, and prints its
# name and the time at which it took the Lease.
await_operator() {
    for _ in $(seq 120); do
        sleep 1
        held=$(kubectl --request-timeout 2s get lease operator \
            --output 'jsonpath={.spec.holderIdentity}_{.spec.acquireTime}' 2>/dev/null) || continue
        case ${held%%_*} in "" | "${1:-}") continue ;; esac
        echo "${held%%_*} $(date --date "${held##*_}" +%s.%N)"
        return
    done
    fail "no new operator has taken the Lease: see kubectl logs deployment/operator"
}

# Seconds from a power cut of the operator's node until its replacement holds the Lease.
bench_lease() {
    [ -x "$root/.build/clients/bin/python" ] || fail "the clients are missing: run setup --all"
    operator_manifests fence | kubectl apply --filename - >/dev/null
    status=0
    for _ in $(seq "$runs"); do
        old=$(await_operator)
        kubectl wait --for condition=podmesh.io/Movable "pod/${old% *}" >/dev/null
        victim=$(kubectl get pod "${old% *}" --output 'jsonpath={.spec.nodeName}')
        start=$(now)
        "$scripts/kill" "$victim" >/dev/null
        # A failover that never ends must count against the limit.
        new=$(await_operator "${old% *}") || new="none $(now)"
        echo "$new $start" | awk '{printf "%.3f\n", $2 - $3}'
        "$scripts/start" "$victim" >/dev/null
        wait_until_untainted
    done | summary lease s 15 || status=1
    operator_manifests fence | kubectl delete --filename - >/dev/null
    kubectl delete lease operator >/dev/null
    return "$status"
}
