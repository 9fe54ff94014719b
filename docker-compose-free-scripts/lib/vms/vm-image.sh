# shellcheck shell=sh disable=SC2154 # The sourcing script sets the shared variables.
# The disk images of test-vms. Sourced after common.sh, with $work and $deb set.

# What Debian's installer adds to the packages of standard priority, and what the tests use.
vm_packages=linux-image-cloud-amd64,apparmor,openssh-server,nfs-common,wireguard-tools
vm_packages=$vm_packages,ceph-mon,ceph-osd,ceph-mds,e2fsprogs,restic
vm_variant=standard
vm_setup=true

# make_vm_image SUITE[:ARCHITECTURE] [PACKAGE,… [PACKAGE]]: podmesh's dependencies and the last
# package are downloaded, but not installed.
make_vm_image() {
    included=$vm_packages${2:+,$2}
    recipe="$included${3:+ $3} $(dpkg-deb --field "$deb" Depends Recommends)"
    [ "$(cat "$work/$1/recipe" 2>/dev/null)" != "$recipe" ] || return 0
    say "making an image of Debian $1"
    tree=$work/tree
    remove_tree "${work:?}/$1" "$tree"
    mkdir -p "$work/$1"
    # shellcheck disable=SC2016 # mmdebstrap passes the tree as $1.
    mmdebstrap --quiet --variant "$vm_variant" --skip cleanup/apt --include "$included" \
        --architectures "$(dpkg-deb --field "$deb" Architecture)" --skip check/qemu \
        --setup-hook "$vm_setup" \
        --customize-hook "copy-in $deb /root" \
        --customize-hook 'chroot "$1" sh -c "apt-get clean && apt-get install --yes --quiet=2 \
            --download-only --install-recommends /root/*.deb '"${3:-}"' && rm /root/*.deb"' \
        "${1%:*}" "$tree"
    install -D "$work/key.pub" "$tree/root/.ssh/authorized_keys"
    echo '/dev/vda / ext4 defaults 0 1' >"$tree/etc/fstab"
    rm -f "$tree/etc/hostname" "$tree/etc/resolv.conf" "$tree/etc/apt/apt.conf.d/00mmdebstrap"
    # Under emulation, a new initramfs, the index of manual pages and daily jobs take minutes.
    echo update_initramfs=no >"$tree/etc/initramfs-tools/update-initramfs.conf"
    rm -f "$tree/var/lib/man-db/auto-update"
    ln -s /dev/null "$tree/etc/systemd/system/timers.target"
    cp --dereference "$tree/vmlinuz" "$tree/initrd.img" "$tree"/boot/[iv]*-* "$work/$1"
    mkfs.ext4 -q -d "$tree" "$work/$1/disk" 8G
    remove_tree "$tree"
    echo "$recipe" >"$work/$1/recipe"
}
