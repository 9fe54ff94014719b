# shellcheck shell=sh disable=SC2154,SC2016 # Variables are set by test-vms, or on the VMs.
# The arm64 VM of test-vms --arm64, which is vm-2, and what is tested on it alone.

# The image is made by running Debian's installation scripts under qemu.
make_arm64_image() (
    apt-get install --yes --quiet=2 --no-install-recommends qemu-system-arm qemu-user-static
    handler=/proc/sys/fs/binfmt_misc/qemu-aarch64
    mountpoint --quiet "${handler%/*}" || mount -t binfmt_misc binfmt_misc "${handler%/*}"
    if [ ! -e $handler ]; then
        cat /usr/lib/binfmt.d/qemu-aarch64.conf >"${handler%/*}/register"
        trap 'echo -1 >$handler' EXIT
    fi
    # shellcheck disable=SC2034 # make_vm_image uses them.
    deb=$arm64_deb vm_variant=minbase vm_packages=linux-image-cloud-arm64,linux-image-arm64-16k
    # An initramfs with all drivers would take minutes.
    # shellcheck disable=SC2034
    vm_setup='mkdir -p "$1/usr/share/initramfs-tools" && cd "$1/usr/share/initramfs-tools" &&
        mkdir conf.d modules.d && echo MODULES=list >conf.d/vm &&
        printf "%s\n" virtio_pci virtio_blk virtio_net ext4 >modules.d/vm'
    make_vm_image trixie:arm64 \
        systemd-sysv,udev,dbus,openssh-server,ca-certificates,nfs-common,restic fake-hwclock
)

# With the C library, which Debian's busybox needs to look up names.
make_arm64_busybox() (
    [ ! -e "$work/busybox.tar" ] || exit 0
    unpack_debian trixie:arm64 "$work/busybox" busybox libc6
    cd "$work/busybox" || exit
    mkdir -m 1777 tmp
    ln -s usr/bin usr/lib .
    for applet in sh cat hostname httpd nslookup sleep timeout uname wget; do
        ln -s busybox "usr/bin/$applet"
    done
    images=$work pack_image busybox:latest "$work/busybox" '"Env": ["PATH=/bin"]' arm64
    remove_tree "$work/busybox"
)

# boot_board KERNEL [OPTION…]: the kernel is "cloud-arm64" with 4 KiB pages, or "arm64-16k".
boot_board() {
    for file in vmlinuz initrd.img; do cp "$work/trixie:arm64/$file"-*-"$1" "$work/vm-2/$file"; done
    shift
    kernel_options=$* boot 2
}

power_off_board() {
    on 2 sync
    cut_vm_power 2
}

doctor_says() { on 2 podmesh doctor | grep "$1"; }
# Doctor's status tells only of errors; its line about the disk shows that it has reported.
doctor_omits() {
    report=$(on 2 podmesh doctor || true)
    say "$report" | grep --quiet '^[a-z]*  *disk' && lacks "$1" say "$report"
}

write_often() {
    for number in $(seq 40); do kubectl label pod alone --overwrite "write=$number" >/dev/null; done
}

# As a Raspberry Pi comes: no real-time clock, and no memory cgroup.
test_unprepared_board() {
    boot_board cloud-arm64 cgroup_disable=memory initcall_blacklist=pl031_driver_init
    on 2 "date --set @$(date +%s)"
    install_package "$arm64_deb" 2
    mirror_settings | put 2 /dev/stdin /etc/podmesh/registries.yaml
    expect "doctor finds the cgroup" doctor_says '^error .*memory cgroup controller is disabled'
    expect "doctor finds the clock" doctor_says 'fix: apt install fake-hwclock'
    on 2 'apt install --yes fake-hwclock' >/dev/null 2>&1
    expect "that fix ends the warning" doctor_omits 'fix: apt install fake-hwclock'
    power_off_board
}

test_board_alone() {
    boot_board cloud-arm64
    expect "pages have 4 KiB" test "$(on 2 getconf PAGESIZE)" = 4096
    on 2 podmesh up --patient >/dev/null
    on 2 cat /etc/podmesh/kubeconfig >"$KUBECONFIG"
    stop_traefik
    await "a Pod is created" kubectl run alone --image busybox -- sleep 3600
    await "it runs" sh -c 'kubectl exec alone -- uname -m | grep aarch64'
    write_often
    expect "the disk is fast enough" doctor_omits 'disk: the disk is slow'
    on 2 'systemctl set-property --runtime podmesh IOWriteIOPSMax="/dev/vda 5"'
    write_often
    expect "doctor finds a slow disk" doctor_says 'disk: the disk is slow'
    on 2 'systemctl set-property --runtime podmesh IOWriteIOPSMax='
    on 2 podmesh reset --yes
    power_off_board
}
