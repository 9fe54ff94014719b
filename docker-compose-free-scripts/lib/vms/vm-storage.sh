# shellcheck shell=sh disable=SC2154,SC2016 # Variables are set by test-vms, or on the VMs.
# test-vms --storage: replicated storage with the kernel's clients, on two versions of Ceph.
# Only vm-3 stores: three emulated storage nodes need more than two cores even when idle.

in_store() { kubectl exec store-0 -- sh -ec "$1"; }
has_store_on() { kubectl get pod store-0 --output wide | grep " Running .* $1 "; }

# renice_vm N NICENESS: qemu has its own session, which the kernel may schedule as an autogroup.
renice_vm() {
    qemu=$(cat "$work/vm-$1/pid")
    renice --priority "$2" --pgrp "$(ps -o pgid= -p "$qemu" | tr -d ' ')" >/dev/null
    [ ! -e "/proc/$qemu/autogroup" ] || echo "$2" >"/proc/$qemu/autogroup"
}

deploy_store() {
    kubectl cordon vm-1 vm-3
    kubectl create --filename - <<END
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: store}
spec:
  selector: {matchLabels: {app: store}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 64Mi}}}
  template:
    metadata: {labels: {app: store}}
    spec:
      containers:
        - name: main
          image: busybox
          command: [sh, -c, "trap exit TERM; sleep 9999 & wait"]
          volumeMounts: [{name: data, mountPath: /data}]
END
    await "the kernel's client serves the volume" in_store 'grep "^/dev/rbd.* /data " /proc/mounts'
    kubectl uncordon vm-1
}

test_storage() {
    on 1 cat /etc/podmesh/kubeconfig >"$KUBECONFIG"
    stop_traefik
    # Under emulation, one of Ceph's tools may exceed its time limit.
    await "vm-3 stores" on 3 podmesh storage enable --size 2Gi --default
    deploy_store
    kubectl patch pvc data-store-0 --patch '{"spec":{"resources":{"requests":{"storage":"256Mi"}}}}'
    await "the file system grows while it is mounted" in_store 'df -m /data | grep " 2[0-9][0-9] "'

    daemons=$(on 3 'pgrep "^ceph-(mon|osd)"')
    on 3 systemctl restart podmesh
    expect "Ceph outlives the daemon" test "$(on 3 'pgrep "^ceph-(mon|osd)"')" = "$daemons"
    await "the volume takes a write" in_store 'echo kept | dd of=/data/file conv=fsync'
    await "the restart is over" lacks podmesh.io/restarting kubectl describe node vm-3

    expect "the OSD counts failed reads" on 3 \
        'ceph daemon /run/podmesh/ceph/osd.asok perf dump bluestore | grep \"read_eio'
    # With a third of two cores, rbd exceeds its time limit beside restic.
    renice_vm 3 -10
    test_backup
    deploy_sharers
    test_sharing
    renice_vm 3 0

    expect "vm-2 has mapped the volume" on 2 'ls /dev/rbd[0-9]*'
    ip link set tap2 nomaster
    await "the volume follows its Pod out of a partition" has_store_on vm-1
    await "the lock of vm-2 is released" take_lock 1 true
    ip link set tap2 master vms
    rm -f "/run/podmesh-vms-$$-$network.12"
    await "the blocklisted client is unmapped" on 2 '! ls /dev/rbd[0-9]*'
    await "vm-2 mounts CephFS anew" in_sharer 2 'echo back | dd of=/part/second conv=fsync'
    kubectl cordon vm-2

    test_reboot 1
    await "the volume takes a write" in_store 'echo twice | dd of=/data/second conv=fsync'

    each cut_vm_power
    # The shared SSH connections went with them.
    rm -f "/run/podmesh-vms-$$"-*
    sleep 2
    each boot
    await "both writes survive a power cut of all nodes" \
        in_store 'grep kept /data/file; grep twice /data/second'
    await "so do those to CephFS" in_sharer 2 'grep shared /part/file; grep back /part/second'
}
