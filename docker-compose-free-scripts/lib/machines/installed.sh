# shellcheck shell=sh disable=SC2154 # The sourcing script sets the shared variables.
# Machines on which dpkg installs the package and `podmesh up` makes the node. Sourced after
# common.sh.

is_installed() { [ -d "$state/machines/$1/disk/overlay" ]; }

# mount_overlays DISK: inside a machine, gives it its own changes to the host's packages.
mount_overlays() {
    mkdir -p "$1/var/lib/dpkg"
    for pair in /usr:/usr "/var/lib/dpkg:$1/var/lib/dpkg"; do
        layer=$1/overlay/${pair##*/}
        mkdir -p "$layer" "$layer.work"
        mount -t overlay -o "lowerdir=${pair%%:*},upperdir=$layer,workdir=$layer.work" \
            overlay "${pair#*:}"
    done
}

# Inside a machine. Without systemd, the manual has users run this at each boot.
boot_installed_node() {
    until [ -e "$machine/plugged" ]; do sleep 0.02; done
    [ ! -e /etc/podmesh/config.yaml ] || podmesh up >/dev/null
}

# install_cluster NAME…: by the README's commands.
install_cluster() {
    start_registry
    push_image "$images/busybox.tar" busybox:latest
    [ ! -e "$images/traefik.tar" ] || push_image "$images/traefik.tar" "traefik:v$traefik_version"
    command='podmesh up'
    for name in "$@"; do
        log=$state/machines/$name/install.log
        mirror_settings >"$state/machines/$name/disk/etc/podmesh/registries.yaml"
        in_machine "$name" dpkg --install --no-triggers "$root"/.build/packages/*.deb \
            >"$log" 2>&1 || fail "$name: $(cat "$log")"
        sync_loop_disk "$state/machines/$name/disk"
        ! is_to_be_worker "$name" || command=$(in_machine "$1" podmesh token create --worker)
        command=$(in_machine "$name" sh -c "$command" 2>>"$log") || fail "$name: $(cat "$log")"
    done
    cp "$state/machines/$1/disk/etc/podmesh/kubeconfig" "$state/kubeconfig"
}
