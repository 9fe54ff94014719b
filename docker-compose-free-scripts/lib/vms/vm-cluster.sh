# shellcheck shell=sh disable=SC2154,SC2016 # Variables are set by test-vms, or on the VMs.
# The steps that the parts of test-vms share.

export KUBECONFIG="$work/kubeconfig" NO_PROXY=172.30.78.0/24
reaches_all() {
    addresses=$(kubectl get pods -l app=web -o jsonpath='{.items[*].status.podIP}') || return 1
    for address in $addresses; do
        kubectl exec busybox2 -- timeout 20 wget -qO- "$address:8080" || return 1
    done
}
is_healthy() { on "$1" podmesh doctor | grep '^ok  *node$'; }
# install_package DEB N
install_package() {
    put "$2" "$1" /root/podmesh_new.deb
    on "$2" 'DEBIAN_FRONTEND=noninteractive apt install --yes --reinstall ./podmesh_*.deb' \
        >"$work/vm-$2/apt.log" 2>&1 || fail "apt failed on vm-$2: $(tail "$work/vm-$2/apt.log")"
}
boot() {
    power_on_vm "$1"
    await "vm-$1 boots" on "$1" true
}
# The registry lacks its image, and the retries take CPU.
stop_traefik() {
    await "Traefik is off" kubectl patch configmap podmesh-settings --namespace kube-system \
        --patch '{"data": {"addons.traefik": "false"}}'
}
deploy() {
    on 1 cat /etc/podmesh/kubeconfig >"$KUBECONFIG"
    await "three nodes are Ready" is_ready 3
    stop_traefik
    # The client must outlast the power cut of vm-2.
    deploy_examples vm-1
}

# use_system_containerd SYSTEMD-CGROUP N
use_system_containerd() {
    put "$2" "${images:?}/pause.tar" /var/lib/podmesh/images/pause.tar
    {
        sed "s/^BinaryName.*/&\nSystemdCgroup = $1/; /^disabled_plugins/,/^]/d" \
            "$scripts/lib/machines/containerd.toml"
        echo '[plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc.options]'
        echo "SystemdCgroup = $1"
    } | on "$2" 'cat >/etc/containerd/config.toml'
    on "$2" 'install -D /dev/stdin /etc/containerd/certs.d/docker.io/hosts.toml' <<END
[host."http://$network.1:5000"]
END
    on "$2" 'systemctl restart containerd && install -D /dev/stdin /etc/podmesh/config.yaml' <<END
name: vm-$2
address: $network.1$2
failureDetection: patient
containerRuntime: {endpoint: /run/containerd/containerd.sock}
END
}

is_sticky() {
    for _ in 1 2 3 4 5 6; do
        timeout 20 busybox wget -Y off -qO- "172.30.78.1$1:$port" || echo
    done | uniq --count | grep '^ *6 web'
}
test_affinity() {
    kubectl patch service web --patch '{"spec": {"type": "NodePort", "sessionAffinity": "ClientIP"}}'
    port=$(kubectl get service web --output jsonpath='{.spec.ports[0].nodePort}')
    for number in 1 2 3; do await "session affinity works on vm-$number" is_sticky $number; done
}

# test_reset N: of a node that runs a Pod.
test_reset() {
    node=$1
    traces='podmesh\|containerd-shim\|netns/cni'
    # An idle kernel thread keeps the name of its last workqueue, which may be WireGuard's.
    set -- 'ps --deselect --ppid 2 -o comm' 'ip link' 'nft list tables' 'cat /proc/mounts'
    for probe; do expect "$probe shows the node" on "$node" "$probe | grep -q '$traces'"; done
    on "$node" podmesh reset --yes
    for probe; do expect "$probe is clean" lacks "$traces" on "$node" "$probe"; done
    await "vm-$node has left" lacks "^vm-$node " kubectl get nodes
}
