# shellcheck shell=sh disable=SC2154 # The sourcing script sets the shared variables.
# The benchmarks on three installed servers and a worker. Sourced by bench.

# bench_installed images|monitoring|patching [RUNS]
bench_installed() {
    PODMESH_SERVERS=3 install_anew 4 >/dev/null
    programs=$root/Tests/JourneyTests/Clients
    PODMESH_STATE=$state PYTHONPATH=$programs:$programs/monitoring \
        "$root/.build/clients/bin/python" -B "$programs/$1/bench.py" "${2:-3}" >"$state/times"
    awk '!seen[$1]++ {print $1}' "$state/times" | while read -r figure; do
        sed -n "s/^$figure //p" "$state/times" | summary "$figure" ''
    done
}
