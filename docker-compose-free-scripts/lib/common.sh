# Sourced first by every script of this folder: where things are, which machines there are,
# and the state that others read.
#
# PODMESH_CONFIGS and PODMESH_STATE choose other configurations and another state folder, so
# that a second cluster can run beside the first. Everything else is named after its network.
# PODMESH_RUNTIME names a folder whose usr/bin has another containerd for the machines.

set -eu
umask 022
root=$(cd "$scripts/.." && pwd -P)
configs=${PODMESH_CONFIGS:-$root/cluster-configs}
state=${PODMESH_STATE:-$root/.podmesh}
images=$root/.build/machine-images
podmesh=${PODMESH_BINARY:-$root/.build/release/podmesh}

say() { printf '%s\n' "$*"; }
fail() { printf '%s: %s\n' "${0##*/}" "$*" >&2; exit 1; }

# help_if_asked ARGUMENTS…: prints the comment at the top of the script, for --help.
help_if_asked() {
    case " $* " in *" --help "* | *" -h "*) ;; *) return 0 ;; esac
    sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"
    exit 0
}

needs_root() { [ "$(id -u)" = 0 ] || fail "needs root: nodes run in Linux namespaces"; }

# remove_tree PATH…: rm -rf, but fails when something is mounted there. rm's --one-file-system
# would still enter a bind mount of the same file system.
remove_tree() {
    for doomed in "$@"; do
        [ -e "$doomed" ] || continue
        mounted=$(findmnt --list --noheadings --output TARGET |
            TREE="$(realpath "$doomed")/" awk 'index($0 "/", ENVIRON["TREE"]) == 1')
        [ -z "$mounted" ] || fail "cannot remove $doomed: unmount $mounted first"
        rm -rf "$doomed"
    done
}

has_conda() { command -v micromamba >/dev/null && [ "$(dpkg --print-architecture)" = amd64 ]; }

# conda_program NAME=VERSION=BUILD DIRECTORY [PROGRAM]: puts conda-forge's program there.
conda_program() {
    prefix=$root/.build/conda
    remove_tree "$prefix"
    micromamba create --yes --quiet --no-deps --override-channels --channel conda-forge \
        --prefix "$prefix" "$1" >/dev/null || fail "cannot install $1 from conda-forge"
    install -D --target-directory "$2" "$prefix/bin/${3:-${1%%=*}}"
    remove_tree "$prefix"
}

# The address that the configuration of a machine gives it.
address_of() {
    [ -r "$configs/$1.yaml" ] || fail "no such node: $1 ($configs/$1.yaml is missing)"
    sed -n 's/^address: *//p' "$configs/$1.yaml"
}

# Names of the machines that have a disk, in the order of their numbers.
machines() {
    [ -d "$state/machines" ] || return 0
    for folder in "$state"/machines/*/; do
        [ -d "$folder" ] && basename "$folder"
    done
}

needs_machine() {
    [ -n "${1:-}" ] || fail "missing node name; see ${0##*/} --help"
    [ -d "$state/machines/$1" ] || fail "no such node: $1 (nodes: $(machines | xargs))"
}

# The first process of a machine as the host numbers it, if it runs.
pid_of() {
    pid=$(cat "$state/machines/$1/pid" 2>/dev/null) || return 1
    # After a crash of the host the number may be another process's.
    { tr '\0' ' ' <"/proc/$pid/cmdline"; } 2>/dev/null | grep --quiet "machine-init $1 " ||
        return 1
    echo "$pid"
}
