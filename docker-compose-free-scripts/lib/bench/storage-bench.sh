# shellcheck shell=sh disable=SC2154,SC2016 # The sourcing script sets the shared variables.
# The benchmarks of replicated storage. Sourced by bench.

is_replicated() { in_machine machine-1 podmesh storage status | grep --quiet 'is healthy'; }

enable_storage() {
    install_anew >/dev/null
    for name in $(machines); do in_machine "$name" podmesh storage enable --size 4Gi; done
    await "three copies" is_replicated
}

# time_stall NODE: the longest pause between small writes to another image, over 12 s.
time_stall() {
    in_machine "$1" /usr/bin/python3 - <<END
import rados, rbd, time
with rados.Rados(conffile="/var/lib/podmesh/ceph/ceph.conf") as ceph:
    with ceph.open_ioctx("rbd") as pool, rbd.Image(pool, "bystander") as image:
        times = [time.monotonic()]
        while times[-1] < times[0] + 12:
            image.write(b"x" * 4096, len(times) % 32 << 22)
            time.sleep(0.05)
            times.append(time.monotonic())
print(round(max(after - before for before, after in zip(times, times[1:])), 2))
END
}

bench_replicated() {
    enable_storage
    in_machine machine-1 rbd --conf /var/lib/podmesh/ceph/ceph.conf create --size 128M bystander
    start_writer
    expose_at_30000 db 5432
    sed 's/Name: loop/Name: replicated/
        /^ *env:/{p; s/env:.*/readinessProbe: {tcpSocket: {port: 5432}}/}' \
        "$storage/database.yaml" | kubectl apply --filename - >&2
    await "the first commit" test -s "$state/commits"
    for run in $(seq "$runs"); do
        choose_victim "$run"
        move_database "$victim"
        time_stall "$survivor" >>"$state/stalls" &
        bystander=$!
        with_client sql "$(address_of "$survivor"):30000" time_commit "$victim" >>"$state/times"
        wait $bystander
        "$scripts/start" "$victim" >/dev/null
        await "the return of $victim" has_no_taints
        await "three copies" is_replicated
    done
    summary replicated s <"$state/times"
    summary client s <"$state/client"
    summary stall s <"$state/stalls"
}

# An image of the same Ceph, mounted at /run/by-hand without podmesh.
mount_by_hand() {
    in_machine machine-1 sh -ec 'export CEPH_CONF=/var/lib/podmesh/ceph/ceph.conf
        rbd create --size 256M by-hand
        file=/run/podmesh/ceph/$(cat /proc/sys/kernel/random/boot_id)/by-hand
        install -D /dev/null $file
        if [ -d /sys/bus/rbd ]; then
            device=$(rbd map --options noudev,ms_mode=crc by-hand)
        else
            qemu-storage-daemon --daemonize \
                --blockdev driver=rbd,node-name=a,pool=rbd,image=by-hand,cache.direct=on \
                --export type=fuse,id=a,node-name=a,writable=on,mountpoint=$file
            device=$(losetup --find --show --direct-io=on $file)
        fi
        mkfs.ext4 -q -b 4096 -E root_owner=65534:65534 $device
        mount --mkdir $device /run/by-hand'
}

bench_pgbench() {
    enable_storage
    mount_by_hand
    kubectl cordon machine-2 machine-3 >/dev/null
    PGHOST=$(address_of machine-1)
    export PGHOST PGUSER=postgres
    for pair in replicated:5001 hand:5002 local:5003; do
        sed "s/: db}/: ${pair%:*}}/; s/: loop/: ${pair%:*}/; s/hostPort: 5432/hostPort: ${pair#*:}/
            s|persistentVolumeClaim: {claimName: hand}|hostPath: {path: /run/by-hand}|" \
            "$storage/database.yaml" | kubectl apply --filename - >/dev/null
        await "PostgreSQL on ${pair%:*}" pg_isready --quiet --port "${pair#*:}"
        pgbench --port "${pair#*:}" --initialize --scale 4 --quiet
    done
    for _ in $(seq "$runs"); do
        for pair in replicated:5001 hand:5002 local:5003; do
            pgbench --port "${pair#*:}" --client 4 --time 5 --no-vacuum |
                awk '/^tps/ {print int($3)}' >>"$state/${pair%:*}"
        done
    done
    for name in replicated hand local; do summary $name tps <"$state/$name"; done
}
