# shellcheck shell=sh disable=SC2154,SC2016 # Variables are set by test-vms, or on the VMs.
# The part of test-vms about systemd: limits, statistics and fencing with its cgroup driver, and
# the order of a shutdown.

has_usage() {
    kubectl get --raw /api/v1/nodes/vm-3/proxy/metrics/resource |
        grep '^pod_memory_working_set_bytes.*db-0.* [1-9]'
}

test_systemd_driver() {
    kubectl create --filename - <<END
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      terminationGracePeriodSeconds: 0
      affinity:
        nodeAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              preference:
                matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [vm-3]}]
      containers:
        - {name: db, image: busybox, imagePullPolicy: IfNotPresent, command: [sleep, "77777"],
           resources: {limits: {memory: 64Mi, cpu: 500m}}}
END
    await "the StatefulSet Pod runs on vm-3" on 3 pgrep --full "'^sleep 77777'"
    on 3 systemctl daemon-reload
    expect "the Pod's slice keeps its limit" on 3 \
        'grep 67108864 /sys/fs/cgroup/kubepods.slice/kubepods-pod*.slice/memory.max'
    await "statistics follow the systemd driver" has_usage

    before=$(containers)
    on 3 'journalctl --lines 1 --cursor-file /run/before' >/dev/null
    install_package "$deb" 3
    await "vm-3 is Ready after a reinstall" is_ready 3
    expect "no container restarted" test "$before" = "$(containers)"
    # A command such as `ip` may be under way at the stop, and ends by itself.
    expect "the guard has its own name, and is not left over" on 3 \
        'pgrep --exact podmesh-guard &&
        journalctl --unit podmesh --cursor-file /run/before >/run/since && grep Stop /run/since &&
        ! grep -i "left-over\|remains running" /run/since | grep "(exe)\|(podmesh"'
    on 3 'pkill -STOP --exact podmesh'
    await "the guard fences the Pod of a frozen daemon" on 3 "! pgrep --full '^sleep 77777'"
    on 3 'pkill -CONT --exact podmesh'
    await "vm-3 is Ready again" is_ready 3
    kubectl delete statefulset db
}

# test_reboot N: a unit that knows nothing of podmesh, as a VPN's, must outlast the Pods.
test_reboot() {
    on "$1" "mkdir -p /srv/order && touch /srv/order/vpn &&
        systemd-run --remain-after-exit --property 'ExecStop=/bin/rm /srv/order/vpn' true"
    kubectl create --filename - <<END
apiVersion: v1
kind: Pod
metadata: {name: writer}
spec:
  nodeName: vm-$1
  volumes: [{name: order, hostPath: {path: /srv/order}}]
  containers:
    - name: main
      image: busybox
      command: [sh, -c, "trap 'sleep 8; cp /v/vpn /v/seen; exit' TERM; sleep 9999 & wait"]
      volumeMounts: [{name: order, mountPath: /v}]
END
    await "the writer runs" kubectl exec writer -- pidof sleep
    boot_id=$(on "$1" cat /proc/sys/kernel/random/boot_id)
    on "$1" systemctl reboot || true
    await "vm-$1 reboots" on "$1" "! grep $boot_id /proc/sys/kernel/random/boot_id"
    await "vm-$1 is Ready by itself" is_healthy "$1"
    expect "other units stopped after the Pods" on "$1" 'cd /srv/order && ls seen && ! ls vpn'
    kubectl delete pod writer --ignore-not-found --wait=false
}
