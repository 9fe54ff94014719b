# shellcheck shell=sh disable=SC2154 # The sourcing script sets the shared variables.
# Builds earlier versions. Sourced after common.sh and build.sh.

# build_commit COMMIT: sets $old_binary, and builds it unless an earlier run has.
build_commit() {
    commit=$(git -C "$root" rev-parse --verify --quiet "$1^{commit}") ||
        fail "no such commit: $1; a shallow clone needs git fetch --unshallow"
    old_binary=$cache/commits/$commit/podmesh
    [ ! -x "$old_binary" ] || return 0
    say "building $1"
    checkout=${old_binary%/*}/checkout
    mkdir -p "$checkout"
    git -C "$root" archive "$commit" | tar --extract --touch --directory "$checkout"
    swift_release build --package-path "$checkout" --product podmesh --quiet
    cp "$checkout/.build/release/podmesh" "$old_binary.new"
    mv "$old_binary.new" "$old_binary"
    remove_tree "$checkout"
}
