# shellcheck shell=sh disable=SC2154,SC2016 # Variables are set by test-vms, or on the VMs.
# The part of test-vms about what needs a stock kernel: AppArmor, NFS and WireGuard.

# run_pod NAME N SPEC-FIELDS CONTAINER-FIELDS: an idle Pod on that VM.
run_pod() {
    kubectl create --filename - <<END
apiVersion: v1
kind: Pod
metadata: {name: $1, labels: {app: check}}
spec: {nodeName: vm-$2, terminationGracePeriodSeconds: 0, $3,
  containers: [{name: main, image: busybox, command: [sleep, "3600"], $4}]}
END
    await "$1 runs" kubectl exec "$1" -- true
}

# is_confined ARGUMENT…: those of kubectl exec that select a Pod.
is_confined() {
    [ "$(kubectl exec "$@" -- cat /proc/1/attr/current)" = 'cri-containerd.apparmor.d (enforce)' ]
}

# test_unprivileged_pod N
test_unprivileged_pod() {
    run_pod "user-$1" "$1" 'securityContext: {runAsUser: 1000}' \
        'securityContext: {allowPrivilegeEscalation: false}'
    expect "AppArmor confines user-$1" is_confined "user-$1"
    expect "user-$1 signals its own process" kubectl exec "user-$1" -- \
        sh -c 'sleep 20 & sleep 1; kill $!'
    [ "$1" = 3 ] || expect "user-$1 binds port 80" kubectl exec "user-$1" -- httpd -p 80
}

test_postgres() {
    await "disk writes are counted" sh -c \
        'kubectl get --raw /api/v1/nodes/vm-2/proxy/metrics/cadvisor | grep "fs_writes.*} [1-9]"'
    expect "crun has an AppArmor profile on vm-2" on 2 \
        'grep "^crun " /sys/kernel/security/apparmor/profiles'
    expect "AppArmor confines PostgreSQL" is_confined --namespace restricted postgres-0
    expect "PostgreSQL makes a checkpoint" sql CHECKPOINT
    sql 'INSERT INTO rows VALUES (42)'
}

test_nfs() {
    on 1 "mkdir -p /srv/shared && exportfs -o rw,no_root_squash $network.0/24:/srv/shared"
    kubectl create --filename - <<END
apiVersion: v1
kind: PersistentVolume
metadata: {name: shared}
spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteMany], storageClassName: nfs,
  mountOptions: [nfsvers=4.1], nfs: {server: $network.11, path: /srv/shared}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: shared}
spec: {accessModes: [ReadWriteMany], storageClassName: nfs, resources: {requests: {storage: 1Gi}}}
END
    mounts='volumeMounts: [{name: data, mountPath: /data}]'
    run_pod writer 2 'volumes: [{name: data, persistentVolumeClaim: {claimName: shared}}]' "$mounts"
    run_pod reader 3 "volumes: [{name: data, nfs: {server: $network.11, path: /srv/shared}}]" \
        "$mounts"
    kubectl exec writer -- sh -c 'echo written >/data/file'
    await "another node reads the file" kubectl exec reader -- grep written /data/file
    for number in 2 3; do
        expect "vm-$number has mounted NFS" on $number 'grep :/srv/shared /proc/mounts'
    done
    kubectl delete pods --selector app=check
    for number in 2 3; do
        await "vm-$number has unmounted NFS" on $number '! grep :/srv/shared /proc/mounts'
    done
    expect "the file stays on the server" on 1 grep written /srv/shared/file
}

test_wireguard() {
    for number in 1 2 3; do
        on $number 'cd /etc/podmesh
            grep -q ^network: config.yaml || echo network: >>config.yaml
            sed -i "s/^network:/&\n    encryption: wireguard/" config.yaml
            systemctl restart podmesh'
        await "vm-$number has the kernel's WireGuard" on $number \
            'ip link show type wireguard | grep podmesh-wg'
        await "all nodes are Ready" is_ready 3
    done
    # The switch is in this script's own network namespace.
    nft 'add table bridge plain
        add chain bridge plain pods { type filter hook forward priority 0; }
        add rule bridge plain pods ip daddr 10.244.0.0/16 drop'
    await "Pods reach each other while the switch drops plain Pod traffic" reaches_all
    expect "WireGuard has carried it" on 1 'wg show podmesh-wg transfer | grep "\s[1-9][0-9]*\s"'
}
