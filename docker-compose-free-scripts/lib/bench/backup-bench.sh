# shellcheck shell=sh disable=SC2154,SC2016 # The sourcing script sets the shared variables.
# The benchmark of backups. Sourced by bench.

# time_backup NAME SCRIPT: runs it on machine-1, and notes its seconds under that name.
time_backup() {
    sync
    start=$(now)
    in_machine machine-1 sh -ec "$2" >/dev/null 2>&1 || fail "this failed: $2"
    since "$start" >>"$state/$1"
}

# The repositories are directories beside the volume, so that no network hides an overhead.
bench_backup() {
    install_anew >/dev/null
    kubectl create secret generic podmesh-backup --namespace kube-system \
        --from-literal RESTIC_PASSWORD=benchmark >/dev/null
    kubectl create --filename - >/dev/null <<END
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data, annotations: {volume.kubernetes.io/selected-node: machine-1}}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 2Gi}}}
END
    kubectl wait --for jsonpath='{.status.phase}'=Bound pvc/data >/dev/null
    volume=/var/lib/podmesh/volumes/$(kubectl get pvc data --output jsonpath='{.spec.volumeName}')
    in_machine machine-1 sh -ec "mkdir -p $volume; head -c 2G /dev/urandom | split -b 1M - $volume/"
    by_hand='RESTIC_PASSWORD=benchmark restic --repo /var/lib/by-hand --cache-dir /var/lib/cache'
    for run in $(seq "$runs"); do
        in_machine machine-1 sh -ec "rm -rf /var/lib/by-hand /var/lib/repository-*
            mkdir /var/lib/repository-$run; $by_hand init" >/dev/null
        kubectl patch configmap podmesh-settings --namespace kube-system \
            --patch "{\"data\": {\"restic.repository\": \"/var/lib/repository-$run\"}}" >/dev/null
        # The repository is created, and the cluster saved, before the PVC is covered.
        kubectl annotate --overwrite pvc data podmesh.io/backup=false >/dev/null
        time_backup setup 'podmesh backup now'
        kubectl annotate pvc data podmesh.io/backup- >/dev/null
        await "the PVC's record" sh -c 'kubectl get configmap podmesh-backup \
            --namespace kube-system --output yaml | grep --quiet default/data'
        for kind in first unchanged; do
            time_backup "$kind-podmesh" 'podmesh backup now --pvc data'
            time_backup "$kind-restic" "$by_hand backup $volume"
        done
    done
    for kind in first unchanged; do
        for tool in podmesh restic; do summary "$kind, $tool" s <"$state/$kind-$tool"; done
        paste "$state/$kind-podmesh" "$state/$kind-restic" | awk '{printf "%.2f\n", $1 / $2}' |
            summary "$kind, ratio" times
    done
}

# Each of these backups is also restored, and must pass SQLite's integrity check.
bench_pause() {
    install_anew 1 >/dev/null
    programs=$root/Tests/JourneyTests/Clients
    BACKUP_RUNS=$runs PODMESH_STATE=$state PYTHONPATH=$programs "$root/.build/clients/bin/python" \
        -B "$programs/backups/suite.py" sqlite >"$state/times"
    sed -n 's/^pause //p' "$state/times" | summary pause ms
}
