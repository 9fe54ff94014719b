# shellcheck shell=sh disable=SC2154 # The sourcing script sets the shared variables.
# The benchmark of encrypted Pod traffic. Sourced by bench, after ingress-bench.sh.

# throughput CLIENT_PID SERVER_PID ADDRESS: Mbit/s of one TCP stream over 5 s.
throughput() {
    nsenter --target "$2" --net iperf3 --server --one-off --daemon
    sleep 0.3
    nsenter --target "$1" --net iperf3 --client "$3" --time 5 --format m | awk '/receiver/ {print $7}'
}

# plain_wireguard OWN OTHER: gives machine-OWN an interface that is set up by hand.
plain_wireguard() {
    in_machine "machine-$1" sh -ec "
        ip link add plain type wireguard 2>/dev/null || wireguard-go plain >/dev/null 2>&1
        wg set plain listen-port 51820 private-key /run/podmesh/state/key-$1 \
            peer $(wg pubkey <"$state/key-$2") allowed-ips 192.0.2.$2 \
            endpoint $(address_of "machine-$2"):51820
        ip address add 192.0.2.$1/24 dev plain
        ip link set plain mtu 1440 up"
}

bench_encryption() {
    fresh_cluster 2 "network: {encryption: wireguard}"
    for number in 1 2; do
        (umask 077 && wg genkey >"$state/key-$number")
        kubectl run "bench-$number" --image busybox --overrides \
            "{\"spec\": {\"nodeName\": \"machine-$number\"}}" -- sleep "9000$number" >/dev/null
    done
    plain_wireguard 1 2
    plain_wireguard 2 1
    kubectl wait --for condition=Ready pod/bench-1 pod/bench-2 >/dev/null
    address=$(kubectl get pod bench-2 --output 'jsonpath={.status.podIP}')
    for _ in $(seq "$runs"); do
        pods=$(throughput "$(pgrep -xf 'sleep 90001')" "$(pgrep -xf 'sleep 90002')" "$address")
        plain=$(throughput "$(pid_of machine-1)" "$(pid_of machine-2)" 192.0.2.2)
        say "Pods $pods Mbit/s, plain WireGuard $plain Mbit/s" >&2
        echo "$pods $plain" | awk '{printf "%.2f\n", $1 / $2}'
    done | summary wireguard "of plain WireGuard"
    "$scripts/down" >/dev/null
}
