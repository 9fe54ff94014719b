# shellcheck shell=sh disable=SC2154,SC2016 # Variables are set by test-vms, or on the VMs.
# The backup, restore and export of test-vms --storage.

# As a slow udev would: keeps the next export's device open until 10 s after it is unmounted.
hold_exported_device() {
    on 3 timeout 600 sh -e <<'END'
until [ -b /dev/rbd0 ]; do sleep 1; done
exec 3</dev/rbd0
until [ -d /sys/fs/ext4/rbd0 ]; do sleep 0.2; done
while [ -d /sys/fs/ext4/rbd0 ]; do sleep 0.2; done
sleep 10
END
}

# vm-1 creates and prunes the repository with restic 0.14, and vm-3 reads the volume with 0.18.
test_backup() {
    on 1 "mkdir /srv/backups; exportfs -o rw,no_root_squash $network.13:/srv/backups"
    on 3 "mount --mkdir $network.11:/srv/backups /srv/backups"
    kubectl create secret generic podmesh-backup --namespace kube-system \
        --from-literal RESTIC_PASSWORD=emulated
    kubectl patch configmap podmesh-settings --namespace kube-system \
        --patch '{"data": {"restic.repository": "/srv/backups"}}'
    await "the volume is backed up" on 3 podmesh backup now
    await "a copy is restored" on 3 podmesh backup restore --pvc data-store-0 --as copy --yes
    hold_exported_device &
    holder=$!
    expect "it has the file" on 3 \
        'podmesh storage export copy copy.tar && tar -xOf copy.tar ./file | grep kept'
    expect "the device was busy at the end of that export" wait $holder
    kubectl delete pvc copy
    kubectl patch configmap podmesh-settings --namespace kube-system \
        --patch '{"data": {"restic.repository": null}}'
    on 3 umount /srv/backups
}
