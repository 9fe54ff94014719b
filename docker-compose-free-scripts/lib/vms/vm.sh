# shellcheck shell=sh disable=SC2154 # The sourcing script sets the shared variables.
# Virtual machines with systemd and cgroup v2, on a bridge without a way out. Sourced after
# common.sh, with $work set. VM N has the address 172.30.78.1N.

# make_vm N SUITE
make_vm() {
    mkdir -p "$work/vm-$1"
    cp --sparse always "$work/$2/disk" "$work/$2/vmlinuz" "$work/$2/initrd.img" "$work/vm-$1"
    echo "$2" >"$work/vm-$1/suite"
    ip tuntap add "tap$1" mode tap
    ip link set "tap$1" master vms up
}

# power_on_vm N: under software emulation, which works wherever this script does.
# norandmaps keeps programs at the same addresses, so that qemu can reuse translated code.
power_on_vm() {
    vm=$work/vm-$1
    case $(cat "$vm/suite") in
    *:arm64) board="aarch64 -machine virt -cpu cortex-a76" console=ttyAMA0 ;;
    *) board="x86_64 -cpu Nehalem" console=ttyS0 ;;
    esac
    # shellcheck disable=SC2086 # The program's name, and its options.
    qemu-system-$board -accel tcg -m 2G -display none -daemonize -pidfile "$vm/pid" \
        -serial "file:$vm/console.log" -kernel "$vm/vmlinuz" -initrd "$vm/initrd.img" \
        -drive "file=$vm/disk,format=raw,if=virtio" -device virtio-rng-pci \
        -netdev "tap,id=lan,ifname=tap$1,script=no,downscript=no" \
        -device "virtio-net-pci,netdev=lan,romfile=,mac=02:00:00:00:00:0$1" \
        -append "root=/dev/vda rw console=$console quiet mitigations=off net.ifnames=0 \
            norandmaps ${kernel_options:-} \
            systemd.wants=systemd-network-generator.service systemd.wants=systemd-networkd.service \
            systemd.hostname=vm-$1 ip=172.30.78.1$1::172.30.78.1:255.255.255.0:vm-$1:eth0:off"
}

cut_vm_power() { kill -KILL "$(cat "$work/vm-$1/pid")"; }

# A kernel panic shows only there, and the next run overwrites the logs.
show_consoles() { tail -n 60 "$work"/vm-*/console.log >&2; }

# on N COMMAND…: as root on that VM. Commands share a connection: a login takes seconds.
on() {
    target=172.30.78.1$1
    shift
    ssh -q -i "$work/key" -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null \
        -o ControlMaster=auto -o ControlPersist=1h -o "ControlPath=/run/podmesh-vms-$$-%h" \
        -o ConnectTimeout=20 -o ServerAliveInterval=30 "root@$target" "$@"
}

# put N FILE PATH
put() { on "$1" "install -D /dev/stdin $3" <"$2"; }

# each COMMAND…: runs it for all VMs, or those in $vms, at once, with the number as its last argument.
each() {
    jobs=
    for number in ${vms:-1 2 3}; do
        "$@" "$number" &
        jobs="$jobs $!"
    done
    for job in $jobs; do wait "$job"; done
}
