# shellcheck shell=sh disable=SC2154 # The sourcing script sets the shared variables.
# The clients that test-upgrade keeps running. They use machine-3, which never loses power.

request_page() {
    curl --silent --fail --noproxy '*' --max-time 2 "$(address_of machine-3):30080" | grep '^web-'
}
insert_row() { sql "INSERT INTO rows VALUES ($1)"; }
create_object() { kubectl create configmap "written-$1" --request-timeout 5s; }

# run_client FUNCTION: calls it with 1, 2, …, and notes each number in FUNCTION.ok or .failed.
run_client() {
    : >"$work/$1.ok"
    : >"$work/$1.failed"
    for number in $(seq 10000); do
        [ ! -e "$work/stop" ] || break
        if "$1" "$number" >/dev/null 2>&1; then outcome=ok; else outcome=failed; fi
        echo "$number" >>"$work/$1.$outcome"
        sleep 0.1
    done &
}

clients='request_page insert_row create_object'
calls() { wc --lines <"$work/$1"; }
has_calls() { [ "$(calls "$1")" -ge "$2" ]; }

await_clients() {
    for client in $clients; do
        await "$client succeeds" has_calls "$client.ok" $(($(calls "$client.ok") + 10))
    done
}

# has_all FUNCTION: whether standard input has each number that the cluster confirmed.
has_all() {
    [ -s "$work/$1.ok" ] &&
        ! grep --invert-match --line-regexp --fixed-strings --file - "$work/$1.ok"
}
