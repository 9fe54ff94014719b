# shellcheck shell=sh disable=SC2154,SC2016 # Variables are set by test-vms, or on the VMs.
# test-vms --arm64: vm-2 is an arm64 board in a cluster of amd64 nodes.

# Pushes busybox:latest for both architectures, and single:1 for amd64 alone.
push_platform_images() {
    push_image "$images/busybox.tar" busybox:amd64
    push_image "$images/busybox.tar" single:1
    push_image "$work/busybox.tar" busybox:arm64
    push_index busybox:latest amd64 arm64
}

# run_on NODE NAME IMAGE: a Deployment of one replica that starts there, and is not pinned.
run_on() {
    kubectl cordon --selector "kubernetes.io/hostname!=$1"
    kubectl create deployment "$2" --image "$3" -- sleep 3600
    await "$2 runs on $1" runs_on "$1" "$2"
    kubectl uncordon --selector kubernetes.io/hostname
}
runs_on() { kubectl get pods --selector "app=$2" --output wide | grep "1/1 *Running .* $1 "; }
forecast_says() { on 1 podmesh failover | grep "$1"; }

test_mixed_backups() {
    on 1 "mkdir -p /srv/backups/restic; exportfs -o rw,no_root_squash $network.0/24:/srv/backups"
    for number in 2 3; do on $number "mount --mkdir $network.11:/srv/backups /srv/backups"; done
    for number in 1 2; do on $number "podmesh snapshot save /srv/backups/$number.snapshot"; done
    expect "amd64 reads arm64's snapshot" on 1 podmesh snapshot status /srv/backups/2.snapshot
    expect "arm64 reads amd64's snapshot" on 2 podmesh snapshot status /srv/backups/1.snapshot
    kubectl create secret generic podmesh-backup --namespace kube-system \
        --from-literal RESTIC_PASSWORD=emulated
    kubectl patch configmap podmesh-settings --namespace kube-system \
        --patch '{"data": {"restic.repository": "/srv/backups/restic"}}'
    test_board_volume server
}

install_amd64_nodes() {
    for number in 1 3; do
        boot $number
        install_package "$deb" $number
        mirror_settings | put $number /dev/stdin /etc/podmesh/registries.yaml
    done
}

test_arm64() {
    push_platform_images
    install_amd64_nodes &
    installer=$!
    test_unprepared_board
    test_board_alone
    wait $installer
    boot_board arm64-16k
    expect "pages have 16 KiB" test "$(on 2 getconf PAGESIZE)" = 16384
    join=$(on 1 podmesh up --patient)
    on 1 cat /etc/podmesh/kubeconfig >"$KUBECONFIG"
    stop_traefik
    for number in 2 3; do on $number "$join" >/dev/null; done
    await "three nodes are Ready" is_ready 3
    test_board_network
    test_mixed_backups

    run_on vm-2 board busybox:arm64
    await "an image for arm64 alone is to wait" forecast_says 'deployment/board: .*architecture'
    run_on vm-3 multi busybox
    run_on vm-3 single single:1
    kubectl cordon vm-1
    await "the multi-platform image is warm on the board" forecast_says 'multi .* moves .*vm-2'
    await "the other is to wait" forecast_says 'deployment/single: .*cordoned'
    stop_registry
    cut_vm_power 3
    await "the board takes over the replica, by its index's digest" runs_on vm-2 multi
    start_registry
    expect "it gets no Pod that it cannot run" \
        test "$(kubectl get pods --selector app=single --output name | wc --lines)" = 1
    kubectl uncordon vm-1
    await "that moves once an amd64 node is open" runs_on vm-1 single
}
