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
}
