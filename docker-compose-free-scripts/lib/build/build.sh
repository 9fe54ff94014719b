# shellcheck shell=sh disable=SC2154 # The sourcing script sets the shared variables.
# Builds podmesh and its tests. Sourced after common.sh.

# shellcheck source=/dev/null
. "$scripts/lib/build/cache.sh"

# "release", or "quick": that leaves out the optimizer for the targets that were edited since the
# last release build, and for those that use them. cross.sh adds "arm64". Each has its directory in
# .build.
flavor=release
swift_options=
test_program=podmeshPackageTests.xctest

# swift_release SUBCOMMAND ARGUMENT…: every script passes the same options, because SwiftPM
# rebuilds everything when one differs.
swift_release() {
    subcommand=$1
    shift
    # Else SwiftPM lists a package's traits in random order, and takes that for other options.
    # shellcheck disable=SC2086 # A list.
    SWIFT_DETERMINISTIC_HASHING=1 swift "$subcommand" --configuration release \
        -debug-info-format none $swift_options "$@"
}

# logged FILE COMMAND…: shows the output of the command and copies it to the file. Paths in the
# mirror become relative, so that they lead to the checkout's files.
logged() {
    log=$1
    shift
    mkdir -p "${log%/*}"
    echo 1 >"$log.status"
    { "$@" 2>&1 && echo 0 >"$log.status" || echo $? >"$log.status"; } |
        sed --unbuffered "s|$mirror/||g" | tee "$log"
    return "$(cat "$log.status")"
}

# Filters SwiftPM's output. Package.swift pins indirect dependencies, which SwiftPM calls unused.
# Unless the output is a terminal, it keeps one line of progress in 30 seconds.
condense() {
    due=0
    while IFS= read -r line || [ -n "$line" ]; do
        case $line in
        *"dependency '"*"' is not used by any target"*) continue ;;
        "warning: 'swift-async-algorithms': found"* | */NNNN-async-streaming.md) continue ;;
        \[[0-9]*/[0-9]*\]* | Fetch* | Comput* | "Creating working copy"* | "Working copy"*)
            now=$(date +%s)
            [ -t 1 ] || [ "$now" -ge "$due" ] || continue
            due=$((now + 30))
            ;;
        esac
        say "$line"
    done
}

# Filters paths: keeps those that the linters check.
not_exempt() { grep --invert-match --line-regexp --fixed-strings --file "$root/.ci/lint-exempt"; }

# The source files, not exempt, of which the last build warned.
warned() {
    sed -n 's|^\(Sources/[^:]*\):[0-9:]* warning: .*|\1|p' "$root/.build/build.log" |
        sort --unique | not_exempt
}

# build PROGRAMS SUBCOMMAND ARGUMENT…: runs SwiftPM in the cache, one build at a time, and copies
# the programs to .build/$flavor.
build() (
    programs=$1
    shift
    mkdir -p "$mirror" || fail "cannot write the build cache; set PODMESH_BUILD to another directory"
    exec 9>"$cache/lock"
    flock --nonblock 9 || { say "waiting for another build in $cache" && flock 9; }
    remove_stale_products
    synchronize >>"$cache/edited"
    if [ "$flavor" != quick ]; then
        rm "$cache/edited"
    else
        PODMESH_UNOPTIMIZED=$(sort --unique "$cache/edited" | xargs)
        export PODMESH_UNOPTIMIZED
    fi
    touch "$cache/building"
    sync "$cache"
    cd "$mirror" || exit
    logged "$root/.build/build.log" swift_release "$@" | condense
    status=$(cat "$root/.build/build.log.status")
    # The next build compiles them again, and repeats the warnings.
    warned | xargs --no-run-if-empty touch
    # Any other status is that of a signal.
    [ "$status" -gt 1 ] || { sync --file-system "$cache" && rm "$cache/building"; }
    [ "$status" = 0 ] || fail "the build failed"
    # SwiftPM, run in the checkout, makes this a link.
    [ ! -L "$root/.build/$flavor" ] || rm "$root/.build/$flavor"
    for program in $programs; do
        install -D --compare --target-directory "$root/.build/$flavor" "$products/$program"
    done
)

# build_program NAME
build_program() { build "$1" build --product "$1"; }

# Builds the programs and the tests, or those of them that PODMESH_TEST_TARGET names. A compiler
# warning in a source file that is not exempt is an error; the compiler itself can only say so for
# whole targets.
build_tests() {
    wanted=$test_program
    for target in ${PODMESH_TEST_TARGET:-podmesh podmesh-tools podmesh-fuzz}; do
        case $target in podmesh*) wanted="$wanted $target" ;; esac
    done
    # `swift build --build-tests` would compile every library again, for @testable imports.
    build "$wanted" test --disable-testable-imports --quiet --skip .
    [ -z "$(warned)" ] || fail "fix the compiler warnings in: $(warned)"
}
