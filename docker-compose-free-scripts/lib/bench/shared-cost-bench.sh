# shellcheck shell=sh disable=SC2154,SC2016 # The sourcing script sets the shared variables.
# The speed and memory of ReadWriteMany volumes. Sourced by bench, after shared-bench.sh.

# The same CephFS at /run/by-hand, with the default settings of Ceph's client.
share_by_hand() {
    in_machine machine-1 sh -ec 'mkdir /run/by-hand
        sed "/^run_dir/q" /var/lib/podmesh/ceph/ceph.conf >/run/by-hand.conf
        if [ -d /sys/module/ceph ]; then
            mount -t ceph -o name=admin,conf=/run/by-hand.conf,ms_mode=crc :/ /run/by-hand
        else
            ceph-fuse --conf /run/by-hand.conf /run/by-hand
        fi' >&2
}

bench_shared_speed() {
    enable_storage
    share_volume
    share_by_hand
    pod=$(pod_mount machine-1)
    for kind in small sequential; do
        for run in $(seq "$runs"); do
            order="$pod /run/by-hand"
            [ $((run % 2)) = 0 ] || order="/run/by-hand $pod"
            for directory in $order; do
                workload machine-1 $kind "$directory" 200 >>"$state/$kind-${directory##*/}"
                # Ceph removes the files' objects in the background.
                sleep 6
            done
        done
        unit=MiB/s
        [ $kind = sequential ] || unit=files/s
        summary $kind $unit <"$state/$kind-mount"
        summary hand $unit <"$state/$kind-by-hand"
        paste "$state/$kind-mount" "$state/$kind-by-hand" | awk '{printf "%.2f\n", $1 / $2}' |
            summary ratio ''
    done
}

# ceph_memory WHEN: the resident memory of Ceph's processes on each node.
ceph_memory() {
    for name in $(machines); do
        in_machine "$name" ps -C ceph-mon,ceph-osd,ceph-mds,ceph-fuse -o comm=,rss= |
            awk -v title="$name $1:" '{parts = parts sprintf(" %s %d,", $1, $2 / 1024); sum += $2}
                END {printf "%s%s together %d MiB\n", title, parts, sum / 1024}'
    done
}

bench_shared_memory() {
    enable_storage
    # Any kind of volume fills the OSDs' caches, so that is not counted.
    in_machine machine-1 rados --conf /var/lib/podmesh/ceph/ceph.conf --pool rbd \
        bench 60 write -b 4096 >/dev/null
    ceph_memory before
    share_volume
    workload machine-1 tree "$(pod_mount machine-1)" "$1"
    ceph_memory written
    for name in $(machines); do
        found=$(in_machine "$name" find "$(pod_mount "$name")" -type f -size +0 | wc --lines)
        [ "$found" = "$1" ] || fail "$name sees $found of $1 files"
    done
    ceph_memory listed
}
