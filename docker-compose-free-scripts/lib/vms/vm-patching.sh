# shellcheck shell=sh disable=SC2154,SC2016 # Variables are set by test-vms, or on the VMs.
# test-vms --patch-day: a server with Debian 12 and a worker with Debian 13, so that each has a CPU.

# An emulated daemon takes a minute to be ready. The bad ones get the default timeout.
upgrade_slowly='podmesh upgrade next.deb --timeout 300'

# offer CALL: puts what this function of packages.py builds on vm-1.
offer() {
    built=$(cd "$root/Tests/JourneyTests/Clients/patching" &&
        python3 -B -c "from packages import *; directory = '$work'; print($1)")
    put 1 "$built" /root/next.deb
    rm "$built"
}
# Asking the cluster instead would take much of its CPU.
has_said() { grep "$1" "$work/command.log"; }
has_ended() { on 1 podmesh "$1" --status | grep 'State: done. 2 nodes'; }
has_no_trial() { on "$1" '! systemctl cat podmesh | grep trial && systemctl is-active podmesh'; }
has_version() { on "$2" 'dpkg --list podmesh' | grep "^ii .*$1 " && has_no_trial "$2"; }
servers() { for number in 1 2; do on $number 'pgrep --exact httpd'; done; }
request_page() { timeout 30 busybox wget -Y off -qO- "$network.11:30080"; }

install_pair() {
    boot "$1"
    install_package "$deb" "$1"
    mirror_settings | put "$1" /dev/stdin /etc/podmesh/registries.yaml
}

deploy_pair() {
    push_image "$images/busybox.tar" busybox:latest
    vms='1 2' each install_pair
    on 1 'podmesh up --patient >/dev/null && cat /etc/podmesh/kubeconfig' >"$KUBECONFIG"
    stop_traefik
    on 2 "$(on 1 podmesh token create --worker)"
    sed 's/replicas: 6/replicas: 2/' "$root/docs/examples/web.yaml" | kubectl create --filename -
    kubectl patch service web --patch \
        '{"spec": {"type": "NodePort", "ports": [{"port": 80, "nodePort": 30080}]}}'
    kubectl rollout status deployment/web --timeout 600s
}

test_bad_packages() {
    before=$(servers)
    for fault in exits hangs crashes; do
        offer "build_bad(directory, '+bad', '$fault')"
        # Otherwise no bad daemon would reach the worker.
        skip=$([ $fault != hangs ] || say '--skip vm-1')
        on 1 "podmesh upgrade next.deb $skip" 2>"$work/command.log" &
        if [ $fault = hangs ]; then
            await "a trial begins" has_said 'vm-2: running'
            await_pause=1 await "its supervisor is killed" on 2 \
                "pgrep --full '^sleep 999$' && systemctl kill --signal KILL 'podmesh-upgrade-*'"
        fi
        ! wait $! || fail "a daemon that $fault was installed"
        expect "a daemon that $fault is rolled back" has_said 'went back'
    done
    expect "no container restarted" test "$before" = "$(servers)"
    vms='1 2' each has_no_trial
}

test_patch_day() {
    deploy_pair
    test_bad_packages
    kubectl rollout status deployment/web --timeout 600s
    offer "build(directory, '+1')"
    rm -f "$work/stop"
    run_client request_page
    before=$(servers)
    on 1 "$upgrade_slowly"
    vms='1 2' each has_version +1
    expect "no container restarted" test "$before" = "$(servers)"

    on 1 podmesh reboot --all 2>"$work/command.log" &
    await_seconds=1200 await_pause=0.2 await "the server has its turn" has_said '^vm-1: running'
    touch "$work/stop"
    wait
    expect "no request failed" test "$(calls request_page.failed)" = 0
    await "the reboot is done" has_ended reboot

    offer "build(directory, '+2')"
    on 1 "$upgrade_slowly" 2>"$work/command.log" &
    await_pause=0.2 await "the worker's trial runs" has_said 'vm-2: running: trying'
    cut_vm_power 2
    boot 2
    wait $!
    vms='1 2' each has_version +2
}
