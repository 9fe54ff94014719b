# shellcheck shell=sh disable=SC2154 # The sourcing script sets the shared variables.
# test-upgrade's backups: the old version creates the repository, and both versions write to it.

# mount_claim NAME: a Pod of that name on machine-3, which is the last server to be upgraded.
mount_claim() {
    kubectl create --filename - <<END
apiVersion: v1
kind: Pod
metadata: {name: $1}
spec:
  nodeSelector: {kubernetes.io/hostname: machine-3}
  volumes: [{name: data, persistentVolumeClaim: {claimName: $1}}]
  containers:
    - {name: main, image: busybox, command: [sleep, "9999"], volumeMounts: [{name: data, mountPath: /data}]}
END
    await "$1 is mounted" kubectl exec "$1" -- true
}

deploy_notes() {
    mkdir "$state/repository"
    kubectl create secret generic podmesh-backup --namespace kube-system \
        --from-literal RESTIC_PASSWORD=upgraded
    kubectl patch configmap podmesh-settings --namespace kube-system \
        --patch '{"data": {"restic.repository": "/run/podmesh/state/repository"}}'
    kubectl create --filename - <<END
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: notes}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}
END
    mount_claim notes
    back_up old
    before_upgrade=$(date --utc --date "1 second" +%FT%TZ)
}

# back_up WORD [PVC]: writes it to the PVC, and backs up everything or that PVC.
back_up() {
    kubectl exec notes -- sh -c "echo $1 >/data/word"
    expect "the $1 cluster is backed up" in_machine machine-1 podmesh backup now ${2:+--pvc "$2"}
}

# Its node is not upgraded yet, and 0.17.0 flushes no volume on request.
back_up_journal() {
    text=$(in_machine machine-1 podmesh backup now --pvc journal 2>&1) ||
        echo "$text" | expect "the volume's old node is named" grep 'machine-3.*too old'
}

# check_restore WORD [TIME]: a copy from the newest backup until then has that word.
check_restore() {
    in_machine machine-1 podmesh backup restore --pvc notes --as "notes-$1" --yes ${2:+--at "$2"}
    mount_claim "notes-$1"
    expect "the $1 cluster's data is back" test "$(kubectl exec "notes-$1" -- cat /data/word)" = "$1"
}

check_backups() {
    check_restore old "$before_upgrade"
    check_restore mixed
    back_up new
    check_restore new
    expect "the repository is sound" in_machine machine-1 podmesh backup check --read-data
}
