# shellcheck shell=sh disable=SC2154 # The sourcing script sets the shared variables.
# Virtual machines with systemd and cgroup v2, on a bridge without a way out. Sourced after
# common.sh, with $work set. VM N has the address 172.30.78.1N.

# make_vm_image SUITE: Debian with sshd. The package's dependencies are downloaded, not installed.
make_vm_image() {
    [ -e "$work/$1/disk" ] && return 0
    say "making an image of Debian $1"
    tree=$work/$1/tree
    remove_tree "${work:?}/$1"
    mkdir -p "$work/$1"
    # shellcheck disable=SC2016 # mmdebstrap passes the tree as $1.
    mmdebstrap --quiet --variant apt --skip cleanup/apt \
        --include systemd-sysv,dbus,udev,openssh-server,iproute2,ufw,linux-image-cloud-amd64 \
        --customize-hook "copy-in $deb /root" \
        --customize-hook 'chroot "$1" sh -c "apt-get clean && apt-get install --yes --quiet=2 \
            --download-only --install-recommends /root/*.deb && rm /root/*.deb"' \
        "$1" "$tree"
    install -D "$work/key.pub" "$tree/root/.ssh/authorized_keys"
    echo '/dev/vda / ext4 defaults 0 1' >"$tree/etc/fstab"
    rm -f "$tree/etc/hostname" "$tree/etc/resolv.conf" "$tree/etc/apt/apt.conf.d/00mmdebstrap"
    # qemu boots this copy, and to make another would take minutes.
    echo update_initramfs=no >"$tree/etc/initramfs-tools/update-initramfs.conf"
    cp --dereference "$tree/vmlinuz" "$tree/initrd.img" "$work/$1"
    mkfs.ext4 -q -d "$tree" "$work/$1/disk.new" 6G
    mv "$work/$1/disk.new" "$work/$1/disk"
    remove_tree "$tree"
}

# make_vm N SUITE
make_vm() {
    mkdir -p "$work/vm-$1"
    cp --sparse always "$work/$2/disk" "$work/$2/vmlinuz" "$work/$2/initrd.img" "$work/vm-$1"
    ip tuntap add "tap$1" mode tap
    ip link set "tap$1" master vms up
}

# power_on_vm N: under software emulation, which works wherever this script does.
power_on_vm() {
    vm=$work/vm-$1
    qemu-system-x86_64 -accel tcg -cpu Nehalem -m 2G -display none -daemonize -pidfile "$vm/pid" \
        -serial "file:$vm/console.log" -kernel "$vm/vmlinuz" -initrd "$vm/initrd.img" \
        -drive "file=$vm/disk,format=raw,if=virtio" -device virtio-rng-pci \
        -nic "tap,ifname=tap$1,script=no,downscript=no,model=virtio,mac=02:00:00:00:00:0$1" \
        -append "root=/dev/vda rw console=ttyS0 quiet mitigations=off net.ifnames=0 \
            systemd.wants=systemd-network-generator.service systemd.wants=systemd-networkd.service \
            systemd.hostname=vm-$1 ip=172.30.78.1$1::172.30.78.1:255.255.255.0:vm-$1:eth0:off"
}

cut_vm_power() { kill -KILL "$(cat "$work/vm-$1/pid")"; }

# on N COMMAND…: as root on that VM.
on() {
    target=172.30.78.1$1
    shift
    ssh -q -i "$work/key" -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null \
        -o ConnectTimeout=20 -o ServerAliveInterval=30 "root@$target" "$@"
}

# put N FILE PATH
put() { on "$1" "install -D /dev/stdin $3" <"$2"; }

# each COMMAND…: runs it for all three VMs at once, with the number as its last argument.
each() {
    jobs=
    for number in 1 2 3; do
        "$@" $number &
        jobs="$jobs $!"
    done
    for job in $jobs; do wait "$job"; done
}

# await DESCRIPTION COMMAND…: until it succeeds, for ten minutes at most.
await() {
    what=$1
    shift
    end=$(($(date +%s) + 600))
    until "$@" >"$work/last.log" 2>&1; do
        [ "$(date +%s)" -lt $end ] || fail "timed out: $what: $(cat "$work/last.log")"
        sleep 2
    done
    say "ok: $what"
}

# expect DESCRIPTION COMMAND…
expect() {
    what=$1
    shift
    "$@" || fail "not true: $what"
    say "ok: $what"
}
