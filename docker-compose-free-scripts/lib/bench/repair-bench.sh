# shellcheck shell=sh disable=SC2154 # The sourcing script sets the shared variables.
# The benchmarks of a node's return to service. Sourced by bench, after failover.sh.

bench_return() {
    for _ in $(seq "$runs"); do
        "$scripts/kill" machine-3 >/dev/null
        until taints | grep --quiet node.kubernetes.io; do sleep 0.1; done
        start=$(now)
        "$scripts/start" machine-3 >/dev/null
        wait_until_untainted
        since "$start"
    done | summary return s 20
}

# time_repair DAMAGE CHECK: the seconds until the check passes again on machine-2, 60 at most.
time_repair() {
    in_machine machine-2 sh -c "$1"
    start=$(now)
    in_machine machine-2 timeout 60 sh -c "until $2; do sleep 0.05; done" >/dev/null 2>&1 || :
    since "$start"
}

bench_repair() {
    deploy_bench Deployment
    get='curl --silent --fail --noproxy "*" --max-time 0.2'
    service=$(kubectl get service bench --output 'jsonpath={.spec.clusterIP}')
    pod=$(kubectl get pods --selector app=bench --field-selector spec.nodeName=machine-1 \
        --output 'jsonpath={.items[0].status.podIP}')
    route=$(in_machine machine-2 ip route show default)
    for _ in $(seq "$runs"); do
        time_repair 'nft flush ruleset' "$get $service/hostname"
        time_repair 'ip link set eth0 down; sleep 0.1; ip link set eth0 up' "$get $pod/hostname"
        # The flap has also removed the default route, which is not podmesh's to restore.
        in_machine machine-2 sh -c "ip route replace $route"
        time_repair 'sysctl -q net.ipv4.ip_forward=0' 'grep 1 /proc/sys/net/ipv4/ip_forward'
    done | summary repair s 7
    kubectl delete deployment,service bench --wait=false >/dev/null
}
