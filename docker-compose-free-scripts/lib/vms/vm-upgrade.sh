# shellcheck shell=sh disable=SC2154,SC2016 # Variables are set by test-vms, or on the VMs.
# The part of test-vms that upgrades from an earlier package.

# From 0.17.0, node by node, as the manual says. An emulated daemon takes a minute to be ready.
test_package_upgrade() {
    before=$(containers)
    for number in 1 2 3; do
        put $number "$deb" /root/podmesh_new.deb
        on $number 'dpkg-deb --extract podmesh_new.deb new &&
            new/usr/bin/podmesh upgrade --local podmesh_new.deb --timeout 300 && rm -r new'
        await "the examples run" is_serving
    done
    expect "the upgrade restarted no container" test "$before" = "$(containers)"
    await "PostgreSQL runs" sql CHECKPOINT
}
