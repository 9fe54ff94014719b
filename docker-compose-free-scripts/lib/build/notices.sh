# shellcheck shell=sh disable=SC2154 # The sourcing script sets the shared variables.
# The notices of other projects' code in the package. Sourced after common.sh and cache.sh.

heading() { printf '\n======== %s ========\n\n' "$1"; }

# notice TITLE FILE
notice() {
    [ -r "$2" ] || fail "cannot collect the licence of $1: $2 is missing; run $scripts/setup"
    heading "$1"
    cat "$2"
}

# package_notices DIRECTORY: those of a Swift package, and of the C libraries that it contains.
package_notices() {
    files=$(cd "$1" && find . -type f \( -name 'LICENSE*' -o -name 'NOTICE*' \) \
        ! -path './Tests/*' -printf '%P\n' | sort)
    for file in ${files:-LICENSE}; do notice "${1##*/}: $file" "$1/$file"; done
    if [ -e "$1/Sources/CTOML" ]; then
        heading "${1##*/}: toml++"
        sed -n '/^.. MIT License/,/^..---/p' "$1/Sources/CTOML/Sources/toml.hpp"
    fi
    # BoringSSL has its notices in the source files.
    for copy in "$1"/Sources/*BoringSSL; do
        [ -d "$copy" ] || continue
        heading "${1##*/}: BoringSSL, under the Apache License 2.0"
        grep --recursive --no-filename --only-matching 'Copyright [(0-9].*' "$copy" | sort --unique
    done
}

collect_notices() {
    say "podmesh is built with the following software."
    for directory in "$mirror"/.build/checkouts/*; do
        package_notices "$directory"
    done
    resources=$(swiftc -print-target-info | sed -n 's/.*"runtimeResourcePath": "\(.*\)".*/\1/p')
    licence=$resources/../../share/swift/LICENSE.txt
    # Debian's Swift has it where all its packages do.
    [ -e "$licence" ] || licence=/usr/share/doc/swiftlang/copyright
    notice "Swift's runtime, Foundation and Dispatch" "$licence"
    # These come without their licences, which Debian's packages of them have.
    notice "ICU, in Foundation" /usr/share/doc/icu-devtools/copyright
    notice "LibYAML, in Yams" /usr/share/doc/libyaml-0-2/copyright
    notice libsodium "${sysroot:-}"/usr/share/doc/libsodium-dev/copyright
    notice "The GNU C Library, in the pause image" "${sysroot:-}"/usr/share/doc/libc6/copyright
}
