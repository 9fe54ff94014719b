# shellcheck shell=sh
# Loop devices belong to no namespace, so they outlive the machines that use them.

# loop_devices TEXT: those with the text in the path of their file.
loop_devices() {
    grep -lsF "$1" /sys/block/loop*/loop/backing_file | cut -d / -f 4 | sed 's|^|/dev/|'
}

# end_volume_clients PID: those of replicated volumes, in the machine of that process. One that
# ended last would wait for itself to flush its file system, and its loop device would stay.
end_volume_clients() {
    [ -d "/proc/$1/root/run/podmesh/ceph" ] || return 0
    loops=$(loop_devices "/ceph/$(cat "/proc/$1/root/run/podmesh/boot-id")/")
    while pkill -KILL --ns "$1" --nslist pid --full ^qemu-storage-daemon; do sleep 0.05; done
    for loop in $loops; do losetup --detach "$loop" || true; done
    abort_fuse_mounts "$1"
}

# abort_fuse_mounts PID: a child of ceph-fuse may keep /dev/fuse open while it waits for a response
# that no signal interrupts. Then nothing that uses the mount could be killed.
abort_fuse_mounts() {
    sed -n 's/^[0-9]* [0-9]* 0:\([0-9]*\) .* - fuse\.ceph-fuse .*/\1/p' "/proc/$1/mountinfo" |
        sort --unique | while read -r connection; do
        # shellcheck disable=SC2016 # Expanded in the namespace.
        unshare --mount sh -c 'mount -t fusectl none /mnt && echo 1 >"/mnt/$1/abort"' \
            sh "$connection" || true
    done
}

# With PODMESH_DISKS=loop, a new machine's disk is an ext4 of its own, in the file DISK.img. These
# functions take the disk's directory, and do nothing for other disks.

# make_loop_disk DISK TREE: moves the tree's files into the file system.
make_loop_disk() {
    [ "${PODMESH_DISKS:-}" = loop ] || return 0
    rm -f "$1.img"
    mkfs.ext4 -q -J size=16 -d "$2" "$1.img" 16G >/dev/null
    remove_tree "$2"
    mkdir "$2"
}

# The options turn off what ext4 does for programs that forget to sync: it commits its journal every
# five seconds, and writes out a file that replaces another.
mount_loop_disk() {
    [ -e "$1.img" ] || return 0
    mountpoint --quiet "$1" || mount -o loop,commit=300,noauto_da_alloc,noinit_itable "$1.img" "$1"
}

sync_loop_disk() { [ ! -e "$1.img" ] || sync --file-system "$1"; }

unmount_loop_disk() {
    [ -e "$1.img" ] && mountpoint --quiet "$1" || return 0
    umount --lazy "$1"
    # Machines that started later have copies of the mount, which go with its directory.
    rmdir "$1"
    mkdir "$1"
}

# halt_loop_disk DISK: from now on no write reaches the device. This must precede the end of the
# machine's processes, because the kernel syncs the disk when it unmounts their overlays.
halt_loop_disk() {
    [ -e "$1.img" ] && mountpoint --quiet "$1" || return 0
    # This is EXT4_IOC_SHUTDOWN with EXT4_GOING_FLAGS_NOLOGFLUSH. The check of the device keeps it
    # from the host's own file system.
    perl -e '
        my ($path, $device, $flags) = (@ARGV, pack("L", 2));
        open(my $disk, "<", $path) or die "cannot open $path: $!\n";
        -b $device && (stat $disk)[0] == (stat $device)[6] or die "$path is not on its device\n";
        ioctl($disk, 0x8004587D, $flags) or die "cannot halt $path: $!\n";
    ' "$1" "$(losetup --noheadings --output NAME --associated "$1.img")"
}

# copy_loop_disk DISK: replaces a halted disk with a copy of its device, which has no page cache.
copy_loop_disk() {
    [ -e "$1.img" ] || return 0
    cp --sparse=always "$1.img" "$1.copy"
    unmount_loop_disk "$1"
    mv "$1.copy" "$1.img"
    mount_loop_disk "$1"
}
