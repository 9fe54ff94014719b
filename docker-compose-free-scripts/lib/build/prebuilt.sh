# shellcheck shell=sh disable=SC2154 # The sourcing script sets the shared variables.
# Takes podmesh from a package instead of building it. Sourced after common.sh.

unpacked=$root/.build/prebuilt

# unpack_package FILE: leaves the binary of a .deb or tarball in $unpacked/bin.
unpack_package() {
    advice="pass the .deb or .tar.gz that $scripts/package writes on a machine with Swift"
    [ -z "${PODMESH_BINARY:-}" ] || fail "PODMESH_BINARY would hide the package's binary: unset it"
    [ -f "$1" ] || fail "no such file: $1; $advice"
    archive=$(realpath -- "$1")
    remove_tree "$unpacked"
    mkdir -p "$unpacked"
    if built_for=$(dpkg-deb --field "$archive" Architecture 2>/dev/null); then
        dpkg-deb --fsys-tarfile "$archive" >"$unpacked/files.tar" &&
            tar --extract --file "$unpacked/files.tar" --directory "$unpacked" \
                --strip-components 2 ./usr/bin/podmesh
    else
        member=$(tar --extract --verbose --file "$archive" --directory "$unpacked" \
            --strip-components 1 --wildcards 'podmesh-*-linux-*/bin/podmesh') &&
            member=${member%%/*} && built_for=${member##*-}
    fi 2>"$unpacked/errors" ||
        fail "$1 is not a complete podmesh package ($(grep -m 1 . "$unpacked/errors")); $advice"
    own=$(dpkg --print-architecture)
    [ "$built_for" = "$own" ] ||
        fail "$1 is for $built_for, but this machine is $own: pass the package for $own"
}

# Puts that binary where a build would, so that the other scripts need no option.
install_unpacked() {
    version=$("$unpacked/bin/podmesh" --version) ||
        fail "the package's binary does not run here: build it on this Debian release"
    # SwiftPM, run in the checkout, makes this a link.
    [ ! -L "${podmesh%/*}" ] || rm "${podmesh%/*}"
    install -D --compare "$unpacked/bin/podmesh" "$podmesh"
    say "using podmesh $version from the package"
}
