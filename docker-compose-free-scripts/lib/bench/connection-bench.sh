# shellcheck shell=sh disable=SC2154 # The sourcing script sets the shared variables.
# The benchmarks of clients that keep their connections. Sourced by bench.

# bench_connections clients|flows
bench_connections() {
    trap '"$scripts/down" >/dev/null' EXIT
    trap 'exit 1' INT TERM
    export PODMESH_SERVERS=3
    install_anew 4 >/dev/null
    programs=$root/Tests/JourneyTests/Clients
    PODMESH_STATE=$state PYTHONPATH=$programs "$root/.build/clients/bin/python" -B \
        "$programs/connections/bench.py" "$1" "$runs" >"$state/times"
    cut -d ' ' -f 1 "$state/times" | sort --unique | while read -r name; do
        sed -n "s/^$name //p" "$state/times" | summary "$name" s
    done
}

# with_client http|sql HOST:PORT COMMAND…: the command cuts a node's power at $start. Adds the
# seconds until a connected client works again to $state/client.
with_client() {
    rm -f "$state/outage"
    /usr/bin/python3 "$root/Tests/JourneyTests/Clients/connections/outage.py" "$1" "$2" \
        >"$state/outage" &
    client_pid=$!
    await "the client's connection" test -s "$state/outage"
    shift 2
    "$@"
    wait "$client_pid" || fail "the client did not work again within a minute"
    awk -v start="$start" 'END {printf "%.3f\n", $1 - start}' "$state/outage" >>"$state/client"
}

# expose_at_30000 APP PORT
expose_at_30000() { kubectl create service nodeport "$1" --tcp "$2" --node-port 30000 >/dev/null; }
