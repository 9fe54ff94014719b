# shellcheck shell=sh disable=SC2154,SC2016 # The sourcing script sets the shared variables.
# The failover of ReadWriteMany volumes. Sourced by bench, after storage-bench.sh.

# pod_mount NODE: where its Pod's volume is mounted.
pod_mount() {
    in_machine "$1" findmnt --list --noheadings --types ceph,fuse.ceph-fuse --output TARGET |
        grep '/pods/.*/mount$'
}

is_mounted_everywhere() {
    for name in $(machines); do pod_mount "$name" >/dev/null || return 1; done
}

# workload NODE NAME DIRECTORY [COUNT]: one of shared_files.py.
workload() {
    in_machine "$1" /usr/bin/python3 -c "$(cat "$scripts/lib/bench/shared_files.py")" \
        "$2" "$3" ${4:+"$4"}
}

# metadata_server STATE: the node whose metadata server is in that state.
metadata_server() {
    in_machine machine-1 ceph --conf /var/lib/podmesh/ceph/ceph.conf fs dump 2>/dev/null |
        grep "state up:$1 " | grep --only-matching 'machine-[0-9]*'
}

share_volume() {
    trap '"$scripts/down"' EXIT
    trap 'exit 1' INT TERM
    kubectl create --filename - >&2 <<END
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: files, annotations: {podmesh.io/allow-ceph-fuse: "true"}}
spec:
  storageClassName: replicated
  accessModes: [ReadWriteMany]
  resources: {requests: {storage: 1600Mi}}
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: files}
spec:
  selector: {matchLabels: {app: files}}
  template:
    metadata: {labels: {app: files}}
    spec:
      volumes: [{name: data, persistentVolumeClaim: {claimName: files}}]
      containers:
        - name: main
          image: busybox
          command: [sh, -c, "trap exit TERM; sleep 99999 & wait"]
          volumeMounts: [{name: data, mountPath: /data}]
END
    kubectl rollout status daemonset files --timeout 5m >&2
    await "three copies" is_replicated
}

bench_shared() {
    enable_storage
    share_volume
    for run in $(seq "$runs"); do
        await "a standby metadata server" metadata_server standby >/dev/null
        victim=$(metadata_server active)
        survivor=$(machines | grep --invert-match "$victim" | shuf --head-count 1)
        for name in "$victim" "$survivor"; do
            workload "$name" steady "$(pod_mount "$name")" 25 >"$state/synced-$run-$name" &
            await "a write on $name" test -s "$state/synced-$run-$name"
        done
        writer=$!
        sleep 2
        "$scripts/kill" "$victim"
        wait $writer
        cut -d ' ' -f 2 "$state/synced-$run-$survivor" | sort --numeric-sort | tail --lines 1 \
            >>"$state/stalls"
        cat "$state/synced-$run"-* | workload "$survivor" verify "$(pod_mount "$survivor")"
        "$scripts/start" "$victim" >/dev/null
        await "the return of $victim" has_no_taints
        # Ceph may rebuild as few as ten of the new files a second.
        await_seconds=300 await "three copies" is_replicated
        await "the mount on $victim" is_mounted_everywhere
    done
    summary stall s <"$state/stalls"
    echo "none of $(cat "$state"/synced-* | wc --lines) synced files was lost"
}
