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
