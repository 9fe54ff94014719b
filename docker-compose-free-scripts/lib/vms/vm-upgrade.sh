# shellcheck shell=sh disable=SC2154,SC2016 # Variables are set by test-vms, or on the VMs.
# The part of test-vms that upgrades from a manual installation of 0.13.0, or from a package.

# install_old BINARY N
install_old() {
    on "$2" 'DEBIAN_FRONTEND=noninteractive apt-get install --yes containerd crun libsodium23 \
        containernetworking-plugins nftables conntrack' >"$work/vm-$2/apt.log" 2>&1
    put "$2" "$1" /usr/local/bin/podmesh
    use_system_containerd false "$2"
    # That version has no patient profile, and imports no images.
    on "$2" 'sed -i /^failureDetection/d /etc/podmesh/config.yaml && cat >>/etc/podmesh/config.yaml
        for tar in /var/lib/podmesh/images/*; do ctr -n k8s.io images import $tar; done' <<END
mesh: {probeIntervalMilliseconds: 3000, probeTimeoutMilliseconds: 1500}
raft: {heartbeatIntervalMilliseconds: 250, electionTimeoutMilliseconds: 2500}
control: {defaultTolerationSeconds: 300}
END
    on "$2" 'cat >/etc/systemd/system/podmesh.service' <<END
[Service]
ExecStart=/usr/local/bin/podmesh run
Restart=always
KillMode=process
[Install]
WantedBy=multi-user.target
END
}

# test_upgrade BINARY: leaves the VMs with the package installed, and in no cluster.
test_upgrade() {
    each install_old "$1"
    token=$(on 1 podmesh init)
    on 1 systemctl enable --now podmesh
    for number in 2 3; do
        await "vm-$number joins" on $number podmesh join --server 172.30.78.11 --token "$token"
        on $number systemctl enable --now podmesh
    done
    deploy
    before=$(containers)
    for number in 1 2 3; do
        on $number 'systemctl disable podmesh &&
            rm /etc/systemd/system/podmesh.service /usr/local/bin/podmesh'
        install_package "$deb" $number
        on $number podmesh up >/dev/null
        expect "vm-$number runs the package" on $number \
            "readlink /proc/\$(pgrep --exact --oldest podmesh)/exe | grep ^/usr/bin/podmesh"
        await "the examples run" is_serving
    done
    expect "the upgrade restarted no container" test "$before" = "$(containers)"
    for number in 3 2 1; do
        await "vm-$number is reset" on $number podmesh reset --yes
        on $number rm /etc/podmesh/config.yaml
    done
}

# Upgrades the running cluster, and recreates the Pods that `podmesh doctor` names.
test_package_upgrade() {
    before=$(containers)
    for number in 1 2 3; do
        install_package "$deb" $number
        await "vm-$number is Ready after the upgrade" is_healthy $number
        await "the examples run" is_serving
    done
    expect "the upgrade restarted no container" test "$before" = "$(containers)"
    sql CHECKPOINT || say "the old version's PostgreSQL Pod cannot make a checkpoint"
    on 2 podmesh doctor | sed -n 's/.*fix: recreate it: //p' | sh -ex
    await "PostgreSQL runs" sql 'SELECT 1'
}
