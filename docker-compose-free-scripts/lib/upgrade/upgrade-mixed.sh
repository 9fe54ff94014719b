# shellcheck shell=sh disable=SC2154 # The sourcing script sets the shared variables.
# What test-upgrade asks of a cluster in which machine-3 and machine-4 are still old.

# is_rejected TEXT ARGUMENT…: podmesh fails on machine-1, and says so.
is_rejected() {
    wanted=$1
    shift
    ! text=$(in_machine machine-1 podmesh "$@" 2>&1) && say "$text" | grep --quiet "$wanted"
}

check_mixed() {
    start_registry
    push_image "$images/busybox.tar" pulled:1
    for node in $(machines); do
        say "[host.\"http://$network.1:5000\"]" |
            in_machine "$node" install -D /dev/stdin /etc/containerd/certs.d/docker.io/hosts.toml
    done
    kubectl create --filename - <<END
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: pulled}
spec:
  selector: {matchLabels: {app: pulled}}
  template:
    metadata: {labels: {app: pulled}}
    spec:
      terminationGracePeriodSeconds: 0
      containers: [{name: main, image: "pulled:1", command: [sh, -c, "echo hello; sleep 999"]}]
END
    expect "old and new nodes pull an image" kubectl rollout status daemonset/pulled --timeout 60s
    ! "$new_binary" logs daemonset/pulled --server "https://$(address_of machine-1):6443" \
        >"$work/logs" 2>&1 || fail "logs has missed no node"
    expect "logs has the new nodes' lines" test "$(grep --count hello "$work/logs")" = 2
    expect "it names an old node" grep 'machine-3.*runs podmesh' "$work/logs"
    kubectl delete daemonset pulled --cascade=foreground
    expect "a reboot names the old nodes" is_rejected 'machine-3, machine-4' reboot --all --dry-run
}
