# shellcheck shell=sh disable=SC2154 # The sourcing script sets the shared variables.
# Builds podmesh and its tests. Sourced after common.sh.

# swift_release SUBCOMMAND ARGUMENT…: every script passes the same options, because SwiftPM
# rebuilds everything when one differs. PODMESH_BUILD names a directory for SwiftPM outside the
# checkout; it serves one checkout at a time.
swift_release() {
    subcommand=$1
    shift
    [ "$subcommand" != test ] || set -- --disable-testable-imports "$@"
    if [ -n "${PODMESH_BUILD:-}" ]; then
        set -- --scratch-path "$PODMESH_BUILD" "$@"
        mkdir -p "$root/.build"
        ln -sfn "$PODMESH_BUILD/release" "$root/.build/release"
    fi
    (cd "$root" && swift "$subcommand" --configuration release -debug-info-format none "$@")
}

# logged FILE COMMAND…: shows the output of the command and copies it to the file.
logged() {
    log=$1
    shift
    mkdir -p "${log%/*}"
    rm -f "$log.passed"
    { "$@" 2>&1 && touch "$log.passed"; } | tee "$log"
    [ -e "$log.passed" ]
}

# Filters paths: keeps those that the linters check.
not_exempt() { grep --invert-match --line-regexp --fixed-strings --file "$root/.ci/lint-exempt"; }

# Builds the programs and the tests. A compiler warning in a source file that is not exempt is an
# error; the compiler itself can only say so for whole targets.
build_tests() {
    # `swift build --build-tests` would compile every library again, for @testable imports.
    logged "$root/.build/build.log" swift_release test --quiet --skip . ||
        fail "the build failed"
    warned=$(sed -n "s|^$root/\(Sources/[^:]*\):[0-9:]* warning: .*|\1|p" "$root/.build/build.log" |
        sort --unique | not_exempt) || return 0
    # The next build compiles them again, and repeats the warnings.
    (cd "$root" && echo "$warned" | xargs touch)
    fail "fix the compiler warnings in: $warned"
}
