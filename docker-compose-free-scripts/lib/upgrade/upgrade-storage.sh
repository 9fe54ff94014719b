# shellcheck shell=sh disable=SC2154 # The sourcing script sets the shared variables.
# test-upgrade's replicated storage: made by the old version, and written to from machine-3.

is_storage_healthy() { in_machine machine-1 podmesh storage status | grep 'is healthy'; }
in_journal() { kubectl exec journal --request-timeout 30s -- sh -ec "$1"; }
append_line() { in_journal "echo $1 >>/data/lines; sync /data/lines"; }

deploy_journal() {
    for number in 1 2 3; do in_machine machine-$number podmesh storage enable --size 2Gi; done
    await "storage is healthy" is_storage_healthy
    kubectl create --filename - <<END
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: journal}
spec:
  {storageClassName: replicated, accessModes: [ReadWriteOnce], resources: {requests: {storage: 32Mi}}}
---
apiVersion: v1
kind: Pod
metadata: {name: journal}
spec:
  nodeSelector: {kubernetes.io/hostname: machine-3}
  volumes: [{name: data, persistentVolumeClaim: {claimName: journal}}]
  containers:
    - name: main
      image: busybox
      command: [sh, -c, "trap exit TERM; sleep 9999 & wait"]
      volumeMounts: [{name: data, mountPath: /data}]
END
    await "the volume is mounted" in_journal true
    clients="$clients append_line"
}

# Through an export, so that the lines come from Ceph and not from the page cache.
check_journal() {
    await "storage is healthy" is_storage_healthy
    in_machine machine-2 sh -ec 'podmesh storage export journal /var/lib/journal.tar
        tar -xOf /var/lib/journal.tar ./lines' | expect "the volume has every line" has_all append_line
    kubectl get pv | expect "the volume is listed" grep journal
    kubectl delete pod,pvc journal
    await "the volume is deleted" lacks journal kubectl get pv
}
