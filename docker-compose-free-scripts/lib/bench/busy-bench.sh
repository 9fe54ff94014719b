# shellcheck shell=sh disable=SC2154 # The sourcing script sets the shared variables.
# A restart and a power cut among many objects and greedy clients. Sourced by bench, after
# ingress-bench.sh.

end_busy() {
    mkdir -p "$root/.build/busy-logs"
    for name in $(machines); do
        "$scripts/logs" "$name" >"$root/.build/busy-logs/$name.log" || :
    done
    "$scripts/down" >/dev/null
}

# bench_busy busy [PERCENT] [follower|leader]
bench_busy() {
    case ${2:-100} in *[!0-9]* | 0*) fail "PERCENT must be a positive number, not $2" ;; esac
    case ${3:-follower} in follower | leader) ;; *) fail "expected follower or leader, not $3" ;; esac
    trap end_busy EXIT
    trap 'exit 1' INT TERM
    export PODMESH_SERVERS=3
    fresh_cluster 3 ""
    PODMESH_STATE=$state python3 -Bu "$scripts/lib/bench/busy.py" "${2:-100}" "${3:-follower}"
}
