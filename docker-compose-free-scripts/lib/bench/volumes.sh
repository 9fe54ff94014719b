# shellcheck shell=sh disable=SC2154 # The sourcing script sets the shared variables.
# The benchmark of PostgreSQL on the CSI test driver. Sourced by bench, after failover.sh.

. "$scripts/lib/tests/checks.sh"
# shellcheck disable=SC2034 # For await. It must be quick and print nothing among the results.
await_seconds=${await_seconds:-60} await_pause=0.05 await_success=: await_failure=fail_with_state
fail_with_state() {
    fail "$1 $(kubectl get pods,volumeattachments --output wide
        kubectl events --types Warning | tail
        grep -s . "$state/store/violations")"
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

# time_commit NAME: cuts its power, and prints the seconds until another node commits.
time_commit() {
    sleep 1
    start=$(now)
    "$scripts/kill" "$1"
    await "a commit after the kill of $1" commits_elsewhere "$(address_of "$1")"
    since "$start"
}

storage=$root/Tests/JourneyTests/Clients/storage

# Starts the database's client. It and the cluster end with the script.
start_writer() {
    # shellcheck disable=SC2046
    /usr/bin/python3 "$storage/writer.py" $(for name in $(machines); do address_of "$name"; done) \
        >"$state/commits" &
    helpers=$!
    trap 'kill $helpers || true; "$scripts/down"' EXIT
    trap 'exit 1' INT TERM
}

start_database() {
    start_writer
    /usr/bin/python3 -B "$storage/controller.py" "$state/store" >"$state/controller.log" &
    helpers="$helpers $!"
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
        time_commit "$victim" >>"$state/times"
        "$scripts/start" "$victim" >/dev/null
        await "the return of $victim" has_no_taints
    done
    [ ! -s "$state/store/violations" ] || fail "CSI violations: $(cat "$state/store/violations")"
    summary volumes s 30 <"$state/times"
}
