# shellcheck shell=sh disable=SC2154 # The sourcing script sets the shared variables.
# Builds for arm64 on an amd64 host, with Debian's packages unpacked into the build cache. Sourced
# after common.sh and build.sh.

# shellcheck source=/dev/null
. "$scripts/lib/dependencies/debian.sh"

toolchain=${PODMESH_TOOLCHAIN:-$cache/arm64/toolchain}
sysroot=$toolchain/sysroot
resources=$toolchain/swift/lib/swift
target=aarch64-unknown-linux-gnu

# Only sid has Swift 6.2. Its arm64 modules work with no other build of the compiler.
fetch_compiler() {
    start_apt sid "$toolchain/tools"
    download_with_dependencies swiftlang libc6-dev libstdc++-14-dev pkgconf git rsync qemu-user \
        dpkg dpkg-dev icu-devtools libyaml-0-2 bash dash coreutils diffutils findutils grep gzip \
        mawk mount sed tar util-linux
    extract_downloads
    ln -s mawk "$toolchain/tools/usr/bin/awk"
}

# The program links against Debian 13's libraries. Their symbols files give its dependencies.
fetch_sysroot() {
    start_apt trixie:arm64 "$sysroot"
    download_with_dependencies libc6-dev libstdc++-14-dev libsodium-dev zlib1g-dev
    mkdir -p "$toolchain/libraries"
    for library in libc6 libgcc-s1 libstdc++6 zlib1g; do
        dpkg-deb --raw-extract "$sysroot/apt/archives/$library"_*.deb \
            "$toolchain/libraries/$library"
    done
    extract_downloads
    ln -s usr/lib "$sysroot/lib"
    # The linker looks here for swiftrt.o.
    for name in swift swift_static; do ln -s "$resources" "$sysroot/usr/lib/$name"; done
}

# The compiler takes one resource directory for all links. So that holds no library: a static link
# finds them through its response file, and the tests through an option that comes later.
fetch_swift_runtime() {
    unpack_debian sid:arm64 "$toolchain/download" swiftlang libswiftlang
    mkdir -p "$toolchain/swift/lib" "$toolchain/swift/shared"
    for name in clang swift swift_static; do
        mv "$toolchain/download/usr/libexec/swift/lib/$name" "$toolchain/swift/lib"
    done
    remove_tree "$toolchain/download"
    mv "$resources"/linux/*.so "$resources"/linux/*.a "$toolchain/swift/shared"
    # Tests ask for this library, which Debian leaves out, and use nothing of it.
    say '!<arch>' >"$toolchain/swift/shared/lib_Testing_Foundation.a"
    { say "-L${resources}_static/linux" && cat "${resources}_static/linux/static-stdlib-args.lnk"; } \
        >"$resources/linux/static-stdlib-args.lnk"
}

# enter_toolchain SCRIPT ARGUMENT…: runs the script again in a mount namespace whose /usr is sid's.
# There it returns, with build.sh set up for arm64.
enter_toolchain() {
    if [ -z "${PODMESH_TOOLCHAIN:-}" ]; then
        [ "$(dpkg --print-architecture):$(readlink /lib)" = amd64:usr/lib ] ||
            fail "a cross build needs Debian 12 or newer on amd64"
        if [ ! -e "$toolchain/complete" ]; then
            say "fetching Debian's Swift for amd64 and arm64 (1.4 GB) into $toolchain"
            remove_tree "$toolchain"
            fetch_compiler
            fetch_sysroot
            fetch_swift_runtime
            sync --file-system "$toolchain"
            touch "$toolchain/complete"
        fi
        # shellcheck disable=SC2016 # Expanded in the namespace.
        PODMESH_TOOLCHAIN=$toolchain PODMESH_BUILD=$cache/arm64 exec unshare --mount sh -c '
            mount --bind "$PODMESH_TOOLCHAIN/tools/usr" /usr &&
                PATH=/usr/libexec/swift/bin:/usr/bin:/usr/sbin LC_ALL=C exec "$@"' sh "$@"
    fi
    export PKG_CONFIG_SYSROOT_DIR="$sysroot"
    export PKG_CONFIG_PATH="$sysroot/usr/lib/aarch64-linux-gnu/pkgconfig"
    export QEMU_LD_PREFIX="$sysroot" QEMU_CPU=cortex-a53
    # shellcheck disable=SC2034 # build.sh uses them.
    flavor=arm64 swift_options="--destination $cache/destination.json"
    # SwiftPM does not pass "sdk" on to the compiler.
    cat >"$cache/destination.json" <<END
{"version": 1, "target": "$target", "sdk": "$sysroot",
 "toolchain-bin-dir": "/usr/libexec/swift/bin", "extra-cc-flags": [], "extra-cpp-flags": [],
 "extra-swiftc-flags": ["-sdk", "$sysroot", "-resource-dir", "$resources", "-use-ld=lld",
    "-Xlinker", "-L$toolchain/swift/shared"]}
END
}
