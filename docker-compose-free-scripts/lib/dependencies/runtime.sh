# containerd 2 with a crun and an nft of its time, for the tests of what Debian 12's cannot do,
# and a registry. They come from Debian 14, and are unpacked into a folder, so that no service of
# theirs begins to run on the computer. Sourced after common.sh and cache.sh.

# shellcheck source=/dev/null
. "$scripts/lib/dependencies/debian.sh"

# make_newer_runtime: fills the folder that PODMESH_RUNTIME can name.
make_newer_runtime() {
    link_cached newer-runtime "$(cksum <"$scripts/lib/dependencies/runtime.sh")"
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

# mount_runtime FOLDER: inside of a machine, puts the folder's programs in place of the computer's.
mount_runtime() {
    mkdir /run/podmesh/runtime
    mount --bind "$1" /run/podmesh/runtime
    for program in bin/containerd bin/containerd-shim-runc-v2 bin/ctr bin/crun sbin/nft; do
        mount --bind "/run/podmesh/runtime/usr/$program" "/usr/$program"
    done
}
