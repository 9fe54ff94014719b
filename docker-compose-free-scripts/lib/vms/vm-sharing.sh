# shellcheck shell=sh disable=SC2154,SC2016 # Variables are set by test-vms, or on the VMs.
# The ReadWriteMany volume of test-vms --storage.

# in_sharer N COMMAND: in the Pod of vm-N that has the ReadWriteMany volume.
in_sharer() { kubectl exec "sharer-$1" -- sh -ec "$2"; }

# take_lock N COMMAND: exits with 9 if the lock is held. The image has no flock, so this runs the
# VM's among the Pod's processes.
take_lock() {
    on "$1" "pid=\$(pgrep --oldest --uid 100$1 --exact sh) && nsenter --target \$pid --pid \
        flock --nonblock --conflict-exit-code 9 /proc/\$pid/root/data/lock $2"
}
is_locked() { [ "$(take_lock "$1" true || echo $?)" = 9 ]; }

deploy_sharers() {
    kubectl create --filename - <<END
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: files}
spec: {accessModes: [ReadWriteMany], resources: {requests: {storage: 16Mi}}}
END
    await "CephFS is created" kubectl wait --for 'jsonpath={.status.phase}=Bound' pvc/files
    for number in 1 2; do
        kubectl create --filename - <<END
apiVersion: v1
kind: Pod
metadata: {name: sharer-$number}
spec:
  nodeName: vm-$number
  tolerations: [{operator: Exists}]
  securityContext: {runAsUser: 100$number, fsGroup: 2000}
  volumes: [{name: data, persistentVolumeClaim: {claimName: files}}]
  containers:
    - name: main
      image: busybox
      command: [sh, -c, "trap exit TERM; sleep 9999 & wait"]
      volumeMounts: [{name: data, mountPath: /data}, {name: data, mountPath: /part, subPath: part}]
END
        await "the kernel of vm-$number mounts CephFS" \
            in_sharer $number 'grep " /data ceph " /proc/mounts'
    done
}

test_sharing() {
    in_sharer 1 'umask 007; touch /data/lock; echo shared | dd of=/part/file conv=fsync'
    expect "another user on another node reads the file" in_sharer 2 'grep shared /data/part/file'
    expect "the kernel reports no count of files for the metrics" in_sharer 1 \
        '[ "$(stat -f -c %c /data)" = 0 ]'
    fill='dd if=/dev/zero of=/part/zeros bs=1M count=48'
    # The kernel's client learns the usage from the metadata server, which counts every 5 s.
    in_sharer 2 "$fill || true; sleep 10"
    expect "the size is enforced" in_sharer 2 \
        "dd if=/dev/zero bs=1M count=1 2>&1 >>/part/zeros | grep 'quota exceeded'"
    kubectl patch pvc files --patch '{"spec":{"resources":{"requests":{"storage":"128Mi"}}}}'
    await "the size grows" in_sharer 2 "$fill; rm /part/zeros"
    await "an export has the file" on 3 \
        'rm -f files.tar; podmesh storage export files files.tar &&
            tar -xOf files.tar ./part/file | grep shared'
    expect "the lock is free" take_lock 1 true
    take_lock 2 'setsid --fork sleep 9999 </dev/null >/dev/null 2>&1'
    expect "a lock holds across nodes" is_locked 1
}
