# shellcheck shell=sh disable=SC2154,SC2016 # Variables are set by test-vms, or on the VMs.
# The parts of test-vms that upgrade and reboot the cluster.

# From 0.17.0, node by node, as the manual says.
test_package_upgrade() {
    before=$(containers)
    for number in 1 2 3; do
        put $number "$deb" /root/podmesh_new.deb
        on $number 'dpkg-deb --extract podmesh_new.deb new &&
            new/usr/bin/podmesh upgrade --local podmesh_new.deb && rm -r new'
        await "the examples run" is_serving
    done
    expect "the upgrade restarted no container" test "$before" = "$(containers)"
    await "PostgreSQL runs" sql CHECKPOINT
}

# offer CALL: puts what this function of packages.py builds on vm-1.
offer() {
    built=$(cd "$root/Tests/JourneyTests/Clients/patching" &&
        python3 -B -c "from packages import *; directory = '$work'; print($1)")
    put 1 "$built" /root/next.deb
    rm "$built"
}
says() { on 1 podmesh "$1" --status | grep "$2"; }
node_that_says() { says upgrade "$1" | sed 's/^vm-\(.\).*/\1/' | grep .; }
has_version() { on "$2" 'dpkg --list podmesh' | grep "^ii .*$1 "; }
has_no_trial() { on "$1" '! systemctl cat podmesh | grep trial && systemctl is-active podmesh'; }
fenced() { for number in 1 2 3; do on $number 'pgrep --full "^sleep 88888"' || true; done; }
request_page() { timeout 30 busybox wget -Y off -qO- "$network.11:30080"; }

deploy_fenced() {
    kubectl create --filename - <<END
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: fenced}
spec:
  replicas: 3
  selector: {matchLabels: {app: fenced}}
  template:
    metadata: {labels: {app: fenced}}
    spec:
      terminationGracePeriodSeconds: 0
      containers: [{name: main, image: busybox, command: [sleep, "88888"]}]
END
    kubectl rollout status statefulset/fenced --timeout 600s
    kubectl patch service web --patch \
        '{"spec": {"type": "NodePort", "ports": [{"port": 80, "nodePort": 30080}]}}'
    await "the node port serves" request_page
}

test_bad_packages() {
    before=$(fenced)
    for fault in exits hangs crashes; do
        offer "build_bad(directory, '+bad', '$fault')"
        on 1 podmesh upgrade next.deb 2>"$work/upgrade.log" &
        if [ $fault = hangs ]; then
            await_pause=0.2 await "a trial runs" node_that_says 'trying the new'
            on "$last" "systemctl kill --signal KILL 'podmesh-upgrade-*'"
        fi
        ! wait $! || fail "a daemon that $fault was installed"
        expect "a daemon that $fault is rolled back" grep 'went back' "$work/upgrade.log"
    done
    expect "nothing was fenced" test "$before" = "$(fenced)"
    each has_no_trial
}

test_patch_day() {
    deploy_fenced
    test_bad_packages
    await "the examples run" is_serving
    offer "build(directory, '+1')"
    before=$(fenced)
    rm -f "$work/stop"
    run_client request_page
    on 1 podmesh upgrade next.deb
    each has_version +1
    each has_no_trial
    expect "no container restarted" test "$before" = "$(fenced)"

    on 1 podmesh reboot --all &
    await_seconds=1800 await_pause=0.5 await "vm-1 has its turn" says reboot '^vm-1 *running'
    touch "$work/stop"
    wait
    expect "no request failed" test "$(calls request_page.failed)" = 0
    await "the reboot is done" says reboot '3 nodes were rebooted'
    await "the examples run" is_serving

    offer "build(directory, '+2')"
    on 1 podmesh upgrade next.deb &
    await_pause=0.2 await "a trial runs" node_that_says 'trying the new'
    victim=$last
    cut_vm_power "$victim"
    boot "$victim"
    await_seconds=1200 await "the upgrade goes on" says upgrade '3 nodes were upgraded'
    wait
    each has_version +2
    kubectl delete statefulset fenced
}
