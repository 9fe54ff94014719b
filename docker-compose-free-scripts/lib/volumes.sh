# shellcheck shell=sh disable=SC2154 # The sourcing script sets the shared variables.
# The benchmark of PostgreSQL on the CSI test driver. Sourced by bench, after failover.sh.

# await WHAT COMMAND…: repeats the command until it succeeds, for a minute at most.
await() {
    what=$1
    shift
    deadline=$(($(date +%s) + 60))
    until "$@"; do
        [ "$(date +%s)" -lt "$deadline" ] ||
            fail "timed out waiting for $what: $(kubectl get pods,volumeattachments --output wide
                cat "$state/store/violations")"
        sleep 0.05
    done
}

commits_on() { [ "$(tail --lines 1 "$state/commits" | cut -d ' ' -f 1)" = "$1" ]; }
commits_elsewhere() { ! commits_on "$1"; }
has_no_taints() { [ -z "$(kubectl get nodes --output 'jsonpath={..taints}' 2>&1)" ]; }

# move_database NAME: to that node, unless it runs there.
move_database() {
    commits_elsewhere "$(address_of "$1")" || return 0
    kubectl cordon --selector "kubernetes.io/hostname!=$1" >/dev/null
    kubectl delete pod db-0 >/dev/null
    await "a commit on $1" commits_on "$(address_of "$1")"
    kubectl uncordon --selector kubernetes.io/hostname >/dev/null
}

# Starts the driver, the database and its client, which end with the script.
start_database() {
    storage=$root/Tests/JourneyTests/Clients/storage
    /usr/bin/python3 -B "$storage/controller.py" "$state/store" >"$state/controller.log" &
    helpers=$!
    # shellcheck disable=SC2046
    /usr/bin/python3 "$storage/writer.py" $(for name in $(machines); do address_of "$name"; done) \
        >"$state/commits" &
    helpers="$helpers $!"
    trap 'kill $helpers || true; "$scripts/down"' EXIT
    trap 'exit 1' INT TERM
    await "the driver's controller" grep -qs ready "$state/controller.log"
    kubectl apply --filename "$storage/driver.yaml" --filename "$storage/database.yaml" >/dev/null
    await "the first commit" test -s "$state/commits"
}

bench_volumes() {
    /usr/bin/python3 -c 'import grpc, psycopg2' || fail "run $scripts/setup --all first"
    "$scripts/down"
    "$scripts/up" 3 >/dev/null
    start_database
    for run in $(seq "$runs"); do
        victim=$(leader)
        [ $((run % 2)) = 0 ] ||
            victim=$(machines | grep --invert-match --line-regexp "$victim" | shuf --head-count 1)
        move_database "$victim"
        sleep 1
        start=$(now)
        "$scripts/kill" "$victim"
        await "a commit after the kill of $victim" commits_elsewhere "$(address_of "$victim")"
        since "$start" >>"$state/times"
        "$scripts/start" "$victim" >/dev/null
        await "the return of $victim" has_no_taints
    done
    [ ! -s "$state/store/violations" ] || fail "CSI violations: $(cat "$state/store/violations")"
    summary volumes s <"$state/times"
}
