# shellcheck shell=sh disable=SC2154 # The sourcing script sets the shared variables.
# The steps of the script `test`, each with its log in .build/test-logs. Sourced after build.sh.

logs=$root/.build/test-logs
background=

# filtered_targets ARGUMENT…: the targets that the tests need which these arguments select, or
# nothing unless each filter starts with its test target.
filtered_targets() {
    found=
    while [ $# -gt 1 ]; do
        if [ "$1" = --filter ]; then
            # An alternative outside of parentheses may be in any target.
            target=$(printf '%s\n' "$2" | sed -En ':a; s/\([^()]*\)//; ta
                s,^\^?(\w+Tests)((\\?\.|/)[^|]*)?$,\1,p')
            [ -n "$(find "$root/Tests" -maxdepth 2 -name "$target")" ] || return 0
            found="$found $target"
            [ "$target" != JourneyTests ] || found="$found podmesh"
            case $2 in JourneyTests | *Mesh* | *SimulatorTests*) found="$found podmesh-tools" ;; esac
        fi
        shift
    done
    echo "${found# }"
}

begin_steps() {
    # Else the tests colour what they write to a pipe, which the steps search.
    export NO_COLOR=1
    remove_tree "$logs"
    install -D --mode 644 /dev/null "$logs/left-out"
}

# step NAME COMMAND…
step() {
    name=$1 start=$(date +%s)
    shift
    logged "$logs/$name.log" "$@" || {
        # Suites run side by side, so their failures are scattered over the log.
        grep --after-context 3 'recorded an issue' "$log" | cut -c -400
        fail "failed: $name; the log is $log"
    }
    say "$name: $(($(date +%s) - start)) s" | tee --append "$logs/times"
    excuse=' skipped: .*needs micromamba'
    sed -n "/$excuse/p" "$log" >>"$logs/left-out"
    ! grep --extended-regexp '^[^ ]+ (Suite|Test) .* skipped(\.|: .*)$' "$log" |
        grep --invert-match "$excuse" || fail "tests were skipped"
}

idle_step() {
    name=$1
    shift
    step "$name" chrt --idle 0 "$@"
}

kill_tree() {
    children=$(pgrep --parent "$1") || :
    kill "$1" 2>/dev/null || :
    for child in $children; do kill_tree "$child"; done
}

# in_background COMMAND…: runs it beside the steps that follow; end_steps shows its output.
in_background() {
    "$@" >"$logs/background" 2>&1 &
    background=$!
    trap '[ -z "$background" ] || kill_tree "$background"' EXIT
    trap 'exit 1' INT TERM
}

end_steps() {
    if [ -n "$background" ]; then
        status=0
        wait "$background" || status=$?
        background=
        cat "$logs/background"
        [ "$status" = 0 ] || exit "$status"
        cat "$logs/times"
    fi
    [ -s "$logs/left-out" ] || return 0
    say "These checks were left out; all others passed:"
    cat "$logs/left-out"
    [ -z "${PODMESH_ALL_CHECKS:-}" ] || fail "PODMESH_ALL_CHECKS is set: install micromamba"
}
