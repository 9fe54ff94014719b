# shellcheck shell=sh disable=SC2154 # The sourcing script sets the shared variables.
# The benchmark of cluster DNS. Sourced by bench, after ingress-bench.sh.

# nsd_zone DOMAIN TTL: writes a zone with 5,000 addresses and their queries; prints its settings.
nsd_zone() {
    { echo "@ $2 SOA ns hostmaster 1 7200 1800 86400 $2" && echo "@ $2 NS ns" &&
        seq 5000 | awk -v ttl="$2" '{printf "s%d %d A 10.96.%d.%d\n", $1, ttl, $1 / 256, $1 % 256}'
    } >"$work/$1.zone"
    seq --format "s%.0f.$1 A" 5000 >"$work/$1.queries"
    printf 'zone:\n name: %s\n zonefile: %s\n' "$1" "$work/$1.zone"
}

# One process with its defaults, but without the limit of 200 responses a second for each client.
start_nsd() {
    {
        printf 'server:\n ip-address: %s@5300\n ip-address: 127.0.0.1@53\n' "$server"
        printf ' rrl-ratelimit: 0\n username: ""\n database: ""\n'
        for file in pidfile logfile zonelistfile xfrdfile; do echo " $file: $work/$file"; done
        printf 'remote-control:\n control-enable: no\n'
        nsd_zone default.svc.cluster.local 5
        nsd_zone example.test 3600
    } >"$work/nsd.conf"
    nsenter --target "$(pid_of machine-1)" --net nsd -c "$work/nsd.conf"
}

# query_rate PORT FILE [SECONDS]: responses a second for a client in a Pod.
query_rate() {
    nsenter --target "$client" --net dnsperf -s "$server" -p "$1" -d "$work/$2.queries" -l "${3:-3}" |
        awk '/Response codes/ && !/\(100.00%\)$/ {print "mixed response codes:", $0 >"/dev/stderr"}
            /Queries per second/ {printf "%d\n", $4}'
}

# rate_after_change PORT FILE: the same over ten passes that ask each name once. A Service changes
# before each pass.
rate_after_change() {
    for port in $(seq 81 90); do
        kubectl patch service s1 --type merge --patch "{\"spec\": {\"ports\": [{\"port\": $port}]}}"
        nsenter --target "$client" --net dnsperf -s "$server" -p "$1" -d "$work/$2.queries" -n 1
    done | awk '/Queries completed/ {count += $3} /Run time/ {seconds += $4}
        END {printf "%d\n", count / seconds}'
}

# compare_dns NAME FILE [MEASUREMENT]
compare_dns() {
    query_rate 53 "$2" 1 >/dev/null
    for _ in $(seq "$runs"); do
        ours=$("${3:-query_rate}" 53 "$2")
        theirs=$("${3:-query_rate}" 5300 "$2")
        say "$1: podmesh $ours/s, NSD $theirs/s" >&2
        echo "$ours $theirs" | awk '{printf "%.2f\n", $1 / $2}'
    done | summary "$1" "of NSD"
}

bench_dns() {
    { command -v nsd && command -v dnsperf; } >/dev/null || fail "apt-get install nsd dnsperf"
    fresh_cluster 1 "dns: {upstream: [127.0.0.1]}"
    server=$(address_of machine-1)
    work=$(mktemp --directory)
    trap 'kill "$(cat "$work/pidfile")"; "$scripts/down" >/dev/null; rm -r "$work"' EXIT
    start_nsd
    kubectl run bench --image busybox -- sleep 90001 >/dev/null
    kubectl wait --for condition=Ready pod/bench >/dev/null
    client=$(pgrep -xf 'sleep 90001')
    seq --format '{"apiVersion": "v1", "kind": "Service", "metadata": {"name": "s%.0f"},
        "spec": {"ports": [{"port": 80}]}}' 5000 |
        kubectl create --validate=false --filename - >/dev/null
    seq --format 'missing%.0f.default.svc.cluster.local A' 1000000 >"$work/unique.queries"
    compare_dns cluster default.svc.cluster.local
    compare_dns forwarded example.test
    compare_dns unique unique
    compare_dns changed default.svc.cluster.local rate_after_change
}
