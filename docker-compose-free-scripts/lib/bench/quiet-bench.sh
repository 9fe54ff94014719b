# shellcheck shell=sh disable=SC2154 # The sourcing script sets the shared variables.
# What the daemons cost while nothing happens. Sourced by bench, after application-bench.sh.

# counters NODE: the daemon's CPU ticks, those of the programs that it ran, the bytes that all of
# them have written to disk, and its resident kB.
counters() {
    # shellcheck disable=SC2016 # Expanded on the node.
    in_machine "$1" sh -c 'cd "/proc/$(pgrep --oldest --full "podmesh run")" &&
        awk "{print \$14 + \$15, \$16 + \$17}" stat &&
        awk "/^(write_bytes|VmRSS):/ {print \$2}" io status' | xargs
}

# bench_quiet SECONDS
bench_quiet() {
    install_anew >/dev/null
    for name in $(machines); do
        kubectl create deployment "$name" --image busybox --replicas 20 --dry-run=client \
            --output json -- sh -c 'trap exit TERM; sleep 86400 & wait' |
            kubectl patch --local --filename - --output json \
                --patch "{\"spec\": {\"template\": {\"spec\": {\"nodeName\": \"$name\"}}}}" |
            kubectl create --filename - >/dev/null
    done
    kubectl rollout status deployment --timeout 600s >/dev/null
    sleep 60
    measure_quiet "$1"
}

measure_quiet() {
    for name in $(machines); do counters "$name" >"$state/$name.before"; done
    sleep "$1"
    for name in $(machines); do
        say "$name $(cat "$state/$name.before") $(counters "$name")"
    done | awk -v seconds="$1" '{
        printf "%-9s CPU %.2f %% of a core (its child processes %.2f %%), resident %.1f MB, ", \
            $1, ($6 - $2) / seconds, ($7 - $3) / seconds, $9 * 1.024 / 1000
        printf "writes %.0f MB a day\n", ($8 - $4) / 1e6 * 86400 / seconds }'
}
