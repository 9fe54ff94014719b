# containerd 2 with a crun and an nft of its time, for the tests of what Debian 12's cannot do,
# and a registry. They come from Debian 14, and are unpacked into a folder, so that no service of
# theirs begins to run on the computer. Sourced after common.sh and cache.sh.

# make_newer_runtime: fills the folder that PODMESH_RUNTIME can name.
make_newer_runtime() {
    link_cached newer-runtime "$(cksum <"$scripts/lib/runtime.sh")"
    runtime=$cache/newer-runtime
    [ -e "$runtime/usr/sbin/nft" ] && return 0
    say "fetching containerd 2"
    unpack_debian forky "$runtime.new" containerd crun libc6 libblake3-0 libjson-c5 \
        docker-registry nftables libnftables1 libnftnl11 libjansson4 libxtables12 libedit2
    # They need a newer C library, which they find where mount_runtime shows the folder.
    libraries=/run/podmesh/runtime/usr/lib/$(gcc -print-multiarch)
    for program in bin/crun sbin/nft; do
        loader=$(basename "$(patchelf --print-interpreter "$new/usr/$program")")
        patchelf --set-interpreter "$libraries/$loader" --force-rpath --set-rpath "$libraries" \
            "$new/usr/$program"
    done
    mv "$new/usr" "$runtime"
    remove_tree "$new"
}

# unpack_debian SUITE DIRECTORY PACKAGE…: without their dependencies.
unpack_debian() {
    new=$2
    remove_tree "$new"
    mkdir -p "$new/apt/lists/partial" "$new/apt/parts"
    echo 'deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg]' \
        "http://deb.debian.org/debian $1 main" >"$new/apt/sources.list"
    shift 2
    newer_apt update
    (cd "$new/apt" && newer_apt download "$@")
    for package in "$new"/apt/*.deb; do dpkg-deb --extract "$package" "$new"; done
    remove_tree "$new/apt"
}

# newer_apt ARGUMENTS…: apt-get with lists of its own, so that the computer's stay as they are.
newer_apt() {
    apt-get --quiet=2 --option Dir::Etc::SourceList="$new/apt/sources.list" \
        --option Dir::Etc::SourceParts="$new/apt/parts" --option Dir::Cache="$new/apt" \
        --option Dir::State::Lists="$new/apt/lists" --option Dir::State::Status=/dev/null \
        --option APT::Sandbox::User=root "$@"
}

# mount_runtime FOLDER: inside of a machine, puts the folder's programs in place of the computer's.
mount_runtime() {
    mkdir /run/podmesh/runtime
    mount --bind "$1" /run/podmesh/runtime
    for program in bin/containerd bin/containerd-shim-runc-v2 bin/ctr bin/crun sbin/nft; do
        mount --bind "/run/podmesh/runtime/usr/$program" "/usr/$program"
    done
}
