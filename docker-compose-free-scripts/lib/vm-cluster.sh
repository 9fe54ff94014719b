# shellcheck shell=sh disable=SC2154,SC2016 # Variables are set by test-vms, or on the VMs.
# The steps that the parts of test-vms share.

export KUBECONFIG="$work/kubeconfig" NO_PROXY=172.30.78.0/24
is_ready() { [ "$(kubectl get nodes --no-headers | awk '$2 == "Ready"' | wc --lines)" = "$1" ]; }
is_serving() {
    [ "$(kubectl get pods --selector app=web --output wide | grep " Running " |
        grep --count --invert-match "${1:-no-node}")" -ge 6 ] &&
        kubectl exec busybox2 -- timeout 20 wget -qO- web
}
containers() {
    kubectl get pods --output jsonpath='{.items[*].status.containerStatuses[*].containerID}'
}
install_package() {
    put "$1" "$deb" "/root/${deb##*/}"
    on "$1" 'DEBIAN_FRONTEND=noninteractive apt install --yes --reinstall ./podmesh_*.deb' \
        >"$work/vm-$1/apt.log" 2>&1
}
boot() {
    power_on_vm "$1"
    await "vm-$1 boots" on "$1" true
}
deploy() {
    on 1 cat /etc/podmesh/kubeconfig >"$KUBECONFIG"
    await "three nodes are Ready" is_ready 3
    # The client must outlast the power cut of vm-2.
    kubectl cordon vm-2 vm-3
    kubectl apply --filename "$root/docs/examples/subdomain.yaml"
    kubectl wait --for condition=PodScheduled pod/busybox2
    kubectl uncordon vm-2 vm-3
    kubectl apply --filename "$root/docs/examples/web.yaml"
    await "the examples run" is_serving
}

# use_system_containerd SYSTEMD-CGROUP N
use_system_containerd() {
    put "$2" "${images:?}/pause.tar" /var/lib/podmesh/images/pause.tar
    sed "s/^BinaryName.*/&\nSystemdCgroup = $1/; /^disabled_plugins/,/^]/d" \
        "$scripts/lib/containerd.toml" | on "$2" 'cat >/etc/containerd/config.toml'
    on "$2" "systemctl restart containerd && mkdir -p /etc/podmesh &&
        printf 'name: vm-$2\naddress: 172.30.78.1$2\nfailureDetection: patient\n' \
            >/etc/podmesh/config.yaml"
}
